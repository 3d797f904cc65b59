package org.questdbsf.staged.commit;

import java.util.List;
import java.util.function.LongConsumer;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.server.LogWindow;
import org.questdbsf.staged.server.WalMark;

/**
 * Chooses the moment for a drop, and counts the watched rows once more just before it.
 *
 * <p>The checks before a drop are slow, and a live feed commits meanwhile. If those transactions
 * are applied, have only added rows, and have left the count of the watched rows unchanged, they
 * are harmless. The {@link LogWindow} then begins after them, and lasts only milliseconds. A feed
 * that commits at intervals is least likely to hit that window just after a commit.
 *
 * @param dropped the partitions to drop
 * @param requireSame takes the number of watched rows, and throws if it has changed
 */
record LastLook(
    StagingSql db,
    TableDescription table,
    LogWindow window,
    TimeRanges watched,
    TimeRanges dropped,
    LongConsumer requireSame) {
  private static final long POLL_MILLIS = 2;

  /** A feed with longer intervals seldom hits the window, and is not worth a wait. */
  private static final long FEED_MILLIS = 300;

  /** How long to look for a pause between transactions. Far shorter than the drop's deadline. */
  private static final long PAUSE_MILLIS = 400;

  /** Waits for the feed's next commit, if one is expected. */
  void awaitFeed(OtherWriters others, boolean isExpected) throws SqlFailure, InterruptedException {
    long seen = mark().last();
    if (!isExpected && seen == window.opened().last()) {
      return;
    }
    Wait wait = Wait.every(db.clock(), POLL_MILLIS).atMost(FEED_MILLIS);
    boolean hasCommitted = false;
    while (!hasCommitted && !wait.isOver()) {
      wait.pause();
      hasCommitted = mark().last() != seen;
    }
    others.sawFeed(hasCommitted);
  }

  /**
   * Counts the watched rows, and returns whether all transactions so far are proven harmless.
   *
   * @param mayWait whether to wait for a moment without pending transactions
   */
  boolean clears(boolean mayWait) throws SqlFailure, InterruptedException {
    for (Wait wait = Wait.every(db.clock(), POLL_MILLIS).atMost(PAUSE_MILLIS); ; wait.pause()) {
      boolean isLastTry = !mayWait || wait.isOver();
      WalMark mark = mark();
      if (!mark.isApplied() && !isLastTry) {
        continue;
      }
      List<Long> counts =
          db.counts().countEachVisibleNow(table, List.of(watched, dropped, TimeRanges.all()));
      requireSame.accept(counts.get(0));
      if (mark.isApplied() && mark.equals(mark())) { // the counts are exactly those at the mark
        return window.advanceTo(mark, counts.get(1), counts.get(2));
      }
      if (isLastTry) {
        return false;
      }
    }
  }

  private WalMark mark() throws SqlFailure, InterruptedException {
    return WalMark.of(db, table.name());
  }
}
