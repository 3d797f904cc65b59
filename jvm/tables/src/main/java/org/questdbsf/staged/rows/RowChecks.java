package org.questdbsf.staged.rows;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.KeptValues;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.TargetTable;

/**
 * Checks a write's new rows before they are moved from its temporary staging table to the user's
 * table, the target. Each check only reads, and throws an {@link Obstacle}. "Times" are ranges of
 * the designated timestamp.
 *
 * @param span the times from the first new row to the last
 */
public record RowChecks(
    StagingSql db, TargetTable target, TableDescription staging, NewRows rows, TimeRanges span) {
  public static final String LOST = "the server has lost rows of the staging table";

  /** Refuses to go on if rows have left the staging table's log, as in a power cut. */
  public void requireAllStillStaged() throws SqlFailure, InterruptedException {
    rows.requireAllStillStaged(db, staging);
  }

  /** Refuses rows that are not among those which the write replaces. */
  public void requireWithin(RowSet replaced) throws SqlFailure, InterruptedException {
    TimeRanges times = replaced.times();
    long outside = countIn(times.not());
    if (outside > 0) {
      throw Obstacle.of(
              ErrorCode.VALUE_INVALID,
              "%s new rows are outside the range that this write replaces, which is %s; the rows run %s"
                  .formatted(outside, times, span))
          .advising("Filter the rows.");
    }
    if (!replaced.isFiltered() || span.isEmpty()) {
      return;
    }
    long unmatched = 0;
    for (TimeRanges piece : times.and(span).pieces()) {
      unmatched +=
          db.counts().countFrom(rows.stagingFromClause(staging, replaced.othersIn(piece, staging)));
    }
    if (unmatched > 0) {
      throw Obstacle.of(
              ErrorCode.VALUE_INVALID,
              "%s new rows do not match the condition of this write, %s, so a rerun would not replace them"
                  .formatted(unmatched, replaced.filter().shown()))
          .advising("Filter the new rows by that condition.");
    }
  }

  /** Rejects rows that have the deduplication keys of old rows which the write does not replace. */
  public void requireOtherRowsKeepKeys(RowSet replaced) throws SqlFailure, InterruptedException {
    TableDescription table = target.table();
    List<String> keys = table.dedupKeys().stream().map(Names::fold).toList();
    // If the keys decide the condition, rows with equal keys are on the same side of it.
    if (keys.isEmpty()
        || span.isEmpty()
        || !replaced.isFiltered()
        || replaced.filter().columns().stream().map(Names::fold).allMatch(keys::contains)) {
      return;
    }
    KeyCover cover = new KeyCover(db, table, staging, rows);
    long shared = 0;
    for (TimeRanges piece : replaced.times().and(span).pieces()) {
      shared += cover.countSharedKeys(replaced.othersIn(piece, table));
    }
    if (shared > 0) {
      throw Obstacle.of(
              ErrorCode.VALUE_INVALID,
              "%s new rows have the deduplication keys %s of rows that do not match the condition %s, and the table keeps only one row for each key"
                  .formatted(shared, HiddenTime.visibleKeys(table), replaced.filter().shown()))
          .advising(adviceOnSharedKeys(table));
    }
  }

  private static String adviceOnSharedKeys(TableDescription table) {
    if (EqualKeys.hasRowIds(table)) {
      return "If the new rows are derived from those, drop the column sf_row_id, so that"
          + " each new row gets its own ID. Keep the condition.";
    }
    return KafkaKeys.areAmong(table.dedupKeys())
        ? "To store the new rows beside those, keep the condition, and " + KafkaKeys.RECIPE
        : "Leave those new rows out, or name the old ones in the condition if they should"
            + " be replaced.";
  }

  /** Rejects rows that would replace a stored row which has a value in a column that they lack. */
  public void requireNoValueErased(KeptValues kept) throws SqlFailure, InterruptedException {
    if (kept.conditions().isEmpty() || span.isEmpty() || target.keepsFirstRowPerKey()) {
      return;
    }
    db.requireApplied(target.name());
    KeyCover cover = new KeyCover(db, target.table(), staging, rows);
    for (String hasValue : kept.conditions()) {
      RowFilter filter = new RowFilter(hasValue, hasValue, target.table().columns().keySet());
      long erased = cover.countSharedKeys(RowSet.of(span, filter));
      if (erased > 0) {
        throw Obstacle.of(
                ErrorCode.COLUMNS_OMITTED,
                "the new rows lack the %s, and would erase the values of %s stored rows that have the same deduplication keys"
                    .formatted(kept.columns(), erased))
            .advising(kept.advice());
      }
    }
  }

  /** Refuses rows for read-only partitions, except those that the write will have removed. */
  public void requireNoReadOnlyPartition(TimeRanges removed)
      throws SqlFailure, InterruptedException {
    if (removed.covers(span)) {
      return;
    }
    TimeRanges readOnly = target.partitions().readOnly().minus(removed).and(span);
    long refused = countIn(readOnly);
    if (refused > 0) {
      throw Obstacle.of(
              ErrorCode.VALUE_INVALID,
              "%s new rows are in read-only partitions, %s: the server would acknowledge them, and then discard them or suspend the table"
                  .formatted(refused, readOnly))
          .advising("Filter such rows, or make the partitions writable.");
    }
  }

  /**
   * Refuses rows whose partitions the target's TTL would remove at once. A task cannot check this,
   * since it sees only its own rows. The TTL counts back from the newest row that the target will
   * have, so old rows in the replaced times are left out.
   */
  public void requireWithinTtl(TimeRanges replaced) throws SqlFailure, InterruptedException {
    TableDescription into = target.table();
    if (into.ttl().isEmpty() || span.isEmpty()) {
      return;
    }
    Instant newest = db.counts().newest(into, replaced.not()).orElse(Instant.EPOCH);
    Instant spanEndExclusive = span.end();
    Instant newestStaged = spanEndExclusive.minusNanos(1);
    TimeRanges expired =
        target.partitions().expired(Collections.max(List.of(newest, newestStaged)));
    long refused = countIn(expired);
    if (refused > 0) {
      throw Obstacle.of(
              ErrorCode.VALUE_INVALID,
              "%s new rows are older than the table's TTL allows, %s: the server would acknowledge and discard them"
                  .formatted(refused, expired))
          .advising(
              "Filter such rows, or raise the TTL. " + TableDescription.Ttl.COPY_VIEWS_FIRST + ".");
    }
  }

  private long countIn(TimeRanges times) throws SqlFailure, InterruptedException {
    return times.overlaps(span) ? rows.countIn(db, staging, times) : 0;
  }
}
