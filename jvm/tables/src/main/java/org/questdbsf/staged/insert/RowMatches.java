package org.questdbsf.staged.insert;

import static org.questdbsf.metadata.Sql.identifier;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * The SQL that counts how many {@link StagedRows} their table has. It reads the table only around
 * their timestamps, so its cost does not follow the table's size.
 *
 * @param times where the rows are looked for
 * @param hasOwnTimes false if the stored rows have other timestamps than the staged ones
 * @param slices each is read by one statement
 * @param rows how many rows are looked for
 */
public record RowMatches(
    StagingSql db,
    StagedRows staged,
    TableDescription staging,
    TableDescription target,
    TimeRanges times,
    boolean hasOwnTimes,
    List<TimeRanges> slices,
    long rows) {
  /** A server hashes so many rows well within its time limit for a query. */
  public static final long SLICE_ROWS = 1_000_000;

  private static final long MOST_RANGES = 1024;

  /** Takes the number of rows that the target has at these times. */
  public static RowMatches of(
      StagingSql db,
      StagedRows checked,
      TableDescription staging,
      TableDescription target,
      TimeRanges times,
      long count,
      boolean hasOwnTimes)
      throws SqlFailure, InterruptedException {
    String own = checked.from(staging, hasOwnTimes ? times.sql(staging) : "true");
    long rows = db.counts().countFrom(own);
    List<TimeRanges> slices = List.of(times);
    if (hasOwnTimes) {
      // Rows that are sparse in their table get a narrow range each.
      long ranges = Math.min(MOST_RANGES, 1 + count / (1000 + 10 * rows));
      long step =
          1 + TimeUnit.MICROSECONDS.convert(Duration.between(times.start(), times.end())) / ranges;
      String query =
          "SELECT min(t), max(t), t / %sL FROM (SELECT cast(cast(s.%s AS timestamp) AS long) t FROM %s)"
              .formatted(step, time(staging), own);
      List<TimeRanges> spans = new ArrayList<>();
      for (List<Object> row : db.readAfterReplay(query)) {
        spans.add(TimeRanges.of(instant((Long) row.get(0)), instant((Long) row.get(1) + 1)));
      }
      slices = db.counts().slices(staging, TimeRanges.union(spans), rows, SLICE_ROWS);
    }
    return new RowMatches(db, checked, staging, target, times, hasOwnTimes, slices, rows);
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  private static String time(TableDescription table) {
    return identifier(table.designated().orElseThrow());
  }

  /** Those of the columns that the staged rows have. */
  public List<String> staged(List<String> columns) {
    return columns.stream().filter(name -> staging.columnType(name).isPresent()).toList();
  }

  /**
   * How many of the rows have a stored row with the same timestamp and values.
   *
   * @param taken how many times all the rows are in the table for other writes
   */
  public long count(List<String> values, int taken) throws SqlFailure, InterruptedException {
    String free = "(m - %s * n)".formatted(taken);
    String each = "CASE WHEN n < %1$s THEN n WHEN %1$s > 0 THEN %1$s ELSE 0L END".formatted(free);
    long sum = 0;
    for (TimeRanges slice : slices) {
      String own = staged.from(staging, hasOwnTimes ? slice.sql(staging) : "true");
      sum += sum(each, own, slice, values);
    }
    return sum;
  }

  /**
   * Sums an expression over the distinct rows that both tables have.
   *
   * @param each of {@code n}, a row's copies among the staged ones, and {@code m}, those in the
   *     target
   * @param own the text after FROM for the staged rows
   */
  long sum(String each, String own, TimeRanges slice, List<String> values)
      throws SqlFailure, InterruptedException {
    // For ranges that are joined by OR, the server would scan all rows between them.
    String stored =
        slice.ranges().stream()
            .map(one ->
                "SELECT * FROM %s WHERE %s".formatted(identifier(target.name()), one.sql(target)))
            .collect(Collectors.joining(" UNION ALL ", "(", ") s"));
    if (hasOwnTimes) {
      stored +=
          " JOIN (SELECT DISTINCT s.%s t FROM %s) o ON s.%s = o.t"
              .formatted(time(staging), own, time(target));
    }
    String query =
        ("SELECT coalesce(sum(%s), 0L) FROM (SELECT a.h, a.n n, count() m FROM (SELECT %s h FROM"
                + " %s) t JOIN (SELECT %s h, count() n FROM %s) a ON t.h = a.h)")
            .formatted(each, hash(target, values), stored, hash(staging, values), own);
    return slice.isEmpty() ? 0 : (Long) db.readAfterReplay(query).get(0).get(0);
  }

  private String hash(TableDescription table, List<String> values) {
    List<String> columns =
        Stream.concat(table.designated().filter(any -> hasOwnTimes).stream(), values.stream())
            .toList();
    return columns.isEmpty() ? "md5('')" : Checksums.hash(table, columns);
  }
}
