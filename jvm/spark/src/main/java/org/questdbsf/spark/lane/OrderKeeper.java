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
 * Helps to deliver batches in order, so that a late row of an earlier batch cannot overwrite a
 * newer row with the same keys. Thread-safe.
 *
 * <p>A slot is a directory below {@code sf_dir} that holds one sender's log of unacknowledged rows.
 * It holds them in groups called frames. {@link BatchOrder} makes a frame wait while another slot
 * has conflicting frames of an earlier batch, but by itself it only knows the slots that are open
 * in this process. This class tells it about the others, in two ways:
 *
 * <ul>
 *   <li>A <em>scan</em> reads the slots on this disk that are not open here.
 *   <li>An <em>exchange</em> sends the driver a report of this executor's slots, and gets back the
 *       driver's <em>view</em> of the slots of all executors. The driver cannot call an executor,
 *       so the exchange is repeated while a frame waits. It needs the Spark plugin; without that,
 *       views only arrive with tasks.
 * </ul>
 *
 * <p>Both run on a worker thread that exists only while there are requests. An executor has one
 * keeper for each writer: the writes with the same {@code sf_dir}, {@code sender_id} and target
 * database.
 */
final class OrderKeeper implements BatchOrder.Listener {
  private static final Logger LOG = EscapingLogger.of(OrderKeeper.class);
  private static final long MIN_SCAN_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_PAUSE_MILLIS = 100;
  private static final long MIN_PAUSE_MILLIS = 1;
  private static final long NEVER_SCANNED = -1;

  /**
   * The adopters of this process. An adopter sends the rows that ended processes or closed senders
   * have left in slots.
   */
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
  private final ClosedSlots closedSlots;

  /** The slots that the adopters were asked to scan for, until each slot is opened. */
  private final Set<String> announced = ConcurrentHashMap.newKeySet();

  private final Object viewLock = new Object();

  /** The driver's newest view. The view's number never falls. */
  @GuardedBy("viewLock")
  private OrderView view =
      new OrderView(/* number= */ -1, /* losses= */ 0, /* waits= */ false, List.of());

  /**
   * The view's {@code losses}, which rises with each lost executor, when the last scan began. It
   * tells the driver whether that scan could have seen the slots that a lost executor left here.
   */
  private volatile long lossesAtScan = NEVER_SCANNED;

  private volatile long scannedAt;

  /** Identifies the disk of {@code sf_dir} across hosts; null while it is unknown. */
  private volatile String disk;

  // Never call BatchOrder while holding "this": it calls this listener with its own lock held.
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
    long driverStartMicros = TaskSlots.driverBegan();
    this.order = new BatchOrder(driverStartMicros, this);
    var target = SlotTargets.of(SenderSettings.ofAdopter(settings, /* lanes= */ 1), List.of());
    this.closedSlots =
        new ClosedSlots(sfDir, senderId, target, driverStartMicros, this::senderOf, engine);
    this.scannedAt = engine.clock().nanoTime() - MIN_SCAN_GAP_NANOS;
    if (relay.isOpen()) {
      // This placeholder makes frames wait until the driver's first view replaces it.
      order.foundElsewhere(List.of(PendingSlot.unseen("other executors")));
    }
  }

  /** Registers a slot that was just opened, and returns what tells its sender when to wait. */
  SlotOrder orderOf(Slot slot, Consumer<String> warnings) throws InterruptedException {
    announced.remove(slot.name());
    // Warnings go to the driver. An executor in a separate process also logs them itself.
    Consumer<String> log = TaskSlots.isLocal() ? text -> {} : text -> LOG.warn("{}", text);
    return OrderFile.orderOf(slot, order, engine.disk(), log.andThen(warnings));
  }

  /** Call this before a task's rows: another process may have left a slot since the last scan. */
  void taskBegins() {
    if (engine.clock().nanoTime() - scannedAt >= STALE_NANOS) {
      holdFramesUntilRescan();
    }
  }

  /** Discards the last scan's result, which makes frames wait, and asks for a new scan at once. */
  private void holdFramesUntilRescan() {
    order.forgetDisk();
    synchronized (this) {
      hurried = true;
      requestScanAndExchange();
      notifyAll();
    }
  }

  /**
   * Tells a scan who will send a slot that is not open here, and alerts the adopters to a new slot.
   * Later frames do not wait for a slot that NOBODY sends. If the sender is UNKNOWN or UNREPORTED,
   * they wait only while the slot makes progress.
   */
  private ClosedSlots.Sender senderOf(SlotInfo slot) {
    boolean adopts = !slot.failed() && adoption.sends(slot);
    if (!adopts && !slot.locked()) {
      return ClosedSlots.Sender.NOBODY;
    }
    if (!adopts && relay.isOpen()) {
      return lockHolderOf(slot);
    }
    notifyAdopters(slot);
    return senderJudgedLocally(slot, adopts);
  }

  /** Tells from the driver's view whether a running executor holds the slot and reports on it. */
  private ClosedSlots.Sender lockHolderOf(SlotInfo slot) {
    boolean heldByExecutor = view().tends(here.host(), disk, slot.directory().toString());
    return heldByExecutor ? ClosedSlots.Sender.REPORTED : ClosedSlots.Sender.UNREPORTED;
  }

  /**
   * Judges a slot that this process adopts, or whose lock holder the driver cannot be asked for.
   */
  private ClosedSlots.Sender senderJudgedLocally(SlotInfo slot, boolean adopts) {
    boolean hasError = !slot.locked() && SlotDirectory.hasError(slot.directory(), engine.disk());
    if (hasError && adoption.backsOff(slot)) {
      // Let later rows go ahead now. They would give up waiting before the adopter retries, and
      // their job may stop meanwhile.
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

  /** Called when the order needs fresh information on the slots that are not open here. */
  @Override
  public void needsReports() {
    requestScanAndExchange();
  }

  /** Called when an open slot has gained or delivered frames. */
  @Override
  public void changed() {
    if (relay.isOpen()) {
      requestExchange();
    }
  }

  /**
   * Call this every second. Keeps reporting while rows are undelivered, because the driver treats a
   * silent executor as lost.
   */
  void tick() {
    if (!order.onDisk().isEmpty()) {
      requestScanAndExchange();
    } else if (relay.isOpen() && openSlotsHaveRows()) {
      requestExchange();
    }
  }

  private boolean openSlotsHaveRows() {
    return order.pending(/* forGood= */ false).stream().anyMatch(PendingSlot::hasRows);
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

  /** The worker thread's loop. Each round scans if that is due, exchanges, and pauses. */
  private void work() {
    long pause = MIN_PAUSE_MILLIS;
    try {
      while (consumeRoundRequest()) {
        if (consumeDueScanRequest()) {
          scan();
        }
        // While frames wait across executors, each batch needs an exchange before the next can go.
        // So poll quickly while there is progress, and back off otherwise.
        boolean progressed = exchange();
        pause = progressed ? MIN_PAUSE_MILLIS : Math.min(2 * pause, MAX_PAUSE_MILLIS);
        pauseUnlessHurried(anyFrameWaits() ? pause : MAX_PAUSE_MILLIS);
      }
    } catch (InterruptedException | RuntimeException e) {
      LOG.warn("Cannot follow the slots of {}; trying again.", sfDir, e);
      synchronized (this) {
        working = false;
      }
    }
  }

  /** Takes the request for another round. Without a request, the worker must end. */
  private synchronized boolean consumeRoundRequest() {
    working = wantsScan || wantsExchange;
    wantsExchange = false;
    return working;
  }

  /** Returns whether a requested scan may run now, and if so clears the request. */
  private synchronized boolean consumeDueScanRequest() {
    boolean due =
        wantsScan && (hurried || engine.clock().nanoTime() - scannedAt >= MIN_SCAN_GAP_NANOS);
    if (due) {
      wantsScan = false;
    }
    hurried = false;
    return due;
  }

  @SuppressWarnings("WaitNotInLoop") // an early end does no harm
  private synchronized void pauseUnlessHurried(long millis) throws InterruptedException {
    if (!hurried) {
      wait(millis);
    }
  }

  private boolean anyFrameWaits() {
    return order.isWaiting() || view().waits();
  }

  private OrderView view() {
    synchronized (viewLock) {
      return view;
    }
  }

  private void scan() {
    long losses = view().losses();
    closedSlots.reportTo(order);
    if (disk == null) {
      disk = DiskId.of(sfDir);
    }
    lossesAtScan = losses;
    scannedAt = engine.clock().nanoTime();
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
      order.foundElsewhere(next.seenFrom(here, disk));
    }
  }

  /**
   * Learns that the application stops, so that no more news will come. Frames stop waiting for
   * another executor's slot with one batch, which that executor is sending as it stops. Frames that
   * wait for a slot with several batches stay on the disk for the next run.
   */
  void relayClosed() {
    synchronized (viewLock) {
      order.foundElsewhere(view.seenFrom(here, disk).stream().map(OrderKeeper::afterStop).toList());
    }
  }

  private static PendingSlot afterStop(PendingSlot slot) {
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
    boolean live = relay.isOpen();
    long losses = lossesAtScan; // read before the slots, so it never claims too recent a scan
    boolean hasScanned = losses >= 0;
    if (disk == null && hasScanned) {
      disk = DiskId.of(sfDir);
    }
    synchronized (order) {
      long reportNumber = Lane.nextIncarnation(engine); // rises with each call
      // With forGood, a frame counts as pending until its acknowledgement is safely on disk.
      return new OrderReport(
          writer,
          here,
          disk,
          reportNumber,
          losses,
          live,
          order.isWaiting(),
          order.pending(/* forGood= */ live),
          order.onDisk());
    }
  }
}
