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
  private final StagingTables names; // of the write's temporary tables
  private final RangeLock lock;
  private final Remains remains; // which temporary tables the cleanup must keep after a failure

  RangeAppend(CommitContext context) {
    this.db = context.db();
    this.target = context.target();
    this.names = context.names();
    this.lock = context.lock();
    this.remains = context.remains();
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
    TableDescription found = target.table();
    TimeRanges times = staging.span();
    Claim claim = lock.take(() -> Claim.toAppend(found, times, db.count(found, times), rows));
    leftovers.requireNotRepeated(claim, found, serverTime);
    staging.checks(rows).requireUnexpired(/* replaced= */ TimeRanges.none());
    staging.checks(rows).requireWritable(/* removed= */ TimeRanges.none());
    TableDescription table = staging.widenTarget();
    List<TimeRanges> parts = atomic ? List.of(TimeRanges.all()) : rows.parts(TimeRanges.all());
    RowCopy copy = new RowCopy(db, rows, table, names.claimTable());
    staging.checks(rows).requireWhole();
    long transactionsBefore = db.logged(table.name());
    // The rows are counted again under the lock. With dedup keys, new rows may replace old rows and
    // the count need not grow, so the baseline is 0.
    long baseline = table.dedupKeys().isEmpty() ? db.countVisibleNow(table, times) : 0;
    sendAppend(copy, parts);
    confirmAppend(copy, times, transactionsBefore, baseline);
  }

  /**
   * Inserts each part in its own transaction. A failure that surely came before any insert is
   * passed on. Any other keeps the staged rows, and is reported as an unknown outcome.
   */
  private void sendAppend(RowCopy copy, List<TimeRanges> parts)
      throws SqlFailure, InterruptedException {
    TableDescription table = copy.into();
    NewRows rows = copy.rows();
    int done = 0;
    try {
      for (; done < parts.size(); done++) {
        copy.send(parts.get(done), NewRows::value);
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      if (done == 0 && e instanceof SfException unsent) {
        throw unsent;
      }
      if (done == 0 && e instanceof SqlFailure refused && !refused.mayHaveRun()) {
        throw refused;
      }
      StagingSql.keepInterrupt(e);
      remains.set(Remains.Kind.KEEP_TABLES_AND_CLAIM);
      if (parts.size() > 1) {
        throw new SfException(
            ErrorCode.OUTCOME_UNKNOWN,
            "table '%s' may have only a part of the new rows, because adding those %s failed (%s). Table '%s' keeps them all. Copy what is missing, and drop that table."
                .formatted(table.name(), parts.get(done), e.getMessage(), names.staging()),
            e);
      }
      throw new SfException(
          ErrorCode.OUTCOME_UNKNOWN,
          ("the outcome of the atomic append to table '%s' is unknown, because its answer was lost"
               + " (%s). The table gets all %s rows or none, and nothing was repeated. When"
               + " query_activity() no longer lists the insert, compare the table with table '%s',"
               + " which keeps the rows, and drop that one.")
              .formatted(table.name(), e.getMessage(), rows.count(), names.staging()),
          e);
    }
  }

  /**
   * Throws unless the appended rows have arrived. For a suspended table the log is proof enough,
   * since the rows show once the table is resumed.
   *
   * @param transactionsBefore the length of the table's write-ahead log before the inserts
   * @param baseline how many rows of these times are known not to be new ones
   */
  private void confirmAppend(
      RowCopy copy, TimeRanges times, long transactionsBefore, long baseline) {
    try {
      copy.requireLogged(transactionsBefore);
      boolean isApplied = db.awaitApplied(target.name());
      if (isApplied) {
        copy.confirm(times, db.countVisibleNow(copy.into(), times) - baseline);
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      remains.set(Remains.Kind.KEEP_TABLES_AND_CLAIM);
      throw new SfException(
          ErrorCode.OUTCOME_UNKNOWN,
          "the append of %s rows to table '%s' is not confirmed (%s). Compare the table with table '%s', which keeps the rows, and drop that one."
              .formatted(copy.rows().count(), target.name(), e.getMessage(), names.staging()),
          e);
    }
  }
}
