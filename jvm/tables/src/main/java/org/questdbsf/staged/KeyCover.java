package org.questdbsf.staged;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.List;
import java.util.stream.Collectors;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/** Finds out whether an upsert of the new rows would leave none of the old ones. */
record KeyCover(StagingSql db, TableDescription table, TableDescription staging, NewRows rows) {
  /** A server holds the keys of so many rows in memory at once. */
  private static final long SLICE_ROWS = 250_000;

  /** Rows with one time cannot be cut. Beyond this many, the old rows are removed instead. */
  private static final long MAX_SLICE_ROWS = 1_000_000;

  /**
   * Whether each old row of these times has a key of its own, and a new row has that key. A table
   * has equal keys if it got its keys after its rows.
   */
  boolean holds(TimeRanges times, long old) throws SqlFailure, InterruptedException {
    if (rows.count() < old || !rows.cuts().isEmpty() || rows.restamped()) {
      return false;
    }
    String keys =
        table.dedupKeys().stream()
            .map(key -> "s." + identifier(key))
            .collect(Collectors.joining(",", "SELECT ", " FROM "));
    List<TimeRanges> slices = db.slices(staging, times, rows.count(), SLICE_ROWS);
    for (TimeRanges slice : slices) {
      long wanted = slices.size() == 1 ? old : db.count(table, slice);
      if (wanted == 0) {
        continue;
      }
      String shared =
          "(%s s WHERE %s INTERSECT %s)"
              .formatted(
                  keys + identifier(table.name()),
                  slice.sql(table),
                  keys + rows.from(table, slice));
      if ((rows.count() > MAX_SLICE_ROWS && db.count(staging, slice) > MAX_SLICE_ROWS)
          || count(shared) != wanted) {
        return false;
      }
    }
    return true;
  }

  /** Returns -1 if the server will not do it, as for want of memory. */
  private long count(String from) throws SqlFailure, InterruptedException {
    try {
      return db.count(from);
    } catch (SqlFailure e) {
      if (e.serverMessage() == null || e.isTableMissing()) {
        throw e;
      }
      return -1;
    }
  }
}
