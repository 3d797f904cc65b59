package org.questdbsf.staged.rows;

import static org.questdbsf.metadata.Sql.identifier;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * Sums up what Spark's task attempts have put into a staging table, the temporary table for a
 * write's new rows. Only the rows of attempts that Spark has committed are valid. Rows are
 * "numbered" if they carry their attempt in the column {@link Numbering#COLUMN}; if not, all count
 * as valid.
 *
 * @param rows of each committed attempt, with each copy of a resent row that is not merged
 * @param span one range of the designated timestamp, from the first valid row to the last
 * @param hasFailedAttempts whether the table has rows that are not valid
 */
record StagedAttempts(Map<Long, Long> rows, TimeRanges span, boolean hasFailedAttempts) {
  /** The staged rows of one task attempt, with their first and last stored timestamp. */
  private record Attempt(long id, long rows, long first, long last) {}

  long rowsOfCommittedAttempts() {
    return rows.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Queries the staging table, given the ids of the committed attempts. */
  static StagedAttempts read(
      StagingSql db, TableDescription table, boolean numbered, Set<Long> committed)
      throws SqlFailure, InterruptedException {
    List<Attempt> staged = queryAttempts(db, table, numbered);
    List<Attempt> valid =
        staged.stream().filter(attempt -> !numbered || committed.contains(attempt.id())).toList();
    Map<Long, Long> rows = valid.stream().collect(Collectors.toMap(Attempt::id, Attempt::rows));
    TimeRanges span = TimeRanges.none();
    for (Attempt attempt : valid) {
      Instant first = TimeRanges.time(attempt.first(), table);
      Instant endExclusive = TimeRanges.time(attempt.last() + 1, table);
      Instant start = span.isEmpty() ? first : span.start();
      span = span.or(TimeRanges.of(start, endExclusive));
    }
    return new StagedAttempts(rows, span, valid.size() < staged.size());
  }

  /** The attempts that have rows, by their first time. Unnumbered rows count as one attempt. */
  private static List<Attempt> queryAttempts(
      StagingSql db, TableDescription table, boolean numbered)
      throws SqlFailure, InterruptedException {
    String time = "s." + identifier(table.designated().orElseThrow());
    String query =
        "SELECT %s, count(), cast(min(%s) AS long), cast(max(%s) AS long) FROM %s s"
            .formatted(numbered ? Numbering.ATTEMPT : "0", time, time, identifier(table.name()));
    List<Attempt> found = new ArrayList<>();
    for (List<Object> row : db.readAfterReplay(query)) {
      long rows = (Long) row.get(1);
      if (rows != 0) {
        found.add(
            new Attempt(
                ((Number) row.get(0)).longValue(), rows, (Long) row.get(2), (Long) row.get(3)));
      }
    }
    found.sort(Comparator.comparingLong(Attempt::first));
    return found;
  }
}
