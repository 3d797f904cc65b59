package org.questdbsf.staged.server;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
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
  /** A view that is still invalid so long after its full refresh began has failed. */
  private static final long FAILURE_MILLIS = 5_000;

  /** How long to wait for a refresh of times without a base partition, which a server may skip. */
  private static final long SKIPPABLE_MILLIS = 1_000;

  private static final long POLL_MILLIS = 50;

  /**
   * Polls the view until a test holds or the deadline has passed, but at least once. Returns
   * whether the test holds. The deadline is on the clock of {@link StagingSql#millis}.
   */
  boolean pollUntil(long deadlineMillis, Predicate<MaterializedView> test)
      throws SqlFailure, InterruptedException {
    while (true) {
      boolean over = db.millis() >= deadlineMillis;
      boolean holds = test.test(view.current(db));
      if (over || holds) {
        return holds;
      }
      db.clock().sleep(POLL_MILLIS);
    }
  }

  /** Erases the view, and computes it anew. */
  void full() throws SqlFailure, InterruptedException {
    long target = awaitBaseApplied();
    // Fail early if the query no longer compiles, because a refresh would still erase the view.
    db.rows("EXPLAIN " + view.sql());
    MaterializedView before = view.current(db);
    refresh("FULL");
    await(
        before,
        now ->
            now.appliedTxn() >= target && !Objects.equals(now.lastFinish(), before.lastFinish()));
  }

  /**
   * Brings the view up to the last transaction of its base.
   *
   * @param sendsRefresh whether to send a REFRESH, because the server may not refresh by itself
   */
  void incremental(boolean sendsRefresh) throws SqlFailure, InterruptedException {
    long target = awaitBaseApplied();
    if (sendsRefresh) {
      refresh("INCREMENTAL");
    }
    await(view, now -> now.appliedTxn() >= target);
  }

  /**
   * Computes the rows of some times anew. From 10.4 on, a server does nothing for times that the
   * view's base has no partition for.
   *
   * <p>The server shows the start of such a refresh, but not the end. However, refreshes run one at
   * a time, so the start of a last, small refresh proves that the earlier refreshes have ended.
   *
   * @param basePartitions the time ranges for which the base has partitions
   */
  void ranges(TimeRanges times, TimeRanges basePartitions) throws SqlFailure, InterruptedException {
    List<Instant> edges = times.edges();
    TimeRanges last = TimeRanges.none();
    for (int i = 0; i < edges.size(); i += 2) {
      TimeRanges range = TimeRanges.of(edges.get(i), edges.get(i + 1));
      if (startRefresh(range, basePartitions)) {
        // Prefer times that have a partition, so that the server does not skip the final refresh.
        last = basePartitions.overlaps(range) ? basePartitions.and(range) : range;
      }
    }
    if (!last.isEmpty()) {
      startRefresh(
          TimeRanges.of(last.end().minus(1, ChronoUnit.MICROS), last.end()), basePartitions);
      db.requireApplied(view.name());
    }
  }

  /** Asks for the refresh of a range, and returns whether the server has begun that refresh. */
  private boolean startRefresh(TimeRanges range, TimeRanges basePartitions)
      throws SqlFailure, InterruptedException {
    MaterializedView before = view.current(db);
    Predicate<MaterializedView> begun = now -> !Objects.equals(now.lastStart(), before.lastStart());
    refresh(clause(range));
    if (!basePartitions.overlaps(range)) {
      return pollUntil(db.millis() + SKIPPABLE_MILLIS, begun);
    }
    await(before, begun);
    return true;
  }

  /** What follows the view's name in a REFRESH of these times, and of those between them. */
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
    long logged = db.logged(name);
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
    // This wait has a limit even if the write's timeout is 0, which means none.
    long patience = db.timeoutMillis() > 0 ? db.timeoutMillis() : 5 * ServerTables.TIMEOUT_MILLIS;
    long logged = -1; // the length of the view's transaction log at the previous poll
    for (Wait wait = Wait.every(db.clock(), POLL_MILLIS).atMost(patience);
        !wait.isOver();
        wait.pause()) {
      MaterializedView now = view.current(db);
      if (!now.isInvalid() && done.test(now)) {
        return;
      } else if (now.isInvalid() && !before.isInvalid()) {
        break; // the view has turned invalid
      }
      long length = db.logged(view.name());
      db.requireApplied(view.name());
      if (length != logged) {
        wait.extend(); // the refresh is making progress, so the timeout starts again
      }
      logged = length;
      boolean begunButInvalid =
          now.isInvalid() && !Objects.equals(now.lastStart(), before.lastStart());
      wait.atMost(begunButInvalid ? FAILURE_MILLIS : patience);
    }
    throw new SfException(
        ErrorCode.TABLE_MISMATCH, "its refresh has failed or not begun; see materialized_views().");
  }
}
