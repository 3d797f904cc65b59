package org.questdbsf.staged.commit;

import java.util.List;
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
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.rows.Staging;

/**
 * Commits an append: copies the rows from the write's temporary staging table to the user's table,
 * the target, and confirms that they have arrived. If an {@link AppendInsert} stays in doubt, the
 * write fails with OUTCOME_UNKNOWN, and keeps the staged rows for the user to compare.
 *
 * <p>The append locks the time range of its rows against overwrites by a claim, a record on the
 * server. If the claim stays, a rerun learns from it that the rows may be there already.
 */
final class RangeAppend {
  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables temporaryTables;
  private final RangeLock lock;
  private final CommitContext context;

  RangeAppend(CommitContext context) {
    this.db = context.db();
    this.target = context.target();
    this.temporaryTables = context.names();
    this.lock = context.lock();
    this.context = context;
  }

  /**
   * Takes the lock and adds the staged rows.
   *
   * @param serverTime whether the server has assigned the timestamps
   * @param atomic false to cut many rows into several transactions
   */
  Outcome run(Staging staging, NewRows rows, boolean serverTime, boolean atomic)
      throws SqlFailure, InterruptedException {
    TableDescription targetBefore = target.table();
    TimeRanges times = staging.span();
    context.steps().accept("waiting for the lock");
    Claim claim =
        lock.take(() ->
            Claim.toAppend(targetBefore, times, db.counts().count(targetBefore, times), rows));
    context.otherWrites().requireNoGapIn(times, /* whole= */ TimeRanges.none());
    context.otherWrites().reruns().requireNotRepeated(claim, targetBefore, serverTime);
    requireTargetAccepts(staging, rows);

    TableDescription widenedTarget = staging.addMissingColumnsToTarget();
    List<TimeRanges> parts = atomic ? List.of(TimeRanges.all()) : rows.parts(TimeRanges.all());
    // Each insert reads the claim's table, and so fails if another write has taken the lock.
    RowCopy copy = new RowCopy(db, rows, widenedTarget, temporaryTables.claimTable());

    long transactionsBefore = db.transactionCount(widenedTarget.name());
    long oldRowsThatStay = countOldRowsThatStay(widenedTarget, times);
    context.steps().accept("inserting rows");
    Outcome sent = sendAppend(new AppendInsert(context, staging, copy), rows, parts);
    return sent.hasFailed()
        ? sent
        : confirmAppend(copy, times, transactionsBefore, oldRowsThatStay);
  }

  private static void requireTargetAccepts(Staging staging, NewRows rows)
      throws SqlFailure, InterruptedException {
    staging.checks(rows).requireWithinTtl(/* replaced= */ TimeRanges.none());
    staging.checks(rows).requireNoReadOnlyPartition(/* removed= */ TimeRanges.none());
    staging.checks(rows).requireNoValueErased(staging.kept());
  }

  /** The count in the claim cannot serve here, because it predates the lock. */
  private long countOldRowsThatStay(TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    boolean anyOldRowMayBeReplaced = !table.dedupKeys().isEmpty();
    return anyOldRowMayBeReplaced ? 0 : db.counts().countVisibleNow(table, times);
  }

  /** Inserts each part in its own transaction. */
  private Outcome sendAppend(AppendInsert insert, NewRows rows, List<TimeRanges> parts) {
    for (TimeRanges part : parts) {
      try {
        insert.send(part);
      } catch (SqlFailure | InterruptedException | SfException e) {
        if (!insert.mayHaveStored()) {
          return Outcome.stopped(e);
        }
        TimeRanges failedPart = parts.size() > 1 ? part : null;
        Change change = new Change.Append(rows.count(), failedPart, /* wasAnswered= */ false);
        return new Outcome(TargetState.UNKNOWN, change, e);
      }
    }
    return Outcome.NOTHING;
  }

  /**
   * Finds out whether the appended rows have arrived. For a suspended table the log is proof
   * enough, since the rows show once the table is resumed.
   *
   * @param transactionsBefore the length of the table's write-ahead log before the inserts
   * @param oldRowsThatStay how many rows of these times are known not to be new ones
   */
  private Outcome confirmAppend(
      RowCopy copy, TimeRanges times, long transactionsBefore, long oldRowsThatStay) {
    Change change = new Change.Append(copy.rows().count(), null, /* wasAnswered= */ true);
    try {
      boolean isApplied = db.awaitApplied(target.name());
      if (isApplied) {
        copy.requireNoneMissing(
            RowSet.of(times),
            db.counts().countVisibleNow(copy.destination(), times) - oldRowsThatStay);
      }
      copy.requireLogged(transactionsBefore); // last, because old rows can hide a lost upsert
      return Outcome.done(change);
    } catch (SqlFailure | InterruptedException | SfException e) {
      return new Outcome(TargetState.UNKNOWN, change, e);
    }
  }
}
