package org.questdbsf.staged.commit;

import java.util.List;
import java.util.Map;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.Outcome.Staged;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.ReadMark;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.RowChecks;
import org.questdbsf.staged.rows.Staging;
import org.questdbsf.staged.server.RowSet;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;

/**
 * Replaces or deletes rows that share their partitions with other rows. Those {@link Survivors} are
 * copied to the staging table, the partitions are dropped, and the survivors are inserted again
 * together with any new rows.
 *
 * <p>An overwrite rewrites all its partitions in one batch. A DELETE takes a few at a time, so that
 * the staging table stays small. The caller holds the lock. An instance serves one call.
 */
final class PartitionRewrite {
  private final CommitContext context;
  private final StagingSql db;
  private final TargetTable target;
  private final LockedTimes locked;
  private final RowSet removed;
  private final Rewrite rewrite;
  private final Staging staging;

  /** The times that the claim names, and for which the views are refreshed. */
  private final TimeRanges changed;

  private QuietPeriod quiet;
  private List<String> rebuildable;

  PartitionRewrite(CommitContext context, LockedTimes locked, Rewrite rewrite, Staging staging) {
    this.context = context;
    this.db = context.db();
    this.target = context.target();
    this.locked = locked;
    this.removed = locked.rows();
    this.rewrite = rewrite;
    this.staging = staging;
    this.changed =
        removed.isFiltered()
            ? rewrite.dropped().or(staging.span()).hull()
            : rewrite.dropped().or(removed.times());
  }

  /** Puts the staged rows in place of the locked ones. */
  Outcome replace() throws SqlFailure, InterruptedException {
    TimeRanges partitions = bridged(TimeRanges.union(rewrite.partitions()), filledPartitions());
    RowChecks checks = staging.checks(locked.claim().rows());
    checks.requireWithinTtl(removed.wholeTimes());
    checks.requireNoReadOnlyPartition(rewrite.dropped());
    Survivors survivors = copyWhileWatching(List.of(partitions));
    rebuildable = context.views().findRebuildable(Views.Change.REPLACES, changed);
    TableDescription table = staging.addMissingColumnsToTarget();
    Outcome outcome = dropAndInsert(table, survivors, partitions, rewrite.whole(), removed);
    return outcome.state() == TargetState.REPLACED ? finish(outcome) : outcome;
  }

  /**
   * Removes the locked rows.
   *
   * @param savesHistory whether to copy the rows that materialized views lose to a table first
   */
  Outcome delete(boolean savesHistory) throws SqlFailure, InterruptedException {
    Map<TimeRanges, Long> sizes = target.partitions().rowCounts();
    TimeRanges filled = filledPartitions();
    List<TimeRanges> batches =
        rewrite.batches(partition -> sizes.getOrDefault(partition, 0L)).stream()
            .map(batch -> bridged(batch, filled))
            .toList();
    Survivors survivors = copyWhileWatching(batches);
    rebuildable =
        removed.isFiltered()
            ? context.views().findRebuildable(Views.Change.REPLACES, changed)
            : context.views().findRebuildable(Views.Change.DELETES, removed.times());
    if (savesHistory) {
      rebuildable = context.views().saveDeletedRows(rebuildable);
    }
    RowSet none = RowSet.of(TimeRanges.none());
    Outcome outcome =
        dropAndInsert(target.table(), survivors, batches.get(0), rewrite.whole(), none);
    if (outcome.state() != TargetState.REPLACED) {
      return outcome;
    }
    for (int i = 1; i < batches.size(); i++) {
      if (outcome.hasFailed()) {
        return finishEarly(outcome.failure());
      }
      try {
        context.hold().begin();
        releaseSurvivors();
        survivors.discard();
        survivors = copySurvivors(batches, i);
        outcome = dropAndInsert(target.table(), survivors, batches.get(i), TimeRanges.none(), none);
      } catch (SqlFailure | InterruptedException | RuntimeException e) {
        return finishEarly(e);
      }
      if (outcome.state() != TargetState.REPLACED) {
        return outcome.state() == TargetState.UNCHANGED ? finishEarly(outcome.failure()) : outcome;
      }
    }
    return finish(outcome);
  }

  private TimeRanges filledPartitions() throws SqlFailure, InterruptedException {
    return removed.isFiltered() ? target.partitions().filled() : TimeRanges.all();
  }

  /** Adds the times between these partitions that have none, which keeps the statements short. */
  private static TimeRanges bridged(TimeRanges partitions, TimeRanges filled) {
    return partitions.or(partitions.hull().minus(filled));
  }

  /** Copies the survivors of the first batch, and makes sure that no batch has another writer. */
  private Survivors copyWhileWatching(List<TimeRanges> batches)
      throws SqlFailure, InterruptedException {
    target.requireNotSuspended();
    quiet = new QuietPeriod(db, target.table(), batches);
    Survivors survivors = copySurvivors(batches, 0);
    context.steps().accept("checking for other writers");
    quiet.await();
    return survivors;
  }

  private Survivors copySurvivors(List<TimeRanges> batches, int index)
      throws SqlFailure, InterruptedException {
    String batch =
        batches.size() == 1 ? "" : " (batch %s of %s)".formatted(index + 1, batches.size());
    context.steps().accept("copying the surviving rows" + batch);
    Survivors survivors = new Survivors(context, staging.asFilled(), removed, batches.get(index));
    survivors.copy();
    return survivors;
  }

  /**
   * Rewrites one batch.
   *
   * @param whole further partitions to drop, which have no survivors
   * @param added selects the new rows, also in partitions that are not dropped
   */
  private Outcome dropAndInsert(
      TableDescription table,
      Survivors survivors,
      TimeRanges partitions,
      TimeRanges whole,
      RowSet added)
      throws SqlFailure, InterruptedException {
    TimeRanges dropped = partitions.or(whole);
    long oldRows = db.count(table, dropped);
    NewRows rows = survivors.addTo(locked.claim().rows());
    Claim claim = locked.claim().asRewrite(changed, oldRows, rows, rebuildable, dropped);
    TimeRanges watched = context.lostUpdateCheck().within(dropped).or(partitions);
    DropAndInsert.Guard guard =
        () -> {
          survivors.requireUnchanged(table);
          revokeReads(partitions);
        };
    Staged staged = rows.count() == 0 ? Staged.NOTHING : Staged.NEW_ROWS;
    Change.InPlace change =
        survivors.count() > 0
            ? new Change.InPlace(
                RowSet.of(dropped),
                Staged.SURVIVORS,
                /* hasBackup= */ false,
                context.hasRead(removed))
            : new Change.InPlace(removed, staged, /* hasBackup= */ false, context.hasRead(removed));
    Outcome outcome =
        new DropAndInsert(
                context,
                table,
                new WriterWatch(context, removed, quiet.counts()),
                claim,
                new DropAndInsert.Drop(dropped, oldRows, watched, guard))
            .run(added.plus(dropped), change);
    if (outcome.state() == TargetState.REPLACED) {
      revokeLaterReads(partitions);
    }
    return outcome;
  }

  private void revokeReads(TimeRanges partitions) throws SqlFailure, InterruptedException {
    ReadMark.revoke(db, target.table(), partitions, context.lostUpdateCheck().mark());
  }

  /** For the jobs that have begun to read since the check before the drop. */
  private void revokeLaterReads(TimeRanges partitions) {
    try {
      revokeReads(partitions);
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      context
          .notes()
          .accept(
              "A job that has just begun to read and overwrite the rows %s of table '%s' may have missed some, and could not be stopped (%s)."
                  .formatted(partitions, target.name(), e.getMessage()));
    }
  }

  /** Tells readers and the next write that the target lacks no row, but its views are behind. */
  private void releaseSurvivors() throws SqlFailure, InterruptedException {
    NewRows none = NewRows.none(context.names().staging());
    context
        .lock()
        .saveClaim(locked.claim().asRewrite(changed, 0, none, rebuildable, TimeRanges.none()));
  }

  private Outcome finishEarly(Exception failure) {
    return finish(new Outcome(TargetState.INCOMPLETE, new Change.Batches(removed), failure));
  }

  private Outcome finish(Outcome outcome) {
    try {
      releaseSurvivors();
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e); // the cleanup drops the claim
    }
    context.refreshViews(rebuildable, /* removedRows= */ true);
    return outcome;
  }
}
