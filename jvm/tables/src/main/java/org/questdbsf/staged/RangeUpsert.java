package org.questdbsf.staged;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.LogWindow.Interference;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;

/**
 * Replaces the rows in given time ranges in one transaction, by inserting new rows that have all
 * the deduplication keys of the old ones. The new rows come from a temporary staging table, and go
 * to the user's table, the target.
 *
 * <p>{@link #ifPossible} tests the keys, and {@link #run} does the work, once. The caller holds the
 * lock on the times throughout.
 */
final class RangeUpsert {
  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables temporaryTables;
  private final LostUpdateCheck lostUpdateCheck; // knows which times the job has read
  private final Views views; // the target's materialized views
  private final CleanupPolicy cleanupPolicy;
  private final WriterWatch watch; // notices rows of other writers that the upsert overwrites
  private final Claim claim; // the lock's record, with the times and the new rows
  private final long oldRowCount;
  private final Staging staging;

  /** From a column's name to the SQL of its upserted value. */
  private final UnaryOperator<String> columnSql;

  private RangeUpsert(
      CommitContext context, LockedTimes locked, Staging staging, UnaryOperator<String> columnSql) {
    this.db = context.db();
    this.target = context.target();
    this.temporaryTables = context.names();
    this.lostUpdateCheck = context.lostUpdateCheck();
    this.views = context.views();
    this.cleanupPolicy = context.cleanupPolicy();
    this.claim = locked.claim();
    this.oldRowCount = locked.oldRowCount();
    this.watch = new WriterWatch(context, claim.times());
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
    // The server would silently discard rows that are upserted into read-only partitions.
    if (target.partitions().readOnly().overlaps(staging.span())) {
      return Optional.empty();
    }
    return Optional.of(new RangeUpsert(context, locked, staging, columnSql.get()));
  }

  /** Finds a way to select the staged columns in which every old key has a new row. */
  private static Optional<UnaryOperator<String>> sqlMatchingOldKeys(
      KeyCover cover, TargetTable target, LockedTimes locked, FreshIds generatedIds)
      throws SqlFailure, InterruptedException {
    TimeRanges times = locked.claim().times();
    UnaryOperator<String> asStaged = NewRows::columnSql;
    if (cover.coversOldKeys(times, locked.oldRowCount(), asStaged)) {
      return Optional.of(asStaged);
    }
    // Tasks fill null keys with generated ids, which match no old row. Putting the nulls back is
    // the last resort, for partitions that cannot be dropped because they have other rows too.
    boolean needsNullsBack =
        generatedIds != null && target.partitions().wouldRemoveOtherRows(times);
    if (!needsNullsBack) {
      return Optional.empty();
    }
    UnaryOperator<String> withNulls = generatedIds::sqlRestoringNulls;
    if (!cover.coversOldKeys(times, locked.oldRowCount(), withNulls)) {
      return Optional.empty();
    }
    boolean newKeysStayDistinct = cover.keepsApart(times, withNulls);
    return newKeysStayDistinct ? Optional.of(withNulls) : Optional.empty();
  }

  /** Replaces the rows by their keys. A failure leaves the old rows or the new ones. */
  void run() throws SqlFailure, InterruptedException {
    TimeRanges times = claim.times();
    NewRows rows = claim.rows();
    staging.checks(rows).requireWithinTtl(times);
    target.requireNotSuspended();
    // To a view, an upsert is an insert: no partition is dropped.
    List<String> rebuildable = views.findRebuildable(Views.Change.ADDS, times.and(staging.span()));
    watch.start(lostUpdateCheck.within(times));
    TableDescription table = staging.addMissingColumnsToTarget();
    RowCopy copy = new RowCopy(db, rows, table, temporaryTables.claimTable());
    int sends = sendUpsert(copy);
    Interference interference;
    try {
      interference = watch.afterUpsert(oldRowCount, rows.count(), /* ranOnce= */ sends == 1);
      copy.requireLogged(watch.transactionsBefore());
      watch.verify(copy, /* ownTransactions= */ sends);
      // If staged rows were lost, old rows stand in their place, and the target's count looks
      // right.
      if (!rows.areAllStillStaged(db, table)) {
        throw new SfException(ErrorCode.TABLE_MISMATCH, RowChecks.LOST);
      }
    } catch (SqlFailure e) {
      throw failUpsert(StagingSql.code(e), e.describe(), e);
    } catch (SfException e) {
      throw failUpsert(e.code(), e.detail(), e);
    }
    // The table has changed, so its views need the refresh even if the write now fails.
    views.refreshAfterChange(rebuildable);
    watch.failOrWarnOf(interference, lostUpdateCheck.within(times));
  }

  /** Sends the upsert, again if the answer is lost. Returns the number of sends, 1 or 2. */
  private int sendUpsert(RowCopy copy) throws SqlFailure, InterruptedException {
    try {
      copy.send(claim.times(), columnSql);
      return 1;
    } catch (SqlFailure lost) {
      if (!lost.mayHaveRun()) {
        throw lost;
      }
    }
    try {
      db.awaitInsertsFrom(temporaryTables.staging());
      copy.send(claim.times(), columnSql);
      return 2;
    } catch (SqlFailure e) {
      throw failUpsert(StagingSql.code(e), e.describe(), e);
    } catch (SfException e) {
      throw failUpsert(e.code(), e.detail(), e);
    }
  }

  /** Makes the cleanup keep the staged rows, and returns the error for an unconfirmed upsert. */
  private SfException failUpsert(ErrorCode code, String why, Exception cause) {
    cleanupPolicy.set(CleanupPolicy.Kind.KEEP_TABLES);
    return new SfException(
        code,
        "the upsert of the rows %s of table '%s' is not confirmed: %s. No row was removed. Look at these rows, and run the write again if they are the old ones. Table '%s' keeps the new ones."
            .formatted(
                claim.times(),
                target.name(),
                why.replaceFirst("\\.$", ""),
                temporaryTables.staging()),
        cause);
  }
}
