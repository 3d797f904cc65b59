package org.questdbsf.staged.request;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * Rejects an overwrite without a condition if the user may have meant other days than those that it
 * would replace. A rule applies only if the table has rows for which the two meanings differ. Check
 * under the write's lock, and before any change.
 */
public final class DayRules {
  /** A condition cannot be abbreviated, so one with more ranges is not shown. */
  private static final int MAX_SHOWN_RANGES = 12;

  /** New rows within so many days are a reload of recent days, and no rerun of a month. */
  private static final int MAX_RELOADED_DAYS = 7;

  private final DynamicMode days;
  private final StagingSql db;
  private final TableDescription table;
  private final List<Instant> newRows;
  private final RowFilter values; // null if the table has no other partition columns

  /** Takes the new rows as a {@link DynamicMode#outline}. */
  public DayRules(DynamicMode days, List<Instant> newRows) {
    this(days, newRows, /* values= */ null);
  }

  /** For the rows with some values of the other partition columns. */
  DayRules(DynamicMode days, List<Instant> newRows, RowFilter values) {
    this.values = values;
    this.days = days;
    this.db = days.db();
    this.table = days.table();
    this.newRows = newRows;
  }

  /**
   * Checks {@code INSERT OVERWRITE ... PARTITION (day)}. Spark's default mode replaces all rows,
   * but a Hive table keeps the days that get no new rows.
   */
  public void checkStatic() throws SqlFailure, InterruptedException {
    long rows =
        db.counts()
            .count(table, TimeRanges.union(newRows.stream().map(days::dayOf).toList()).not());
    if (rows > 0) {
      throw Obstacle.of(
              ErrorCode.CONFIG_MISSING,
              ("The overwrite of table '%s' would delete %s rows of days that get no new rows. Its"
                      + " PARTITION column has no value, so Spark's default mode replaces the whole"
                      + " table, unlike Hive")
                  .formatted(table.name(), rows))
          .advising(
              "If you mean all rows, remove the PARTITION clause. To keep the other days, in this"
                  + " and all later overwrites of the session, first run: SET"
                  + " spark.sql.sources.partitionOverwriteMode=dynamic");
    }
  }

  /**
   * Checks a dynamic overwrite.
   *
   * @param times the times to replace
   * @param removed how many rows these times have
   */
  public void checkDynamic(Replaced.Touched mode, TimeRanges times, long removed)
      throws SqlFailure, InterruptedException {
    if (mode.column() == Replaced.Column.UNNAMED
        || (mode.column() == Replaced.Column.OF_TABLE && isTimeGuessed())) {
      requireColumnCannotMatter(times, removed);
    }
    checkDays(mode, times);
  }

  void checkDays(Replaced.Touched mode, TimeRanges times) throws SqlFailure, InterruptedException {
    if (!mode.hasOwnZone() && !mode.allowed().lifts(ErrorCode.DYNAMIC_OVERWRITE_CUTS_DAYS)) {
      requireNoUtcDayCut(times);
    }
    if (!mode.allowed().lifts(ErrorCode.DYNAMIC_OVERWRITE_KEEPS_DAYS)) {
      requireNoDayKept(times);
    }
  }

  /** Whether the catalog, and not a user, has chosen how the table is partitioned. */
  private boolean isTimeGuessed() throws SqlFailure, InterruptedException {
    return RecordedTypes.isTimeGuessed(db.sql(), db.host(), table);
  }

  /** The user may take the table for unpartitioned, in which case Spark keeps no old row. */
  private void requireColumnCannotMatter(TimeRanges times, long removed)
      throws SqlFailure, InterruptedException {
    long kept = db.counts().count(table, times.not());
    if (kept == 0) {
      return;
    }
    String column = table.designated().orElseThrow();
    throw Obstacle.of(
            ErrorCode.CONFIG_MISSING,
            ("The dynamic overwrite of table '%s' would take its days from column '%s', which the"
                 + " write does not name as the partition column. It would replace %s old rows and"
                 + " keep %s")
                .formatted(table.name(), column, removed, kept))
        .advising(
            ("The fix depends on the job. If it loads some days, set the option timestamp=%s, or in"
                    + " SQL add PARTITION (%s) after the table's name. If it writes a snapshot of"
                    + " all rows, use mode(\"overwrite\") or INSERT OVERWRITE with"
                    + " partitionOverwriteMode=static.")
                .formatted(column, quotedColumn()));
  }

  /**
   * A UTC day of new rows lies in two local days, which reach into its neighbors. Longer partitions
   * are judged by their UTC days, because a neighbor may be in the same one.
   */
  private void requireNoUtcDayCut(TimeRanges times) throws SqlFailure, InterruptedException {
    PartitionUnit grain = new Partitions(db, table).grain();
    TimeRanges inUtc =
        TimeRanges.union(
            newRows.stream().map(row -> TimeRanges.of(grain.start(row), grain.end(row))).toList());
    long rows = db.counts().count(table, RowSet.of(times.minus(inUtc), values));
    if (rows == 0) {
      return;
    }
    String unit = grain == PartitionUnit.DAY ? "days" : "hours";
    ErrorCode code = ErrorCode.DYNAMIC_OVERWRITE_CUTS_DAYS;
    throw Obstacle.of(
            code,
            ("The dynamic overwrite of table '%s' would delete %s rows of UTC %s that get no new"
                    + " rows, because it replaces the %s of the session's time zone, %s")
                .formatted(table.name(), rows, unit, unit, days.zone()))
        .advising(
            ("If those rows should be deleted, set allow=%s. To keep them, use overwrite(condition)"
                    + " or replaceWhere instead of the dynamic mode, with %s")
                .formatted(code, condition(times.and(inUtc))));
  }

  private String condition(TimeRanges times) {
    if (values != null || times.ranges().size() > MAX_SHOWN_RANGES) {
      return "a condition that names the times" + andValues() + " to replace.";
    }
    String range = "%1$s >= TIMESTAMP '%2$s' AND %1$s < TIMESTAMP '%3$s'";
    return times.ranges().stream()
        .map(one -> range.formatted(quotedColumn(), one.start(), one.end()))
        .collect(Collectors.joining(" OR ", "this condition: ", ""));
  }

  private String andValues() {
    return values == null ? "" : " and the values of " + new TreeSet<>(values.columns());
  }

  private String quotedColumn() {
    return inSpark(table.designated().orElseThrow());
  }

  /** A column's name in Spark's SQL. */
  static String inSpark(String column) {
    return "`" + column.replace("`", "``") + "`";
  }

  /**
   * The connector replaces days, but Spark defines the mode by partitions. So a user who reruns a
   * month expects its other days to be gone. A single day is no such rerun.
   */
  private void requireNoDayKept(TimeRanges times) throws SqlFailure, InterruptedException {
    PartitionUnit unit = table.partitionUnit().orElse(PartitionUnit.DAY);
    if (unit == unit.atMostDays()) {
      return;
    }
    TimeRanges kept = meant(unit).minus(times);
    long rows = db.counts().count(table, RowSet.of(kept, values));
    if (rows == 0) {
      return;
    }
    String example =
        values != null
            ? ""
            : db.counts().newest(table, kept).map(time -> ", such as " + dateOf(time)).orElse("");
    ErrorCode code = ErrorCode.DYNAMIC_OVERWRITE_KEEPS_DAYS;
    throw Obstacle.of(
            code,
            ("The dynamic overwrite of table '%s' would keep %s old rows of days that get no new"
                    + " rows%s. It replaces days, although the table is partitioned by %s")
                .formatted(table.name(), rows, example, unit.sql()))
        .advising(
            ("To keep those rows, set allow=%s. To delete them, use overwrite(condition) or"
                    + " replaceWhere instead of the dynamic mode, and name all days%s to replace.")
                .formatted(code, andValues()));
  }

  /**
   * The times that the user may mean in each local week, month or year with several new days. Spark
   * knows no weeks, so these count only from their first new day to their last, as do partitions
   * that nobody has declared. A reload of the last few days means no earlier ones.
   */
  private TimeRanges meant(PartitionUnit unit) throws SqlFailure, InterruptedException {
    Map<Instant, List<LocalDate>> byPartition =
        newRows.stream()
            .map(this::dateOf)
            .distinct()
            .collect(
                Collectors.groupingBy(
                    date -> unit.start(date.atStartOfDay(ZoneOffset.UTC).toInstant())));
    byPartition.values().removeIf(dates -> dates.size() == 1);
    boolean isWhole = !byPartition.isEmpty() && unit != PartitionUnit.WEEK && !isTimeGuessed();
    List<TimeRanges> meant = new ArrayList<>();
    byPartition.forEach((start, dates) ->
        meant.add(
            isWhole
                ? days.days(
                    isReload() ? dates.get(0) : LocalDate.ofInstant(start, ZoneOffset.UTC),
                    LocalDate.ofInstant(unit.end(start), ZoneOffset.UTC))
                : days.days(dates.get(0), dates.get(dates.size() - 1))));
    return TimeRanges.union(meant);
  }

  private boolean isReload() {
    LocalDate last = dateOf(newRows.get(newRows.size() - 1));
    return last.isBefore(dateOf(newRows.get(0)).plusDays(MAX_RELOADED_DAYS));
  }

  private LocalDate dateOf(Instant time) {
    return LocalDate.ofInstant(time, days.zone());
  }
}
