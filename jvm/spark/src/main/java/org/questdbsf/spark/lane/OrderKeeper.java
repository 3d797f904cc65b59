package org.questdbsf.spark.lane;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.annotation.concurrent.GuardedBy;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.order.BatchOrder;
import org.questdbsf.order.OrderFile;
import org.questdbsf.order.PendingSlot;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.orphan.ClosedSlots;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.plan.TaskSlots;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView;
import org.slf4j.Logger;

/**
 * Keeps one writer's {@link BatchOrder} on an executor informed: of the slots on this disk that are
 * not open here, and of the slots on other executors. The driver cannot call an executor, so with
 * the plugin each executor reports its changes, and asks again while a frame waits. A keeper has a
 * thread only while there is such work. Thread-safe.
 */
final class OrderKeeper implements BatchOrder.Listener {
  private static final Logger LOG = EscapingLogger.of(OrderKeeper.class);
  private static final long SCAN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_PAUSE_MILLIS = 100;

  /** The adopters of this process. */
  interface Adoption {
    /** Whether an adopter is sending a slot, or will. */
    boolean sends(SlotInfo slot);

    /** Whether the last attempt to send a slot has failed. */
    boolean hasFailed(SlotInfo slot);

    /** Whether each adopter of a slot has failed, and pauses before its next attempt. */
    boolean backsOff(SlotInfo slot);

    /** Makes the adopters of a slot scan at once. */
    void scanFor(SlotInfo slot);
  }

  /** The way to the driver through the plugin. */
  interface Relay {
    boolean isOpen();

    OrderView exchange(OrderReport report) throws Exception;
  }

  private final EngineContext engine;
  private final Housekeeper housekeeper;
  private final Adoption adoption;
  private final Relay relay;
  private final String writer;
  private final Path sfDir;
  private final ExecutorId here = ExecutorId.here();
  private final BatchOrder order;
  private final ClosedSlots closed;

  /** The slots that the adopters were asked to scan for, until each slot is opened. */
  private final Set<String> announced = ConcurrentHashMap.newKeySet();

  private final Object views = new Object();

  /** The driver's newest view. The view's number never falls. */
  @GuardedBy("views")
  private OrderView view = new OrderView(-1, 0, false, List.of());

  /** The latest loss of an executor that was known before the last scan; -1 before any scan. */
  private volatile long lossesAtScan = -1;

  private volatile long scannedAt;
  private volatile String disk;

  // This monitor is never held during a call of the order.
  @GuardedBy("this")
  private boolean working; // at most one thread runs work()

  @GuardedBy("this")
  private boolean wantsScan;

  @GuardedBy("this")
  private boolean wantsExchange;

  @GuardedBy("this")
  private boolean hurried; // the next scan must not wait

  OrderKeeper(
      EngineContext engine,
      Housekeeper housekeeper,
      Adoption adoption,
      Relay relay,
      LaneSettings settings,
      String senderId) {
    this.engine = engine;
    this.housekeeper = housekeeper;
    this.adoption = adoption;
    this.relay = relay;
    this.writer = settings.writer(senderId);
    this.sfDir = Path.of(settings.options().get(SfOption.SF_DIR)).toAbsolutePath().normalize();
    long driver = TaskSlots.driverBegan();
    this.order = new BatchOrder(driver, this);
    var target = SlotTargets.of(SenderSettings.ofAdopter(settings, 1), List.of());
    this.closed = new ClosedSlots(sfDir, senderId, target, driver, this::senderOf, engine);
    this.scannedAt = engine.clock().nanoTime() - SCAN_NANOS;
    if (relay.isOpen()) {
      order.foundElsewhere(List.of(PendingSlot.unseen("other executors")));
    }
  }

  /** Gives an open slot its place. */
  SlotOrder orderOf(Slot slot, Consumer<String> warnings) throws InterruptedException {
    announced.remove(slot.name());
    Consumer<String> log = TaskSlots.isLocal() ? text -> {} : text -> LOG.warn("{}", text);
    return OrderFile.orderOf(slot, order, engine.disk(), log.andThen(warnings));
  }

  /** Call this before a task's rows: another process may have left a slot since the last scan. */
  void taskBegins() {
    if (engine.clock().nanoTime() - scannedAt >= STALE_NANOS) {
      scanFirst();
    }
  }

  /** Makes the order forget what is on the disk, and asks for a scan at once. */
  private void scanFirst() {
    order.forgetDisk();
    synchronized (this) {
      hurried = true;
      requestScanAndExchange();
      notifyAll();
    }
  }

  /** Says who will send a slot that is not open here, and tells the adopters of a new slot. */
  private ClosedSlots.Sender senderOf(SlotInfo slot) {
    boolean adopts = !slot.failed() && adoption.sends(slot);
    if (!adopts && !slot.locked()) {
      return ClosedSlots.Sender.NOBODY;
    }
    if (!adopts && relay.isOpen()) {
      // Somebody else holds the lock, and the driver knows whether that is one of its executors.
      boolean heldByExecutor = view().tends(here.host(), disk, slot.directory().toString());
      return heldByExecutor ? ClosedSlots.Sender.REPORTED : ClosedSlots.Sender.UNREPORTED;
    }
    notifyAdopters(slot);
    boolean hasError = !slot.locked() && SlotDirectory.hasError(slot.directory(), engine.disk());
    if (hasError && adoption.backsOff(slot)) {
      // The pause is longer than later rows would wait, and their job may stop meanwhile.
      return ClosedSlots.Sender.NOBODY;
    }
    boolean halted = hasError || adoption.hasFailed(slot);
    if (adopts && !halted) {
      return ClosedSlots.Sender.THIS_PROCESS;
    }
    return ClosedSlots.Sender.UNKNOWN; // the lock's holder or a retry may still send the slot
  }

  /** Makes the adopters scan once for each free slot. */
  private void notifyAdopters(SlotInfo slot) {
    if (!slot.locked() && announced.add(slot.name())) {
      adoption.scanFor(slot);
    }
  }

  @Override
  public void needsReports() {
    requestScanAndExchange();
  }

  @Override
  public void changed() {
    if (relay.isOpen()) {
      requestExchange();
    }
  }

  /** Call this every second: the driver takes a silent executor for lost. */
  void tick() {
    if (!order.onDisk().isEmpty()) {
      requestScanAndExchange();
    } else if (relay.isOpen() && order.pending(false).stream().anyMatch(PendingSlot::hasRows)) {
      requestExchange();
    }
  }

  private synchronized void requestScanAndExchange() {
    wantsScan = true;
    requestExchange();
  }

  /** Asks the worker thread for an exchange with the driver. */
  private synchronized void requestExchange() {
    wantsExchange = true;
    if (!working) {
      working = true;
      housekeeper.runAsync(this::work);
    }
  }

  private void work() {
    long pause = 1;
    try {
      while (takeRound()) {
        if (takeScan()) {
          scan();
        }
        // While frames wait for each other, each batch takes a report and an answer.
        boolean progressed = exchange();
        pause = progressed ? 1 : Math.min(2 * pause, MAX_PAUSE_MILLIS);
        rest(isUrgent() ? pause : MAX_PAUSE_MILLIS);
      }
    } catch (InterruptedException | RuntimeException e) {
      LOG.warn("Cannot follow the slots of {}; trying again.", sfDir, e);
      synchronized (this) {
        working = false;
      }
    }
  }

  /** Takes the request for another round. Without a request, the worker must end. */
  private synchronized boolean takeRound() {
    working = wantsScan || wantsExchange;
    wantsExchange = false;
    return working;
  }

  private synchronized boolean takeScan() {
    boolean due = wantsScan && (hurried || engine.clock().nanoTime() - scannedAt >= SCAN_NANOS);
    if (due) {
      wantsScan = false;
    }
    hurried = false;
    return due;
  }

  @SuppressWarnings("WaitNotInLoop") // an early end does no harm
  private synchronized void rest(long millis) throws InterruptedException {
    if (!hurried) {
      wait(millis);
    }
  }

  private boolean isUrgent() {
    return order.isWaiting() || view().waits();
  }

  private OrderView view() {
    synchronized (views) {
      return view;
    }
  }

  private void scan() {
    long losses = view().losses();
    closed.reportTo(order);
    if (disk == null) {
      disk = DiskId.of(sfDir);
    }
    lossesAtScan = losses;
    scannedAt = engine.clock().nanoTime();
  }

  /** Returns whether the other executors have made progress. */
  private boolean exchange() {
    if (!relay.isOpen()) {
      return false;
    }
    try {
      List<OrderView.Entry> before = view().slots();
      OrderView answer = relay.exchange(report());
      take(answer);
      return !answer.slots().equals(before);
    } catch (Exception e) { // the plugin declares nothing narrower
      LOG.debug("The driver does not answer; a frame that waits asks again.", e);
      return false;
    }
  }

  /** Takes the driver's view, unless a later view has come. */
  void take(OrderView next) {
    synchronized (views) {
      if (next.number() < view.number()) {
        return;
      }
      boolean hasLost = next.losses() != view.losses();
      view = next;
      if (hasLost) {
        scanFirst(); // that executor may have left its slots here
      }
      order.foundElsewhere(next.seenFrom(here, disk));
    }
  }

  /**
   * Learns that the application stops, so that no more news will come. Frames stop waiting for
   * another executor's slot with one batch, which that executor is sending as it stops. Frames that
   * wait for a slot with several batches stay on the disk for the next run.
   */
  void relayClosed() {
    synchronized (views) {
      order.foundElsewhere(view.seenFrom(here, disk).stream().map(OrderKeeper::afterStop).toList());
    }
  }

  private static PendingSlot afterStop(PendingSlot slot) {
    boolean hasOneBatch =
        slot.spans().stream().allMatch(span -> span.stamp().isOfSameBatch(slot.last()));
    return hasOneBatch ? slot.as(slot.slot(), "the application has stopped") : slot;
  }

  OrderReport report() {
    boolean live = relay.isOpen();
    long losses = lossesAtScan; // first, so that the slots are at least as new
    boolean hasScanned = losses >= 0;
    if (disk == null && hasScanned) {
      disk = DiskId.of(sfDir);
    }
    synchronized (order) {
      return new OrderReport(
          writer,
          here,
          disk,
          Lane.nextIncarnation(engine),
          losses,
          live,
          order.isWaiting(),
          order.pending(live),
          order.onDisk());
    }
  }
}
