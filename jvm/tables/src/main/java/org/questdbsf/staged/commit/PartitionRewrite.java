package org.questdbsf.staged.commit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.Outcome.Staged;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.refresh.BaseChange;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.request.ReadMark;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.RowChecks;
import org.questdbsf.staged.rows.Staging;
import org.questdbsf.staged.rows.SurvivorOrder;

/**
 * Replaces or deletes rows that share their partitions with other rows. Those {@link Survivors} are
 * copied to the staging table, the partitions are dropped, and the survivors are inserted again
 * together with any new rows.
 *
 * <p>An overwrite rewrites all its partitions in one batch, unless they are widely scattered. A
 * DELETE takes a few at a time, so that the staging table stays small. The caller holds the lock.
 * An instance serves one call.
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

  /** The new rows of each window. Counted first, because a later count would include survivors. */
  private final Map<TimeRanges, NewRows> newRows = new HashMap<>();

  /** The staged keys that select the removed rows of each window; empty for a condition. */
  private final Map<TimeRanges, NewRows> keysOfWindow = new HashMap<>();

  private NewRows keys; // null for a condition
  private QuietPeriod quiet;
  private Survivors survivors; // of the latest batch
  private TimeRanges reordered = TimeRanges.none();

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

  /**
   * Notes that staged keys select the removed rows. If the server lost one in a crash, its old row
   * would be copied as a survivor.
   */
  PartitionRewrite selectingBy(NewRows stagedKeys) {
    keys = stagedKeys;
    return this;
  }

  /** Puts the staged rows in place of the locked ones. */
  Outcome replace() throws SqlFailure, InterruptedException {
    RowChecks checks = staging.checks(locked.claim().rows());
    checks.requireWithinTtl(removed.wholeTimes());
    checks.requireNoReadOnlyPartition(rewrite.dropped());
    TimeRanges filled = filledPartitions();
    List<TimeRanges> windows = windows(filled);
    List<TimeRanges> batches = copyWhileWatching(windows, filled);
    String staged = locked.claim().rows().stagingFromClause(target.table(), staging.span());
    List<String> views =
        context.views().check(asChange(Views.Change.REPLACES).adding(staging.span(), staged));
    return run(staging.addMissingColumnsToTarget(), windows, batches, views, removed);
  }

  /** Removes the locked rows. */
  Outcome delete() throws SqlFailure, InterruptedException {
    Map<TimeRanges, Long> sizes = target.partitions().rowCounts();
    TimeRanges filled = filledPartitions();
    List<TimeRanges> windows =
        rewrite.split(windows(filled), partition -> sizes.getOrDefault(partition, 0L));
    List<TimeRanges> batches = copyWhileWatching(windows, filled);
    List<String> views = context.views().check(asChange(Views.Change.DELETES));
    return run(target.table(), windows, batches, views, RowSet.of(TimeRanges.none()));
  }

  private BaseChange asChange(Views.Change how) {
    return BaseChange.of(how, removed).rewriting(TimeRanges.union(rewrite.partitions()));
  }

  private List<TimeRanges> windows(TimeRanges filled) {
    TimeRanges dropped = bridged(rewrite.dropped(), filled);
    return BatchRun.windows(target.partitions(), dropped, removed.times());
  }

  /**
   * Rewrites all batches, of which the first is copied already.
   *
   * @param batches the partitions with survivors in each window
   * @param added selects the new rows, also in partitions that are not dropped
   */
  private Outcome run(
      TableDescription table,
      List<TimeRanges> windows,
      List<TimeRanges> batches,
      List<String> views,
      RowSet added)
      throws SqlFailure, InterruptedException {
    BatchRun run = new BatchRun(context, locked, changed, views);
    Outcome outcome =
        run.run(
            windows,
            index -> {
              if (index > 0) {
                survivors.discard();
                copySurvivors(batches, index);
              }
              return dropAndInsert(run, table, windows.get(index), batches.get(index), added);
            });
    if (!reordered.isEmpty()) {
      context.notes().accept(SurvivorOrder.warning(table, reordered));
    }
    return outcome;
  }

  private TimeRanges filledPartitions() throws SqlFailure, InterruptedException {
    return removed.isFiltered() ? target.partitions().filled() : TimeRanges.all();
  }

  /** Adds the times between these partitions that have none, which keeps the statements short. */
  private static TimeRanges bridged(TimeRanges partitions, TimeRanges filled) {
    return partitions.or(partitions.hull().minus(filled));
  }

  /**
   * Copies the survivors of the first batch, and makes sure that no batch has another writer or
   * duplicate keys. Returns the partitions with survivors in each window.
   */
  private List<TimeRanges> copyWhileWatching(List<TimeRanges> windows, TimeRanges filled)
      throws SqlFailure, InterruptedException {
    TimeRanges shared = TimeRanges.union(rewrite.partitions());
    List<TimeRanges> batches =
        windows.stream().map(window -> bridged(shared.and(window), filled)).toList();
    for (TimeRanges window : windows) {
      newRows.put(window, locked.claim().rows().within(db, target.table(), window));
      if (keys != null) {
        keysOfWindow.put(window, keys.within(db, target.table(), window));
      }
    }
    if (keys != null) {
      keys.requireAllStillStaged(db, target.table());
    }
    target.requireNotSuspended();
    quiet = new QuietPeriod(db, target.table(), batches);
    for (TimeRanges partitions : batches) {
      Survivors.requireUniqueKeys(context, removed, partitions);
    }
    copySurvivors(batches, 0);
    context.steps().accept("checking for other writers");
    quiet.await();
    return batches;
  }

  private void copySurvivors(List<TimeRanges> batches, int index)
      throws SqlFailure, InterruptedException {
    String batch =
        batches.size() == 1 ? "" : " (batch %s of %s)".formatted(index + 1, batches.size());
    context.steps().accept("copying the surviving rows" + batch);
    survivors = new Survivors(context, staging.asFilled(), removed, batches.get(index));
    survivors.copy();
  }

  /** Rewrites the partitions of one window, and drops its partitions without survivors. */
  private Outcome dropAndInsert(
      BatchRun run, TableDescription table, TimeRanges window, TimeRanges partitions, RowSet added)
      throws SqlFailure, InterruptedException {
    TimeRanges dropped = partitions.or(rewrite.whole().and(window));
    long oldRows = db.counts().count(table, dropped);
    NewRows rows = survivors.addTo(newRows.get(window));
    Claim claim = run.claim(dropped, oldRows, rows);
    if (newRows.get(window).count() > 0) {
      claim = claim.withOldSpans(target.partitions().spansIn(dropped));
    }
    TimeRanges watched = context.lostUpdateCheck().within(dropped).or(partitions);
    DropAndInsert.Guard guard =
        () -> {
          survivors.requireUnchanged(table);
          if (keys != null) {
            keysOfWindow.get(window).requireAllStillStaged(db, table);
          }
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
                new WriterWatch(context, removed.within(window), quiet.counts()),
                claim,
                new DropAndInsert.Drop(dropped, oldRows, watched, guard))
            .run(added.within(window).plus(dropped), change, survivors.order());
    if (outcome.state() == TargetState.REPLACED) {
      revokeLaterReads(partitions);
      reordered = survivors.haveKeptOrder() ? reordered : reordered.or(partitions);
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
              new Warning(
                  WarningCode.CONCURRENT_WRITE,
                  "A job that has just begun to read and overwrite the rows %s of table '%s' may have missed some, and could not be stopped (%s)."
                      .formatted(partitions, target.name(), e.getMessage())));
    }
  }
}
