package org.questdbsf.staged;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/** Finds out whether an upsert of the new rows would leave none of the old ones. */
record KeyCover(StagingSql db, TableDescription table, TableDescription staging, NewRows rows) {
  /** A server holds the keys of so many rows in memory at once. */
  static final long SLICE_ROWS = 250_000;

  /** Rows with one time cannot be cut. Beyond this many, the old rows are removed instead. */
  private static final long MAX_SLICE_ROWS = 1_000_000;

  /**
   * Whether each old row of these times has a unique key, and a new row has the same key. Old rows
   * can share a key if the table got its keys after its rows.
   *
   * @param old how many rows the table has in these times
   * @param values as for {@link RowCopy#send}
   */
  boolean holds(TimeRanges times, long old, UnaryOperator<String> values)
      throws SqlFailure, InterruptedException {
    boolean needsSeveralTransactions = !rows.cuts().isEmpty();
    if (rows.count() < old || needsSeveralTransactions || rows.restamped()) {
      return false;
    }
    List<TimeRanges> slices = db.slices(staging, times, rows.count(), SLICE_ROWS);
    for (TimeRanges slice : slices) {
      long oldInSlice = slices.size() == 1 ? old : db.count(table, slice);
      if (oldInSlice == 0) {
        continue;
      }
      String sharedKeys =
          "(SELECT %s FROM %s s WHERE %s INTERSECT SELECT %s FROM %s)"
              .formatted(
                  keys(NewRows::value),
                  identifier(table.name()),
                  slice.sql(table),
                  keys(values),
                  rows.from(table, slice));
      if (isTooLarge(slice) || count(sharedKeys) != oldInSlice) {
        return false;
      }
    }
    return true;
  }

  /** Whether new rows with different keys still have different keys with these values. */
  boolean keepsApart(TimeRanges times, UnaryOperator<String> values)
      throws SqlFailure, InterruptedException {
    for (TimeRanges slice : db.slices(staging, times, rows.count(), SLICE_ROWS)) {
      long staged = countKeys(slice);
      if (staged < 0 || countKeys(slice, values) != staged) {
        return false;
      }
    }
    return true;
  }

  /** How many different keys the new rows of a slice have; -1 if they are too many to count. */
  long countKeys(TimeRanges slice) throws SqlFailure, InterruptedException {
    return isTooLarge(slice) ? -1 : countKeys(slice, NewRows::value);
  }

  private long countKeys(TimeRanges slice, UnaryOperator<String> values)
      throws SqlFailure, InterruptedException {
    return count("(SELECT DISTINCT %s FROM %s)".formatted(keys(values), rows.from(table, slice)));
  }

  private String keys(UnaryOperator<String> values) {
    return table.dedupKeys().stream().map(values).collect(Collectors.joining(","));
  }

  private boolean isTooLarge(TimeRanges slice) throws SqlFailure, InterruptedException {
    return rows.count() > MAX_SLICE_ROWS && db.count(staging, slice) > MAX_SLICE_ROWS;
  }

  /** Counts rows. Returns -1 if the server refuses the query, as when memory is short. */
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
