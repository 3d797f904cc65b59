package org.questdbsf.staged.commit;

import java.util.function.LongConsumer;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.LostUpdateCheck;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.server.LogWindow;
import org.questdbsf.staged.server.LogWindow.Interference;

/**
 * Notices what other writers do to a table, the target, while a write replaces the rows in some
 * time ranges. Ordinary writers ignore that write's lock, so it could destroy rows that they have
 * just added.
 *
 * <p>The <i>replaced</i> ranges are those that the write overwrites or deletes. The <i>watched</i>
 * ranges are those in which another writer's new row must not be lost. The caller works them out.
 * For example, with one partition per day:
 *
 * <ul>
 *   <li>A job reads Monday and overwrites it. Monday is watched, because the job's result lacks any
 *       row that arrives after the read.
 *   <li>A job overwrites Monday morning without reading it, and the afternoon is empty. The whole
 *       partition is dropped, so the afternoon is watched, although it is not replaced.
 *   <li>A job overwrites all of Monday without reading it. Nothing is watched, because the job is
 *       meant to remove whatever is there.
 * </ul>
 *
 * <p>The write either upserts the new rows over the old ones, or drops partitions and then inserts.
 * Call {@link #start} just before each try of that change. Call the other methods afterwards, to
 * search the table's write-ahead log for transactions of others. One thread at a time.
 */
final class WriterWatch {
  private final StagingSql db;
  private final TargetTable target;
  private final LostUpdateCheck lostUpdateCheck;
  private final OtherWriters others;
  private final RowSet replaced;

  /**
   * The table's counts from before the change began; null if unknown. They let a window tell
   * writers that were active all along from new, more suspicious ones.
   */
  private final LogWindow.Counts countsAtJobStart;

  /** The part of the log since {@link #start}; null if no time is watched. */
  private LogWindow window;

  /** The length of the table's log at the latest {@link #start}. */
  private long transactionsBefore;

  /** Takes any counts that the caller has read earlier, or null. */
  WriterWatch(CommitContext context, RowSet replaced, LogWindow.Counts earlier) {
    this.db = context.db();
    this.target = context.target();
    this.lostUpdateCheck = context.lostUpdateCheck();
    this.others = context.otherWriters();
    this.replaced = replaced;
    LogWindow.Counts beforeRead = lostUpdateCheck.countsBeforeRead();
    this.countsAtJobStart = beforeRead == null ? earlier : beforeRead;
  }

  /**
   * Notes the position of the log. If any time is watched, also throws if rows that the job has
   * read have changed since.
   *
   * @return how many rows the watched times had before that check
   */
  long start(TimeRanges watched) throws SqlFailure, InterruptedException {
    if (watched.isEmpty()) {
      transactionsBefore = db.transactionCount(target.name());
      return 0;
    }
    window = newWindow();
    transactionsBefore = window.lastTransactionAtCheck(); // the log's length as the window opened
    long watchedRows = db.counts().count(target.table(), watched);
    // The window covers the time from now on. This check covers the time since the job's read, for
    // the part of the replaced ranges that was read.
    lostUpdateCheck.requireUnchanged(replaced.times());
    return watchedRows;
  }

  /** Notes the rows of the partitions to drop. Call this after the checks. */
  void expectDropOf(TimeRanges partitions) throws SqlFailure, InterruptedException {
    if (window != null) {
      window.expectDropOf(db.counts().count(target.table(), partitions));
    }
  }

  /**
   * Takes a {@link LastLook}. Returns false if others have committed transactions since {@link
   * #start} that only a repetition of the checks can prove harmless.
   *
   * @param mayWait whether to wait for a good moment for the drop
   */
  boolean lookLast(
      TimeRanges watched, TimeRanges partitions, LongConsumer requireSame, boolean mayWait)
      throws SqlFailure, InterruptedException {
    if (window == null) {
      return true;
    }
    LastLook look = new LastLook(db, target.table(), window, watched, partitions, requireSame);
    if (mayWait) {
      look.awaitFeed(others, others.expectsFeed(window.followsTransactions()));
    }
    return look.clears(mayWait);
  }

  /** Opens a window at the end of the log. */
  LogWindow newWindow() throws SqlFailure, InterruptedException {
    return new LogWindow(db, target.table(), countsAtJobStart);
  }

  long transactionsBefore() {
    return transactionsBefore;
  }

  /**
   * Judges whether the upsert has overwritten rows of other writers.
   *
   * @param rowsInTimes how many rows the replaced times had, whether they pass a filter or not
   * @param ranOnce false if the upsert may have run twice, so that the log proves nothing
   */
  Interference afterUpsert(long rowsInTimes, long oldRows, long newRows, boolean ranOnce)
      throws SqlFailure, InterruptedException {
    if (window == null) {
      return Interference.HARMLESS;
    }
    return ranOnce
        ? window.afterUpsert(replaced.times(), rowsInTimes, newRows, oldRows)
        : Interference.UNPROVEN;
  }

  /** Judges whether rows of other writers have gone with the dropped partitions. */
  Interference afterRemoval(TimeRanges watched) throws SqlFailure, InterruptedException {
    Interference found = window == null ? Interference.HARMLESS : window.afterRemoval(watched);
    if (found != Interference.HARMLESS) { // noted now, because the insert may still fail
      others.doubt(watched, db.clock().now());
    }
    return found;
  }

  /**
   * Throws unless the new rows are in the table. A surplus of rows is accepted only if another
   * writer has had a transaction.
   *
   * @param copy the INSERT of the new rows
   * @param region selects the inserted rows, and no old one
   * @param ownTransactions how many transactions this write may have made since {@link #start}
   */
  void verify(RowCopy copy, RowSet region, int ownTransactions)
      throws SqlFailure, InterruptedException {
    TableDescription table = copy.destination();
    long sent = copy.rows().count();
    long found = db.counts().count(table, region);
    copy.requireNoneMissing(region, found);
    boolean hasUnexplainedRows =
        found > sent && db.transactionCount(table.name()) - transactionsBefore <= ownTransactions;
    if (hasUnexplainedRows || wasRecreated(table)) {
      // The error's beginning names the replaced rows, to which "them" refers.
      throw Obstacle.conflict(
          "another writer has changed them meanwhile (%s rows were inserted, and %s are there)"
              .formatted(sent, found));
    }
  }

  private boolean wasRecreated(TableDescription table) throws SqlFailure, InterruptedException {
    return !db.require(table.name()).identity().equals(table.identity());
  }

  /** The outcome of a complete change. A conflict fails it, and one that is possible warns. */
  Outcome outcome(Change change, Interference interference, TimeRanges watched) {
    // Time ranges print as "from <start> to before <end>".
    if (interference == Interference.CONFLICT) {
      String reason =
          ("another writer changed it between the last check and their replacement, and what it"
                  + " wrote %s may have been removed with the old rows. Let that writer send those"
                  + " rows again")
              .formatted(watched);
      others.reportedAsConflict(watched);
      return new Outcome(TargetState.REPLACED, change, Obstacle.conflict(reason));
    } else if (interference == Interference.UNPROVEN) {
      others.doubt(watched, db.clock().now());
    }
    return Outcome.done(change);
  }
}
