package org.questdbsf.spark.monitor.state;

import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.net.Endpoint;
import org.questdbsf.spark.losses.Findings;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.WaitingSlot;
import org.questdbsf.spark.write.plan.Moves;

/**
 * The driver's mutable record of one {@linkplain org.questdbsf.spark.monitor.state query} with all
 * its writes. It sums the counters and dropped rows, and {@link #refreshAndAnnounce} recomputes and
 * announces the health.
 *
 * <p>Only the driver's event thread uses this class, so nothing is locked. Other classes read the
 * fields, but assign them only through the methods here.
 *
 * <p>A refused query has failed validation before any write began.
 */
public final class QueryState {
  private static final int MAX_NAMES_SHOWN = 5;

  /** Beyond so many, destinations without recent writes or trouble are forgotten. */
  private static final int MAX_IDLE_DESTINATIONS = 16;

  /** Nothing restarts a batch write, so its final trouble is shown only for so long. */
  private static final Duration BATCH_TROUBLE_TTL = Duration.ofHours(1);

  private final DriverState driver;

  // Identity.

  final Moment began;

  /** The Spark application in which the query began. */
  @Nullable final String application;

  @Nullable final String name;

  /** Null for a batch write, and for a stream that was refused at its start. */
  @Nullable final StreamState stream;

  /** Whose {@code await_visible} covers this batch write; the application for any other query. */
  final Caller caller;

  /**
   * A write that a {@code foreachBatch} makes on another thread is recorded twice: in its stream,
   * and as a batch write for the session's {@code await_visible}. That second record, the twin,
   * announces nothing, and adds nothing to the driver's totals.
   */
  boolean duplicatesStreamWrite;

  // Writes.

  /** By the key of their lanes. Empty after a refusal, and once the stream's next run has begun. */
  final Map<String, Destination> destinations = new LinkedHashMap<>();

  final WrittenTables tables = new WrittenTables();

  /** Whether {@code await_visible} is done with a batch write. Unused for a stream. */
  final Confirmation confirmation = new Confirmation();

  /** Describes the newest write, as that write was registered. */
  WriteSpec spec;

  /** The write that began last; null if the query was refused at its start. */
  @Nullable WriteState newestWrite;

  // Lifecycle.

  /** Never becomes true again, because a restarted stream gets a new state. */
  boolean running = true;

  /** When {@link #running} became false; meaningless until then. */
  private long stoppedNanos;

  /** Null until the end is announced, which for a stream may be some time after its stop. */
  @Nullable SfEvent endEvent;

  /** The error that has ended the query; OK if there is none. */
  Verdict failure = Verdict.OK;

  /** Whether a later query with this name and target has begun, as with a new checkpoint. */
  boolean hasSuccessor;

  boolean isDelete;

  /** Whether it has failed in a way that a later DELETE ends. */
  boolean endsWithDelete;

  // Counters.

  /** The sums over all writes and executors, with the driver's own counts. */
  final MetricValues counters = new MetricValues();

  /** The part of {@link #counters} that Spark's SQL tab has been given. */
  private final MetricValues shownInSqlTab = new MetricValues();

  /**
   * Each executor's part of {@link #counters}. Executors that were removed long ago are left out.
   */
  final Map<ExecutorId, MetricValues> byExecutor = new TreeMap<>();

  final QueryDrops drops;

  // Health.

  final HealthAnnouncer announcer;

  /**
   * Since when the query has had a suspended table, mostly dropped rows, or slots that nothing
   * sends. {@link QueryHealth} adds and removes the entries.
   */
  final Map<Verdict.State, Instant> troubleSince = new EnumMap<>(Verdict.State.class);

  /** Since when an unfinished batch has waited for a server; null while no batch waits. */
  @Nullable Instant waitingForServerSince;

  /**
   * The result of the last {@link #updateHealth}, which follows each event that changes the query.
   */
  QueryHealth health;

  QueryState(
      DriverState driver,
      WriteSpec first,
      @Nullable String name,
      @Nullable StreamState stream,
      Caller caller) {
    this.driver = driver;
    this.began = driver.now;
    this.application = driver.application;
    this.spec = first;
    this.caller = caller;
    this.drops = new QueryDrops(first, destinations, driver.slots);
    this.name = name;
    this.stream = stream;
    this.announcer = new HealthAnnouncer(this, driver);
  }

  /** Creates the state of a batch write, or of any write that was refused at its start. */
  static QueryState withoutStream(DriverState driver, WriteSpec spec, Caller caller) {
    return new QueryState(driver, spec, /* name= */ null, /* stream= */ null, caller);
  }

  /**
   * Whether the user has started a stream. Unlike {@code stream != null}, this also holds for a
   * stream that was refused at its start.
   */
  boolean isStream() {
    return spec.kind() != WriteSpec.Kind.BATCH;
  }

  void writeBegan(WriteState write) {
    newestWrite = write;
    spec = write.spec;
  }

  void markAsTwin() {
    duplicatesStreamWrite = true;
  }

  void setFailure(Verdict failure) {
    this.failure = failure;
  }

  boolean hasFailed() {
    return failure.needsAttention();
  }

  /** Sets {@link #hasSuccessor} if this query had stopped when an equivalent one began. */
  void markIfReplacedBy(QueryState later) {
    boolean stoppedBefore = !running && stoppedNanos - later.began.nanos() <= 0;
    if (hasSuccessor || later == this || !stoppedBefore || (later.isDelete && !endsWithDelete)) {
      return;
    }
    hasSuccessor =
        isStream() == later.isStream()
            && Objects.equals(name, later.name)
            && target().equals(later.target());
  }

  /** Stops the query if it still runs, and records the event that announces its end. */
  void ended(SfEvent event) {
    stop();
    endEvent = event;
    updateHealth();
  }

  void stop() {
    if (running) {
      stoppedNanos = driver.now.nanos();
    }
    running = false;
    destinations.values().forEach(Destination::tasksEnded);
  }

  boolean hasUnfinishedBatch() {
    if (!running) {
      return false;
    }
    if (stream == null) {
      return true;
    }
    return stream.inBatch
        || !stream.runningWrites.isEmpty()
        || destinations.values().stream().anyMatch(destination -> destination.hasRunningTasks);
  }

  /**
   * Whether a batch write runs, or a stream's write has outlived its micro-batch or its stream. A
   * write on a thread that a {@code foreachBatch} has started can do that.
   */
  boolean hasWriteOutsideMicroBatch() {
    if (stream == null) {
      return running;
    }
    return stream.runningWrites.stream()
        .anyMatch(write -> !running || write.batch < stream.openBatch);
  }

  /** What the ledger has last found; nothing for a batch write. */
  Findings findings() {
    return stream == null ? Findings.NONE : stream.findings;
  }

  /** Takes over the destinations of this stream's previous run. */
  void takeOverFrom(QueryState previous) {
    for (Destination destination : previous.destinations.values()) {
      attach(destination);
    }
    // The waiting rows may be for tables that this run never writes to.
    if (spec.kind() == WriteSpec.Kind.FOREACH_BATCH && previous.hasWaitingRows()) {
      tables.addAll(previous.tables.copyAll());
    }
    previous.destinations.clear();
  }

  Destination getOrAddDestination(LaneGroup group) {
    if (!destinations.containsKey(group.key)) {
      attach(new Destination(group, this));
    }
    return destinations.get(group.key);
  }

  /** Makes a destination this query's, with any rows that earlier queries left in its lanes. */
  private void attach(Destination destination) {
    destinations.put(destination.group.key, destination);
    destination.assignTo(this);
    drops.addBacklogOf(destination);
  }

  /**
   * Adds an increase of a write's counters to all sums.
   *
   * @param executor null for what the driver itself has counted
   */
  void count(WriteState write, @Nullable ExecutorId executor, MetricValues increase) {
    write.counters.add(increase);
    counters.add(increase);
    if (!duplicatesStreamWrite) { // the stream counts the same rows
      driver.counters.add(increase);
    }
    if (executor != null) {
      byExecutor.computeIfAbsent(executor, key -> new MetricValues()).add(increase);
    }
    drops.count(write, increase);
    if (stream != null && increase.get(SfMetric.RECONNECTS_SUCCEEDED) > 0) {
      stream.ledger.reconnected();
    }
  }

  /** Returns by how much the counters have risen since the last call. */
  MetricValues takeIncreaseForSqlTab() {
    MetricValues increase = counters.since(shownInSqlTab);
    shownInSqlTab.add(increase);
    return increase;
  }

  /**
   * Stops counting the drops for which {@code await_visible} has thrown, so that they do not fail
   * every later wait.
   */
  void excuseThrownDrops() {
    if (drops.hasDropsOfFailedWait()) {
      drops.excuseDropsOfFailedWait();
      updateHealth();
    }
  }

  /** Counts are partial while tasks run, so the last commit's verdict on drops stands meanwhile. */
  void freezeDropVerdict() {
    drops.keepVerdictBeforeTasks(health.waitRules().totalDropsVerdictAtLastCommit());
  }

  /** Recomputes {@link #health}. Announces nothing. */
  void updateHealth() {
    health = new QueryHealth(this, driver);
  }

  /** Recomputes the verdict, and tells the handlers, the ledger and Spark what has changed. */
  void refreshAndAnnounce() {
    destinations.values().forEach(destination -> drops.updateShare(destination, driver.now));
    updateHealth();
    updateWaitingForServerSince();
    excuseThrownDropsIfStreamRecovered();
    if (newestWrite == null || destinations.isEmpty()) {
      return; // refused, restarted, or so old that the driver has forgotten the query
    }
    announcer.announceConnections();
    if (!isSuperseded() && !duplicatesStreamWrite) {
      announcer.announceChanges();
    }
    if (stream != null) {
      boolean rowsOfEarlierRunsAreKnown = health.surveyed;
      stream.updateLedger(health.slots, rowsOfEarlierRunsAreKnown);
      stream.display.accept(health.shownVerdict);
    }
    releaseIdleDestinations();
  }

  /** A stream has recovered once each table keeps at least half of its latest rows. */
  private void excuseThrownDropsIfStreamRecovered() {
    boolean isRunningStream = stream != null && running;
    if (drops.hasDropsOfFailedWait() && isRunningStream && health.drops.goodRowsFlow()) {
      excuseThrownDrops();
    }
  }

  private void updateWaitingForServerSince() {
    if (!health.batchWaits()) {
      waitingForServerSince = null;
    } else if (waitingForServerSince == null) {
      waitingForServerSince = driver.now.instant();
    }
  }

  private void releaseIdleDestinations() {
    for (Destination old : List.copyOf(destinations.values())) {
      if (destinations.size() > MAX_IDLE_DESTINATIONS && isIdle(old)) {
        driver.queryTable.release(destinations.remove(old.group.key));
      }
    }
  }

  /** Only for a stream, since no other query has several destinations. */
  private boolean isIdle(Destination destination) {
    boolean hasWorkOrTrouble = health.liveDestinations.contains(destination);
    return !health.isRecent(destination) && !hasWorkOrTrouble && !isNewestForItsSlots(destination);
  }

  /** Whether this is the newest destination with its {@code sf_dir} and {@code sender_id}. */
  private boolean isNewestForItsSlots(Destination destination) {
    return stream.surveys.destinations().contains(destination);
  }

  /** Whether this is an ended batch write, and a later query has taken over its lanes. */
  boolean isSuperseded() {
    boolean isEndedBatchWrite = !running && stream == null;
    return isEndedBatchWrite && newestWrite != null && newestWrite.destination.superseded;
  }

  /** Whether rows wait in slots, and no later query has taken over the responsibility for them. */
  boolean hasWaitingRows() {
    return destinations.values().stream().anyMatch(destination -> !destination.superseded)
        && health.slots.stream().anyMatch(WaitingSlot::isUndelivered);
  }

  /**
   * Whether the query is still worth showing: it runs, has waiting rows, or has ended in a trouble
   * that still matters.
   */
  boolean isCurrent() {
    Verdict verdict = health.shownVerdict;
    if (running || hasWaitingRows()) {
      return true;
    }
    // A lost connection no longer matters, since nothing is left to send.
    boolean endedInTrouble = verdict.needsAttention() && !verdict.state().isOfConnection();
    boolean expired =
        !isStream() && driver.now.nanos() - stoppedNanos >= BATCH_TROUBLE_TTL.toNanos();
    return endedInTrouble && !hasSuccessor && !expired;
  }

  /**
   * Whether {@code await_visible} has yet to see the rows of this batch write. A write through a
   * staging table needs no such wait, because it waits for its rows before it returns.
   */
  boolean isUnconfirmed() {
    boolean isAcceptedBatchWrite = !isStream() && newestWrite != null;
    if (!isAcceptedBatchWrite || confirmation.isConfirmed() || spec.usesStagingTable()) {
      return false;
    }
    // A failed write is awaited only while its rows remain in slots.
    return !hasFailed() || hasWaitingRows();
  }

  /**
   * If the stream has restarted with a {@linkplain Moves new address} for the same database, moves
   * the tables of the old address to the new one.
   */
  private void moveTablesToNewAddresses() {
    List<WriteState> writes =
        destinations.values().stream().map(destination -> destination.newestWrite).toList();
    List<WriteState> current = writes.stream().filter(write -> write.query == this).toList();
    List<WriteState> ofEarlierRuns = writes.stream().filter(write -> write.query != this).toList();
    for (WriteState earlier : ofEarlierRuns) {
      moveTablesIfAddressChanged(earlier, current);
    }
  }

  private void moveTablesIfAddressChanged(WriteState earlier, List<WriteState> current) {
    List<Endpoint> oldAddress = earlier.connectSettings.endpoints();
    boolean isStillUsed =
        current.stream().anyMatch(write -> write.connectSettings.endpoints().equals(oldAddress));
    if (isStillUsed) {
      return;
    }
    current.stream()
        .filter(write -> Moves.replaces(write.spec.settings(), earlier.spec.settings()))
        .findFirst()
        .ifPresent(write -> tables.move(oldAddress, write.connectSettings));
  }

  /**
   * Brings {@link #tables} up to date, and returns the tables that {@code await_visible} must ask
   * about. They include those in the ledger, so a stream without new input still waits for the
   * tables of its earlier runs.
   */
  List<WrittenTables.OnServer> refreshWrittenTables() {
    moveTablesToNewAddresses();
    addLedgerTablesToEveryServer();
    if (isStream() || counters.get(SfMetric.ROWS_WRITTEN) > 0) {
      return tables.copyAll();
    }
    // A batch write without rows needs no wait, unless a host has acknowledged rows of its lanes.
    return tables.copyAll().stream().filter(server -> !server.hosts().isEmpty()).toList();
  }

  private void addLedgerTablesToEveryServer() {
    for (WrittenTables.OnServer server : tables.copyAll()) {
      tables.add(server.login(), /* hosts= */ List.of(), findings().tables());
    }
  }

  /** The names of the tables, or of the columns that name them, for display and comparison. */
  String target() {
    if (destinations.size() <= 1) {
      return spec.options().actualTarget();
    }
    return joinOverWrites(write -> Stream.of(write.options().actualTarget()), ", ");
  }

  /** Names a destination in a message, if the query has several. */
  String tableSuffix(Destination destination) {
    return destinations.size() == 1
        ? ""
        : " for " + destination.newestWrite.spec.options().actualTarget();
  }

  /** Lists a property of all destinations, for display. */
  String joinOverWrites(Function<WriteSpec, Stream<String>> property, String separator) {
    Stream<WriteSpec> writes =
        destinations.values().stream().map(destination -> destination.newestWrite.spec);
    List<String> names =
        Stream.concat(writes, Stream.of(spec)).flatMap(property).distinct().toList();
    if (names.size() <= MAX_NAMES_SHOWN) {
      return String.join(separator, names);
    }
    String shown = String.join(separator, names.subList(0, MAX_NAMES_SHOWN));
    return shown + " and " + (names.size() - MAX_NAMES_SHOWN) + " more";
  }
}
