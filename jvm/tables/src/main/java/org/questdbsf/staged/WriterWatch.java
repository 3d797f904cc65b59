package org.questdbsf.staged;

import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.LogWindow;
import org.questdbsf.staged.server.LogWindow.Interference;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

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
  private final Consumer<String> notes; // takes warnings for the user
  private final TimeRanges replaced;

  /** The part of the log since {@link #start}; null if no time is watched. */
  private LogWindow window;

  /** The length of the table's log at the latest {@link #start}. */
  private long transactionsBefore;

  WriterWatch(CommitContext context, TimeRanges replaced) {
    this.db = context.db();
    this.target = context.target();
    this.lostUpdateCheck = context.lostUpdateCheck();
    this.notes = context.notes();
    this.replaced = replaced;
  }

  /**
   * Notes the position of the log. If any time is watched, also throws if rows that the job has
   * read have changed since.
   */
  void start(TimeRanges watched) throws SqlFailure, InterruptedException {
    if (watched.isEmpty()) {
      transactionsBefore = db.transactionCount(target.name());
      return;
    }
    openWindowAtEndOfLog();
    // The window covers the time from now on. This check covers the time since the job's read, for
    // the part of the replaced ranges that was read.
    lostUpdateCheck.requireUnchanged(replaced);
  }

  private void openWindowAtEndOfLog() throws SqlFailure, InterruptedException {
    // The table's row and transaction counts from before the job's read (null without a read) let
    // the window tell writers that were active all along from new, more suspicious ones.
    LogWindow.Counts countsAtJobStart = lostUpdateCheck.countsBeforeRead();
    window = new LogWindow(db, target.table(), countsAtJobStart);
    transactionsBefore = window.lastTransactionAtCheck(); // the log's length as the window opened
  }

  long transactionsBefore() {
    return transactionsBefore;
  }

  /**
   * Judges whether the upsert has overwritten rows of other writers.
   *
   * @param ranOnce false if the upsert may have run twice, so that the log proves nothing
   */
  Interference afterUpsert(long oldRows, long newRows, boolean ranOnce)
      throws SqlFailure, InterruptedException {
    if (window == null) {
      return Interference.HARMLESS;
    }
    return ranOnce ? window.afterUpsert(replaced, oldRows, newRows) : Interference.UNPROVEN;
  }

  /** Judges whether rows of other writers have gone with the dropped partitions. */
  Interference afterRemoval(TimeRanges watched, long droppedRows)
      throws SqlFailure, InterruptedException {
    return window == null ? Interference.HARMLESS : window.afterRemoval(watched, droppedRows);
  }

  /**
   * Throws unless the new rows are in the table. A surplus of rows is accepted only if another
   * writer has had a transaction.
   *
   * @param copy the INSERT of the new rows
   * @param ownTransactions how many transactions this write may have made since {@link #start}
   */
  void verify(RowCopy copy, int ownTransactions) throws SqlFailure, InterruptedException {
    TableDescription table = copy.destination();
    long sent = copy.rows().count();
    long found = db.count(table, replaced);
    copy.requireNoneMissing(replaced, found);
    boolean hasUnexplainedRows =
        found > sent && db.transactionCount(table.name()) - transactionsBefore <= ownTransactions;
    if (hasUnexplainedRows || wasRecreated(table)) {
      // The caller's prefix names the replaced rows, to which "them" refers.
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "another writer has changed them meanwhile (%s rows were inserted, and %s are there)"
              .formatted(sent, found));
    }
  }

  private boolean wasRecreated(TableDescription table) throws SqlFailure, InterruptedException {
    return !db.require(table.name()).identity().equals(table.identity());
  }

  /** Throws for a conflict, and warns if one cannot be ruled out. */
  void failOrWarnOf(Interference interference, TimeRanges watched) {
    // Time ranges print as "from <start> to before <end>".
    if (interference == Interference.CONFLICT) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ("table '%s' has the new rows %s, but another writer changed it between the last check"
               + " and their replacement, and what it wrote %s may have been removed with the old"
               + " rows. Let that writer send those rows again.")
              .formatted(target.name(), replaced, watched));
    } else if (interference == Interference.UNPROVEN) {
      notes.accept(
          ("Others wrote to table '%s' in the moment before its rows %s were replaced. Its counts"
                  + " show no row of theirs in these times, but only a log that keeps each"
                  + " transaction's times can prove that; see `questdb-sf manual rerunning`.")
              .formatted(target.name(), watched));
    }
  }
}
