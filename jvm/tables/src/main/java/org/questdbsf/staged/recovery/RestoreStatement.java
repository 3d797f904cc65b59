package org.questdbsf.staged.recovery;

import static org.questdbsf.metadata.Sql.identifier;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.server.Partitions;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/**
 * The statement with which a user restores the rows of a gap. It may be run late, twice, or after a
 * reload, so it leaves out the rows that are present or doubtful in the sense of {@link
 * RowComparison}. Only the target's rows of these times are held in memory, and a gap has few.
 */
final class RestoreStatement {
  private static final String MISSING =
      "SELECT r.* FROM _staged r LEFT JOIN _stored t ON r._hash = t._hash WHERE t._hash IS NULL";

  private static final String MISSING_WITHOUT_DOUBT =
      "SELECT r.* FROM _staged r LEFT JOIN _stored t ON r._hash = t._hash LEFT JOIN (SELECT"
          + " DISTINCT _time FROM (SELECT _time, _hash FROM _stored EXCEPT SELECT t._time, t._hash"
          + " FROM _staged r JOIN _stored t ON r._hash = t._hash)) f ON r._time = f._time WHERE"
          + " t._hash IS NULL AND f._time IS NULL";

  private RestoreStatement() {}

  /**
   * The query for the staged rows to restore. An overwrite's new rows belong to them where the drop
   * has run: once the survivors are back, a recovery could no longer tell.
   */
  static String stagedRows(StagingSql db, StagedColumns columns, Claim claim)
      throws SqlFailure, InterruptedException {
    TimeRanges times = claim.rewritten();
    String staged = "(%s) s WHERE ".formatted(columns.select(claim.rows(), times));
    String anyNewRow = "SELECT 1 FROM %s%s = 0 LIMIT 1".formatted(staged, StagedColumns.SURVIVES);
    TimeRanges dropped =
        db.readAfterReplay(anyNewRow).isEmpty()
            ? TimeRanges.none()
            : findDropped(db, columns, times);
    return dropped.isEmpty()
        ? columns.selectSurvivors(times)
        : "SELECT * FROM %s%s = 1 OR %s"
            .formatted(staged, StagedColumns.SURVIVES, dropped.sql(columns.target()));
  }

  /** The partitions that lack their first survivor, and if there are any, the empty ones too. */
  private static TimeRanges findDropped(StagingSql db, StagedColumns columns, TimeRanges times)
      throws SqlFailure, InterruptedException {
    TableDescription table = columns.target();
    Partitions partitions = new Partitions(db, table);
    String stored = "%s s WHERE %s".formatted(identifier(table.name()), times.sql(table));
    Map<TimeRanges, Instant> present = firstRows(partitions, stored);
    List<TimeRanges> dropped = new ArrayList<>();
    firstRows(partitions, "(%s) s".formatted(columns.selectSurvivors(times)))
        .forEach(
            (partition, first) -> {
              if (present.getOrDefault(partition, Instant.MAX).isAfter(first)) {
                dropped.add(partition);
              }
            });
    return dropped.isEmpty()
        ? TimeRanges.none()
        : times
            .minus(TimeRanges.union(List.copyOf(present.keySet())))
            .or(TimeRanges.union(dropped));
  }

  private static Map<TimeRanges, Instant> firstRows(Partitions partitions, String from)
      throws SqlFailure, InterruptedException {
    return partitions.db().spans(partitions.table(), from, partitions.grain()).stream()
        .map(StagingSql.Span::first)
        .collect(
            Collectors.toMap(
                partitions::partitionAt, time -> time, BinaryOperator.minBy(Instant::compareTo)));
  }

  /** Takes the query for the staged rows. */
  static String of(StagedColumns columns, TimeRanges times, String staged) {
    TableDescription table = columns.target();
    String identity =
        "cast(%s AS long) _staged_time, %s _staged_hash"
            .formatted(NewRows.columnSql(table.designated().orElseThrow()), columns.hash());
    String stored =
        "SELECT %s FROM %s s WHERE %s"
            .formatted(identity, identifier(table.name()), times.sql(table));
    if (!columns.hasKeys()) { // rows that an earlier run has inserted may not be visible yet
      stored =
          "SELECT 0L _staged_time, cast('' AS varchar) _staged_hash FROM %s UNION ALL %s"
              .formatted(WalMetadata.failsWhileBehindSql(table.name()), stored);
    }
    String names =
        table.columns().keySet().stream().map(Sql::identifier).collect(Collectors.joining(","));
    return ("INSERT ATOMIC INTO %1$s (%2$s) SELECT %2$s FROM (WITH _stored AS (%3$s), _staged AS"
            + " (SELECT s.*, %4$s FROM (%5$s) s) %6$s)")
        .formatted(
            identifier(table.name()),
            names,
            stored,
            identity,
            staged,
            (columns.hasKeys() ? MISSING : MISSING_WITHOUT_DOUBT)
                .replaceAll("\\b(_hash|_time)\\b", "_staged$1"));
  }
}
