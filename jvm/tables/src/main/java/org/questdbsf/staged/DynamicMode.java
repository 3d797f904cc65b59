package org.questdbsf.staged;

import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.Partitions;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/**
 * Spark's dynamic partition overwrite, which replaces only the days that get new rows. This record
 * finds those times, and words the warning about them.
 */
record DynamicMode(StagingSql db, TableDescription table, Replaced.Touched mode) {
  /**
   * Whether the table's only time is the hidden timestamp. Such a table is one partition to Spark,
   * and has no days that a user could mean.
   */
  static boolean isTimeless(TableDescription table) {
    return HiddenTime.hides(table.designated()) && timeColumns(table) == 1;
  }

  private static long timeColumns(TableDescription table) {
    return table.columns().values().stream()
        .filter(type -> type.matches("DATE|TIMESTAMP.*"))
        .count();
  }

  /**
   * The days of the zone that have new rows, or its hours if the partitions are hours. Partitions
   * of minutes are taken as they are.
   *
   * @param from the new rows, as a FROM clause
   */
  TimeRanges times(String from) throws SqlFailure, InterruptedException {
    Partitions partitions = new Partitions(db, table);
    PartitionUnit grain = partitions.grain();
    Function<Instant, TimeRanges> around =
        switch (grain) {
          case DAY -> this::dayOf;
          case HOUR -> this::hourOf;
          default -> partitions::around;
        };
    return TimeRanges.union(
        db.spans(table, from, grain).stream()
            .flatMap(span -> Stream.of(span.first(), span.last()))
            .map(around)
            .distinct()
            .toList());
  }

  private TimeRanges hourOf(Instant time) {
    Instant start = time.atZone(mode.days()).truncatedTo(ChronoUnit.HOURS).toInstant();
    return TimeRanges.of(start, start.plus(1, ChronoUnit.HOURS));
  }

  private TimeRanges dayOf(Instant time) {
    LocalDate day = LocalDate.ofInstant(time, mode.days());
    return TimeRanges.of(
        day.atStartOfDay(mode.days()).toInstant(),
        day.plusDays(1).atStartOfDay(mode.days()).toInstant());
  }

  /**
   * A warning that names the column by which the overwrite went, if nobody chose that column.
   *
   * @param removed how many rows these times had
   */
  Optional<String> warning(TimeRanges times, long removed) throws SqlFailure, InterruptedException {
    if (wasColumnChosen()) {
      return Optional.empty();
    }
    long kept = db.count(table, TimeRanges.all()) - db.count(table, times);
    boolean choiceCannotMatter = removed == 0 || timeColumns(table) == 1;
    if (kept <= 0 && choiceCannotMatter) {
      return Optional.empty();
    }
    String column = table.designated().orElseThrow();
    return Optional.of(
        ("The dynamic overwrite of table '%s' went by column '%s', which the statement does not"
                + " name. It replaced %s rows %s, and kept %s rows of other times. To replace all"
                + " rows, set partitionOverwriteMode=static. If you mean this, set the option"
                + " timestamp=%s.")
            .formatted(table.name(), column, removed, times, Math.max(kept, 0), column));
  }

  private boolean wasColumnChosen() throws SqlFailure, InterruptedException {
    if (mode.column() == Replaced.Column.OF_TABLE) {
      return !RecordedTypes.isTimeGuessed(db.sql(), db.host(), table);
    }
    return mode.column() == Replaced.Column.NAMED;
  }
}
