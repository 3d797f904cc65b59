package org.questdbsf.staged.commit;

import java.util.List;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.Outcome.Staged;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.refresh.BaseChange;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.RowChecks;
import org.questdbsf.staged.rows.Staging;

/**
 * Replaces or deletes rows in place where no other row is in the way: drops the partitions that
 * hold them, inserts any new rows, and lets the table's materialized views follow. {@link
 * PartitionRewrite} serves the other cases. The caller holds the lock.
 */
record RangeReplacement(CommitContext context, LockedTimes locked) {
  /**
   * Puts the staged rows in place of the locked ones.
   *
   * @param hasBackup whether the old rows were copied to {@code StagingTables.backup}
   */
  Outcome replace(Staging staging, boolean hasBackup) throws SqlFailure, InterruptedException {
    TimeRanges partitions = partitionsToDrop();
    RowChecks checks = staging.checks(locked.claim().rows());
    checks.requireWithinTtl(locked.rows().wholeTimes());
    checks.requireNoReadOnlyPartition(partitions);
    context.target().requireNotSuspended();
    String staged =
        locked.claim().rows().stagingFromClause(context.target().table(), staging.span());
    List<String> rebuildable = context.views().check(asChange().adding(staging.span(), staged));
    return change(staging.addMissingColumnsToTarget(), partitions, rebuildable, hasBackup);
  }

  /** Removes the locked rows. */
  Outcome delete() throws SqlFailure, InterruptedException {
    TimeRanges partitions = partitionsToDrop();
    context.target().requireNotSuspended();
    List<String> rebuildable = context.views().check(asChange());
    return change(context.target().table(), partitions, rebuildable, /* hasBackup= */ false);
  }

  private boolean hasOldRows() {
    return locked.oldRowCount() > 0;
  }

  private TimeRanges partitionsToDrop() throws SqlFailure, InterruptedException {
    return hasOldRows()
        ? context.target().partitions().partitionsToRemove(locked.rows().times())
        : TimeRanges.none();
  }

  private BaseChange asChange() {
    return BaseChange.of(hasOldRows() ? locked.claim().change() : Views.Change.ADDS, locked.rows());
  }

  private Outcome change(
      TableDescription table, TimeRanges partitions, List<String> rebuildable, boolean hasBackup)
      throws SqlFailure, InterruptedException {
    RowSet rows = locked.rows();
    List<TimeRanges> windows =
        BatchRun.windows(context.target().partitions(), partitions, rows.times());
    if (windows.size() > 1 && hasOldRows()) {
      return changeInBatches(table, partitions, rebuildable, windows);
    }
    // No row is removed in these cases, and the claim could not say which times were empty.
    boolean isExact = !rows.isFiltered() && locked.claim().times().equals(rows.times());
    Claim claim =
        !isExact && !hasOldRows()
            ? locked.claim().withViewsToRebuild(rebuildable)
            : locked.claim().asBegun(locked.oldRowCount(), rebuildable);
    Outcome outcome =
        dropAndInsert(
            table, new LockedTimes(claim, rows, locked.oldRowCount()), partitions, hasBackup);
    if (outcome.state() == TargetState.REPLACED) {
      context.refreshViews(rebuildable);
    }
    return outcome;
  }

  private Outcome changeInBatches(
      TableDescription table, TimeRanges partitions, List<String> views, List<TimeRanges> windows)
      throws SqlFailure, InterruptedException {
    BatchRun run = new BatchRun(context, locked, locked.rows().times(), views);
    return run.run(
        windows,
        index -> {
          TimeRanges window = windows.get(index);
          RowSet rows = locked.rows().within(window);
          TimeRanges dropped = partitions.and(window);
          long oldRows = context.db().counts().count(table, rows.within(dropped));
          NewRows staged = locked.claim().rows().within(context.db(), table, window);
          LockedTimes batch = new LockedTimes(run.claim(dropped, oldRows, staged), rows, oldRows);
          return dropAndInsert(table, batch, dropped, /* hasBackup= */ false);
        });
  }

  /** Takes the locked times of one batch, with the claim to store just before its change. */
  private Outcome dropAndInsert(
      TableDescription table, LockedTimes batch, TimeRanges partitions, boolean hasBackup) {
    RowSet rows = batch.rows();
    // Whole partitions are dropped, which may reach beyond the locked times. Those parts are empty
    // now, and must stay so.
    TimeRanges outside = partitions.minus(rows.times());
    TimeRanges watched = context.lostUpdateCheck().within(rows.times()).or(outside);
    DropAndInsert.Guard staysEmpty =
        () -> {
          if (context.db().counts().count(table, outside) > 0) {
            throw DropAndInsert.addedRows(outside);
          }
        };
    Staged staged = batch.claim().rows().count() == 0 ? Staged.NOTHING : Staged.NEW_ROWS;
    return new DropAndInsert(
            context,
            table,
            new WriterWatch(context, rows, /* earlier= */ null),
            batch.claim(),
            new DropAndInsert.Drop(partitions, batch.oldRowCount(), watched, staysEmpty))
        .run(
            rows,
            new Change.InPlace(rows, staged, hasBackup, context.hasRead(rows)),
            /* order= */ null);
  }
}
