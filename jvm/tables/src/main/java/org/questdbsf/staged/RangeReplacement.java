package org.questdbsf.staged;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.ZoneId;
import java.util.List;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.LogWindow.Interference;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;

/**
 * Replaces or deletes the rows in given time ranges in place: drops the partitions that hold them,
 * and then inserts any new rows in separate transactions. The new rows come from a temporary
 * staging table, and go to the user's table, the target.
 *
 * <p>Between the drop and the last insert the target lacks rows. A failure there keeps the staging
 * table and the claim, the lock's record on the server, from which the next write can finish.
 *
 * <p>The caller holds the lock, but ordinary writers ignore it. So two kinds of range are "watched"
 * for their rows: those that the job has read, and the parts of the dropped partitions outside the
 * claim. An instance serves one call.
 */
final class RangeReplacement {
  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables temporaryTables;
  private final RangeLock lock;
  private final LostUpdateCheck lostUpdateCheck;
  private final Views views; // the target's materialized views
  private final CleanupPolicy cleanupPolicy; // what to keep when the write ends
  private final WriterWatch watch; // searches the target's log for other writers
  private final long oldRowCount; // in the claimed times, once the lock was held

  /** Has the times and the new rows. It is marked as begun before any change. */
  private Claim claim;

  /**
   * How many rows the partitions had at the last {@link #checkBeforeDrop}; 0 if no time is watched.
   */
  private long rowsAtLastCheck;

  RangeReplacement(CommitContext context, LockedTimes locked) {
    this.db = context.db();
    this.target = context.target();
    this.temporaryTables = context.names();
    this.lock = context.lock();
    this.lostUpdateCheck = context.lostUpdateCheck();
    this.views = context.views();
    this.cleanupPolicy = context.cleanupPolicy();
    this.claim = locked.claim();
    this.oldRowCount = locked.oldRowCount();
    this.watch = new WriterWatch(context, claim.times());
  }

  /**
   * Puts the staged rows in place of the claimed times' rows.
   *
   * @param zone the time zone of a dynamic overwrite's days, for error messages; otherwise null
   */
  void replaceTimes(Staging staging, ZoneId zone) throws SqlFailure, InterruptedException {
    replace(staging, zone, /* hasBackup= */ false);
  }

  /** Replaces all rows, once the old rows are copied to {@link StagingTables#backup}. */
  void replaceAllAfterBackup(Staging staging) throws SqlFailure, InterruptedException {
    replace(staging, /* zone= */ null, /* hasBackup= */ true);
  }

  /**
   * Removes the rows of the claimed times.
   *
   * @param savesHistory whether to copy the rows that materialized views lose to a table first
   */
  void delete(boolean savesHistory) throws SqlFailure, InterruptedException {
    TimeRanges partitions = partitionsToDrop(/* zone= */ null);
    target.requireNotSuspended();
    List<String> rebuildable = prepareViews(claim.times(), savesHistory);
    claim = claim.asBegun(oldRowCount, rebuildable);
    changeTableAndViews(target.table(), partitions, rebuildable, /* hasBackup= */ false);
  }

  private void replace(Staging staging, ZoneId zone, boolean hasBackup)
      throws SqlFailure, InterruptedException {
    TimeRanges partitions = partitionsToDrop(zone);
    RowChecks checks = staging.checks(claim.rows());
    checks.requireWithinTtl(claim.times());
    checks.requireNoReadOnlyPartition(partitions);
    checks.requireAllStillStaged();
    target.requireNotSuspended();
    List<String> rebuildable = prepareViews(staging.span(), /* savesHistory= */ false);
    claim = claim.asBegun(oldRowCount, rebuildable);
    TableDescription table = staging.addMissingColumnsToTarget();
    if (hasOldRows() && db.mayBeEnterprise()) {
      requireInsertPermission(table);
    }
    changeTableAndViews(table, partitions, rebuildable, hasBackup);
  }

  private boolean hasOldRows() {
    return oldRowCount > 0;
  }

  private TimeRanges partitionsToDrop(ZoneId zone) throws SqlFailure, InterruptedException {
    if (!hasOldRows()) {
      return TimeRanges.none();
    }
    return target.partitions().partitionsToRemove(claim.times(), zone);
  }

  /** A login that may not insert must fail before the old rows are gone. */
  private void requireInsertPermission(TableDescription table)
      throws SqlFailure, InterruptedException {
    db.runAfterReplay(statement("INSERT INTO %1$s SELECT * FROM %1$s WHERE false", table.name()));
  }

  private void changeTableAndViews(
      TableDescription table, TimeRanges partitions, List<String> rebuildable, boolean hasBackup)
      throws SqlFailure, InterruptedException {
    TimeRanges times = claim.times();
    // Whole partitions are dropped, which may reach beyond the claimed times. Those parts are empty
    // now, and must stay so.
    TimeRanges outsideClaim = partitions.minus(times);
    TimeRanges readByJob = lostUpdateCheck.within(times);
    TimeRanges watched = readByJob.or(outsideClaim);
    Interference interference = dropAndInsert(table, partitions, watched, hasBackup);
    views.refreshAfterChange(rebuildable);
    if (hasOldRows()) {
      views.warnOfLiveViews();
    }
    watch.failOrWarnOf(interference, watched);
  }

  /**
   * Changes the target, and returns whether rows of other writers may have gone with the old ones.
   *
   * @throws SqlFailure only if this write has not changed the target's rows
   */
  private Interference dropAndInsert(
      TableDescription table, TimeRanges partitions, TimeRanges watched, boolean hasBackup)
      throws SqlFailure, InterruptedException {
    // The removal sets the policy to KEEP_TABLES_AND_CLAIM once a drop may have run.
    Removal removal = new Removal(db, table, partitions, cleanupPolicy);
    CleanupPolicy.Kind policyOnSuccess = cleanupPolicy.kind();
    Interference interference = Interference.HARMLESS;
    try {
      if (hasOldRows()) {
        interference = dropPartitions(removal, partitions, watched);
      } else {
        watch.start(TimeRanges.none()); // nothing is dropped, so no row of others is at risk
        lock.saveClaim(claim);
      }
      cleanupPolicy.set(CleanupPolicy.Kind.KEEP_TABLES_AND_CLAIM);
      insertAndVerify(table);
    } catch (SqlFailure e) {
      if (!targetMayLackRows()) {
        throw e; // the caller reports an unchanged table, or the lost lock
      }
      throw explainSqlFailure(e, hasBackup);
    } catch (SfException e) {
      throw explainFailure(e, hasBackup);
    }
    cleanupPolicy.set(policyOnSuccess);
    return interference;
  }

  private SfException explainSqlFailure(SqlFailure e, boolean hasBackup)
      throws InterruptedException {
    if (lock.wasLost()) {
      return lock.lostError(e);
    }
    return new SfException(StagingSql.code(e), failureMessage(e.describe(), hasBackup), e);
  }

  /** The caller passes an SfException on as it is, so a lost lock is always reported here. */
  private SfException explainFailure(SfException e, boolean hasBackup) throws InterruptedException {
    if (lock.wasLost()) {
      return lock.lostError(e);
    }
    if (!targetMayLackRows()) {
      return e;
    }
    if (e instanceof AbortedWrite aborted) {
      // This error calls the table unchanged, but an earlier try to drop may have run.
      return new SfException(e.code(), failureMessage(aborted.reason(), hasBackup), e.getCause());
    }
    return new SfException(e.code(), failureMessage(e.detail(), hasBackup), e);
  }

  /** Whether the replacement may have begun, so that the target may lack rows. */
  private boolean targetMayLackRows() {
    return cleanupPolicy.kind() == CleanupPolicy.Kind.KEEP_TABLES_AND_CLAIM;
  }

  private void insertAndVerify(TableDescription table) throws SqlFailure, InterruptedException {
    RowCopy copy = new RowCopy(db, claim.rows(), table, temporaryTables.claimTable());
    for (TimeRanges part : claim.rows().parts(claim.times())) {
      copy.copyIntoEmptyRange(part);
    }
    int inserts = claim.rows().parts(claim.times()).size();
    int removals = hasOldRows() ? 1 : 0;
    watch.verify(copy, /* ownTransactions= */ inserts + removals);
  }

  /**
   * Inspects the materialized views before a replacement. Returns those that are rebuildable, which
   * means that a full refresh afterwards would erase nothing that only the view has.
   *
   * @param added the times that count as changed if there are no old rows
   */
  private List<String> prepareViews(TimeRanges added, boolean savesHistory)
      throws SqlFailure, InterruptedException {
    if (!hasOldRows()) {
      return views.findRebuildable(Views.Change.ADDS, added);
    }
    List<String> rebuildable = views.findRebuildable(claim.change(), claim.times());
    if (savesHistory) {
      rebuildable = views.saveDeletedRows(rebuildable); // only the views whose rows were saved
    }
    return rebuildable;
  }

  /** Returns whether rows of other writers may have gone with the partitions. */
  private Interference dropPartitions(Removal removal, TimeRanges partitions, TimeRanges watched)
      throws SqlFailure, InterruptedException {
    removal.run(
        previousDropMissedDeadline ->
            checkBeforeDrop(partitions, watched, previousDropMissedDeadline));
    Interference interference = watch.afterRemoval(watched, rowsAtLastCheck);
    removal.confirm(watch.transactionsBefore(), oldRowCount);
    return interference;
  }

  /**
   * Runs before each try to drop the partitions, and throws if another writer has changed the
   * watched times. Returns the deadline: the server's time until which the lock surely holds. DROP
   * PARTITION tests that deadline, so a late drop has no effect.
   */
  private long checkBeforeDrop(
      TimeRanges partitions, TimeRanges watched, boolean previousDropMissedDeadline)
      throws SqlFailure, InterruptedException {
    TableDescription table = target.table();
    TimeRanges outsideClaim = partitions.minus(claim.times());
    watch.start(watched);
    long watchedRows = db.count(table, watched);
    if (db.count(table, outsideClaim) > 0) {
      throw otherWriterError(outsideClaim);
    }
    rowsAtLastCheck = watched.isEmpty() ? 0 : db.count(table, partitions);
    long deadline = lock.saveClaimBeforeDrop(claim, previousDropMissedDeadline);
    // This count does not wait for the log to be applied, which could use up the deadline.
    boolean hasChanged = !watched.isEmpty() && db.countVisibleNow(table, watched) != watchedRows;
    if (hasChanged) {
      throw outsideClaim.isEmpty()
          ? target.abortedWrite(LostUpdateCheck.CHANGED_SINCE_READ)
          : otherWriterError(watched);
    }
    return deadline;
  }

  private SfException otherWriterError(TimeRanges times) {
    return target.abortedWrite(
        "another writer has just added rows %s, which would be removed too".formatted(times));
  }

  private String failureMessage(String why, boolean hasBackup) {
    String cause = why.replaceFirst("\\.$", "");
    if (claim.rows().count() == 0 && !hasBackup) {
      return "table '%s' may still have rows %s: %s. Run the statement again."
          .formatted(target.name(), claim.times(), cause);
    }
    String backupNote =
        hasBackup ? ", and the old ones in table '%s'".formatted(temporaryTables.backup()) : "";
    return "table '%s' may lack rows %s, because replacing them failed: %s. The new rows are kept in table '%s'%s. Run the write again."
        .formatted(target.name(), claim.times(), cause, temporaryTables.staging(), backupNote);
  }
}
