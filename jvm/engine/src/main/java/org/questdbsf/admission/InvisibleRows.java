package org.questdbsf.admission;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayDeque;
import org.questdbsf.metadata.TableCache;

/**
 * The rows of one table that a server has acknowledged to one sender, and has not been seen to
 * apply. It also says when an idle sender should look. Times are clock nanoseconds. Thread-safe.
 */
final class InvisibleRows {
  /** Applying takes a moment, so younger rows are not late. Each group covers this time. */
  private static final long GRACE_NANOS = SECONDS.toNanos(1);

  private static final long LEAST_PATIENCE = SECONDS.toNanos(2);
  private static final long MOST_PATIENCE = SECONDS.toNanos(30);

  /** A sender without a connection does not look, and then knows nothing after this time. */
  private static final long NEWS_NANOS = 4 * MOST_PATIENCE;

  private static final int MOST_GROUPS = 64;

  private static final class Group {
    final long firstAt;
    long lastAt;
    long transaction;
    long rows;

    Group(long firstAt) {
      this.firstAt = firstAt;
    }
  }

  private final ArrayDeque<Group> groups = new ArrayDeque<>(2);
  private boolean late;
  private long lookedAt;
  private long newsAt; // of the last look or acknowledgement
  private long interval; // between recent looks

  InvisibleRows(long now) {
    lookedAt = newsAt = now;
  }

  synchronized void acknowledged(long transaction, long rows, long now) {
    Group last = groups.peekLast();
    if (last == null || now - last.firstAt >= GRACE_NANOS && groups.size() < MOST_GROUPS) {
      last = new Group(now);
      groups.add(last);
    }
    last.lastAt = newsAt = now;
    last.transaction = transaction;
    last.rows += rows;
  }

  /** Takes the position of the table's log, as a lookup of this time has found it. */
  synchronized void seen(long applied, long logged, long at) {
    // A transaction that the log still lacks was another server's, or another table's.
    groups.removeIf(group ->
        group.transaction <= applied
            || group.transaction > logged && at - group.lastAt >= GRACE_NANOS);
    late = !groups.isEmpty() && at - groups.getFirst().lastAt >= GRACE_NANOS;
    looked(at);
  }

  /** Records a look, even if it has failed. */
  synchronized void looked(long at) {
    interval = Math.max(at - lookedAt, interval / 2);
    lookedAt = at;
    newsAt = TableCache.later(newsAt, at);
  }

  /** Forgets the rows, because their table is gone. */
  synchronized void clear() {
    groups.clear();
    late = false;
  }

  synchronized boolean arePending(long now) {
    return !groups.isEmpty() && now - newsAt < NEWS_NANOS;
  }

  /** When to look, unless the next rows bring a lookup anyway. The pauses double. */
  synchronized long dueAt() {
    return newsAt + Math.max(LEAST_PATIENCE, Math.min(2 * interval, MOST_PATIENCE));
  }

  /** Their number if the last look has found some late, and otherwise 0. */
  synchronized long late(long now) {
    return late && arePending(now) ? groups.stream().mapToLong(group -> group.rows).sum() : 0;
  }
}
