package org.questdbsf.spark.monitor.executor;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.Warning;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.EventQueue;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.write.lane.Backlog;
import org.questdbsf.spark.write.lane.Housekeeper;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.LaneLog;
import org.questdbsf.spark.write.lane.LaneOpener;
import org.questdbsf.spark.write.lane.LanePool;
import org.questdbsf.spark.write.lane.PoolHistory;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.questdbsf.status.SenderState;

/**
 * Sets up a {@link LanePool}, and gathers all that the driver is told about it and its {@link
 * Backlog}: counters, gauges, health and events. It also lends the lanes to tasks, and decides when
 * the pool may close. Thread-safe.
 *
 * <p>A slot is halted if an error has stopped its delivery, and failed if that error needs an
 * operator.
 *
 * <p>Successive runs with the same settings share a pool, and its reports go to the run that used
 * it last.
 */
public final class MeteredPool {
  private final Clock clock;
  private final Housekeeper housekeeper;
  private final Consumer<MeteredPool> sendReport;

  /** The settings of the run that created the pool. */
  private final LaneSettings creatorSettings;

  private final LaneLog log;
  private final Backlog backlog;

  private final LaneOpener opener;
  private final LanePool lanes;
  private final PoolHistory history = new PoolHistory(); // counts and last states of closed lanes
  private final PoolHealth health;
  private final SuspendedTables suspendedTables;
  private final Receipts receipts;

  private final EventQueue<SfEvent> events = new EventQueue<>();

  private final MetricValues alreadyReported = new MetricValues();

  private volatile RunId lastRun;
  private volatile LaneSettings lastRunSettings;

  /**
   * Creates an empty pool.
   *
   * @param budget limits the bytes in the lanes' logs
   * @param sendReport sends the pool's report to the driver now, if possible
   */
  public MeteredPool(
      LaneOpener.Shared shared,
      LaneSettings creatorSettings,
      SenderConfig config,
      SegmentBudget budget,
      LaneLog log,
      Consumer<MeteredPool> sendReport) {
    this.clock = shared.engine().clock();
    this.housekeeper = shared.housekeeper();
    this.sendReport = sendReport;
    this.creatorSettings = creatorSettings;
    this.log = log;
    this.backlog = log.backlog();
    directReportsTo(creatorSettings);

    this.suspendedTables =
        backlog.suspended().orElseGet(() -> new SuspendedTables(this::reportSuspension));
    this.receipts = backlog.receipts().orElseGet(Receipts::new);
    var services =
        new LaneOpener.PoolServices(this::reportError, suspendedTables, receipts, this::warn);
    this.opener = new LaneOpener(shared, creatorSettings, config, log, budget, services);
    int maxLanes = TaskSlots.lanes(creatorSettings.options());
    this.lanes = new LanePool(shared, opener, history, log, maxLanes);
    this.health = new PoolHealth(clock, lanes, opener, log);
  }

  private void reportError(SenderError error, String slot, RowRange rows) {
    SenderError shown = error.withTable(creatorSettings.userTable(error.table()));
    events.add(SfEvent.of(SfErrorEvent.of(shown, slot, rows, lastRun.queryId())));
    sendReport.accept(this);
  }

  private void reportSuspension(String text) {
    reportSoon(SfEvent.ofTable(clock.now(), lastRun.queryId(), text));
  }

  private void warn(Warning warning) {
    reportSoon(
        SfEvent.ofWarning(clock.now(), lastRun.queryId(), warning.code(), warning.message()));
  }

  /** A lane's sending thread calls this and must not wait, so the timer thread sends the report. */
  private void reportSoon(SfEvent event) {
    events.add(event);
    housekeeper.soon(() -> sendReport.accept(this));
  }

  public static RunId runIdOf(LaneSettings settings) {
    return new RunId(settings.queryId(), settings.run());
  }

  /** Borrows a lane for a task, waiting if all are in use. Returns null if the pool has closed. */
  @Nullable
  public Lane borrow(LaneSettings taskSettings) throws InterruptedException {
    log.taskBegins(taskSettings);
    opener.usedBy(taskSettings.run()); // new lanes must not trust an earlier run's table checks
    Lane lane = lanes.borrow();
    if (lane != null) {
      directReportsTo(taskSettings);
    }
    return lane;
  }

  /** Gives the pool to a run that has no task yet, and returns {@link Backlog#look}. */
  @Nullable
  public List<SlotStatus> look(LaneSettings runSettings) throws InterruptedException {
    if (runSettings.run() >= lastRun.number()) {
      directReportsTo(runSettings);
    }
    return backlog.look(runSettings);
  }

  /**
   * Counts the time that the driver has already waited for a server as part of the lanes' outage.
   */
  public void driverWaited(LaneSettings runSettings, long millis) {
    opener.driverWaited(runSettings.run(), millis);
  }

  private void directReportsTo(LaneSettings runSettings) {
    lastRunSettings = runSettings;
    lastRun = runIdOf(runSettings);
    backlog.claimCounts();
  }

  /** The run that used the pool last, which gets the reports between commits. */
  public RunId lastRun() {
    return lastRun;
  }

  public LaneSettings lastRunSettings() {
    return lastRunSettings;
  }

  /** Whether a lane or an adopted slot finds no server. */
  public boolean isReconnecting() {
    return health().stream().anyMatch(state -> state.kind() == SenderState.Kind.RECONNECTING);
  }

  public SfOptions options() {
    return creatorSettings.options();
  }

  public LanePool lanes() {
    return lanes;
  }

  public LaneLog log() {
    return log;
  }

  Backlog backlog() {
    return backlog;
  }

  /** The latest transactions that servers have acknowledged. */
  List<Receipts.Receipt> receipts() {
    return receipts.latest();
  }

  public Receipts receiptBook() {
    return receipts;
  }

  public PoolHistory history() {
    return history;
  }

  public EventQueue<SfEvent> events() {
    return events;
  }

  /**
   * Returns how much the counters have grown since the last call, so that only one run gets each
   * count. The caller must hold the monitor of the executor's {@code ReportedPools}.
   */
  MetricValues takeNewCounts() {
    MetricValues growth = collectTotals().since(alreadyReported);
    alreadyReported.add(growth);
    return growth;
  }

  /** Removes the queued events: the pool's, then the backlog's, each oldest first. */
  List<SfEvent> takeEvents() {
    List<SfEvent> taken = new ArrayList<>(events.take());
    taken.addAll(backlog.takeEvents(lastRun.queryId()));
    return taken;
  }

  /**
   * The counters of all lanes so far. First moves the backlog's new counts into the pool's history.
   */
  MetricValues collectTotals() {
    MetricValues newCounts = backlog.takeCounts();
    newCounts.add(SfMetric.ERROR_NOTIFICATIONS_DROPPED, events.takeDropped());
    return lanes.withLanesLocked((open, closing) -> {
      MetricValues totals = history.addAndGetCounters(newCounts);
      open.forEach(lane -> lane.addTo(totals));
      closing.forEach(lane -> lane.addTo(totals));
      return totals;
    });
  }

  MetricValues gauges() {
    MetricValues gauges = new MetricValues();
    Set<String> suspended = new HashSet<>(); // count a table once, however many lanes see it
    openLanes().forEach(lane -> lane.addGaugesTo(gauges, suspended));
    backlog.addGaugesTo(gauges, suspended);
    gauges.add(SfMetric.SUSPENDED_TABLES, suspended.size());
    gauges.add(SfMetric.STRANDED_SLOTS, countStrandedSlots());
    for (Health state : health()) {
      gauges.raise(SfMetric.HEALTH_CODE, Verdict.State.of(state.kind()).code());
    }
    return gauges.raise(SfMetric.FAILED_SLOTS, history.failedSlots());
  }

  private long countStrandedSlots() {
    List<SlotStatus> slotsWithRows = backlog.survey();
    if (slotsWithRows == null) { // before the first scan of sf_dir
      return 0;
    }
    return slotsWithRows.stream().filter(slot -> slot.stranding() != null).count();
  }

  public List<Lane> openLanes() {
    return lanes.withLanesLocked((open, closing) -> open);
  }

  /** The states of the lanes that have tried to connect, and of the halted and adopted slots. */
  List<Health> health() {
    return health.states();
  }

  /** The progress of each lane, recently closed lanes included. */
  public List<SlotStatus> laneSlots() {
    return lanes.withLanesLocked((open, closing) -> {
      List<SlotStatus> reports = history.closedLanes();
      open.forEach(lane -> reports.add(lane.report()));
      closing.forEach(lane -> reports.add(lane.report()));
      return reports;
    });
  }

  /**
   * Whether the driver would miss nothing if this pool closed while it has no lanes.
   *
   * @param canSendReport whether the pool's last report can be sent without a task
   */
  public boolean canCloseWithoutLosingReports(boolean canSendReport) {
    boolean needsLastReport = log.isOnDisk() || backlog.hasSender();
    if (needsLastReport && !canSendReport) {
      return false;
    }
    boolean hasHaltedOrFailedSlots = !backlog.halted().isOk() || history.failedSlots() != 0;
    if (hasHaltedOrFailedSlots) {
      return false;
    }
    return !backlog.hasFoundUnsentRows();
  }

  /** Whether rows are unacknowledged in an adopted slot, or in a lane that is not lent. */
  public boolean isSending() {
    return !lanes.drained() || !backlog.isAtRest();
  }

  /**
   * Closes an unused pool, unless rows wait in its {@code sf_dir}: only a pool can report them.
   * Returns whether it closed.
   *
   * @param tooManyIdlePools if true, waiting rows keep this pool open only while its adopter sends
   *     them
   */
  public boolean closeIfUnused(boolean tooManyIdlePools) {
    List<SlotStatus> withRows = backlog.survey();
    boolean hasRowsOnDisk = withRows != null && !withRows.isEmpty();
    boolean hasRowsToReport = backlog.isDraining() || (hasRowsOnDisk && !tooManyIdlePools);
    return lanes.closeIfUnused(hasRowsToReport, tooManyIdlePools);
  }
}
