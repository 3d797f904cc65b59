package org.questdbsf.staged.recovery;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.stream.Collectors;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.rows.NewRows;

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

  /**
   * The new rows must not join the old ones. Only missing survivors show that the drop has run, and
   * that a partition with rows has not been reloaded.
   */
  private static final String IF_DROPPED =
      "SELECT m.* FROM (SELECT sum(%2$s) _staged_lost FROM (%1$s)) c CROSS JOIN (SELECT m.* FROM"
          + " (%1$s) m LEFT JOIN (SELECT DISTINCT _staged_part FROM (SELECT _staged_part FROM"
          + " _stored EXCEPT SELECT _staged_part FROM (%1$s) WHERE %2$s = 1)) w ON m._staged_part ="
          + " w._staged_part WHERE w._staged_part IS NULL) m WHERE c._staged_lost > 0";

  private RestoreStatement() {}

  /**
   * Writes the statement.
   *
   * @param withNewRows the staged rows of an overwrite; null to restore only survivors. Once those
   *     are back, a recovery could no longer tell that the new rows are due.
   */
  static String of(StagedColumns columns, TimeRanges times, NewRows withNewRows) {
    TableDescription table = columns.target();
    String time = NewRows.columnSql(table.designated().orElseThrow());
    String identity =
        "cast(%1$s AS long) _staged_time, %2$s _staged_hash, cast(timestamp_floor('%3$s', %1$s) AS long) _staged_part"
            .formatted(
                time,
                columns.hash(),
                table.partitionUnit().orElse(PartitionUnit.DAY).wholeStride());
    String stored =
        "SELECT %s FROM %s s WHERE %s"
            .formatted(identity, identifier(table.name()), times.sql(table));
    if (!columns.hasKeys()) { // rows that an earlier run has inserted may not be visible yet
      stored =
          "SELECT 0L _staged_time, cast('' AS varchar) _staged_hash, -1L _staged_part FROM %s UNION ALL %s"
              .formatted(WalMetadata.failsWhileBehindSql(table.name()), stored);
    }
    String names =
        table.columns().keySet().stream().map(Sql::identifier).collect(Collectors.joining(","));
    String missing =
        (columns.hasKeys() ? MISSING : MISSING_WITHOUT_DOUBT)
            .replaceAll("\\b(_hash|_time)\\b", "_staged$1");
    return ("INSERT ATOMIC INTO %1$s (%2$s) SELECT %2$s FROM (WITH _stored AS (%3$s), _staged AS"
            + " (SELECT s.*, %4$s FROM (%5$s) s) %6$s)")
        .formatted(
            identifier(table.name()),
            names,
            stored,
            identity,
            withNewRows == null
                ? columns.selectSurvivors(times)
                : columns.select(withNewRows, times),
            withNewRows == null ? missing : IF_DROPPED.formatted(missing, StagedColumns.SURVIVES));
  }
}
