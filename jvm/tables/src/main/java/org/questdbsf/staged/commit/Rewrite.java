package org.questdbsf.staged.commit;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.Numbering;

/**
 * The partitions that an overwrite or a DELETE must rewrite, because the rows that it removes share
 * them with rows that must stay, the survivors. QuestDB removes only whole partitions.
 *
 * @param partitions each partition that has a row to remove and may have others, in ascending order
 * @param whole the partitions that lie within the condition, and so have no survivors
 */
public record Rewrite(List<TimeRanges> partitions, TimeRanges whole) {
  /** A DELETE aims at this many batches, so that it copies a small share of the table at once. */
  private static final int BATCHES = 8;

  /** A local day lies in two partitions, and should go in one batch. */
  private static final int MIN_BATCH_PARTITIONS = 2;

  private static final int MAX_BATCH_PARTITIONS = 32;

  /** Only a batch of one partition has more rows. */
  private static final long MAX_BATCH_ROWS = 10_000_000;

  /** Empty if no partition has to be rewritten to remove these rows, of which there are some. */
  static Optional<Rewrite> ifNeeded(TargetTable target, RowSet removed)
      throws SqlFailure, InterruptedException {
    Partitions all = target.partitions();
    if (removed.isFiltered()) {
      List<TimeRanges> found = all.withRows(removed);
      if (found.isEmpty()) {
        throw Obstacle.conflict("another writer has just changed the rows " + removed);
      }
      return Optional.of(new Rewrite(found, TimeRanges.none()));
    }
    if (!all.wouldRemoveOtherRows(removed.times())) {
      return Optional.empty();
    }
    TimeRanges cut = all.cutBy(removed.times());
    return Optional.of(new Rewrite(all.withRows(removed.within(cut)), removed.times().minus(cut)));
  }

  /**
   * Rejects the removal of these rows if it may need a rewrite that the table does not allow.
   *
   * @param hasRoom whether the staging table can have the column that marks the survivors
   */
  public static void requirePossible(TargetTable target, RowSet removed, boolean hasRoom)
      throws SqlFailure, InterruptedException {
    TableDescription table = target.table();
    if (table.walEnabled() && hasRoom) {
      return;
    }
    if (!removed.isFiltered() && !target.partitions().wouldRemoveOtherRows(removed.times())) {
      return;
    }
    String why =
        table.walEnabled()
            ? "needs one more column, named %s, which this table cannot have"
                .formatted(Numbering.COLUMN)
            : "needs a table with a write-ahead log (WAL), which shows the changes of other"
                + " writers";
    throw Obstacle.of(
            ErrorCode.SPARK_UNSUPPORTED,
            "Cannot remove the rows %s without others: QuestDB removes only whole partitions, and table '%s' is partitioned by %s in UTC. Rewriting a partition %s"
                .formatted(removed, table.name(), table.partitionBy(), why))
        .advising("Copy the rows to keep into another table instead.");
  }

  /** All partitions that are dropped. */
  TimeRanges dropped() {
    return TimeRanges.union(partitions).or(whole);
  }

  /** Cuts the windows of a {@link BatchRun} further, so that each has one group of partitions. */
  List<TimeRanges> split(List<TimeRanges> windows, ToLongFunction<TimeRanges> rowsOf) {
    List<TimeRanges> groups = batches(rowsOf);
    List<Instant> cuts =
        Stream.concat(windows.stream(), groups.stream().limit(groups.size() - 1))
            .map(TimeRanges::start)
            .sorted()
            .toList();
    List<TimeRanges> smaller = new ArrayList<>(TimeRanges.all().cutAt(cuts));
    Collections.reverse(smaller);
    return smaller.stream().filter(dropped()::overlaps).toList();
  }

  /** Groups the partitions for a DELETE, the newest first. */
  public List<TimeRanges> batches(ToLongFunction<TimeRanges> rowsOf) {
    int share = (partitions.size() + BATCHES - 1) / BATCHES;
    int most = Math.max(MIN_BATCH_PARTITIONS, Math.min(share, MAX_BATCH_PARTITIONS));
    List<TimeRanges> batches = new ArrayList<>();
    List<TimeRanges> batch = new ArrayList<>();
    long rows = 0;
    for (int i = partitions.size() - 1; i >= 0; i--) {
      long own = rowsOf.applyAsLong(partitions.get(i));
      if (batch.size() == most || (!batch.isEmpty() && rows + own > MAX_BATCH_ROWS)) {
        batches.add(TimeRanges.union(batch));
        batch.clear();
        rows = 0;
      }
      batch.add(partitions.get(i));
      rows += own;
    }
    batches.add(TimeRanges.union(batch));
    return batches;
  }
}
