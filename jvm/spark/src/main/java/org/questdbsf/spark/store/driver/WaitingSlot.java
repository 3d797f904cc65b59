package org.questdbsf.spark.store.driver;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import javax.annotation.Nullable;
import org.questdbsf.spark.losses.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SlotStatus;

/**
 * The driver's view of one {@linkplain org.questdbsf.spark slot} that has rows.
 *
 * @param disk identifies the executor's {@code sf_dir} across hosts; null if unknown
 * @param slot the path of the directory
 * @param batch the micro-batch of the oldest rows; {@link #FOUND} if the driver saw no commit
 * @param sinceNanos since when the oldest rows have waited, by the driver's monotonic clock
 * @param orphanedAt when Spark removed the executor; null unless the slot is orphaned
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

  /**
   * The batch of rows that were found on disk or named in a checkpoint, whose real batch is
   * unknown.
   */
  public static final long FOUND = -1;

  /**
   * Rows that are known from a scan of the disk or from a checkpoint, and not from a task's commit.
   */
  public static WaitingSlot withoutCommit(
      ExecutorId executor,
      @Nullable String disk,
      String slot,
      long rows,
      @Nullable SlotStatus.Stranding stranding) {
    return new WaitingSlot(
        executor, disk, slot, rows, FOUND, /* sinceNanos= */ 0, /* orphanedAt= */ null, stranding);
  }

  public static long rows(List<WaitingSlot> slots, Predicate<WaitingSlot> counted) {
    return slots.stream().filter(counted).mapToLong(WaitingSlot::rows).sum();
  }

  public static Map<String, Long> byPlace(List<WaitingSlot> slots, Predicate<WaitingSlot> counted) {
    Map<String, Long> rows = new TreeMap<>();
    slots.stream().filter(counted).forEach(slot -> rows.merge(slot.place(), slot.rows, Long::sum));
    return rows;
  }

  public String place() {
    return executor.host() + ":" + slot;
  }

  public boolean holdsCommittedRows() {
    return batch != FOUND;
  }

  /**
   * Whether the oldest rows were committed by this time. Found rows count as older than any time.
   */
  public boolean isBefore(long nanos) {
    return !holdsCommittedRows() || sinceNanos - nanos <= 0;
  }

  public boolean isOrphaned() {
    return orphanedAt != null;
  }

  public boolean isStranded() {
    return stranding != null;
  }

  /** Whether the rows count towards {@code undelivered_rows}, which stranded rows do not. */
  public boolean isUndelivered() {
    return stranding == null;
  }

  /**
   * Whether the query is responsible for the rows: always, except in another writer's stranded
   * slot.
   */
  public boolean isOwn() {
    return stranding == null || stranding.own();
  }

  /** Returns a copy for which {@link #isOwn} is true. Only for a stranded slot. */
  public WaitingSlot asOwn() {
    var own = new SlotStatus.Stranding(/* own= */ true, stranding.reason(), stranding.command());
    return new WaitingSlot(executor, disk, slot, rows, batch, sinceNanos, orphanedAt, own);
  }

  /** This slot as a stream's checkpoint records it. */
  public SlotUse ledgerEntry() {
    return new SlotUse(executor.host(), disk, slot, rows);
  }
}
