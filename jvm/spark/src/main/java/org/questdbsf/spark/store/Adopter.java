package org.questdbsf.spark.store;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.UncheckedRows;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.orphan.DrainerPool;
import org.questdbsf.orphan.DrainerPool.DrainListener;
import org.questdbsf.orphan.OrphanScanner;
import org.questdbsf.qwp.Names;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.checks.DuplicateWarning;
import org.questdbsf.spark.deadletter.executor.FrameDeadLetters;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.status.ErrorReceiver;
import org.questdbsf.status.SenderState;
import org.questdbsf.target.SlotTarget;
import org.slf4j.Logger;

/**
 * Sends the rows that ended processes or closed senders have left on this executor's disk, and
 * collects what the driver must learn about that. Thread-safe.
 *
 * <p>The {@link DrainerPool} adopts and drains {@linkplain org.questdbsf.spark slots}: it scans for
 * orphans at the start and then every 30 seconds, and calls this class back.
 *
 * <p>An adopter has no connection to the driver. It keeps its events, counters and slot statuses
 * until a pool takes them for a report. "Pool" here means a {@code MeteredPool}, which has the
 * senders (lanes) of a query's tasks. Several pools and runs may share one adopter.
 */
final class Adopter implements DrainListener, AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(Adopter.class);
  private static final long FREQUENT_SCANS_MILLIS = 60_000;

  private final EngineContext engine;
  private final Runnable onEvent;
  private final Path sfDir;
  private final SenderConfig config;
  private final SlotTarget target;

  /** Saves the rows that are dropped from a slot to files, and limits their number. */
  private final FrameDeadLetters.OfAdopter deadLetters;

  private final DrainerPool drainers;

  private final AdopterRecords records;

  /**
   * The adopted slots whose rows were reported to the newest run. A retry must not count them
   * again.
   */
  private final Set<String> adoptionReported = ConcurrentHashMap.newKeySet();

  /**
   * Slots whose terminal error {@link #reportRefusal} has reported, until {@link #failed} follows.
   */
  private final Set<String> haltReported = ConcurrentHashMap.newKeySet();

  /** Slots whose last attempt has failed, and that will be tried again after a pause. */
  private final Set<Path> awaitingRetry = ConcurrentHashMap.newKeySet();

  private final SuspendedTables suspended = new SuspendedTables(this::reportSuspension);
  private final Receipts receipts = new Receipts();

  @Nullable private volatile String diskId;

  /** The newest run that has used this adopter. */
  private volatile LaneSettings newestSettings;

  private volatile long useSequence;

  /** Null before the first {@link #scanAfterHandover}. */
  @Nullable private volatile Wait frequentScansDeadline;

  /**
   * Starts draining immediately.
   *
   * @param firstRun the run for which the adopter is created
   * @param orders makes a slot's rows wait for those of earlier batches in other slots
   * @param onEvent called when an event was queued; must not block
   */
  Adopter(
      EngineContext engine,
      LaneSettings firstRun,
      SenderConfig config,
      FrameDeadLetters.OfAdopter deadLetters,
      Supplier<ConnectionBudget> connections,
      OrderKeepers orders,
      Runnable onEvent) {
    this.engine = engine;
    this.newestSettings = firstRun;
    this.onEvent = onEvent;
    this.sfDir = config.sfDir().orElseThrow().toAbsolutePath().normalize();
    this.records = new AdopterRecords(engine, sfDir);
    this.config = config;
    this.deadLetters = deadLetters;
    this.target = SlotTargets.of(config, List.of());
    this.drainers =
        DrainerPool.builder(config, target)
            .context(engine)
            .connections(connections)
            .orders(slot -> onSlotOpened(slot, orders, firstRun))
            .listener(this)
            .amendment(this::withNewestOptions)
            .suspended(suspended)
            .receipts(receipts)
            .errorHandlers(this::errorReceiverFor)
            .deadLetters(deadLetters)
            .start();
  }

  /**
   * Called when the drainers have opened a slot, before they send it. Returns what tells them when
   * the slot's rows must wait for earlier batches.
   */
  private SlotOrder onSlotOpened(Slot slot, OrderKeepers orders, LaneSettings firstRun)
      throws InterruptedException {
    long rowsInSlot = deadLetters.beginSlot(slot, config);
    reportAdoptionOnce(slot.name(), rowsInSlot);
    OrderKeeper keeper = orders.of(firstRun, SlotInfo.senderIdOf(slot.name()));
    return keeper.orderOf(slot, this::warn);
  }

  private void reportAdoptionOnce(String slot, long rows) {
    if (adoptionReported.add(slot)) {
      records.addAdopted(slot, rows);
    }
  }

  @Override
  public void drained(String slot, long publishedFsn) {
    // Reports read under this monitor, so they see the slot's status and counts change together.
    synchronized (records) {
      deadLetters.forgetSlot(slot);
      awaitingRetry.remove(sfDir.resolve(slot));
      adoptionReported.remove(slot);
      records.addDrained(slot);
    }
  }

  /**
   * Reports empty slots as drained, because their last process may have sent the rows without
   * telling the driver.
   */
  @Override
  public void foundEmpty(List<String> slots, long beganMillis) {
    diskId = DiskId.of(sfDir);
    records.setEmpty(slots, beganMillis);
  }

  /** Identifies the disk of {@code sf_dir}, as of the last scan; null if it is unknown. */
  @Nullable
  String diskId() {
    return diskId;
  }

  private ErrorReceiver errorReceiverFor(String slot) {
    return new ErrorReceiver() {
      @Override
      public void onError(SenderError error) {
        reportRefusal(slot, error, /* expiredRows= */ 0);
      }

      @Override
      public void onExpiredRows(SenderError error) {
        reportRefusal(slot, error, error.rows());
      }

      @Override
      public void onPossibleDuplicates(String table, long rows) {
        records.count(SfMetric.POSSIBLE_DUPLICATES, rows);
        warn(DuplicateWarning.ofLostConnection(table, rows, newestSettings));
      }
    };
  }

  /**
   * Logs and counts an error about a slot's rows, and queues its event.
   *
   * @param expiredRows how many of the rows were too old for their table's TTL
   */
  private void reportRefusal(String slot, SenderError error, int expiredRows) {
    try (var scope = new LogContext(null, error.table(), slot, error.category().name()).open()) {
      WarningLog.status(LOG, "Slot {}: {}", slot, error.describe());
    }
    boolean fromServer = error.status() >= 0;
    records.count(SfMetric.SERVER_ERRORS, fromServer ? 1 : 0);
    if (error.policy() == Policy.DROP) {
      records.countDropped(error, expiredRows);
    }
    if (error.policy() == Policy.HALT) {
      haltReported.add(slot);
    }
    String directory = sfDir.resolve(slot).toString();
    enqueue(queryId -> SfEvent.of(SfErrorEvent.of(error, directory, RowRange.UNKNOWN, queryId)));
  }

  /**
   * Records a failed attempt to drain a slot. Reports the error, unless {@link #reportRefusal} has
   * already done so.
   *
   * @param givenUp true if the slot is left to an operator; false if it will be retried
   */
  @Override
  public void failed(String slot, SfException error, boolean givenUp) {
    deadLetters.forgetSlot(slot);
    if (!givenUp) {
      awaitingRetry.add(sfDir.resolve(slot));
    }
    records.count(SfMetric.DRAINERS_FAILED, givenUp ? 1 : 0);
    boolean alreadyReported = haltReported.remove(slot);
    if (alreadyReported) {
      return;
    }
    String directory = sfDir.resolve(slot).toString();
    enqueue(queryId -> SfEvent.of(SfErrorEvent.of(error, givenUp, directory, queryId)));
  }

  private void reportSuspension(String text) {
    Instant at = engine.clock().now();
    enqueue(queryId -> SfEvent.ofTable(at, queryId, text));
  }

  private void warn(Warning warning) {
    Instant at = engine.clock().now();
    enqueue(queryId -> SfEvent.ofWarning(at, queryId, warning.code(), warning.message()));
  }

  /** Queues an event, which is built later from the id of the query that reports it. */
  private void enqueue(Function<String, SfEvent> event) {
    records.addEvent(event);
    onEvent.run();
  }

  /** Removes the queued events, oldest first, and attributes them to the given query. */
  List<SfEvent> takeEvents(String queryId) {
    return records.takeEvents(queryId);
  }

  /** The slots that were recently adopted, drained or found empty. */
  List<SlotStatus> statuses() {
    return records.statuses();
  }

  /** Stops sending and releases the slots. */
  @Override
  public void close() {
    drainers.close();
  }

  LaneSettings newestSettings() {
    return newestSettings;
  }

  boolean isDraining() {
    return drainers.active() > 0;
  }

  /** Whether this adopter is sending a slot, or will. */
  boolean sends(SlotInfo slot) {
    if (slot.locked()) {
      return drainers.holds(slot.name());
    }
    return isCoveredByDrainOrphans(slot) && isForSameDatabase(slot);
  }

  private boolean isCoveredByDrainOrphans(SlotInfo slot) {
    boolean coversAllSenders = config.drainOrphans() == SenderConfig.DrainOrphans.ALL;
    boolean isInSfDir = slot.directory().getParent().equals(sfDir);
    return isInSfDir && (coversAllSenders || slot.isOf(config.senderId()));
  }

  private boolean isForSameDatabase(SlotInfo slot) {
    return OrphanScanner.Orphan.of(slot, target).mismatch() == null;
  }

  /** Whether the last attempt to send a slot has failed, and another will follow. */
  boolean awaitsRetry(SlotInfo slot) {
    return awaitingRetry.contains(slot.directory());
  }

  /** Looks for orphans at once. */
  void scanNow() {
    drainers.scanNow();
  }

  /**
   * Begins a minute of frequent scans. Called when a stream has restarted with another address or
   * login, and the lanes and the adopter of its old run have just closed and left their slots.
   */
  void scanAfterHandover() {
    frequentScansDeadline = Wait.every(engine.clock(), 0).atMost(FREQUENT_SCANS_MILLIS);
    scanNow();
  }

  /**
   * Call this every second. A slot that the replaced adopter was still opening stays locked beyond
   * that adopter's close, so a single scan may miss the slot.
   */
  void rescanIfRecentHandover() {
    Wait deadline = frequentScansDeadline;
    if (deadline != null && !deadline.isOver() && isAtRest()) {
      scanNow();
    }
  }

  /** Whether no slot is being drained, and no scan is requested. */
  boolean isAtRest() {
    return drainers.isAtRest();
  }

  /** Whether the last scan saw rows that this adopter may have to send. */
  boolean hasFoundUnsentRows() {
    return drainers.seesFrames();
  }

  /** Forgets the closed pool, and scans for what its lanes have left. */
  void onLastPoolClosed() {
    records.setCountingPool(null);
    drainers.scanNow();
  }

  /** A number that is higher for an adopter whose pools were used later. */
  long useSequence() {
    return useSequence;
  }

  /** Lets a new run's options apply to the slots, and retries the slots that have halted. */
  void usedBy(LaneSettings settings) {
    LaneSettings before = newestSettings;
    // Accept an equal run number: a stream sends fuller settings with its first batch.
    if (settings.run() >= before.run()) {
      newestSettings = settings;
    }
    if (isRestart(settings, before)) {
      // The slots then no longer count as failed, so the new run's rows wait for their retry.
      awaitingRetry.clear();
      adoptionReported.clear();
      drainers.retryNow();
    }
  }

  /**
   * Whether a later run is a new start by the user. A batch write with unchanged settings is not,
   * because {@code foreachBatch} makes one for every micro-batch.
   */
  private static boolean isRestart(LaneSettings settings, LaneSettings before) {
    if (settings.run() <= before.run()) {
      return false;
    }
    return settings.streaming() || !settings.identity().equals(before.identity());
  }

  /**
   * Amends a slot's stored conversion rules, such as the unit of timestamps, by the newest run's
   * options. So a corrected option also frees the stored rows.
   */
  private TableSpec withNewestOptions(TableSpec stored) {
    LaneSettings settings = newestSettings;

    if (!optionsApply(settings, stored)) {
      return stored;
    }
    ConversionRules rules = stored.rules().amendedBy(SenderSettings.rules(settings.options()));
    UncheckedRows rows = rules.unchecked();
    return stored.with(
        rows == null
            ? rules
            : rules.with(rows.amendedBy(rules.zeroForNull(), settings.options().allowed())));
  }

  /**
   * A run's options apply to the table that they name. With {@code table_column} they apply to
   * every table, unless {@code drain_orphans=all} may have brought in the slots of other queries.
   */
  private static boolean optionsApply(LaneSettings settings, TableSpec stored) {
    String table = settings.plan().table();
    boolean usesTableColumn = table == null;
    if (usesTableColumn) {
      return !settings.options().is(SfOption.DRAIN_ORPHANS, "all");
    }
    return Names.fold(table).equals(Names.fold(stored.table()));
  }

  /**
   * Makes this pool the one that reports the adopter's counts, so that they count only once. The
   * key only identifies the pool.
   */
  void assignTo(Object poolKey) {
    records.setCountingPool(poolKey);
    useSequence = Lane.nextRisingId(engine);
  }

  /**
   * Returns and resets the counts, if the pool of the last {@link #assignTo} asks. Any other pool
   * gets none.
   */
  MetricValues takeCounts(Object poolKey) {
    return records.takeCounts(poolKey);
  }

  /** The suspended-table state shared by adopted slots and lanes. */
  SuspendedTables suspended() {
    return suspended;
  }

  /** The latest transactions that servers have acknowledged to adopted slots and lanes. */
  Receipts receipts() {
    return receipts;
  }

  /** The states of the adopted slots whose frames do not get through. */
  List<SenderState> hindered() {
    return drainers.hindered();
  }

  void addGaugesTo(Object poolKey, MetricValues gauges, Set<String> suspendedTables) {
    suspendedTables.addAll(drainers.suspendedTables());
    gauges.add(SfMetric.DRAINERS_ACTIVE, records.isCountingPool(poolKey) ? drainers.active() : 0);
    gauges.add(SfMetric.FAILED_SLOTS, drainers.failedSlots());
    gauges.raise(SfMetric.OLDEST_UNACKED_MILLIS, drainers.oldestUnackedMillis());
  }
}
