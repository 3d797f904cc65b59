package org.questdbsf.spark.store;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import javax.annotation.concurrent.GuardedBy;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.Warning;
import org.questdbsf.order.BatchOrder;
import org.questdbsf.order.OrderFile;
import org.questdbsf.order.PendingSlot;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.orphan.ClosedSlots;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.write.lane.Housekeeper;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.slf4j.Logger;

/**
 * Helps to deliver batches in order, so that a late row of an earlier batch cannot overwrite a
 * newer row with the same keys. Thread-safe.
 *
 * <p>{@link BatchOrder} makes a frame wait while another {@linkplain org.questdbsf.spark slot} has
 * conflicting frames of an earlier batch, but by itself it only knows the slots that are open in
 * this process. This class tells it about the others, in two ways:
 *
 * <ul>
 *   <li>A <em>scan</em> reads the <em>closed</em> slots: those on this disk but not open here.
 *   <li>An <em>exchange</em> sends the driver a report of this executor's slots, and gets back the
 *       driver's <em>view</em> of the slots of all executors. The driver cannot call an executor,
 *       so the exchange is repeated while a frame waits. It needs the Spark plugin; without that,
 *       views only arrive with tasks.
 * </ul>
 *
 * <p>Both run on a worker thread that exists only while there are requests. An executor has one
 * keeper for each writer: the writes with the same {@code sf_dir}, {@code sender_id} and target
 * database.
 *
 * <p>For the sequence diagram, see "Slots wait for each other" in {@code
 * docs/internals/architecture.md}.
 */
final class OrderKeeper implements BatchOrder.Listener {
  private static final Logger LOG = EscapingLogger.of(OrderKeeper.class);
  private static final long NEVER_SCANNED = -1;

  /** The way to the driver through the plugin. */
  interface Relay {
    boolean isOpen();

    OrderView exchange(OrderReport report) throws Exception;
  }

  private final EngineContext engine;
  private final Relay relay;
  private final String writer;
  private final Path sfDir;
  private final ExecutorId thisExecutor = ExecutorId.here();
  private final BatchOrder order;
  private final SlotSenderJudge senderJudge; // decides whether anyone will send a closed slot
  private final ClosedSlots closedSlots;
  private final OrderWorker worker;

  /**
   * Locks are taken in this order: this lock, the monitor of {@link #order}, the worker's monitor.
   */
  private final Object viewLock = new Object();

  /** The driver's newest view. The view's number never falls. */
  @GuardedBy("viewLock")
  private OrderView view =
      new OrderView(/* number= */ -1, /* losses= */ 0, /* waits= */ false, List.of());

  /**
   * How many executors had been lost (the view's {@code losses}) when the last scan began. It tells
   * the driver whether that scan could have seen the slots that a lost executor left here.
   */
  private volatile long lostExecutorsAtScan = NEVER_SCANNED;

  /** Identifies the disk of {@code sf_dir} across hosts; null while it is unknown. */
  private volatile String diskId;

  OrderKeeper(
      EngineContext engine,
      Housekeeper housekeeper,
      SlotSenderJudge.Adoption adoption,
      Relay relay,
      LaneSettings settings,
      String senderId) {
    this.engine = engine;
    this.relay = relay;
    this.writer = settings.writer(senderId);
    this.sfDir = Path.of(settings.options().get(SfOption.SF_DIR)).toAbsolutePath().normalize();
    long driverStartMicros = TaskSlots.driverBegan();
    this.order = new BatchOrder(driverStartMicros, this);
    var targetDatabase =
        SlotTargets.of(SenderSettings.ofAdopter(settings, /* lanes= */ 1), List.of());
    this.senderJudge = new SlotSenderJudge(engine, adoption, relay::isOpen, this::isHeldByExecutor);
    this.closedSlots =
        new ClosedSlots(
            sfDir,
            senderId,
            targetDatabase,
            driverStartMicros,
            senderJudge::judgeAndAlertAdopters,
            engine);
    var steps =
        new OrderWorker.Steps(this::scan, this::exchange, this::anyFrameWaits, this::logFailure);
    this.worker = new OrderWorker(engine.clock(), housekeeper, steps);
    if (relay.isOpen()) {
      // This placeholder makes frames wait until the driver's first view replaces it.
      setRemoteSlots(List.of(PendingSlot.unseen("other executors")));
    }
  }

  /** The view's slots with rows that this executor cannot follow by itself. */
  private List<PendingSlot> remoteSlotsIn(OrderView driverView) {
    return driverView.seenFrom(thisExecutor, diskId);
  }

  private void setRemoteSlots(List<PendingSlot> slots) {
    order.foundElsewhere(slots);
  }

  /** Registers a slot that was just opened, and returns what tells its sender when to wait. */
  SlotOrder orderOf(Slot slot, Consumer<Warning> warnings) throws InterruptedException {
    senderJudge.slotOpened(slot.name());
    // Warnings go to the driver. An executor in a separate process also logs them itself.
    Consumer<Warning> log =
        TaskSlots.isLocal() ? warning -> {} : warning -> WarningLog.warn(LOG, warning);
    return OrderFile.orderOf(slot, order, engine.disk(), log.andThen(warnings));
  }

  /** Call this before a task's rows: another process may have left a slot since the last scan. */
  void taskBegins() {
    if (worker.isLastScanStale()) {
      holdFramesUntilRescan();
    }
  }

  /** Discards the last scan's result, which makes frames wait, and asks for a new scan at once. */
  private void holdFramesUntilRescan() {
    order.forgetDisk();
    worker.requestScanAtOnce();
  }

  /** Tells from the driver's view whether a running executor holds the slot and reports on it. */
  private boolean isHeldByExecutor(SlotInfo slot) {
    return view().tends(thisExecutor.host(), diskId, slot.directory().toString());
  }

  /** Called when the order needs fresh information on the slots that are not open here. */
  @Override
  public void needsReports() {
    worker.requestScanAndExchange();
  }

  /** Called when an open slot has gained or delivered frames. */
  @Override
  public void changed() {
    if (relay.isOpen()) {
      worker.requestExchange();
    }
  }

  /**
   * Call this every second. Keeps reporting while rows are undelivered, because the driver treats a
   * silent executor as lost.
   */
  void tick() {
    if (!closedSlotsWithRows().isEmpty()) {
      worker.requestScanAndExchange();
    } else if (relay.isOpen() && openSlotsHaveRows()) {
      worker.requestExchange();
    }
  }

  private boolean openSlotsHaveRows() {
    return openSlots(/* untilAckIsDurable= */ false).stream().anyMatch(PendingSlot::hasRows);
  }

  /**
   * The pending frames of each open slot.
   *
   * @param untilAckIsDurable whether a frame is pending until its acknowledgement is safely on disk
   */
  private List<PendingSlot> openSlots(boolean untilAckIsDurable) {
    return order.pending(untilAckIsDurable);
  }

  private List<PendingSlot> closedSlotsWithRows() {
    return order.onDisk();
  }

  private void logFailure(Throwable e) {
    WarningLog.status(LOG, "Cannot follow the slots of {}; trying again.", sfDir, e);
  }

  private boolean anyFrameWaits() {
    boolean waitsHere = order.isWaiting();
    return waitsHere || waitsOnAnyExecutor();
  }

  private boolean waitsOnAnyExecutor() {
    return view().waits();
  }

  private OrderView view() {
    synchronized (viewLock) {
      return view;
    }
  }

  private void scan() {
    long lostExecutors = view().losses();
    closedSlots.reportTo(order);
    identifyDiskIfUnknown();
    lostExecutorsAtScan = lostExecutors;
  }

  private void identifyDiskIfUnknown() {
    if (diskId == null) {
      diskId = DiskId.of(sfDir);
    }
  }

  /**
   * Reports to the driver and waits for its view. Returns whether the view's slots have changed.
   */
  private boolean exchange() {
    if (!relay.isOpen()) {
      return false;
    }
    try {
      List<OrderView.Entry> before = view().slots();
      OrderView answer = relay.exchange(report());
      updateView(answer);
      return !answer.slots().equals(before);
    } catch (Exception e) { // the plugin declares nothing narrower
      LOG.debug("The driver does not answer; a frame that waits asks again.", e);
      return false;
    }
  }

  /** Takes the driver's view, unless a later view has come. */
  void updateView(OrderView next) {
    synchronized (viewLock) {
      if (next.number() < view.number()) {
        return;
      }
      boolean executorWasLost = next.losses() != view.losses();
      view = next;
      if (executorWasLost) {
        holdFramesUntilRescan(); // that executor may have left its slots here
      }
      setRemoteSlots(remoteSlotsIn(next));
    }
  }

  /**
   * Learns that the application stops, so that no more news will come. Frames stop waiting for
   * another executor's slot with one batch, which that executor is sending as it stops. Frames that
   * wait for a slot with several batches stay on the disk for the next run.
   */
  void relayClosed() {
    synchronized (viewLock) {
      setRemoteSlots(remoteSlotsIn(view).stream().map(OrderKeeper::giveUpIfOneBatch).toList());
    }
  }

  private static PendingSlot giveUpIfOneBatch(PendingSlot slot) {
    boolean hasOneBatch =
        slot.spans().stream().allMatch(span -> span.stamp().isOfSameBatch(slot.last()));
    if (!hasOneBatch) {
      return slot;
    }
    // A copy that is marked as unreachable: later frames go ahead of it, with a warning.
    return slot.as(slot.slot(), /* whyUnreachable= */ "the application has stopped");
  }

  /** Describes the undelivered batches on this executor and its disk, for the driver. */
  OrderReport report() {
    boolean relayIsOpen = relay.isOpen();
    // Read this before the slots, so that the report never claims too recent a scan.
    long lostExecutors = lostExecutorsAtScan;
    boolean hasScanned = lostExecutors > NEVER_SCANNED;
    if (hasScanned) {
      identifyDiskIfUnknown();
    }
    // Hold the order's own monitor, so that the number and all parts are of the same moment.
    synchronized (order) {
      long reportNumber = Lane.nextRisingId(engine);
      // Only an open relay can report later that an acknowledgement has become durable.
      return new OrderReport(
          writer,
          thisExecutor,
          diskId,
          reportNumber,
          lostExecutors,
          relayIsOpen,
          order.isWaiting(),
          openSlots(/* untilAckIsDurable= */ relayIsOpen),
          closedSlotsWithRows());
    }
  }
}
