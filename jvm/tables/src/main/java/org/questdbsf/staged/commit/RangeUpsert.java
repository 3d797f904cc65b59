package org.questdbsf.staged.commit;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.refresh.BaseChange;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.FreshIds;
import org.questdbsf.staged.rows.KeyCover;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.rows.Staging;
import org.questdbsf.staged.server.LogWindow.Interference;

/**
 * Replaces the rows in given time ranges in one transaction, by inserting new rows that have all
 * the deduplication keys of the old ones. The new rows come from a temporary staging table, and go
 * to the user's table, the target.
 *
 * <p>{@link #ifPossible} tests the keys, and {@link #run} does the work, once. The caller holds the
 * lock on the times throughout.
 */
final class RangeUpsert {
  private final CommitContext context;
  private final StagingSql db;
  private final RowSet replaced;
  private final WriterWatch watch; // notices rows of other writers that the upsert overwrites
  private final Claim claim; // the lock's record, with the times and the new rows
  private final long oldRowCount;
  private final Staging staging;

  /** From a column's name to the SQL of its upserted value. */
  private final UnaryOperator<String> columnSql;

  private RangeUpsert(
      CommitContext context, LockedTimes locked, Staging staging, UnaryOperator<String> columnSql) {
    this.context = context;
    this.db = context.db();
    // The new rows have the timestamps of all old ones, but a filter may come without any bounds.
    this.replaced =
        locked.rows().isFiltered() ? locked.rows().within(staging.span()) : locked.rows();
    this.claim = locked.claim();
    this.oldRowCount = locked.oldRowCount();
    this.watch = new WriterWatch(context, replaced, /* earlier= */ null);
    this.staging = staging;
    this.columnSql = columnSql;
  }

  /**
   * Returns an upsert that would replace every old row, if there is one. Otherwise the caller must
   * remove the old rows. Changes nothing.
   *
   * @param generatedIds recognizes the generated ids; null if there are none
   */
  static Optional<RangeUpsert> ifPossible(
      CommitContext context, LockedTimes locked, Staging staging, FreshIds generatedIds)
      throws SqlFailure, InterruptedException {
    TargetTable target = context.target();
    if (locked.oldRowCount() == 0 || !target.supportsUpsert()) {
      return Optional.empty();
    }
    KeyCover cover =
        new KeyCover(context.db(), target.table(), staging.asFilled(), locked.claim().rows());
    Optional<UnaryOperator<String>> columnSql =
        sqlMatchingOldKeys(cover, target, locked, generatedIds);
    if (columnSql.isEmpty()) {
      return Optional.empty();
    }
    // An upsert into a read-only partition loses its rows, or from 10.3 on suspends the table.
    if (target.partitions().readOnly().overlaps(staging.span())) {
      return Optional.empty();
    }
    return Optional.of(new RangeUpsert(context, locked, staging, columnSql.get()));
  }

  /** Finds a way to select the staged columns in which every old key has a new row. */
  private static Optional<UnaryOperator<String>> sqlMatchingOldKeys(
      KeyCover cover, TargetTable target, LockedTimes locked, FreshIds generatedIds)
      throws SqlFailure, InterruptedException {
    TimeRanges times = locked.rows().times();
    UnaryOperator<String> asStaged = NewRows::columnSql;
    if (cover.coversOldKeys(locked.rows(), locked.oldRowCount(), asStaged)) {
      return Optional.of(asStaged);
    }
    // Tasks fill null keys with generated ids, which match no old row. Putting the nulls back is
    // the last resort, for partitions that have other rows too.
    boolean needsNullsBack =
        generatedIds != null
            && !locked.rows().isFiltered()
            && target.partitions().wouldRemoveOtherRows(times);
    if (!needsNullsBack) {
      return Optional.empty();
    }
    UnaryOperator<String> withNulls = generatedIds::sqlRestoringNulls;
    if (!cover.coversOldKeys(locked.rows(), locked.oldRowCount(), withNulls)) {
      return Optional.empty();
    }
    boolean newKeysStayDistinct = cover.keepsApart(times, withNulls);
    return newKeysStayDistinct ? Optional.of(withNulls) : Optional.empty();
  }

  /** Replaces the rows by their keys. A failure leaves the old rows or the new ones. */
  Outcome run() throws SqlFailure, InterruptedException {
    TimeRanges times = replaced.times();
    staging.checks(claim.rows()).requireWithinTtl(replaced.wholeTimes());
    context.target().requireNotSuspended();
    // To a view, an upsert is an insert: no partition is dropped.
    BaseChange change = BaseChange.of(Views.Change.ADDS, replaced);
    List<String> rebuildable =
        context.views().check(change.adding(times.and(staging.span()), /* rows= */ null));
    TimeRanges watched = context.lostUpdateCheck().within(times);
    watch.start(watched);
    long rowsInTimes =
        replaced.isFiltered() ? db.counts().count(context.target().table(), times) : oldRowCount;
    TableDescription table = staging.addMissingColumnsToTarget();
    staging.checks(claim.rows()).requireAllStillStaged();
    context.steps().accept("upserting rows");
    context.hold().begin();
    Outcome outcome =
        upsert(
            new RowCopy(db, claim.rows(), table, context.names().claimTable()),
            rowsInTimes,
            watched);
    if (outcome.state() == TargetState.REPLACED) {
      context.refreshViews(rebuildable);
    }
    return outcome;
  }

  /** Sends the upsert, again if the answer is lost, and confirms it. */
  private Outcome upsert(RowCopy copy, long rowsInTimes, TimeRanges watched) {
    Change change = new Change.Upsert(replaced);
    NewRows rows = claim.rows();
    try {
      int sends = 1;
      try {
        copy.send(claim.times(), columnSql);
      } catch (SfException unsent) {
        return Outcome.stopped(unsent);
      } catch (SqlFailure e) {
        if (!e.mayHaveRun()) {
          return Outcome.stopped(e);
        }
        db.awaitInsertsFrom(rows.staging());
        copy.send(claim.times(), columnSql);
        sends++;
      }
      Interference interference =
          watch.afterUpsert(rowsInTimes, oldRowCount, rows.count(), /* ranOnce= */ sends == 1);
      watch.verify(copy, replaced, /* ownTransactions= */ sends);
      // If staged rows were lost, old rows stand in their place, and the target's count looks
      // right.
      rows.requireAllStillStaged(db, copy.destination());
      copy.requireLogged(watch.transactionsBefore()); // last, because no count shows a lost upsert
      return watch.outcome(change, interference, watched);
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      return new Outcome(TargetState.UNKNOWN, change, e);
    }
  }
}
