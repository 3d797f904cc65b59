package org.questdbsf.spark.state;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import javax.annotation.Nullable;
import org.questdbsf.spark.ledger.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SlotStatus;

/**
 * Unacknowledged rows in a slot.
 *
 * @param batch the micro-batch of the oldest rows; {@link #FOUND} if the driver saw no commit
 * @param sinceNanos since when the oldest rows have waited
 * @param orphanedAt when Spark removed the executor
 * @param stranding why nothing sends the rows; null unless the slot is stranded
 */
public record WaitingSlot(
    ExecutorId executor,
    @Nullable String disk,
    String slot,
    long rows,
    long batch,
    long sinceNanos,
    @Nullable Instant orphanedAt,
    @Nullable SlotStatus.Stranding stranding) {
  static final long FOUND = -1;

  /** Rows that are known from a survey or a ledger, and not from a commit. */
  static WaitingSlot found(
      ExecutorId executor,
      @Nullable String disk,
      String slot,
      long rows,
      @Nullable SlotStatus.Stranding stranding) {
    return new WaitingSlot(executor, disk, slot, rows, FOUND, 0, null, stranding);
  }

  static long rows(List<WaitingSlot> slots, Predicate<WaitingSlot> counted) {
    return slots.stream().filter(counted).mapToLong(WaitingSlot::rows).sum();
  }

  static Map<String, Long> byPlace(List<WaitingSlot> slots, Predicate<WaitingSlot> counted) {
    Map<String, Long> rows = new TreeMap<>();
    slots.stream().filter(counted).forEach(slot -> rows.merge(slot.place(), slot.rows, Long::sum));
    return rows;
  }

  String place() {
    return executor.host() + ":" + slot;
  }

  boolean isCommitted() {
    return batch != FOUND;
  }

  /**
   * Whether the oldest rows were committed by this time. Found rows count as older than any time.
   */
  boolean isBefore(long nanos) {
    return !isCommitted() || sinceNanos - nanos <= 0;
  }

  boolean isOrphaned() {
    return orphanedAt != null;
  }

  /** Whether the rows count towards {@code undelivered_rows}, which stranded rows do not. */
  boolean isUndelivered() {
    return stranding == null;
  }

  /** Whether the query answers for the rows. */
  boolean isOwn() {
    return stranding == null || stranding.own();
  }

  WaitingSlot asOwn() {
    var own = new SlotStatus.Stranding(true, stranding.reason(), stranding.command());
    return new WaitingSlot(executor, disk, slot, rows, batch, sinceNanos, orphanedAt, own);
  }

  SlotUse use() {
    return new SlotUse(executor.host(), disk, slot, rows);
  }
}
