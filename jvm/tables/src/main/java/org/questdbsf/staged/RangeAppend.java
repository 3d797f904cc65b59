package org.questdbsf.staged;

import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/**
 * Commits an append: copies the rows from the write's temporary staging table to the user's table,
 * the target, and confirms that they have arrived. An insert that may have run is never repeated,
 * because that could double rows. The write then fails with OUTCOME_UNKNOWN, and keeps the staged
 * rows for the user to compare.
 *
 * <p>The append locks the time range of its rows against overwrites by a claim, a record on the
 * server. If the claim stays, a rerun learns from it that the rows may be there already.
 */
final class RangeAppend {
  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables temporaryTables;
  private final RangeLock lock;
  private final CleanupPolicy cleanupPolicy;

  RangeAppend(CommitContext context) {
    this.db = context.db();
    this.target = context.target();
    this.temporaryTables = context.names();
    this.lock = context.lock();
    this.cleanupPolicy = context.cleanupPolicy();
  }

  /**
   * Takes the lock and adds the staged rows.
   *
   * @param leftovers knows the appends of dead writes, which this one must not repeat
   * @param serverTime whether the server has assigned the timestamps
   * @param atomic false to cut many rows into several transactions
   */
  void run(Staging staging, NewRows rows, Leftovers leftovers, boolean serverTime, boolean atomic)
      throws SqlFailure, InterruptedException {
    TableDescription targetBefore = target.table();
    TimeRanges times = staging.span();
    Claim claim =
        lock.take(() -> Claim.toAppend(targetBefore, times, db.count(targetBefore, times), rows));
    leftovers.requireNotRepeated(claim, targetBefore, serverTime);
    requireTargetAccepts(staging, rows);

    TableDescription widenedTarget = staging.addMissingColumnsToTarget();
    List<TimeRanges> parts = atomic ? List.of(TimeRanges.all()) : rows.parts(TimeRanges.all());
    // Each insert reads the claim's table, and so fails if another write has taken the lock.
    RowCopy copy = new RowCopy(db, rows, widenedTarget, temporaryTables.claimTable());
    staging.checks(rows).requireAllStillStaged();

    long transactionsBefore = db.transactionCount(widenedTarget.name());
    long oldRowsThatStay = countOldRowsThatStay(widenedTarget, times);
    sendAppend(copy, parts);
    confirmAppend(copy, times, transactionsBefore, oldRowsThatStay);
  }

  private static void requireTargetAccepts(Staging staging, NewRows rows)
      throws SqlFailure, InterruptedException {
    staging.checks(rows).requireWithinTtl(/* replaced= */ TimeRanges.none());
    staging.checks(rows).requireNoReadOnlyPartition(/* removed= */ TimeRanges.none());
  }

  /** The count in the claim cannot serve here, because it predates the lock. */
  private long countOldRowsThatStay(TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    boolean anyOldRowMayBeReplaced = !table.dedupKeys().isEmpty();
    return anyOldRowMayBeReplaced ? 0 : db.countVisibleNow(table, times);
  }

  /**
   * Inserts each part in its own transaction. A failure that surely came before any insert is
   * passed on. Any other keeps the staged rows, and is reported as an unknown outcome.
   */
  private void sendAppend(RowCopy copy, List<TimeRanges> parts)
      throws SqlFailure, InterruptedException {
    int done = 0;
    try {
      for (; done < parts.size(); done++) {
        copy.send(parts.get(done));
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      // send() throws an SfException only if its insert has not run.
      if (done == 0 && e instanceof SfException unsent) {
        throw unsent;
      }
      if (done == 0 && e instanceof SqlFailure refused && !refused.mayHaveRun()) {
        throw refused;
      }
      StagingSql.keepInterrupt(e);
      cleanupPolicy.set(CleanupPolicy.Kind.KEEP_TABLES_AND_CLAIM);
      throw parts.size() > 1 ? partlyAppended(copy, parts.get(done), e) : answerLost(copy, e);
    }
  }

  private SfException partlyAppended(RowCopy copy, TimeRanges failedPart, Exception cause) {
    String table = copy.destination().name();
    return new SfException(
        ErrorCode.OUTCOME_UNKNOWN,
        ("table '%s' may have only a part of the new rows, because adding those %s failed (%s)."
                + " Table '%s' keeps them all. Copy what is missing, and drop that table.")
            .formatted(table, failedPart, cause.getMessage(), temporaryTables.staging()),
        cause);
  }

  private SfException answerLost(RowCopy copy, Exception cause) {
    String table = copy.destination().name();
    return new SfException(
        ErrorCode.OUTCOME_UNKNOWN,
        ("the outcome of the atomic append to table '%s' is unknown, because its answer was lost"
                + " (%s). The table gets all %s rows or none, and nothing was repeated. When"
                + " query_activity() no longer lists the insert, compare the table with table '%s',"
                + " which keeps the rows, and drop that one.")
            .formatted(table, cause.getMessage(), copy.rows().count(), temporaryTables.staging()),
        cause);
  }

  /**
   * Throws unless the appended rows have arrived. For a suspended table the log is proof enough,
   * since the rows show once the table is resumed.
   *
   * @param transactionsBefore the length of the table's write-ahead log before the inserts
   * @param oldRowsThatStay how many rows of these times are known not to be new ones
   */
  private void confirmAppend(
      RowCopy copy, TimeRanges times, long transactionsBefore, long oldRowsThatStay) {
    try {
      copy.requireLogged(transactionsBefore);
      boolean isApplied = db.awaitApplied(target.name());
      if (isApplied) {
        copy.requireNoneMissing(
            times, db.countVisibleNow(copy.destination(), times) - oldRowsThatStay);
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      cleanupPolicy.set(CleanupPolicy.Kind.KEEP_TABLES_AND_CLAIM);
      throw new SfException(
          ErrorCode.OUTCOME_UNKNOWN,
          ("the append of %s rows to table '%s' is not confirmed (%s). Compare the table with"
                  + " table '%s', which keeps the rows, and drop that one.")
              .formatted(
                  copy.rows().count(), target.name(), e.getMessage(), temporaryTables.staging()),
          e);
    }
  }
}
