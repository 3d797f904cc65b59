package org.questdbsf.server;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.server.StagingSql.statement;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/** Counts a table's rows and finds their times. No answer comes from a table below its floor. */
public record RowCounts(StagingSql db) {
  /** The first and the last timestamp of the rows in one unit of time, such as a day. */
  public record Span(Instant first, Instant last) {}

  /** Counts rows, once the table's log is applied. */
  public long count(TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    return count(table, RowSet.of(times));
  }

  /** Counts rows, once the table's log is applied. */
  public long count(TableDescription table, RowSet rows) throws SqlFailure, InterruptedException {
    long sum = 0;
    for (TimeRanges piece : rows.times().pieces()) {
      sum += countPiece(table, rows.within(piece));
    }
    return sum;
  }

  private long countPiece(TableDescription table, RowSet rows)
      throws SqlFailure, InterruptedException {
    String query =
        rows.isFiltered()
            ? "SELECT count() FROM " + rows.from(table)
            : statement("SELECT count() FROM %s WHERE ", table.name()) + rows.sql(table);
    SqlOverHttp.Statements<Long> count =
        () -> {
          db.requireApplied(table.name());
          return sum(db.sendOnce(query));
        };
    return db.repeatIfServerCrashed(query, () -> db.sql().retried(db.host(), count));
  }

  /** Waits only for the floor, not for the whole log, and so counts in a suspended table too. */
  public long countVisibleNow(TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    return countFrom(statement("%s WHERE ", table.name()) + times.sql(table));
  }

  /** As {@link #countVisibleNow}, for several sets of times in one statement. */
  public List<Long> countEachVisibleNow(TableDescription table, List<TimeRanges> sets)
      throws SqlFailure, InterruptedException {
    List<TimeRanges> distinct = sets.stream().distinct().toList();
    String select = statement("SELECT count() FROM %s WHERE ", table.name());
    List<String> parts = distinct.stream().map(times -> select + times.sql(table)).toList();
    List<List<Object>> counts = db.readAfterReplay(String.join(" UNION ALL ", parts));
    return sets.stream().map(times -> (Long) counts.get(distinct.indexOf(times)).get(0)).toList();
  }

  /**
   * Groups rows by a unit of time, and returns the span of each group.
   *
   * @param from the text after FROM, which must give the table the alias {@code s}
   * @param grain the unit to group by
   */
  public List<Span> spans(TableDescription table, String from, PartitionUnit grain)
      throws SqlFailure, InterruptedException {
    String time = "s." + identifier(table.designated().orElseThrow());
    String query =
        "SELECT cast(min(%s) AS long), cast(max(%s) AS long),".formatted(time, time)
            + " timestamp_floor('%s', %s) FROM %s".formatted(grain.stride(), time, from);
    return db.readAfterReplay(query).stream()
        .map(row ->
            new Span(
                TimeRanges.time((Long) row.get(0), table),
                TimeRanges.time((Long) row.get(1), table)))
        .toList();
  }

  /** The timestamp of the n-th row, from 0, within these ranges; empty if there are fewer rows. */
  public Optional<Instant> timeOfRow(TableDescription table, TimeRanges times, long row)
      throws SqlFailure, InterruptedException {
    String query =
        statement(
            "SELECT cast(s.%s AS long) FROM %s s WHERE ",
            table.designated().orElseThrow(), table.name());
    return db.readAfterReplay(query + times.sql(table) + " LIMIT " + row + "," + (row + 1)).stream()
        .findAny()
        .map(found -> TimeRanges.time((Long) found.get(0), table));
  }

  /** The time of a table's last row within some times. */
  public Optional<Instant> newest(TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    String time = identifier(table.designated().orElseThrow());
    String name = identifier(table.name());
    List<TimeRanges> ranges = times.ranges();
    // Query the ranges one by one, the latest first, because the server scans all rows for ranges
    // joined by OR. LIMIT -1 selects the last row.
    for (int i = ranges.size() - 1; i >= 0; i--) {
      String query =
          "SELECT cast(s.%s AS long) FROM (SELECT %s FROM %s WHERE %s LIMIT -1) s"
              .formatted(time, time, name, ranges.get(i).sql(table));
      List<List<Object>> last = db.readAfterReplay(query);
      if (!last.isEmpty()) {
        return Optional.of(TimeRanges.time((Long) last.get(0).get(0), table));
      }
    }
    return Optional.empty();
  }

  /**
   * Splits time ranges into consecutive parts, so that each can be handled by a statement of its
   * own. Rows with the same timestamp stay in one part.
   *
   * @param rows how many rows the table has within {@code times}
   * @param step about how many rows each part should have
   */
  public List<TimeRanges> slices(TableDescription table, TimeRanges times, long rows, long step)
      throws SqlFailure, InterruptedException {
    if (times.pieces().size() > 1) {
      List<TimeRanges> slices = new ArrayList<>();
      for (TimeRanges piece : times.pieces()) {
        slices.addAll(slices(table, piece, rows > step ? count(table, piece) : 0, step));
      }
      return slices;
    }
    List<Instant> cuts = new ArrayList<>();
    for (long row = step; row < rows; row += step) {
      timeOfRow(table, times, row).ifPresent(cuts::add);
    }
    return times.cutAt(cuts.stream().sorted().toList());
  }

  /** Counts the rows that {@code from}, the text after FROM, selects. */
  public long countFrom(String from) throws SqlFailure, InterruptedException {
    return sum(db.readAfterReplay("SELECT count() FROM " + from));
  }

  private static long sum(List<List<Object>> counts) {
    return counts.stream().mapToLong(row -> (Long) row.get(0)).sum();
  }
}
