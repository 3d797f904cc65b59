package org.questdbsf.staged.server;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.function.Predicate;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;

/**
 * Refreshes a materialized view, and waits for the result, since a server only queues a REFRESH.
 * The view's <i>base</i> is the table or view that it is computed from. If the server has marked
 * the view invalid, it ignores all but a full refresh.
 */
record ViewRefresh(StagingSql db, MaterializedView view) {
  /** Give up on a begun refresh if the view stays invalid for this long without progress. */
  private static final long INVALID_PATIENCE_MILLIS = 5_000;

  /** Limits a wait even if the write's timeout is 0, which means none. */
  private static final long DEFAULT_PATIENCE_MILLIS = 5L * ServerTables.TIMEOUT_MILLIS;

  /** How long to wait for a refresh of times without a base partition, which a server may skip. */
  private static final long SKIPPABLE_MILLIS = 1_000;

  private static final long POLL_MILLIS = 50;

  /**
   * Polls the view until a test holds or the deadline has passed, but at least once. Returns
   * whether the test holds. The deadline is on the clock of {@link StagingSql#nowMillis}.
   */
  boolean pollUntil(long deadlineMillis, Predicate<MaterializedView> test)
      throws SqlFailure, InterruptedException {
    while (true) {
      boolean over = db.nowMillis() >= deadlineMillis;
      boolean holds = test.test(view.current(db));
      if (over || holds) {
        return holds;
      }
      db.clock().sleep(POLL_MILLIS);
    }
  }

  /** Erases the view, and computes it anew. */
  void full() throws SqlFailure, InterruptedException {
    long baseTxn = awaitBaseApplied();
    // Fail early if the query no longer compiles, because a refresh would still erase the view.
    db.rows("EXPLAIN " + view.sql());
    MaterializedView before = view.current(db);
    refresh("FULL");
    await(before, now -> now.appliedTxn() >= baseTxn && refreshEndedBetween(before, now));
  }

  /** Brings the view up to the last transaction of its base. */
  void incremental() throws SqlFailure, InterruptedException {
    long baseTxn = awaitBaseApplied();
    refresh("INCREMENTAL");
    await(view, now -> now.appliedTxn() >= baseTxn);
  }

  /** Waits until the server by itself has brought the view up to its base's last transaction. */
  void awaitAutomaticRefresh() throws SqlFailure, InterruptedException {
    long baseTxn = awaitBaseApplied();
    await(view, now -> now.appliedTxn() >= baseTxn);
  }

  /**
   * Recomputes these time ranges. QuestDB 10.4 and later skips ranges in which the base has no
   * partition.
   *
   * @param basePartitions the time ranges for which the base has partitions
   */
  void ranges(TimeRanges times, TimeRanges basePartitions) throws SqlFailure, InterruptedException {
    TimeRanges lastStarted = TimeRanges.none();
    for (TimeRanges range : times.ranges()) {
      if (startRefresh(range, basePartitions)) {
        // The wait below refreshes a part of these times again, which the server should not skip.
        lastStarted = basePartitions.overlaps(range) ? basePartitions.and(range) : range;
      }
    }
    if (!lastStarted.isEmpty()) {
      awaitEndOfRefreshes(lastStarted, basePartitions);
    }
  }

  /**
   * The server shows the start of a range's refresh, but not the end. However, refreshes run one at
   * a time, so the start of a final, tiny refresh proves that the earlier refreshes have ended.
   */
  private void awaitEndOfRefreshes(TimeRanges lastStarted, TimeRanges basePartitions)
      throws SqlFailure, InterruptedException {
    TimeRanges lastMicrosecond =
        TimeRanges.of(lastStarted.end().minus(1, ChronoUnit.MICROS), lastStarted.end());
    startRefresh(lastMicrosecond, basePartitions);
    db.requireApplied(view.name());
  }

  /** Asks for the refresh of a range, and returns whether the server has begun that refresh. */
  private boolean startRefresh(TimeRanges range, TimeRanges basePartitions)
      throws SqlFailure, InterruptedException {
    MaterializedView before = view.current(db);
    Predicate<MaterializedView> begun = now -> refreshBeganBetween(before, now);
    refresh(clause(range));
    if (!basePartitions.overlaps(range)) {
      return pollUntil(db.nowMillis() + SKIPPABLE_MILLIS, begun);
    }
    await(before, begun);
    return true;
  }

  /** The RANGE clause from the first start to the last end, gaps included. TO is inclusive. */
  static String clause(TimeRanges times) {
    return "RANGE FROM '%s' TO '%s'".formatted(times.start(), times.end().minusNanos(1));
  }

  private void refresh(String clause) throws SqlFailure, InterruptedException {
    db.runRepeatable(statement("REFRESH MATERIALIZED VIEW %s ", view.name()) + clause);
  }

  /**
   * Waits until the base's committed transactions are visible, and returns the last one's number.
   */
  private long awaitBaseApplied() throws SqlFailure, InterruptedException {
    String name = db.require(view.base()).name();
    long logged = db.transactionCount(name);
    db.requireApplied(name);
    return logged;
  }

  /**
   * Waits until the view is valid and {@code done} holds. Throws if the view turns invalid, or if
   * its log stops growing for too long. The view's status is no help, since it stays {@code
   * refreshing} after the refresh of a range.
   */
  private void await(MaterializedView before, Predicate<MaterializedView> done)
      throws SqlFailure, InterruptedException {
    long patience = db.timeoutMillis() > 0 ? db.timeoutMillis() : DEFAULT_PATIENCE_MILLIS;
    long previousLogLength = -1;
    Wait wait = Wait.every(db.clock(), POLL_MILLIS).atMost(patience);
    while (!wait.isOver()) {
      MaterializedView now = view.current(db);
      if (!now.isInvalid() && done.test(now)) {
        return;
      }
      if (now.isInvalid() && !before.isInvalid()) {
        throw refreshFailed();
      }
      long logLength = db.transactionCount(view.name());
      db.requireApplied(view.name());
      if (logLength != previousLogLength) {
        wait.extend(); // the refresh is making progress, so the timeout starts again
      }
      previousLogLength = logLength;
      boolean begunButInvalid = now.isInvalid() && refreshBeganBetween(before, now);
      wait.atMost(begunButInvalid ? INVALID_PATIENCE_MILLIS : patience);
      wait.pause();
    }
    throw refreshFailed();
  }

  private static boolean refreshBeganBetween(MaterializedView before, MaterializedView now) {
    return !Objects.equals(now.lastStart(), before.lastStart());
  }

  private static boolean refreshEndedBetween(MaterializedView before, MaterializedView now) {
    return !Objects.equals(now.lastFinish(), before.lastFinish());
  }

  private static SfException refreshFailed() {
    // The caller puts the view's name before this text.
    return new SfException(
        ErrorCode.TABLE_MISMATCH, "its refresh has failed or not begun; see materialized_views().");
  }
}
