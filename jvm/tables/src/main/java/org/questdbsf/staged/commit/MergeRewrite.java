package org.questdbsf.staged.commit;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.RowMerge;
import org.questdbsf.staged.rows.MatchedRows;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.Staging;

/**
 * Commits a MERGE that deletes rows, as an overwrite of the stored rows that have any staged key.
 *
 * <p>A partition with only updates is rewritten too. A recovery finds missing rows by their keys,
 * so it could not tell whether an upsert there had run. The claim names only the new rows, so to a
 * recovery the keys of the deleted rows look like the rows of a failed task.
 *
 * @param matched the stored rows with the keys of all staged rows
 * @param newRows the updates and the inserts
 */
record MergeRewrite(
    CommitContext context, Staging staging, RowMerge merge, MatchedRows matched, NewRows newRows) {

  Outcome run(MergeUpsert.Check check) throws SqlFailure, InterruptedException {
    RowSet removed = matched.asRowSet("the %s has their keys".formatted(merge.statement()));
    context.views().requireNoOldCopy();
    LockedTimes locked = LockedTimes.take(context, removed, newRows);
    context.steps().accept("comparing the new rows with the table");
    // The check covers the time from the statement's read until now, and the checksums the rest.
    context.lostUpdateCheck().rememberLocked(removed, merge);
    check.run();
    PartitionRewrite rewrite =
        new PartitionRewrite(
                context, locked, Rewrite.ifNeeded(context.target(), removed).orElseThrow(), staging)
            .selectingBy(matched.keys().rows());
    return withCodeOfMerge(merge.newRows() == 0 ? rewrite.delete() : rewrite.replace());
  }

  /** Programs repeat a MERGE after TABLE_MISMATCH, which must therefore leave no new row behind. */
  private Outcome withCodeOfMerge(Outcome outcome) {
    Exception failure = outcome.failure();
    if (outcome.state() == TargetState.REPLACED) {
      return new Outcome(
          outcome.state(), new Change.Merge(merge.statement(), merge.rows()), failure);
    }
    if (outcome.state() != TargetState.INCOMPLETE || merge.newRows() == 0) {
      return outcome;
    }
    if (failure instanceof SqlFailure lost) {
      failure = Obstacle.of(ErrorCode.OUTCOME_UNKNOWN, lost.describe());
    } else if (failure instanceof SfException known) {
      failure = Obstacle.of(ErrorCode.OUTCOME_UNKNOWN, known.detail());
    }
    return new Outcome(outcome.state(), outcome.change(), failure);
  }
}
