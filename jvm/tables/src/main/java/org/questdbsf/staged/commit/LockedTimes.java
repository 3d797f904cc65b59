package org.questdbsf.staged.commit;

import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.rows.NewRows;

/**
 * Time ranges of a table that an overwrite or a DELETE has locked, in order to replace or remove
 * their rows. The lock keeps out other such writes and atomic appends, but no ordinary writer. It
 * is released by {@code StagedWrite.close}.
 *
 * @param claim the lock's record on the server, which names the ranges and the new rows
 * @param rows the rows to remove, which are within those ranges
 * @param oldRowCount how many of them the table had once the lock was held
 */
record LockedTimes(Claim claim, RowSet rows, long oldRowCount) {
  /** Waits for the lock on these times, and counts their old rows. */
  static LockedTimes take(CommitContext context, RowSet removed, NewRows rows)
      throws SqlFailure, InterruptedException {
    context.steps().accept("waiting for the lock");
    TimeRanges times = removed.times();
    TableDescription table = context.target().table();
    boolean alone = removed.isFiltered() || mustRunAlone(context, times);
    Claim claim = context.lock().take(() -> Claim.toReplace(table, times.shortened(), rows, alone));
    context.otherWrites().requireNoGapIn(times, removed.wholeTimes());
    context.otherWrites().kept().holdBackKeptRows(removed.wholeTimes());
    return new LockedTimes(claim, removed, context.db().counts().count(table, removed));
  }

  /**
   * Whether the lock must also keep out writes that replace other times. That is so if this write
   * compares materialized views with the table, or searches the table's log for transactions of
   * other writers. Another write's briefly empty partitions would look like rows that only a view
   * still has, and that write's transactions would look like a conflict.
   */
  private static boolean mustRunAlone(CommitContext context, TimeRanges times)
      throws SqlFailure, InterruptedException {
    if (context.views().exist()) {
      return true;
    }
    boolean readsWhatItReplaces = !context.lostUpdateCheck().within(times).isEmpty();
    return readsWhatItReplaces || !context.target().partitions().cutBy(times).isEmpty();
  }
}
