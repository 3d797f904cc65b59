package org.questdbsf.staged.request;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * Spark's dynamic partition overwrite, which replaces only the days that get new rows. This record
 * finds those ranges of the designated timestamp.
 *
 * @param table the table to overwrite
 * @param zone the time zone in which days begin
 */
public record DynamicMode(StagingSql db, TableDescription table, ZoneId zone) {
  /**
   * Whether the table has the hidden constant, or the server's hidden time as its only time column.
   * Such a table is one partition to Spark, and has no days that a user could mean.
   */
  static boolean isTimeless(TableDescription table) {
    return HiddenTime.isConstantIn(table)
        || (HiddenTime.isServers(table.designated()) && timeColumns(table) == 1);
  }

  private static long timeColumns(TableDescription table) {
    return table.columns().values().stream()
        .filter(type -> type.matches("DATE|TIMESTAMP.*"))
        .count();
  }

  /**
   * Returns the first and the last new row of each day, hour or shorter partition in UTC, in
   * ascending order. Such a unit may straddle two local periods, so both of its ends matter.
   *
   * @param from the new rows, as a FROM clause
   */
  public List<Instant> outline(String from) throws SqlFailure, InterruptedException {
    return db.counts().spans(table, from, new Partitions(db, table).grain()).stream()
        .flatMap(span -> Stream.of(span.first(), span.last()))
        .sorted()
        .toList();
  }

  /**
   * Returns the times to replace: the local days that have new rows. In a table that is partitioned
   * by hour these are local hours, and with other partitions below a day, the partitions
   * themselves.
   *
   * @param newRows from {@link #outline}
   */
  public TimeRanges times(List<Instant> newRows) {
    Partitions partitions = new Partitions(db, table);
    PartitionUnit grain = partitions.grain();
    Function<Instant, TimeRanges> periodOf =
        switch (grain) {
          case DAY -> this::dayOf;
          case HOUR -> this::hourOf;
          default -> partitions::partitionAt;
        };
    return TimeRanges.union(newRows.stream().map(periodOf).distinct().toList());
  }

  private TimeRanges hourOf(Instant time) {
    Instant start = time.atZone(zone).truncatedTo(ChronoUnit.HOURS).toInstant();
    return TimeRanges.of(start, start.plus(1, ChronoUnit.HOURS));
  }

  TimeRanges dayOf(Instant time) {
    LocalDate day = LocalDate.ofInstant(time, zone);
    return days(day, day.plusDays(1));
  }

  /** The local days from the first to before the end. */
  TimeRanges days(LocalDate first, LocalDate end) {
    return TimeRanges.of(first.atStartOfDay(zone).toInstant(), end.atStartOfDay(zone).toInstant());
  }
}
