package org.questdbsf.spark.state;

import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.net.Endpoint;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.ledger.Findings;
import org.questdbsf.spark.plan.Moves;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;

/**
 * The driver's mutable record of one query: a batch write, or one run of a stream (from start to
 * stop) with all its writes. It sums the counters and dropped rows, and {@link #publish} recomputes
 * and announces the health.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A lane is a task's buffer of rows on an executor, with the thread that sends them to
 *       QuestDB. A destination is one query's use of the lanes that writes with equal settings
 *       share.
 *   <li>A slot is a directory below {@code sf_dir} in which an executor keeps rows until QuestDB
 *       acknowledges them. An executor adopts a slot that was left behind, in order to send its
 *       rows.
 *   <li>A verdict is a health state with its cause and advice. The ledger is a record in a stream's
 *       checkpoint, by which the sink notices lost rows.
 *   <li>{@code await_visible} is the user's call that waits until written rows can be queried. It
 *       raises an error if most rows were dropped. Those drops are later excused: they leave the
 *       totals, so that they do not fail every later wait.
 * </ul>
 */
public final class QueryState {
  private static final int MAX_NAMES = 5;
  private static final int MAX_ADOPTIONS = 16_384;

  /** Beyond so many, destinations without recent writes or trouble are dropped. */
  private static final int MAX_IDLE_DESTINATIONS = 16;

  /** Nothing restarts a batch write, so its final trouble is shown only for so long. */
  private static final Duration BATCH_TROUBLE_TTL = Duration.ofHours(1);

  final Moment began;

  /** The Spark application in which the query began. */
  @Nullable final String application;

  @Nullable final String name;

  /** Null for a batch write, and for a stream that was refused at its start. */
  @Nullable final StreamState stream;

  /** By the key of their lanes. Empty after a refusal, and once the stream's next run has begun. */
  final Map<String, Destination> destinations = new LinkedHashMap<>();

  /** The sums over all writes and executors, with the driver's own counts. */
  final MetricValues counters = new MetricValues();

  /** The part of {@link #counters} that Spark's SQL tab has been given. */
  final MetricValues shownInSqlTab = new MetricValues();

  /**
   * Each executor's part of {@link #counters}. Executors that were removed long ago are left out.
   */
  final Map<ExecutorId, MetricValues> byExecutor = new TreeMap<>();

  /**
   * Since when the query has had a suspended table, mostly dropped rows, or slots that nothing
   * sends. An entry ends with its trouble.
   */
  final Map<Verdict.State, Instant> troubleSince = new EnumMap<>(Verdict.State.class);

  final WrittenTables tables = new WrittenTables();
  final HealthAnnouncer announcer;

  /** Describes the newest write, as that write was registered. */
  WriteSpec spec;

  /** The write that began last; null if the query was refused at its start. */
  @Nullable WriteState newest;

  /** Never becomes true again, because a restarted stream gets a new state. */
  boolean running = true;

  /** When {@link #running} became false; meaningless until then. */
  long stoppedNanos;

  /** Null until the end is announced, which for a stream may be some time after its stop. */
  @Nullable SfEvent end;

  /** The error that has ended the query; OK if there is none. */
  Verdict failure = Verdict.OK;

  /** The rows of this run with the backlog that the run took over, less the excused drops. */
  DropTotals totals = DropTotals.NONE;

  /** The verdict on drops before the running tasks began, which stands until those tasks commit. */
  Verdict droppedBeforeTasks = Verdict.OK;

  /** The last write that dropped rows, or else the first write. Advice quotes its options. */
  WriteSpec lastDropper;

  /** Null until an event has told of dropped rows. */
  @Nullable String lastDropReason;

  /** Whether a later query with this name and target has begun, as with a new checkpoint. */
  boolean replaced;

  /**
   * Whether {@code await_visible} has seen the rows of this batch write, or has given up on them.
   */
  boolean confirmed;

  /** Who has made this batch write. */
  Caller caller = Caller.APPLICATION;

  /**
   * Whether this is a twin. A twin is a hidden second record of a write that a {@code foreachBatch}
   * makes on another thread. It lets the session's {@code await_visible} wait for that write as for
   * any batch write.
   */
  boolean isTwin;

  /** The totals for which {@code await_visible} has raised, until they are excused. */
  @Nullable DropTotals raised;

  /**
   * Whether {@code await_visible} has raised because the server refuses SQL to this write's login.
   */
  boolean refusalWasRaised;

  /** The streams that may have made this batch write on another thread, by their ids. */
  List<String> possibleStreams = List.of();

  /** Since when an unfinished batch has waited for a server; null while no batch waits. */
  @Nullable Instant waitsSince;

  /**
   * The result of the last {@link #updateHealth}, which follows each event that changes the query.
   */
  HealthRules health;

  private final DriverState driver;

  /** For each adopted slot, the keys of the destinations that have counted the slot's rows. */
  private final Map<SlotTable.Adoption, Set<String>> adoptions = new LruMap<>(MAX_ADOPTIONS);

  QueryState(
      DriverState driver, WriteSpec first, @Nullable String name, @Nullable StreamState stream) {
    this.driver = driver;
    this.began = driver.now;
    this.application = driver.application;
    this.spec = first;
    this.lastDropper = first;
    this.name = name;
    this.stream = stream;
    this.announcer = new HealthAnnouncer(this, driver);
  }

  /** Creates the state of a batch write, or of any write that was refused at its start. */
  static QueryState withoutStream(DriverState driver, WriteSpec spec) {
    return new QueryState(driver, spec, /* name= */ null, /* stream= */ null);
  }

  boolean isStream() {
    return spec.kind() != WriteSpec.Kind.BATCH;
  }

  void stop() {
    if (running) {
      stoppedNanos = driver.now.nanos();
    }
    running = false;
    destinations.values().forEach(destination -> destination.tasksRun = false);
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
        || destinations.values().stream().anyMatch(destination -> destination.tasksRun);
  }

  /**
   * Whether a batch write runs, or a stream's write has outlived its micro-batch or its stream. A
   * write on a thread that a {@code foreachBatch} has started can do that.
   */
  boolean isWriting() {
    if (stream == null) {
      return running;
    }
    return stream.runningWrites.stream()
        .anyMatch(write -> !running || write.batch < stream.openBatch);
  }

  Findings findings() {
    return stream == null ? Findings.NONE : stream.findings;
  }

  /** Takes over the destinations of this stream's previous run. */
  void takeOverFrom(QueryState previous) {
    for (Destination destination : previous.destinations.values()) {
      destination.runningWrites = 0;
      inherit(destination);
    }
    // The waiting rows may be for tables that this run never writes to.
    if (spec.kind() == WriteSpec.Kind.FOREACH_BATCH && previous.hasWaitingRows()) {
      tables.addAll(previous.tables.copyAll());
    }
    previous.destinations.clear();
  }

  Destination getOrAddDestination(LaneGroup group) {
    if (!destinations.containsKey(group.key)) {
      inherit(new Destination(group, this));
    }
    return destinations.get(group.key);
  }

  /** Takes over a destination, and the rows that earlier queries have left in its lanes. */
  private void inherit(Destination destination) {
    destinations.put(destination.group.key, destination);
    destination.query = this;
    destination.drops = new DropShare();
    destination.totals = DropTotals.NONE;
    destination.badRowsAtLastThrow = 0;
    List<WaitingSlot> waiting = driver.slots.of(List.of(destination.group));
    countRows(destination, new MetricValues(), WaitingSlot.rows(waiting, WaitingSlot::isCommitted));
  }

  /**
   * Adds the rows of an adopted slot to the totals against which drops are measured. Reports repeat
   * an adoption, so it counts once for the query and once for each destination. Rows that are known
   * from a task's commit were counted before, and are skipped.
   */
  void adopt(Destination destination, SlotTable.Adoption adoption, long rows) {
    Set<String> counted = adoptions.computeIfAbsent(adoption, key -> new HashSet<>());
    if (counted.isEmpty() && !driver.slots.isCommitted(adoption, destinations.keySet())) {
      totals = totals.plus(new MetricValues(), rows);
    }
    String key = destination.group.key;
    boolean isNewToDestination = counted.add(key);
    if (isNewToDestination && !driver.slots.isCommitted(adoption, Set.of(key))) {
      destination.drops.adopted += rows;
      destination.count(new MetricValues(), rows);
    }
  }

  /**
   * Adds an increase of a write's counters to all sums.
   *
   * @param executor null for what the driver itself has counted
   */
  void count(WriteState write, @Nullable ExecutorId executor, MetricValues gain) {
    write.counters.add(gain);
    counters.add(gain);
    if (!isTwin) { // the stream counts the same rows
      driver.counters.add(gain);
    }
    if (executor != null) {
      byExecutor.computeIfAbsent(executor, key -> new MetricValues()).add(gain);
    }
    countRows(write.destination, gain, /* inherited= */ 0);
    if (gain.get(SfMetric.ROWS_DROPPED) > 0) {
      lastDropper = write.spec;
    }
    if (stream != null && gain.get(SfMetric.RECONNECTS_SUCCEEDED) > 0) {
      stream.reconnected();
    }
  }

  private void countRows(Destination destination, MetricValues gain, long inherited) {
    destination.count(gain, inherited);
    totals = totals.plus(gain, inherited);
  }

  /** {@code await_visible} has raised for the rows that were dropped so far. */
  void dropsWereRaised() {
    raised = totals;
    destinations
        .values()
        .forEach(destination -> destination.badRowsAtLastThrow = destination.totals.bad());
  }

  /** Takes the drops for which {@code await_visible} has raised out of the totals. */
  void excuseRaisedDrops() {
    totals = totals.withoutBad(raised.bad()).withoutExpired();
    for (Destination destination : destinations.values()) {
      destination.totals =
          destination.totals.withoutBad(destination.badRowsAtLastThrow).withoutExpired();
      destination.badRowsAtLastThrow = 0;
    }
    raised = null;
    droppedBeforeTasks = Verdict.OK;
    updateHealth();
  }

  /** Excuses the drops of a failed write, because its caller has already had an error. */
  void excuseDropsOf(WriteState failed) {
    long badRows = DropTotals.NONE.plus(failed.counters, /* inherited= */ 0).bad();
    totals = totals.withoutBad(badRows);
    failed.destination.totals = failed.destination.totals.withoutBad(badRows);
    droppedBeforeTasks = Verdict.OK;
  }

  /** If an event is about dropped rows, keeps its message from the error code on as the reason. */
  void noteDrop(SfEvent event) {
    boolean droppedFrame = event.error() != null && event.error().policy().equals("DROP");
    if (event.kind() == SfEvent.Kind.DEAD_LETTER || droppedFrame) {
      String message = event.message();
      lastDropReason =
          FailureCause.codeIn(message)
              .map(code -> message.substring(message.indexOf(code + ": ")))
              .orElse(message);
    }
  }

  /** Recomputes {@link #health} and returns it. Announces nothing. */
  HealthRules updateHealth() {
    health = new HealthRules(this, driver);
    return health;
  }

  /** Recomputes the verdict, and tells the handlers, the ledger and Spark what has changed. */
  void publish() {
    destinations.values().forEach(this::settleDrops);
    updateHealth();
    if (!health.batchWaits()) {
      waitsSince = null;
    } else if (waitsSince == null) {
      waitsSince = driver.now.instant();
    }
    boolean isRunningStream = stream != null && running;
    if (raised != null && isRunningStream && health.drops.goodRowsFlow()) {
      excuseRaisedDrops();
    }
    if (newest == null || destinations.isEmpty()) {
      return; // refused, evicted or restarted
    }
    if (!isSuperseded() && !isTwin) {
      announcer.announceChanges();
    }
    if (stream != null) {
      stream.updateLedger(health.slots, health.surveyed);
      stream.display.accept(health.verdict);
    }
    releaseIdleDestinations();
  }

  /** Updates the dropped share of a destination's latest rows. */
  private void settleDrops(Destination destination) {
    List<WaitingSlot> waiting = driver.slots.of(List.of(destination.group));
    long committedRows = WaitingSlot.rows(waiting, WaitingSlot::isCommitted);
    boolean adopterSends =
        destination.group.gauge(SfMetric.DRAINERS_ACTIVE, driver.now) > 0
            || waiting.stream().anyMatch(slot -> slot.isUndelivered() && !slot.isCommitted());
    destination.drops.settle(committedRows, adopterSends, destination.tasksRun);
  }

  private void releaseIdleDestinations() {
    for (Destination old : List.copyOf(destinations.values())) {
      if (destinations.size() > MAX_IDLE_DESTINATIONS && isIdle(old)) {
        driver.table.release(destinations.remove(old.group.key));
      }
    }
  }

  /** Only for a stream, since no other query has several destinations. */
  private boolean isIdle(Destination destination) {
    return !health.isRecent(destination)
        && !health.live.contains(destination)
        && !stream.onDisk().contains(destination);
  }

  /** Whether this is an ended batch write, and a later query has taken over its lanes. */
  boolean isSuperseded() {
    boolean isEndedBatchWrite = !running && stream == null;
    return isEndedBatchWrite && newest != null && newest.destination.superseded;
  }

  boolean hasWaitingRows() {
    return destinations.values().stream().anyMatch(destination -> !destination.superseded)
        && health.slots.stream().anyMatch(WaitingSlot::isUndelivered);
  }

  /**
   * Whether rows may still move, or the query has ended in a trouble that users should still see.
   */
  boolean isCurrent() {
    Verdict verdict = health.verdict;
    if (running || hasWaitingRows()) {
      return true;
    }
    boolean endedInTrouble = verdict.needsAttention() && !verdict.state().isOfConnection();
    boolean expired =
        !isStream() && driver.now.nanos() - stoppedNanos >= BATCH_TROUBLE_TTL.toNanos();
    return endedInTrouble && !replaced && !expired;
  }

  /**
   * Whether {@code await_visible} has yet to see the rows of this batch write. A write through a
   * staging table needs no such wait, because it waits for its rows before it returns.
   */
  boolean isUnconfirmed() {
    boolean isAcceptedBatchWrite = !isStream() && newest != null;
    if (!isAcceptedBatchWrite || confirmed || spec.isStaged()) {
      return false;
    }
    return !failure.needsAttention() || hasWaitingRows();
  }

  /**
   * If the stream has restarted with a {@linkplain Moves new address} for the same database, moves
   * the tables of the old address to the new one.
   */
  private void followMoves() {
    Map<Boolean, List<WriteState>> ofThisRun =
        destinations.values().stream()
            .map(destination -> destination.newest)
            .collect(Collectors.partitioningBy(write -> write.query == this));
    List<WriteState> current = ofThisRun.get(true);
    List<WriteState> ofEarlierRuns = ofThisRun.get(false);
    for (WriteState earlier : ofEarlierRuns) {
      List<Endpoint> address = earlier.login.endpoints();
      if (current.stream().noneMatch(write -> write.login.endpoints().equals(address))) {
        current.stream()
            .filter(write -> Moves.replaces(write.spec.settings(), earlier.spec.settings()))
            .findFirst()
            .ifPresent(write -> tables.move(address, write.login));
      }
    }
  }

  /**
   * Brings {@link #tables} up to date, and returns the tables that {@code await_visible} must ask
   * about. They include those in the ledger, so a stream without new input still waits for the
   * tables of its earlier runs.
   */
  List<WrittenTables.OnServer> refreshWrittenTables() {
    followMoves();
    for (WrittenTables.OnServer server : tables.copyAll()) {
      tables.add(server.login(), /* hosts= */ List.of(), findings().tables());
    }
    // A batch write without rows needs no wait, unless a host has acknowledged rows of its lanes.
    boolean wrote = isStream() || counters.get(SfMetric.ROWS_WRITTEN) > 0;
    return tables.copyAll().stream().filter(server -> wrote || !server.hosts().isEmpty()).toList();
  }

  String target() {
    if (destinations.size() <= 1) {
      return spec.options().target();
    }
    return names(write -> Stream.of(write.options().target()), ", ");
  }

  /** Names a destination in a message, if the query has several. */
  String forTable(Destination destination) {
    return destinations.size() == 1 ? "" : " for " + destination.newest.spec.options().target();
  }

  /** Lists a property of all destinations, for display. */
  String names(Function<WriteSpec, Stream<String>> property, String separator) {
    Stream<WriteSpec> writes =
        destinations.values().stream().map(destination -> destination.newest.spec);
    List<String> names =
        Stream.concat(writes, Stream.of(spec)).flatMap(property).distinct().toList();
    if (names.size() <= MAX_NAMES) {
      return String.join(separator, names);
    }
    String shown = String.join(separator, names.subList(0, MAX_NAMES));
    return shown + " and " + (names.size() - MAX_NAMES) + " more";
  }
}
