package org.questdbsf.staged.server;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerUnits;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;

/**
 * A materialized view, as {@code materialized_views()} has shown it.
 *
 * @param appliedTxn the last transaction of the base that the view has seen; negative if none
 * @param immediate whether the server refreshes the view after each transaction
 * @param frozen the times before its REFRESH LIMIT, which the server does not refresh
 */
record MaterializedView(
    String name,
    String base,
    boolean isInvalid,
    long appliedTxn,
    Object lastStart,
    Object lastFinish,
    boolean immediate,
    String sql,
    TimeRanges frozen) {
  private static final String LIST =
      "SELECT view_name, base_table_name, view_status = 'invalid', refresh_base_table_txn,"
          + " last_refresh_start_timestamp, last_refresh_finish_timestamp,"
          + " refresh_type = 'immediate' AND period_length = 0, view_sql,"
          + " cast(refresh_limit AS long), refresh_limit_unit, cast(now() AS long)"
          + " FROM materialized_views()";

  /** The views of a table at any depth, each after its base. */
  static List<MaterializedView> over(StagingSql db, String table)
      throws SqlFailure, InterruptedException {
    List<List<Object>> all = db.rows(LIST);
    List<MaterializedView> found = new ArrayList<>();
    List<String> names = new ArrayList<>(List.of(Names.fold(table)));
    for (int i = 0; i < names.size(); i++) { // the list grows as views are found
      for (List<Object> row : all) {
        String name = Names.fold((String) row.get(0));
        String base = Names.fold((String) row.get(1));
        if (base.equals(names.get(i)) && !names.contains(name)) {
          names.add(name);
          found.add(of(row));
        }
      }
    }
    return found;
  }

  private static MaterializedView of(List<Object> row) {
    TimeRanges frozen = TimeRanges.none();
    if (row.get(8) instanceof Long limit && limit > 0) {
      Instant now = Instant.EPOCH.plus((Long) row.get(10), ChronoUnit.MICROS);
      ChronoUnit unit =
          ServerUnits.parse((String) row.get(9), "the REFRESH LIMIT of view '" + row.get(0) + "'");
      frozen = TimeRanges.of(null, now.atOffset(ZoneOffset.UTC).minus(limit, unit).toInstant());
    }
    return new MaterializedView(
        (String) row.get(0),
        (String) row.get(1),
        (Boolean) row.get(2),
        row.get(3) instanceof Long txn ? txn : -1,
        row.get(4),
        row.get(5),
        (Boolean) row.get(6),
        (String) row.get(7),
        frozen);
  }

  /** This view as it is now. */
  MaterializedView current(StagingSql db) throws SqlFailure, InterruptedException {
    return over(db, base).stream()
        .filter(now -> now.name.equals(name))
        .findAny()
        .orElseThrow(() -> new SfException(ErrorCode.TABLE_MISSING, "it was dropped meanwhile."));
  }
}
