package org.questdbsf.staged.refresh;

import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowCounts;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.refresh.Views.Change;

/**
 * What a statement is about to do to a table, as far as its views are concerned.
 *
 * @param removed the rows that the statement's condition names
 * @param rewritten the partitions whose other rows are dropped and inserted again
 * @param added from the first new row to the last
 * @param newRows the SQL after FROM that selects the new rows as {@code s}; null if unknown
 * @param newColumns a query with the table's future columns; null if they stay
 * @param isRetention whether the views are meant to outlive the removed rows
 */
public record BaseChange(
    Change how,
    RowSet removed,
    TimeRanges rewritten,
    TimeRanges added,
    String newRows,
    String newColumns,
    boolean isRetention) {
  /** A change of these rows, without new ones. */
  public static BaseChange of(Change how, RowSet removed) {
    return new BaseChange(how, removed, TimeRanges.none(), TimeRanges.none(), null, null, false);
  }

  /** A change that only adds or upserts rows within these times. */
  public static BaseChange ofUpsert(TimeRanges times) {
    return of(Change.ADDS, RowSet.of(TimeRanges.none())).adding(times, /* rows= */ null);
  }

  public BaseChange rewriting(TimeRanges partitions) {
    return new BaseChange(how, removed, partitions, added, newRows, newColumns, isRetention);
  }

  public BaseChange adding(TimeRanges span, String rows) {
    return new BaseChange(how, removed, rewritten, span, rows, newColumns, isRetention);
  }

  public BaseChange redefining(String columns) {
    return new BaseChange(how, removed, rewritten, added, newRows, columns, isRetention);
  }

  public BaseChange asRetention() {
    return new BaseChange(how, removed, rewritten, added, newRows, newColumns, true);
  }

  /** Whether another table takes the name. */
  boolean isSwap() {
    return newColumns != null && !removed.times().isEmpty();
  }

  /** The times for which the server refreshes a valid view by itself. */
  TimeRanges inserted() {
    return rewritten.or(added).hull();
  }

  /** The times whose buckets must be refreshed. */
  TimeRanges times() {
    if (how == Change.ADDS) {
      return added;
    }
    return removed.isFiltered() ? inserted() : rewritten.or(removed.times());
  }

  /** The times that lose all rows, and get none. */
  TimeRanges deleted() {
    return how == Change.DELETES ? removed.wholeTimes() : TimeRanges.none();
  }

  /** Whether the new rows make the table's TTL remove other rows. */
  boolean expiresRows(Partitions table) throws SqlFailure, InterruptedException {
    return !added.isEmpty()
        && table.table().ttl().isPresent()
        && table
            .expired(added.end().minusNanos(1))
            .overlaps(table.filled().minus(removed.wholeTimes()));
  }

  /** The times that a range refresh will reach after the change; see {@link KeptRows}. */
  TimeRanges reachAfter(Partitions table) throws SqlFailure, InterruptedException {
    StagingSql db = table.db();
    TimeRanges window = times().hull().or(table.cutBy(times().hull()));
    List<RowCounts.Span> spans =
        new ArrayList<>(table.spansOf(removed.othersIn(window, table.table())));
    if (newRows != null && !added.isEmpty()) {
      spans.addAll(db.counts().spans(table.table(), newRows, table.grain()));
    }
    TimeRanges rows = KeptRows.firstToLastRow(db, table.table()).and(table.filled()).minus(window);
    TimeRanges partitions = rows;
    for (RowCounts.Span span : spans) {
      rows = rows.or(TimeRanges.of(span.first(), span.last().plus(1, ChronoUnit.MICROS)));
      partitions = partitions.or(table.partitionAt(span.first()));
    }
    return partitions.and(rows.hull());
  }
}
