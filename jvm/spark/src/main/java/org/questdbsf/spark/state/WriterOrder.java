package org.questdbsf.spark.state;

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
import org.questdbsf.spark.ledger.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.report.OrderView.Entry;

/**
 * The driver's view of one writer's undelivered batches on a cluster. This class decides which
 * slots are in reach, so that later rows wait for them.
 *
 * <p>With the plugin, a slot is in reach while its executor keeps reporting. A lost executor's
 * slots stay in reach for {@link PendingSlot#PATIENCE_MILLIS}, in which another executor may find
 * them on its disk. Without the plugin, news travels only with tasks, so waiting would slow a
 * healthy stream for good. Nothing waits then, and only slots that lag are shown, for a warning.
 */
final class WriterOrder {
  private static final long REACH_TIMEOUT_NANOS =
      TimeUnit.MILLISECONDS.toNanos(PendingSlot.PATIENCE_MILLIS);

  /** A batch write does not make idle executors look, so it waits only for those with tasks. */
  private static final long TASKS_BEGIN_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final int MAX_LOST = 64;

  /** An executor's newest report, when it came, and whether its frames were held up. */
  private record LastReport(OrderReport report, long at, boolean lags) {
    /** Without the plugin, only slots that lag are shown. */
    boolean showsSlots() {
      return report.live() || lags;
    }
  }

  /** Why slots are expected although no executor reports on them. */
  private enum Origin {
    /** Nobody has looked at the host's disk. There may be no slots, so the wait ends in silence. */
    NEW_HOST(null),
    EARLIER_APPLICATION("no executor has found that disk"),
    LOST_EXECUTOR("its executor is lost");

    /** What a warning says after the wait; null for no warning. */
    @Nullable final String whyOutOfReach;

    Origin(@Nullable String whyOutOfReach) {
      this.whyOutOfReach = whyOutOfReach;
    }
  }

  /**
   * Slots that no executor reports on, and until when they are awaited.
   *
   * @param loss the number of the executor's loss, or 0 for another origin. A report from the same
   *     disk replaces this record, if the reporter has scanned the disk since that loss.
   */
  private record UnreportedSlot(Entry entry, Origin origin, long loss, long until) {}

  private final LongSupplier nanoTime;
  private final LongSupplier numbers;
  private final Map<String, LastReport> reports = new HashMap<>(); // by executor id
  private final List<UnreportedSlot> unreported = new ArrayList<>();
  private Map<String, String> hosts = new HashMap<>(); // at the last batch, by executor id
  private Stamp unsettled; // a lost executor may have unreported frames of this batch

  /** Whether any executor has reported that it has the plugin. Never becomes false again. */
  private boolean hasPlugin;

  /** The number of the latest loss of an executor; 0 before any loss. The number only grows. */
  private long lastLoss;

  /**
   * The counter {@code numbers} must survive this object's eviction, because executors remember the
   * numbers of views and losses.
   */
  WriterOrder(LongSupplier nanoTime, LongSupplier numbers) {
    this.nanoTime = nanoTime;
    this.numbers = numbers;
  }

  /**
   * Learns which executors there are. Rows wait for each new host until an executor has looked at
   * that host's disk.
   *
   * @param looks whether each executor is about to be asked to look
   * @param unfound slots in which an earlier application has left rows
   */
  void expect(Map<String, String> executors, boolean looks, Collection<SlotUse> unfound) {
    Set.copyOf(hosts.keySet()).stream()
        .filter(id -> !executors.isEmpty() && !executors.containsKey(id))
        .forEach(this::lost);
    for (String host : Set.copyOf(executors.values())) {
      if (!hosts.containsValue(host)) {
        long patience = looks ? REACH_TIMEOUT_NANOS : TASKS_BEGIN_NANOS;
        await(entry(host, null, "the slots of " + host), patience, Origin.NEW_HOST);
      }
    }
    List<Entry> left =
        unfound.stream()
            .map(slot -> entry(slot.host(), slot.disk(), slot.host() + ":" + slot.slot()))
            .toList();
    unreported.removeIf(
        missing -> missing.origin == Origin.EARLIER_APPLICATION && !left.contains(missing.entry));
    left.forEach(slot -> await(slot, REACH_TIMEOUT_NANOS, Origin.EARLIER_APPLICATION));
    if (!executors.isEmpty()) {
      hosts = new HashMap<>(executors);
    }
  }

  private static Entry entry(String host, String disk, String name) {
    return new Entry(new ExecutorId(host, ""), disk, false, PendingSlot.unseen(name));
  }

  private void await(Entry entry, long nanos, Origin origin) {
    if (unreported.stream().noneMatch(missing -> missing.entry.equals(entry))) {
      unreported.add(new UnreportedSlot(entry, origin, 0, nanoTime.getAsLong() + nanos));
      reports.values().forEach(last -> replaceUnreported(last.report));
    }
  }

  /** Records the batch whose tasks run from now on. */
  void begins(Stamp batch) {
    unsettled = batch;
  }

  /** Records that a batch has committed without a failed task, so that all its frames are known. */
  void settled(Stamp batch) {
    if (batch.equals(unsettled)) {
      unsettled = null;
    }
    unreported.removeIf(missing -> missing.entry.slot().spans().equals(anyRows(batch)));
  }

  private static List<Span> anyRows(Stamp batch) {
    return List.of(Span.anyTime(batch, null));
  }

  /** Takes a report; {@code lags} says whether the executor's frames were held up at that time. */
  void take(OrderReport report, boolean lags) {
    String id = report.executor().id();
    LastReport last = reports.get(id);
    hasPlugin |= report.live();
    if (last == null || report.number() > last.report.number()) {
      reports.put(id, new LastReport(report, nanoTime.getAsLong(), lags));
      replaceUnreported(report);
    }
    if (!hosts.isEmpty() && !hosts.containsKey(id)) {
      hosts.put(id, report.executor().host()); // the next batch finds out if the executor is lost
    }
  }

  private void replaceUnreported(OrderReport report) {
    unreported.removeIf(
        missing ->
            report.losses() >= missing.loss
                && missing.entry.isOn(report.executor().host(), report.disk()));
  }

  /** Keeps the slots of a removed executor until another executor reports on the same disk. */
  void lost(String id) {
    LastReport last = reports.remove(id);
    String host = hosts.remove(id);
    if (last == null && host == null) {
      return;
    }
    ExecutorId executor = last == null ? new ExecutorId(host, id) : last.report.executor();
    String disk = last == null ? null : last.report.disk();
    List<Entry> entries = new ArrayList<>();
    if (last != null && last.showsSlots()) {
      entries.addAll(entries(last.report, false));
    }
    entries.removeIf(entry -> !entry.slot().hasRows());
    if (unsettled != null) {
      String name = "the slots of executor %s on %s".formatted(id, executor.host());
      entries.add(
          new Entry(
              executor, disk, false, new PendingSlot(name, anyRows(unsettled), unsettled, null)));
    }
    lastLoss = numbers.getAsLong();
    long until = nanoTime.getAsLong() + REACH_TIMEOUT_NANOS;
    entries.forEach(
        entry -> unreported.add(new UnreportedSlot(entry, Origin.LOST_EXECUTOR, lastLoss, until)));
    unreported.subList(0, Math.max(0, unreported.size() - MAX_LOST)).clear();
  }

  private static List<Entry> entries(OrderReport report, boolean running) {
    List<Entry> entries = new ArrayList<>();
    for (List<PendingSlot> slots : List.of(report.open(), report.closed())) {
      for (PendingSlot slot : slots) {
        PendingSlot named =
            slot.as(report.executor().host() + ":" + slot.slot(), slot.unreachable());
        boolean inReach = report.live() && slot.unreachable() == null;
        boolean sends = report.open().contains(slot) || inReach;
        entries.add(new Entry(report.executor(), report.disk(), running && sends, named));
      }
    }
    return entries;
  }

  OrderView view() {
    long now = nanoTime.getAsLong();
    List<Entry> slots = new ArrayList<>();
    for (LastReport last : reports.values()) {
      if (last.showsSlots()) {
        String why = whyOutOfReach(last, now);
        entries(last.report, true).forEach(entry -> slots.add(unreachable(entry, why)));
      }
    }
    for (UnreportedSlot missing : unreported) {
      boolean awaited = hasPlugin && now - missing.until < 0;
      if (awaited) {
        slots.add(missing.entry);
      } else if (missing.origin.whyOutOfReach != null) {
        slots.add(unreachable(missing.entry, missing.origin.whyOutOfReach));
      }
    }
    boolean waits = reports.values().stream().anyMatch(last -> last.report.waits());
    return new OrderView(numbers.getAsLong(), lastLoss, waits, slots);
  }

  /** Null if the slots of the report are in reach. */
  @Nullable
  private static String whyOutOfReach(LastReport last, long now) {
    if (!last.report.live()) {
      return "executors learn of each other's progress only with"
          + " spark.plugins=org.questdbsf.spark.SfPlugin";
    }
    return now - last.at >= REACH_TIMEOUT_NANOS ? "its executor does not answer" : null;
  }

  private static Entry unreachable(Entry entry, @Nullable String why) {
    if (why == null) {
      return entry;
    }
    PendingSlot slot = entry.slot();
    return new Entry(entry.executor(), entry.disk(), entry.tended(), slot.as(slot.slot(), why));
  }

  boolean isEmpty() {
    return unsettled == null && view().slots().stream().noneMatch(entry -> entry.slot().hasRows());
  }
}
