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
 * The state of a materialized view at one moment, from QuestDB's {@code materialized_views()}.
 *
 * <p>A materialized view stores an aggregate of another table or view, its <i>base</i>, by
 * intervals of time called <i>buckets</i>. Its <i>history</i> is the rows whose source rows are
 * gone, as after a TTL. A <i>full refresh</i>, or rebuild, computes the whole view again, and so
 * erases history. A refresh <i>in place</i> computes only the changed buckets. Times older than a
 * view's REFRESH LIMIT are <i>frozen</i>: the server does not refresh them. A view is
 * <i>invalid</i> when the server has stopped refreshing it.
 *
 * @param base the table or view from which this view is computed
 * @param appliedTxn the last transaction of the base that the view has seen; negative if none
 * @param lastStart when the last refresh began; only compared, to notice a new refresh
 * @param lastFinish when the last refresh ended; likewise only compared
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

  // The columns of LIST.
  private static final int NAME = 0;
  private static final int BASE = 1;
  private static final int IS_INVALID = 2;
  private static final int APPLIED_TXN = 3;
  private static final int LAST_START = 4;
  private static final int LAST_FINISH = 5;
  private static final int IMMEDIATE = 6;
  private static final int SQL = 7;
  private static final int LIMIT = 8;
  private static final int LIMIT_UNIT = 9;
  private static final int NOW_MICROS = 10;

  /** The views of a table at any depth, each after its base. */
  static List<MaterializedView> over(StagingSql db, String table)
      throws SqlFailure, InterruptedException {
    List<List<Object>> all = db.rows(LIST);
    List<MaterializedView> found = new ArrayList<>();
    List<String> names = new ArrayList<>(List.of(Names.fold(table)));
    for (int i = 0; i < names.size(); i++) { // the list grows as views are found
      for (List<Object> row : all) {
        String name = Names.fold((String) row.get(NAME));
        String base = Names.fold((String) row.get(BASE));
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
    if (row.get(LIMIT) instanceof Long limit && limit > 0) {
      Instant now = Instant.EPOCH.plus((Long) row.get(NOW_MICROS), ChronoUnit.MICROS);
      ChronoUnit unit =
          ServerUnits.parse(
              (String) row.get(LIMIT_UNIT), "the REFRESH LIMIT of view '" + row.get(NAME) + "'");
      frozen = TimeRanges.of(null, now.atOffset(ZoneOffset.UTC).minus(limit, unit).toInstant());
    }
    return new MaterializedView(
        (String) row.get(NAME),
        (String) row.get(BASE),
        (Boolean) row.get(IS_INVALID),
        row.get(APPLIED_TXN) instanceof Long txn ? txn : -1,
        row.get(LAST_START),
        row.get(LAST_FINISH),
        (Boolean) row.get(IMMEDIATE),
        (String) row.get(SQL),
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
