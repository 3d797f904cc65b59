package org.questdbsf.server;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Maps the time ranges of an overwrite or a DELETE to a table's partitions. QuestDB removes only
 * whole partitions, which are in UTC, and DROP PARTITION WHERE compares only each partition's start
 * time.
 *
 * <p>A set of partitions is given as the {@link TimeRanges} that it covers. A range <i>cuts</i> a
 * partition if it starts or ends inside that partition. Its <i>edges</i> are its start and its end,
 * and its <i>bounds</i> are those edges that are not open.
 */
public record Partitions(StagingSql db, TableDescription table) {
  public TimeRanges partitionAt(Instant time) {
    return table.isPartitioned()
        ? TimeRanges.of(unit().start(time), unit().end(time))
        : TimeRanges.all();
  }

  /**
   * A unit for grouping rows that never spans two partitions: their own unit, but a day at most.
   */
  public PartitionUnit grain() {
    return table.isPartitioned() ? unit().atMostDays() : PartitionUnit.DAY;
  }

  private PartitionUnit unit() {
    return table
        .partitionUnit()
        .orElseThrow(() ->
            new SfException(
                ErrorCode.SPARK_UNSUPPORTED,
                ("table '%s' is partitioned by %s, which this release of questdb-sf does not"
                        + " know, so it cannot tell which rows a partition holds."
                        + " Upgrade questdb-sf, or append the rows, and remove old"
                        + " ones in QuestDB itself.")
                    .formatted(table.name(), table.partitionBy())));
  }

  /** The partitions that have rows. */
  public TimeRanges filled() throws SqlFailure, InterruptedException {
    return partitionsWhere("numRows > 0");
  }

  /** The partitions for which the server acknowledges rows and then discards them. */
  public TimeRanges readOnly() throws SqlFailure, InterruptedException {
    return partitionsWhere("readOnly");
  }

  /** The partitions that are stored as Parquet. */
  public TimeRanges parquet() throws SqlFailure, InterruptedException {
    return partitionsWhere("isParquet");
  }

  /** The partitions that the table's TTL removes, given its newest row; none without a TTL. */
  public TimeRanges expired() throws SqlFailure, InterruptedException {
    if (table.ttl().isEmpty()) {
      return TimeRanges.none();
    }
    Optional<Instant> newest = db.counts().newest(table, TimeRanges.all());
    return newest.isEmpty() ? TimeRanges.none() : expired(newest.get());
  }

  /** The partitions that the table's TTL removes once it has a row of this time. */
  public TimeRanges expired(Instant newest) throws SqlFailure, InterruptedException {
    Instant now = Instant.EPOCH.plus(db.nowMicros(), ChronoUnit.MICROS);
    // The TTL counts back from the newest row, or from now if that row is in the future.
    Instant reference = newest.isBefore(now) ? newest : now;
    Instant cutoff =
        reference
            .atOffset(ZoneOffset.UTC)
            .minus(table.retention().value(), table.ttlUnit())
            .toInstant();
    return cutoff.isAfter(Instant.EPOCH)
        ? TimeRanges.of(null, partitionAt(cutoff).start())
        : TimeRanges.none();
  }

  /** The number of rows in each partition. */
  public Map<TimeRanges, Long> rowCounts() throws SqlFailure, InterruptedException {
    return rowCountsWhere("true");
  }

  private TimeRanges partitionsWhere(String condition) throws SqlFailure, InterruptedException {
    return TimeRanges.union(List.copyOf(rowCountsWhere(condition).keySet()));
  }

  private Map<TimeRanges, Long> rowCountsWhere(String condition)
      throws SqlFailure, InterruptedException {
    String query =
        "SELECT name, numRows FROM %s WHERE NOT detached AND NOT attachable AND %s"
            .formatted(Sql.call("table_partitions", table.name()), condition);
    Map<TimeRanges, Long> counts = new HashMap<>();
    for (List<Object> row : db.readAfterReplay(query)) {
      // The server lists each part of a split partition.
      counts.merge(rangeOfPartition((String) row.get(0)), (Long) row.get(1), Long::sum);
    }
    return counts;
  }

  /** The times of the partition with this name. */
  public TimeRanges rangeOfPartition(String partition) {
    return table.isPartitioned() ? partitionAt(unit().startOfNamed(partition)) : TimeRanges.all();
  }

  /** The partitions that are partly within these times. */
  public TimeRanges cutBy(TimeRanges times) {
    return TimeRanges.union(cuttingBounds(times).stream().map(this::partitionAt).toList());
  }

  private List<Instant> cuttingBounds(TimeRanges times) {
    return times.bounds().stream()
        .filter(bound -> !partitionAt(bound).edges().contains(bound))
        .toList();
  }

  /**
   * The partitions to remove for the rows of these times. A partition that a bound cuts is among
   * them only if it has such rows.
   */
  public TimeRanges partitionsToRemove(TimeRanges times) throws SqlFailure, InterruptedException {
    TimeRanges cut = cutBy(times);
    return times.minus(cut).or(TimeRanges.union(withRows(RowSet.of(cut.and(times)))));
  }

  /** Whether the rows of these times share a partition with other rows. */
  public boolean wouldRemoveOtherRows(TimeRanges times) throws SqlFailure, InterruptedException {
    return db.counts().count(table, partitionsToRemove(times).minus(times)) > 0;
  }

  /**
   * From the first row to the last, in each of the newest of these partitions. The result is short
   * enough for one statement.
   */
  public TimeRanges spansIn(TimeRanges partitions) throws SqlFailure, InterruptedException {
    SortedMap<Instant, TimeRanges> found = new TreeMap<>(Comparator.reverseOrder());
    for (RowCounts.Span span : spansOf(RowSet.of(partitions))) {
      TimeRanges partition = partitionAt(span.first());
      found.merge(
          partition.start(),
          TimeRanges.of(span.first(), span.last().plus(1, ChronoUnit.MICROS)).and(partition),
          (one, other) -> one.or(other).hull());
    }
    return TimeRanges.union(found.values().stream().limit(TimeRanges.MAX_RANGES).toList());
  }

  /** Each partition that has any of these rows, in ascending order. */
  public List<TimeRanges> withRows(RowSet rows) throws SqlFailure, InterruptedException {
    return spansOf(rows).stream()
        .map(span -> partitionAt(span.first()))
        .distinct()
        .sorted(Comparator.comparing(TimeRanges::start))
        .toList();
  }

  /** The first and the last of these rows in each {@link #grain}. */
  public List<RowCounts.Span> spansOf(RowSet rows) throws SqlFailure, InterruptedException {
    if (rows.times().isEmpty()) {
      return List.of();
    }
    db.requireApplied(table.name());
    List<RowCounts.Span> spans = new ArrayList<>();
    for (TimeRanges piece : rows.times().pieces()) {
      spans.addAll(db.counts().spans(table, rows.within(piece).from(table), grain()));
    }
    return spans;
  }
}
