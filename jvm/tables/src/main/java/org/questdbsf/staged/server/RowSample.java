package org.questdbsf.staged.server;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * A sample of the oldest rows in some time ranges, taken before their partitions are dropped, to
 * check afterwards that the drop has worked. A row count cannot always show that, because another
 * writer may have added more rows since than were removed.
 *
 * @param hash the SQL for the hash of a row
 * @param rows the time and the hash of each sampled row
 */
public record RowSample(TableDescription table, String hash, List<List<Object>> rows) {
  private static final int ROWS = 16;

  /** Reads the rows. If the server cannot hash them, the sample goes by their times alone. */
  public static RowSample of(StagingSql db, TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    try {
      return of(db, table, times, Checksums.hash(table));
    } catch (SqlFailure e) {
      boolean cannotHash = e.isPermanent() || e.httpStatus() == 500;
      if (!cannotHash) {
        throw e;
      }
      // With this SQL constant as the hash, all rows of one timestamp look alike.
      return of(db, table, times, "'no hash'");
    }
  }

  private static RowSample of(StagingSql db, TableDescription table, TimeRanges times, String hash)
      throws SqlFailure, InterruptedException {
    return new RowSample(
        table, hash, db.readAfterReplay(select(table, hash, times) + " LIMIT " + ROWS));
  }

  private static String select(TableDescription table, String hash, TimeRanges times) {
    return "SELECT cast(s.%s AS long) sampled_time, %s sampled_hash FROM %s s WHERE %s"
        .formatted(
            identifier(table.designated().orElseThrow()),
            hash,
            identifier(table.name()),
            times.sql(table));
  }

  /**
   * Whether the sampled rows were removed: a sampled timestamp has fewer rows than the sample, or
   * no sampled hash is left. If only some hashes are missing, that proves nothing, because another
   * writer may have upserted those rows.
   */
  public boolean isGone(StagingSql db) throws SqlFailure, InterruptedException {
    Map<Long, Long> counts =
        rows.stream()
            .collect(Collectors.groupingBy(row -> (Long) row.get(0), Collectors.counting()));
    String hashes =
        rows.stream().map(row -> Sql.literal((String) row.get(1))).collect(Collectors.joining(","));
    long left = 0;
    for (Map.Entry<Long, Long> count : counts.entrySet()) {
      long time = count.getKey();
      TimeRanges at = TimeRanges.of(TimeRanges.time(time, table), TimeRanges.time(time + 1, table));
      if (db.counts().count(table, at) < count.getValue()) {
        return true;
      }
      left +=
          db.counts()
              .countFrom(
                  "(%s) WHERE sampled_hash IN (%s)".formatted(select(table, hash, at), hashes));
    }
    return left == 0;
  }
}
