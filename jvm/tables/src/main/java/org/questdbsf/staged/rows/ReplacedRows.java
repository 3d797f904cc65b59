package org.questdbsf.staged.rows;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * The stored rows that an upsert of some new rows would replace. Stored rows that share their keys
 * count one by one, because the upsert overwrites each of them.
 *
 * @param times from the first of them to the last
 * @param equalValues for some columns, how many of them have the value of their new row
 */
public record ReplacedRows(long count, TimeRanges times, Map<String, Long> equalValues) {
  /** The server looks up so many timestamps faster than it scans their range. */
  private static final int MAX_LISTED_TIMES = 1_000;

  /**
   * Joins the stored rows with the new ones.
   *
   * @param compared the columns for {@link #equalValues}
   */
  public static ReplacedRows find(MatchedRows matched, Collection<String> compared)
      throws SqlFailure, InterruptedException {
    KeyCover keys = matched.keys();
    StagingSql db = keys.db();
    List<String> columns = List.copyOf(compared);
    Map<TimeRanges, List<Object>> results = new ConcurrentHashMap<>();
    Slices.allMatch(
        matched.slices(),
        slice -> {
          db.readAfterReplay(query(keys, slice, matched.listed(), columns)).stream()
              .filter(row -> (Long) row.get(0) > 0)
              .forEach(row -> results.put(slice, row));
          return true;
        });
    return sum(results.values(), keys.table(), columns);
  }

  private static ReplacedRows sum(
      Collection<List<Object>> slices, TableDescription table, List<String> columns) {
    long count = 0;
    TimeRanges times = TimeRanges.none();
    Map<String, Long> equal = new HashMap<>();
    for (List<Object> row : slices) {
      count += (Long) row.get(0);
      times =
          times.or(
              TimeRanges.of(
                  TimeRanges.time((Long) row.get(1), table),
                  TimeRanges.time((Long) row.get(2) + 1, table)));
      for (int i = 0; i < columns.size(); i++) {
        equal.merge(columns.get(i), (Long) row.get(3 + i), Long::sum);
      }
    }
    return new ReplacedRows(count, times.hull(), equal);
  }

  /** A further condition for the stored rows; empty if the new rows have too many timestamps. */
  static String listedTimes(KeyCover keys, TimeRanges span)
      throws SqlFailure, InterruptedException {
    String time = keys.table().designated().orElseThrow();
    List<List<Object>> times =
        keys.db()
            .readAfterReplay(
                "SELECT DISTINCT cast(%s AS long) FROM %s LIMIT %s"
                    .formatted(
                        NewRows.columnSql(time),
                        keys.rows().stagingFromClause(keys.table(), span),
                        MAX_LISTED_TIMES + 1));
    if (times.isEmpty() || times.size() > MAX_LISTED_TIMES) {
      return "";
    }
    return times.stream()
        .map(row -> Sql.time((Long) row.get(0)))
        .collect(Collectors.joining(", ", " AND " + identifier(time) + " IN (", ")"));
  }

  private static String query(
      KeyCover keys, TimeRanges slice, String listed, List<String> compared) {
    TableDescription table = keys.table();
    StringBuilder values = new StringBuilder();
    StringBuilder sums = new StringBuilder();
    for (int i = 0; i < compared.size(); i++) {
      values.append(", %s v%s".formatted(Checksums.text(table, List.of(compared.get(i))), i));
      sums.append(", sum(CASE WHEN o.v%1$s = n.v%1$s THEN 1L ELSE 0L END)".formatted(i));
    }
    return "SELECT count(), cast(min(o.k%1$s) AS long), cast(max(o.k%1$s) AS long)%2$s FROM %3$s"
        .formatted(
            table.dedupKeys().indexOf(table.designated().orElseThrow()),
            sums,
            join(keys, RowSet.of(slice), listed, values.toString(), values.toString()));
  }

  /**
   * The SQL after FROM that joins stored rows {@code o} with the new rows {@code n} of their keys.
   * The server holds the join's second side in memory, so that is the new rows.
   *
   * @param ofStored further columns of {@code o}, each after a comma; likewise {@code ofNew}
   */
  static String join(KeyCover keys, RowSet stored, String listed, String ofStored, String ofNew) {
    TableDescription table = keys.table();
    List<String> names = table.dedupKeys();
    String selected =
        IntStream.range(0, names.size())
            .mapToObj(i -> NewRows.columnSql(names.get(i)) + " k" + i)
            .collect(Collectors.joining(", "));
    String on =
        IntStream.range(0, names.size())
            .mapToObj("o.k%1$s = n.k%1$s"::formatted)
            .collect(Collectors.joining(" AND "));
    return "(SELECT %s FROM %s) o JOIN (SELECT %s FROM %s) n ON %s"
        .formatted(
            selected + ofStored,
            stored.from(table) + listed,
            selected + ofNew,
            keys.rows().stagingFromClause(table, stored.times()),
            on);
  }
}
