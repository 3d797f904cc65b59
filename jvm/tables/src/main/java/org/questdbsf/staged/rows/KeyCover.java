package org.questdbsf.staged.rows;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * Finds out whether the keys of an overwrite's new rows cover those of the old rows. If so, one
 * upsert replaces all old rows atomically, and no partition has to be dropped. Keys are the table's
 * deduplication keys.
 *
 * <p>To bound the server's memory, keys are compared in slices: consecutive time ranges with about
 * {@link #SLICE_ROWS} new rows each. The timestamp is part of every key, so equal keys are in the
 * same slice.
 *
 * @param table the table with the old rows
 * @param staging the temporary table with the new rows
 */
public record KeyCover(
    StagingSql db, TableDescription table, TableDescription staging, NewRows rows) {
  /** A server holds the keys of so many rows in memory for one query. */
  public static final long SLICE_ROWS = 250_000;

  /**
   * Rows with equal timestamps stay in one slice, however many. A slice above this size is not
   * compared.
   */
  private static final long MAX_SLICE_ROWS = 1_000_000;

  /** Stands for a count that is too costly, or that the server has refused. */
  private static final long UNCOUNTED = -1;

  /**
   * Whether each of these old rows has a unique key, and a new row has the same key. Old rows can
   * share a key if the table got its keys after its rows.
   *
   * @param old how many of them the table has
   * @param values maps a column's name to the SQL of the value that the upsert would store
   * @return false also if the keys cannot be compared
   */
  public boolean coversOldKeys(RowSet oldRows, long old, UnaryOperator<String> values)
      throws SqlFailure, InterruptedException {
    // The upsert must be one transaction. "Restamped" rows were resent and got a second timestamp
    // from the server, so their copies may lie in different slices.
    boolean needsSeveralTransactions = !rows.cuts().isEmpty();
    if (rows.count() < old || needsSeveralTransactions || rows.restamped()) {
      return false;
    }
    List<TimeRanges> slices =
        db.counts().slices(staging, oldRows.times(), rows.count(), SLICE_ROWS);
    return Slices.allMatch(
        slices,
        slice -> {
          long oldInSlice =
              slices.size() == 1 ? old : db.counts().count(table, oldRows.within(slice));
          return oldInSlice == 0
              || (!isTooLarge(slice)
                  && count(sharedKeys(oldRows.within(slice), values)) == oldInSlice);
        });
  }

  /** The SQL after FROM for the keys that both these old rows and the new rows have. */
  private String sharedKeys(RowSet oldRows, UnaryOperator<String> values) {
    return "(SELECT %s FROM %s s WHERE %s INTERSECT SELECT %s FROM %s)"
        .formatted(
            keys(NewRows::columnSql),
            identifier(table.name()),
            oldRows.sql(table),
            keys(values),
            rows.stagingFromClause(table, oldRows.times()));
  }

  /** How many different keys of these old rows the new rows have too. */
  long countSharedKeys(RowSet oldRows) throws SqlFailure, InterruptedException {
    return Slices.sum(
        db.counts().slices(staging, oldRows.times(), rows.count(), SLICE_ROWS),
        slice -> db.counts().countFrom(sharedKeys(oldRows.within(slice), NewRows::columnSql)));
  }

  /** Whether the new rows, which are all in these times, are known to have different keys. */
  boolean areUnique(TimeRanges times) throws SqlFailure, InterruptedException {
    return rows.count() == 0 || countAllKeys(times) >= rows.count();
  }

  /** How many different keys the new rows have at least. Exact unless a slice is too costly. */
  long countAllKeys(TimeRanges times) throws SqlFailure, InterruptedException {
    // A "restamped" row was resent and got a second timestamp from the server, so two slices could
    // both count it.
    List<TimeRanges> slices =
        rows.restamped()
            ? List.of(times)
            : db.counts().slices(staging, times, rows.count(), SLICE_ROWS);
    return Slices.sum(slices, this::fewestKeys);
  }

  /** As {@link #countAllKeys}, at any cost. */
  public long countAllKeysExactly(TimeRanges times) throws SqlFailure, InterruptedException {
    if (rows.restamped()) {
      return db.counts().countFrom(distinctKeys(times, NewRows::columnSql));
    }
    return Slices.sum(
        db.counts().slices(staging, times, rows.count(), SLICE_ROWS),
        slice -> countKeysExactly(rows.stagingFromClause(table, slice)));
  }

  /** How many of these stored rows have the keys of another one of them. */
  public static long countRepeated(StagingSql db, TableDescription table, RowSet stored)
      throws SqlFailure, InterruptedException {
    KeyCover own = new KeyCover(db, table, table, NewRows.none(table.name()));
    TimeRanges times = stored.times();
    return Slices.sum(
        db.counts().slices(table, times, db.counts().count(table, times), SLICE_ROWS),
        slice -> {
          String from = own.rows.stagingFromClause(table, stored.within(slice));
          // A row that a feed adds between the two counts must not look like a duplicate.
          return Math.max(0, db.counts().countFrom(from) - own.countKeysExactly(from));
        });
  }

  private long countKeysExactly(String from) throws SqlFailure, InterruptedException {
    long counted = count(firstOfEachKey(from));
    return counted == UNCOUNTED
        ? db.counts().countFrom(distinctKeys(from, NewRows::columnSql))
        : counted;
  }

  /** False if the new rows of one slice are known to have different keys. */
  boolean mayRepeatIn(TimeRanges slice) throws SqlFailure, InterruptedException {
    String from = rows.stagingFromClause(table, slice);
    return rows.restamped() || count(firstOfEachKey(from)) < db.counts().countFrom(from);
  }

  private long fewestKeys(TimeRanges slice) throws SqlFailure, InterruptedException {
    long distinct = countKeys(slice);
    if (distinct != UNCOUNTED) {
      return distinct;
    }
    // At least one row stays for each timestamp.
    String time = NewRows.columnSql(table.designated().orElseThrow());
    return db.counts()
        .countFrom(
            "(SELECT DISTINCT %s FROM %s)".formatted(time, rows.stagingFromClause(table, slice)));
  }

  /**
   * Whether new rows with different keys still differ when stored as {@code values}, so that the
   * upsert merges none of them.
   */
  public boolean keepsApart(TimeRanges times, UnaryOperator<String> values)
      throws SqlFailure, InterruptedException {
    for (TimeRanges slice : db.counts().slices(staging, times, rows.count(), SLICE_ROWS)) {
      long staged = countKeys(slice);
      if (staged == UNCOUNTED || countKeys(slice, values) != staged) {
        return false;
      }
    }
    return true;
  }

  /** How many different keys the new rows of a slice have, or {@link #UNCOUNTED}. */
  private long countKeys(TimeRanges slice) throws SqlFailure, InterruptedException {
    if (isTooLarge(slice)) {
      return UNCOUNTED;
    }
    long counted =
        rows.restamped() ? UNCOUNTED : count(firstOfEachKey(rows.stagingFromClause(table, slice)));
    return counted == UNCOUNTED ? countKeys(slice, NewRows::columnSql) : counted;
  }

  /**
   * The SQL after FROM for one new row of each key. The rows come in the order of time, so the
   * server has to remember only the last timestamp for each value of the other keys. That is
   * several times as fast as DISTINCT.
   */
  private String firstOfEachKey(String from) {
    String designated = table.designated().orElseThrow();
    String others =
        table.dedupKeys().stream()
            .filter(key -> !key.equals(designated))
            .map(NewRows::columnSql)
            .collect(Collectors.joining(","));
    return ("(SELECT %1$s this_time, lag(%1$s) OVER (%2$s ORDER BY %1$s) last_time FROM %3$s)"
            + " WHERE last_time IS NULL OR last_time != this_time")
        .formatted(
            NewRows.columnSql(designated), others.isEmpty() ? "" : "PARTITION BY " + others, from);
  }

  private long countKeys(TimeRanges slice, UnaryOperator<String> values)
      throws SqlFailure, InterruptedException {
    return count(distinctKeys(slice, values));
  }

  private String distinctKeys(TimeRanges slice, UnaryOperator<String> values) {
    return distinctKeys(rows.stagingFromClause(table, slice), values);
  }

  private String distinctKeys(String from, UnaryOperator<String> values) {
    return "(SELECT DISTINCT %s FROM %s)".formatted(keys(values), from);
  }

  private String keys(UnaryOperator<String> values) {
    return table.dedupKeys().stream().map(values).collect(Collectors.joining(","));
  }

  private boolean isTooLarge(TimeRanges slice) throws SqlFailure, InterruptedException {
    return rows.count() > MAX_SLICE_ROWS && db.counts().count(staging, slice) > MAX_SLICE_ROWS;
  }

  /**
   * Counts rows. Returns {@link #UNCOUNTED} if the server refuses the query, as when memory is
   * short.
   */
  private long count(String from) throws SqlFailure, InterruptedException {
    try {
      return db.counts().countFrom(from);
    } catch (SqlFailure e) {
      if (e.serverMessage() == null || e.isTableMissing()) {
        throw e;
      }
      return UNCOUNTED;
    }
  }
}
