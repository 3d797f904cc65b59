package org.questdbsf.staged.request;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.Partitioning;
import org.questdbsf.metadata.RecordedPartitioning;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * The rows that a dynamic overwrite replaces in a table with partition columns other than time:
 * those of each combination that has a new row. Ticker A on Monday and ticker B on Tuesday leave
 * A's Tuesday alone.
 *
 * <p>If the partition columns omit the designated timestamp, Spark also deletes a combination's
 * other days. So does a write whose timestamps the server fills, or that names those columns itself
 * while none of them is a time. Any other write may mean only its own days, so it is rejected if
 * there are others. With {@code allow}, a write that has its own timestamps keeps them.
 */
public final class WrittenPartitions {
  private static final ErrorCode KEEPS_DAYS = ErrorCode.DYNAMIC_OVERWRITE_KEEPS_DAYS;

  private static final int MAX_PARTITIONS = 200_000;

  /** A statement of at most 1 MiB may have the filter twice, with three bytes for a character. */
  private static final int MAX_CHARACTERS = 150_000;

  private final DynamicMode days;
  private final Replaced.Touched mode;
  private final PartitionValues values;
  private final boolean byDays;

  /** The first and the last new row of each period, by the values of the partition columns. */
  private final Map<List<Object>, List<Instant>> outlines = new LinkedHashMap<>();

  /** The combinations that have new rows at the same times. */
  private final Map<TimeRanges, List<List<Object>>> groups = new LinkedHashMap<>();

  private final boolean isComplete;

  /**
   * Asks for the partitions of the new rows.
   *
   * @param from the new rows, of which there are some, as a FROM clause
   * @param timedByServer whether they get the server's time
   */
  public WrittenPartitions(
      DynamicMode days, Replaced.Touched mode, String from, boolean timedByServer)
      throws SqlFailure, InterruptedException {
    this.days = days;
    this.mode = mode;
    TableDescription table = days.table();
    StagingSql db = days.db();
    this.values = valuesOf(table, mode.partitioning());
    this.byDays = mode.partitioning().includesTime() || !(timedByServer || meansAllDays());
    String time = StagingSql.statement("s.%s", table.designated().orElseThrow());
    String period =
        byDays
            ? ", timestamp_floor('%s', %s)"
                .formatted(new Partitions(db, table).grain().stride(), time)
            : "";
    List<List<Object>> found =
        db.readAfterReplay(
            "SELECT * FROM (SELECT cast(min(%1$s) AS long), cast(max(%1$s) AS long), %2$s%3$s FROM %4$s) LIMIT %5$s"
                .formatted(time, values.selected(), period, from, MAX_PARTITIONS + 1));
    this.isComplete = found.size() <= MAX_PARTITIONS;
    for (List<Object> row : found) {
      List<Instant> outline =
          outlines.computeIfAbsent(
              row.subList(2, 2 + values.columns().size()), any -> new ArrayList<>());
      row.subList(0, 2).forEach(end -> outline.add(TimeRanges.time((Long) end, table)));
    }
    outlines.forEach((combination, outline) ->
        groups
            .computeIfAbsent(
                byDays ? days.times(outline) : TimeRanges.all(), any -> new ArrayList<>())
            .add(combination));
  }

  private boolean meansAllDays() {
    return mode.named().equals(Set.copyOf(mode.partitioning().columns()))
        && !values.includeTime()
        && !mode.allowed().lifts(KEEPS_DAYS);
  }

  private static PartitionValues valuesOf(TableDescription table, Partitioning partitioning) {
    return new PartitionValues(table, new Partitioning(partitioning.columns()).namesIn(table));
  }

  /** The table's partitioning, if a dynamic overwrite can follow it. */
  static Partitioning recorded(StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    Partitioning recorded = RecordedPartitioning.certain(db.sql(), db.host(), table);
    if (!recorded.missingIn(table).isEmpty()) {
      throw rejection(
          table,
          "its partition columns %s were dropped or renamed".formatted(recorded.missingIn(table)));
    }
    List<String> inexact = valuesOf(table, recorded).incomparable();
    if (!inexact.isEmpty()) {
      throw rejection(
          table, "QuestDB cannot compare its partition columns %s exactly".formatted(inexact));
    }
    return recorded;
  }

  private static Obstacle rejection(TableDescription table, String why) {
    return Obstacle.of(
            ErrorCode.SPARK_UNSUPPORTED,
            "Cannot overwrite table '%s' dynamically: %s".formatted(table.name(), why))
        .advising(
            "In place of the dynamic mode, set replaceWhere to a condition that matches only the"
                + " partitions of this write.");
  }

  /** The rows to replace; empty if no statement can name them all. */
  public Optional<RowSet> rows() {
    if (!isComplete) {
      return Optional.empty();
    }
    TimeRanges all = TimeRanges.union(List.copyOf(groups.keySet()));
    List<String> conditions = new ArrayList<>();
    groups.forEach((times, combinations) ->
        conditions.add(
            times.equals(all)
                ? values.matching(combinations)
                : "(%s AND %s)"
                    .formatted(
                        values.matching(combinations), bridged(times, all).sql(days.table()))));
    String condition = PartitionValues.anyOf(conditions);
    return condition.length() > MAX_CHARACTERS
        ? Optional.empty()
        : Optional.of(RowSet.of(all, values.filter(condition)));
  }

  /** Closes the gaps that are outside all replaced times anyway, such as weekends. */
  private static TimeRanges bridged(TimeRanges own, TimeRanges all) {
    Stream<TimeRanges> idle =
        own.hull().minus(own).ranges().stream().filter(gap -> !all.overlaps(gap));
    return own.or(TimeRanges.union(idle.toList()));
  }

  /**
   * The times that may have rows to replace, given the {@link DynamicMode#outline} of the new rows.
   */
  public TimeRanges times(List<Instant> outline) {
    return byDays ? days.times(outline) : TimeRanges.all();
  }

  /**
   * The part of the {@link #rows}' times that the write changes. A view's history of other times is
   * then no obstacle. Call this under the write's lock.
   *
   * @param added from the first new row to the last
   */
  public TimeRanges changedTimes(RowSet rows, TimeRanges added)
      throws SqlFailure, InterruptedException {
    if (byDays) {
      return rows.times();
    }
    List<Instant> ends = new ArrayList<>(List.of(added.start(), added.end().minusNanos(1)));
    new Partitions(days.db(), days.table())
        .spansOf(rows)
        .forEach(old -> ends.addAll(List.of(old.first(), old.last())));
    return days.times(ends).hull();
  }

  /** The error for a write without {@link #rows} whose {@link #times} have old rows. */
  public Obstacle tooMany() {
    return Obstacle.of(
            ErrorCode.LIMIT_EXCEEDED,
            "The dynamic overwrite of table '%s' has too many combinations of %s for one statement"
                .formatted(days.table().name(), mode.partitioning().namesIn(days.table())))
        .advising("Split the rows by a partition column, and write each part separately.");
  }

  /**
   * Applies the {@link DayRules}. Call this under the write's lock.
   *
   * @param removed how many of the {@link #rows} the table has
   */
  public void check(long removed) throws SqlFailure, InterruptedException {
    if (byDays && (mode.partitioning().includesTime() || mode.allowed().lifts(KEEPS_DAYS))) {
      for (Map.Entry<TimeRanges, List<List<Object>>> group : groups.entrySet()) {
        List<Instant> outline =
            group.getValue().stream().map(outlines::get).flatMap(List::stream).sorted().toList();
        new DayRules(days, outline, values.filter(values.matching(group.getValue())))
            .checkDays(mode, group.getKey());
      }
    } else if (byDays) {
      RowSet atAnyTime =
          RowSet.of(TimeRanges.all(), values.filter(values.matching(outlines.keySet())));
      long kept = days.db().counts().count(days.table(), atAnyTime) - removed;
      if (kept > 0) {
        throw Obstacle.of(
                KEEPS_DAYS,
                "The dynamic overwrite of table '%s' would keep %s old rows that have the new rows' values of %s, on days that get no such rows. Its partition columns omit its timestamp '%s', so Spark would delete them"
                    .formatted(
                        days.table().name(),
                        kept,
                        values.columns(),
                        days.table().designated().orElseThrow()))
            .advising("%s To keep them, set allow=%s.".formatted(howToDelete(), KEEPS_DAYS));
      }
    }
  }

  private String howToDelete() {
    if (values.includeTime()) {
      return "To delete them, use replaceWhere instead of the dynamic mode, and name the values of %s to replace."
          .formatted(values.columns());
    }
    return "To delete them, name the partition columns in this write: set the option partition_columns=%s, as partitionBy does, or in SQL add PARTITION (%s) after the table's name."
        .formatted(
            String.join(",", values.columns()),
            values.columns().stream().map(DayRules::inSpark).collect(Collectors.joining(", ")));
  }
}
