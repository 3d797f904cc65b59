package org.questdbsf.spark.store.driver;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import javax.annotation.Nullable;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView.Entry;

/**
 * The driver's list of {@linkplain org.questdbsf.spark slots} that may hold rows although no
 * running executor reports on them.
 *
 * <p>To keep batches in order, later rows wait for such a slot until a deadline. After that the
 * slot is out of reach, and they overtake it. A slot leaves the list once an executor reports on
 * the same disk. Times are nanoseconds of the driver's monotonic clock.
 */
final class UnreportedSlots {
  /** Each loss of an executor gets a rising sequence number above this value. */
  private static final long NO_LOSS = 0;

  private static final int MAX_UNREPORTED = 64;

  /** Why slots are expected although no executor reports on them. */
  enum Origin {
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
   * A slot, or a placeholder for all slots of a host or executor.
   *
   * @param entry the slot as executors see it: host, disk and pending batches
   * @param lossSequence the sequence number given when its executor was lost; {@link #NO_LOSS} for
   *     another origin
   */
  record Slot(Entry entry, Origin origin, long lossSequence, long deadline) {
    boolean isAwaitedAt(long now) {
      return now - deadline < 0;
    }
  }

  /** The oldest first. */
  private final List<Slot> slots = new ArrayList<>();

  List<Slot> all() {
    return List.copyOf(slots);
  }

  boolean contains(Entry entry) {
    return slots.stream().anyMatch(slot -> slot.entry.equals(entry));
  }

  /** Adds a slot of a new host or of an earlier application. */
  void add(Entry entry, Origin origin, long deadline) {
    slots.add(new Slot(entry, origin, NO_LOSS, deadline));
  }

  /** Adds a lost executor's slots. Beyond the limit, forgets the oldest slots of any origin. */
  void addOfLostExecutor(List<Entry> entries, long lossSequence, long deadline) {
    entries.forEach(
        entry -> slots.add(new Slot(entry, Origin.LOST_EXECUTOR, lossSequence, deadline)));
    slots.subList(0, Math.max(0, slots.size() - MAX_UNREPORTED)).clear();
  }

  /** Of the slots of an earlier application, keeps only these. */
  void retainOfEarlierApplication(List<Entry> kept) {
    slots.removeIf(slot -> slot.origin == Origin.EARLIER_APPLICATION && !kept.contains(slot.entry));
  }

  /** Removes the slots on the reporter's disk, if it has scanned that disk since their loss. */
  void removeCoveredBy(OrderReport report) {
    long lastLossBeforeScan = report.losses();
    slots.removeIf(slot ->
        lastLossBeforeScan >= slot.lossSequence
            && slot.entry.isOn(report.executor().host(), report.disk()));
  }

  void removeIf(Predicate<Entry> gone) {
    slots.removeIf(slot -> gone.test(slot.entry));
  }
}
