package org.questdbsf.spark.store.driver;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import javax.annotation.Nullable;
import org.questdbsf.order.PendingSlot;
import org.questdbsf.order.Span;
import org.questdbsf.order.Stamp;
import org.questdbsf.spark.losses.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.report.OrderView.Entry;
import org.questdbsf.spark.store.driver.UnreportedSlots.Origin;

/**
 * Helps the executors of a cluster to deliver one writer's batches in order. If an earlier batch
 * reached QuestDB after a later one, its rows could replace newer rows with the same keys. So the
 * driver collects here which {@linkplain org.questdbsf.spark slots} still have rows of which
 * batches, and executors hold later rows back according to its {@link #view}.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A writer is all writes with the same {@code sf_dir}, {@code sender_id} and target server.
 *   <li>A {@link Stamp} is a batch's position in the order.
 *   <li>An {@link Entry} is one item of the view: a slot with its executor and disk.
 *   <li>An executor's rows are held up if its health is not OK, or if QuestDB has left them
 *       unacknowledged for a second.
 *   <li>A slot is in reach while its rows can be expected to be sent. Later rows wait for such a
 *       slot. They overtake a slot that is out of reach, with a warning.
 *   <li>The plugin is the optional {@code SfPlugin}, by which executors report each change at once.
 * </ul>
 *
 * <p>With the plugin, a slot is in reach while its executor keeps reporting. A lost executor's
 * slots stay in reach for {@link PendingSlot#PATIENCE_MILLIS}, in which another executor may find
 * them on its disk. Without the plugin, reports arrive only with tasks, too late to wait for. So
 * executors never wait, and the view lists the slots that are held up only for warnings.
 */
public final class WriterOrder {
  private static final long REACH_TIMEOUT_NANOS =
      TimeUnit.MILLISECONDS.toNanos(PendingSlot.PATIENCE_MILLIS);

  /**
   * How long a batch write waits for a new host's report. The time is short, because only executors
   * that get a task scan their disks, and an idle host would never report.
   */
  private static final long BATCH_WRITE_HOST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** An executor's newest report, when it came, and whether its rows were held up. */
  private record LastReport(OrderReport report, long receivedNanos, boolean isHeldUp) {
    /** Without the plugin, only slots that are held up are shown. */
    boolean showsSlots() {
      return viaPlugin(report) || isHeldUp;
    }
  }

  private final LongSupplier nanoTime;
  private final LongSupplier nextSequence;
  private final Map<String, LastReport> reports = new HashMap<>(); // by executor id

  /** The slots that may have rows although no running executor reports on them. */
  private final UnreportedSlots unreported = new UnreportedSlots();

  private Map<String, String> hostByExecutorId = new HashMap<>();

  /**
   * The batch of which executors may have rows that they have not reported; null if there is none.
   */
  @Nullable private Stamp unsettledBatch;

  /** Whether any executor has reported that it has the plugin. Never becomes false again. */
  private boolean hasPlugin;

  /**
   * Each loss of an executor gets a sequence number, and this is the latest; 0 before any. Views
   * carry it and reports echo it, to prove that their disk scan came after the loss.
   */
  private long lastLossSequence;

  /**
   * The counter {@code nextSequence} must survive this object's eviction, because executors
   * remember the numbers of views and losses.
   */
  public WriterOrder(LongSupplier nanoTime, LongSupplier nextSequence) {
    this.nanoTime = nanoTime;
    this.nextSequence = nextSequence;
  }

  /**
   * Learns which executors there are. Rows wait for each new host until an executor has looked at
   * that host's disk.
   *
   * @param executors their hosts by executor id; if empty, the known executors are kept
   * @param allWillScan whether each executor is about to be asked to scan its disk
   * @param leftByEarlierApplication slots in which an earlier application has left rows
   */
  public void updateExecutors(
      Map<String, String> executors,
      boolean allWillScan,
      Collection<SlotUse> leftByEarlierApplication) {
    if (!executors.isEmpty()) {
      Set.copyOf(hostByExecutorId.keySet()).stream()
          .filter(id -> !executors.containsKey(id))
          .forEach(this::executorLost);
      expectSlotsOnNewHosts(executors.values(), allWillScan);
      hostByExecutorId = new HashMap<>(executors);
    }
    expectEarlierSlots(leftByEarlierApplication);
  }

  private void expectSlotsOnNewHosts(Collection<String> current, boolean allWillScan) {
    for (String host : Set.copyOf(current)) {
      if (!hostByExecutorId.containsValue(host)) {
        long patience = allWillScan ? REACH_TIMEOUT_NANOS : BATCH_WRITE_HOST_WAIT_NANOS;
        Entry allSlots = placeholder(host, /* disk= */ null, "the slots of " + host);
        addUnreported(allSlots, patience, Origin.NEW_HOST);
      }
    }
  }

  private void expectEarlierSlots(Collection<SlotUse> leftByEarlierApplication) {
    List<Entry> left =
        leftByEarlierApplication.stream()
            .map(slot -> placeholder(slot.host(), slot.disk(), slot.host() + ":" + slot.slot()))
            .toList();
    unreported.retainOfEarlierApplication(left);
    left.forEach(slot -> addUnreported(slot, REACH_TIMEOUT_NANOS, Origin.EARLIER_APPLICATION));
  }

  /** An entry for slots with unknown rows and no executor. All batches wait for it. */
  private static Entry placeholder(String host, String disk, String name) {
    var unknownExecutor = new ExecutorId(host, "");
    return withoutSender(unknownExecutor, disk, PendingSlot.unseen(name));
  }

  private static Entry withoutSender(ExecutorId executor, String disk, PendingSlot slot) {
    return new Entry(executor, disk, /* tended= */ false, slot);
  }

  private static boolean viaPlugin(OrderReport report) {
    return report.live();
  }

  /** Makes later rows wait for an entry for so long, unless a report already covers its disk. */
  private void addUnreported(Entry entry, long patienceNanos, Origin origin) {
    if (!unreported.contains(entry)) {
      unreported.add(entry, origin, nanoTime.getAsLong() + patienceNanos);
      reports.values().forEach(last -> unreported.removeCoveredBy(last.report));
    }
  }

  /** Records the batch whose tasks run from now on. */
  public void batchBegan(Stamp batch) {
    unsettledBatch = batch;
  }

  /** Records that a batch has committed without a failed task, so that all its rows are known. */
  public void batchCommitted(Stamp batch) {
    if (batch.equals(unsettledBatch)) {
      unsettledBatch = null;
    }
    // Remove the entries that stand for lost executors' unreported rows of this batch.
    unreported.removeIf(entry -> entry.slot().spans().equals(anyRows(batch)));
  }

  /** Stands for rows of this batch in any table and with any timestamp. */
  private static List<Span> anyRows(Stamp batch) {
    return List.of(Span.anyTime(batch, /* table= */ null));
  }

  /**
   * Takes a report; {@code isHeldUp} says whether the executor's rows were held up at that time.
   */
  public void recordReport(OrderReport report, boolean isHeldUp) {
    String id = report.executor().id();
    LastReport last = reports.get(id);
    hasPlugin |= viaPlugin(report);
    if (last == null || report.number() > last.report.number()) {
      reports.put(id, new LastReport(report, nanoTime.getAsLong(), isHeldUp));
      unreported.removeCoveredBy(report);
    }
    boolean executorsAreKnown = !hostByExecutorId.isEmpty();
    if (executorsAreKnown && !hostByExecutorId.containsKey(id)) {
      // If this executor is already lost, the next updateExecutors() notices that.
      hostByExecutorId.put(id, report.executor().host());
    }
  }

  /** Keeps the slots of a removed executor until another executor reports on the same disk. */
  public void executorLost(String id) {
    LastReport last = reports.remove(id);
    String host = hostByExecutorId.remove(id);
    if (last != null) {
      expectSlotsOfLostExecutor(last.report.executor(), last.report.disk(), entriesLeftBy(last));
    } else if (host != null) {
      expectSlotsOfLostExecutor(new ExecutorId(host, id), /* disk= */ null, List.of());
    }
  }

  private static List<Entry> entriesLeftBy(LastReport last) {
    if (!last.showsSlots()) {
      return List.of();
    }
    return entries(last.report, /* executorRuns= */ false).stream()
        .filter(entry -> entry.slot().hasRows())
        .toList();
  }

  private void expectSlotsOfLostExecutor(
      ExecutorId executor, @Nullable String disk, List<Entry> lastReported) {
    List<Entry> entries = new ArrayList<>(lastReported);
    // The executor may have written rows of the running batch after its last report.
    if (unsettledBatch != null) {
      entries.add(withoutSender(executor, disk, possibleRowsOf(unsettledBatch, executor)));
    }
    lastLossSequence = nextSequence.getAsLong();
    long until = nanoTime.getAsLong() + REACH_TIMEOUT_NANOS;
    unreported.addOfLostExecutor(entries, lastLossSequence, until);
  }

  private static PendingSlot possibleRowsOf(Stamp batch, ExecutorId executor) {
    String name = "the slots of executor %s on %s".formatted(executor.id(), executor.host());
    return new PendingSlot(name, anyRows(batch), batch, /* unreachable= */ null);
  }

  /** Makes an entry for each slot of a report. */
  private static List<Entry> entries(OrderReport report, boolean executorRuns) {
    List<Entry> entries = new ArrayList<>();
    for (PendingSlot slot : report.open()) {
      entries.add(entryOf(report, slot, executorRuns));
    }
    for (PendingSlot slot : report.closed()) {
      entries.add(entryOf(report, slot, executorRuns));
    }
    return entries;
  }

  private static Entry entryOf(OrderReport report, PendingSlot slot, boolean executorRuns) {
    String nameWithHost = report.executor().host() + ":" + slot.slot();
    String whyOutOfReach = slot.unreachable();
    PendingSlot renamed = slot.as(nameWithHost, whyOutOfReach);
    boolean willBeSent = viaPlugin(report) && whyOutOfReach == null;
    boolean isBeingSent = report.open().contains(slot);
    boolean hasSender = executorRuns && (isBeingSent || willBeSent);
    return new Entry(report.executor(), report.disk(), hasSender, renamed);
  }

  /**
   * Builds the list of undelivered slots that executors get. Each call draws a higher view number.
   */
  public OrderView view() {
    long now = nanoTime.getAsLong();
    List<Entry> slots = new ArrayList<>(reportedEntries(now));
    slots.addAll(unreportedEntries(now));
    boolean anyExecutorWaits = reports.values().stream().anyMatch(last -> last.report.waits());
    return new OrderView(nextSequence.getAsLong(), lastLossSequence, anyExecutorWaits, slots);
  }

  private List<Entry> reportedEntries(long now) {
    List<Entry> slots = new ArrayList<>();
    for (LastReport last : reports.values()) {
      if (last.showsSlots()) {
        String why = whyOutOfReach(last, now);
        entries(last.report, /* executorRuns= */ true)
            .forEach(entry -> slots.add(markIfOutOfReach(entry, why)));
      }
    }
    return slots;
  }

  /** A new host that is not awaited is left out, because the host may have no slots at all. */
  private List<Entry> unreportedEntries(long now) {
    List<Entry> slots = new ArrayList<>();
    for (UnreportedSlots.Slot missing : unreported.all()) {
      String why = missing.origin().whyOutOfReach; // null for a new host
      if (hasPlugin && missing.isAwaitedAt(now)) {
        slots.add(missing.entry());
      } else if (why != null) {
        slots.add(markIfOutOfReach(missing.entry(), why));
      }
    }
    return slots;
  }

  /** Null if the slots of the report are in reach. */
  @Nullable
  private static String whyOutOfReach(LastReport last, long now) {
    if (!viaPlugin(last.report)) {
      return "executors learn of each other's progress only with"
          + " spark.plugins=org.questdbsf.spark.SfPlugin";
    }
    return now - last.receivedNanos >= REACH_TIMEOUT_NANOS ? "its executor does not answer" : null;
  }

  /** Returns a copy that is marked as out of reach, or the entry itself if {@code why} is null. */
  private static Entry markIfOutOfReach(Entry entry, @Nullable String why) {
    if (why == null) {
      return entry;
    }
    String name = entry.slot().slot();
    PendingSlot outOfReach = entry.slot().as(name, why);
    return new Entry(entry.executor(), entry.disk(), entry.tended(), outOfReach);
  }

  /** Whether no rows are known or suspected to wait, so that this object may be forgotten. */
  public boolean isEmpty() {
    return unsettledBatch == null
        && view().slots().stream().noneMatch(entry -> entry.slot().hasRows());
  }
}
