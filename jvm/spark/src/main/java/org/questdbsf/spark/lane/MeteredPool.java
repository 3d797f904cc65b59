package org.questdbsf.spark.lane;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.runtime.Clock;
import org.questdbsf.sender.SenderStates;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.TaskSlots;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.status.DeliveryState;
import org.questdbsf.status.SenderState;
import org.questdbsf.target.SlotTarget;

/**
 * A {@link LanePool} with everything that is reported about it: counters, gauges, health and
 * events, its adopter's included. Thread-safe.
 */
final class MeteredPool {
  private static final long FIRST_ATTEMPT_TIMEOUT_SECONDS = 5;

  private final Clock clock;
  private final LaneSettings settings;
  @Nullable private final Adopter adopter;
  private final LaneOpener opener;
  private final LanePool lanes;
  private final UpdateModeGuard guard;
  private final PoolHistory history = new PoolHistory();
  private final SlotWatch slots;
  private final Receipts receipts;
  @Nullable private final OrderKeeper order; // only with sf_dir
  private final EventQueue<SfEvent> events = new EventQueue<>();

  /** The part of the totals that reports have given to some run. Guarded by the reporter. */
  private final MetricValues assigned = new MetricValues();

  private volatile RunId user;
  private volatile LaneSettings lastUser;

  /**
   * Creates an empty pool.
   *
   * @param adopter drains orphaned slots
   * @param publish sends the pool's report to the driver now, if possible
   */
  MeteredPool(
      LaneOpener.Shared shared,
      LaneSettings settings,
      SenderConfig config,
      SegmentBudget budget,
      @Nullable Adopter adopter,
      Consumer<MeteredPool> publish) {
    this.clock = shared.engine().clock();
    this.settings = settings;
    this.adopter = adopter;
    usedBy(settings);
    LaneOpener.ErrorListener errors =
        (error, slot, rows) -> {
          events.add(
              SfEvent.of(SfErrorEvent.of(settings.forUser(error), slot, rows, user.queryId())));
          publish.accept(this);
        };
    Consumer<String> notices = // on the thread of a send loop, which must not wait
        text -> {
          events.add(
              SfEvent.ofTable(
                  shared.engine().clock().now(), user.queryId(), settings.forUser(text)));
          shared.housekeeper().soon(() -> publish.accept(this));
        };
    SuspendedTables suspended =
        adopter == null ? new SuspendedTables(notices) : adopter.suspended();
    this.receipts = adopter == null ? new Receipts() : adopter.receipts();
    Consumer<String> warnings =
        text -> {
          events.add(SfEvent.ofWarning(clock.now(), user.queryId(), text));
          shared.housekeeper().soon(() -> publish.accept(this));
        };
    boolean hasSlots = settings.options().isSet(SfOption.SF_DIR);
    this.order = hasSlots ? shared.orders().of(settings, settings.senderId()) : null;
    var listeners =
        new LaneOpener.Listeners(
            errors, suspended, receipts, slot -> order.orderOf(slot, warnings), warnings);
    this.opener = new LaneOpener(shared, settings, config, budget, listeners);
    int maxLanes = TaskSlots.lanes(settings.options());
    this.slots = new SlotWatch(shared.engine(), settings, adopter, shared.anyAdopterSends());
    SlotWatch.scanSoon(List.of(slots), shared.housekeeper());
    this.lanes = new LanePool(shared, opener, history, slots, maxLanes, onDisk(), adopter != null);
    SlotTarget target = SlotTargets.of(config, List.of());
    this.guard = new UpdateModeGuard(settings, target, shared.housekeeper(), shared.engine());
  }

  static RunId run(LaneSettings settings) {
    return new RunId(settings.queryId(), settings.run());
  }

  /** Borrows a lane for a task with these settings; see {@link LanePool#borrow}. */
  Lane borrow(LaneSettings task) throws InterruptedException {
    guard.check();
    opener.usedBy(task.run());
    if (adopter != null) {
      adopter.usedBy(task);
    }
    if (task.needsOrder()) {
      order.taskBegins();
    }
    Lane lane = lanes.borrow();
    if (lane != null) {
      usedBy(task);
    }
    return lane;
  }

  /** Gives the pool to a run that has no task yet, and has the adopter look for its slots. */
  void lookedAtBy(LaneSettings run) {
    if (run.run() >= user.number()) {
      usedBy(run);
    }
    if (adopter != null) {
      adopter.usedBy(run);
      adopter.scanNow();
    }
  }

  /** See {@link LaneOpener#driverWaited}. */
  void driverWaited(LaneSettings run, long millis) {
    opener.driverWaited(run.run(), millis);
  }

  private void usedBy(LaneSettings run) {
    lastUser = run;
    user = run(run);
    if (adopter != null) {
      adopter.assignTo(this);
    }
  }

  /** The run that used the pool last, which gets the reports between commits. */
  RunId user() {
    return user;
  }

  /** The settings of the {@link #user}. */
  LaneSettings lastUser() {
    return lastUser;
  }

  /** Whether a lane or an adopted slot finds no server. */
  boolean isReconnecting() {
    return health().stream().anyMatch(state -> state.kind() == SenderState.Kind.RECONNECTING);
  }

  SfOptions options() {
    return settings.options();
  }

  LanePool lanes() {
    return lanes;
  }

  @Nullable
  OrderKeeper order() {
    return order;
  }

  SlotWatch slots() {
    return slots;
  }

  List<Receipts.Receipt> receipts() {
    return receipts.latest();
  }

  PoolHistory history() {
    return history;
  }

  EventQueue<SfEvent> events() {
    return events;
  }

  /** Returns the counts that no run has yet: batch writes and restarts share a pool. */
  MetricValues takeUnassigned() {
    MetricValues growth = totals().since(assigned);
    assigned.add(growth);
    return growth;
  }

  /** Removes the queued events: the pool's, then the adopter's, each oldest first. */
  List<SfEvent> takeEvents() {
    List<SfEvent> taken = new ArrayList<>(events.take());
    if (adopter != null) {
      taken.addAll(adopter.takeEvents(user.queryId()));
    }
    return taken;
  }

  /** The counters of all lanes so far. */
  MetricValues totals() {
    MetricValues more = adopter == null ? new MetricValues() : adopter.takeCounts(this);
    more.add(SfMetric.ERROR_NOTIFICATIONS_DROPPED, events.takeDropped());
    return lanes.inspect(
        (open, closing) -> {
          MetricValues totals = history.countersWith(more);
          open.forEach(lane -> lane.addTo(totals));
          closing.forEach(lane -> lane.addTo(totals));
          return totals;
        });
  }

  MetricValues gauges() {
    MetricValues gauges = new MetricValues();
    Set<String> tables = new HashSet<>(); // count a table once, however many lanes see it
    openLanes().forEach(lane -> lane.gauge(gauges, tables));
    if (adopter != null) {
      adopter.gauge(this, gauges, tables);
    }
    gauges.add(SfMetric.SUSPENDED_TABLES, tables.size());
    List<SlotStatus> survey = slots.survey();
    long stranded =
        survey == null ? 0 : survey.stream().filter(slot -> slot.stranding() != null).count();
    gauges.add(SfMetric.STRANDED_SLOTS, stranded);
    for (Health state : health()) {
      gauges.raise(SfMetric.HEALTH_CODE, Verdict.State.of(state.kind()).code());
    }
    return gauges.raise(SfMetric.FAILED_SLOTS, history.failedSlots());
  }

  List<Lane> openLanes() {
    return lanes.inspect((open, closing) -> open);
  }

  /** The states of the lanes that have tried to connect, and of the halted and adopted slots. */
  List<Health> health() {
    List<Lane> reporting =
        lanes.inspect(
            (open, closing) -> {
              // Include failed lanes that are closing: the scan may not have seen their .failed
              // files yet.
              closing.stream().filter(Lane::failed).filter(lane -> onDisk()).forEach(open::add);
              return open;
            });
    List<Health> states = new ArrayList<>(List.of(slots.health()));
    opener.waitingForDisk().forEach(state -> states.add(Health.of(state, state.cause())));
    for (Lane lane : reporting) {
      DeliveryState state = SenderStates.detailed(lane.sender());
      if (!isJustOpened(state)) {
        String cause = settings.forUser(state.cause());
        boolean halts = state.kind() == SenderState.Kind.FAILED && onDisk();
        states.add(Health.of(state, halts ? SlotWatch.describe(lane.slot(), cause) : cause));
      }
    }
    if (adopter != null) {
      adopter.hindered().stream()
          .filter(state -> !isJustOpened(state))
          .forEach(state -> states.add(Health.of(state, state.cause())));
    }
    return states;
  }

  /** A new lane is RECONNECTING while it first connects, which is no sign of an outage. */
  private boolean isJustOpened(DeliveryState state) {
    return state.kind() == SenderState.Kind.RECONNECTING
        && state.host() == null
        && clock.now().isBefore(state.since().plusSeconds(FIRST_ATTEMPT_TIMEOUT_SECONDS));
  }

  private boolean onDisk() {
    return settings.options().commitOn().onDisk();
  }

  /** The progress of each lane, recently closed lanes included. */
  List<SlotStatus> progress() {
    return lanes.inspect(
        (open, closing) -> {
          List<SlotStatus> reports = history.closedLanes();
          open.forEach(lane -> reports.add(lane.report()));
          closing.forEach(lane -> reports.add(lane.report()));
          return reports;
        });
  }

  /** See {@link DiskId}. */
  @Nullable
  String disk() {
    if (opener.disk() == null && adopter != null) {
      return adopter.disk();
    }
    return opener.disk();
  }

  /** The slots that the adopter has taken, drained or found empty. */
  List<SlotStatus> adopted() {
    return adopter == null ? List.of() : adopter.statuses();
  }

  @Nullable
  Adopter adopter() {
    return adopter;
  }

  /**
   * Whether the driver would miss nothing if this pool closed while it has no lanes.
   *
   * @param canPublish whether the pool's last report can be sent without a task
   */
  boolean isQuiet(boolean canPublish) {
    boolean needsLastReport = onDisk() || adopter != null;
    if (needsLastReport && !canPublish) {
      return false;
    }
    boolean hasHaltedSlots = !slots.health().isOk() || history.failedSlots() != 0;
    if (hasHaltedSlots) {
      return false;
    }
    return adopter == null || !adopter.seesFrames();
  }

  /** Whether frames are unacknowledged in an adopted slot, or in a lane that is not lent. */
  boolean isSending() {
    if (!lanes.drained()) {
      return true;
    }
    return adopter != null && !adopter.isAtRest();
  }

  /**
   * Closes an unused pool, unless rows wait in its {@code sf_dir}: only a pool can report them.
   *
   * @param early whether too many pools are idle. Then waiting rows keep this pool open only while
   *     its adopter sends them.
   */
  boolean closeIfUnused(boolean early) {
    boolean adopterDrains = adopter != null && adopter.isDraining();
    boolean hasRowsToReport = adopterDrains || (slots.seesRows() && !early);
    return lanes.closeIfUnused(hasRowsToReport, early);
  }
}
