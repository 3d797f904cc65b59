package org.questdbsf.staged;

import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.TimeRanges;

/**
 * Time ranges of a table that an overwrite or a DELETE has locked, in order to replace or remove
 * their rows. The lock keeps out other such writes and atomic appends, but no ordinary writer. It
 * is released by {@link StagedWrite#close}.
 *
 * @param claim the lock's record on the server, which names the ranges and the new rows
 * @param oldRowCount how many rows the ranges had once the lock was held
 */
record LockedTimes(Claim claim, long oldRowCount) {
  /** Waits for the lock on these times, and counts their old rows. */
  static LockedTimes take(CommitContext context, TimeRanges times, NewRows rows)
      throws SqlFailure, InterruptedException {
    TableDescription table = context.target().table();
    boolean alone = mustRunAlone(context, times);
    Claim claim = context.lock().take(() -> Claim.toReplace(table, times, rows, alone));
    return new LockedTimes(claim, context.db().count(table, times));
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
