package org.questdbsf.staged.refresh;

import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.server.StagingSql.statement;

import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewList;
import org.questdbsf.views.ViewRestart;

/**
 * Refreshes a materialized view, and waits for the result, since a server only queues a REFRESH. If
 * the server has marked the view invalid, it ignores all but a full refresh. {@link
 * MaterializedView} defines the terms.
 */
record ViewRefresh(StagingSql db, MaterializedView view) {
  /** Give up on a begun refresh if the view stays invalid for this long without progress. */
  private static final long INVALID_PATIENCE_MILLIS = 5_000;

  /** Limits a wait even if the write's timeout is 0, which means none. */
  private static final long DEFAULT_PATIENCE_MILLIS = 5L * ServerTables.TIMEOUT_MILLIS;

  /** How long to wait for a refresh of times without a base partition, which a server may skip. */
  private static final long SKIPPABLE_MILLIS = 1_000;

  /** How long a tiny refresh may take to clear the error of an earlier one. */
  private static final long CLEARING_MILLIS = 5_000;

  private static final long POLL_MILLIS = 50;

  /** A test of the view's state, which may ask the server for more. */
  interface Test {
    boolean holds(MaterializedView now) throws SqlFailure, InterruptedException;
  }

  /**
   * A range refresh that failed and left the view valid.
   *
   * @param times the failed range, and the later ones, which were not tried
   */
  record FailedRanges(TimeRanges times, String error) {}

  /**
   * Polls the view until a test holds or the deadline has passed, but at least once. Returns
   * whether the test holds. The deadline is on the clock of {@link StagingSql#monotonicMillis}.
   */
  boolean pollUntil(long deadlineMillis, Test test) throws SqlFailure, InterruptedException {
    while (true) {
      boolean over = db.monotonicMillis() >= deadlineMillis;
      boolean holds = test.holds(current());
      if (over || holds) {
        return holds;
      }
      db.clock().sleep(POLL_MILLIS);
    }
  }

  /** The view as it is now. */
  MaterializedView current() throws SqlFailure, InterruptedException {
    return ViewList.of(db.sql(), db.host())
        .find(view.name())
        .orElseThrow(() -> new SfException(ErrorCode.TABLE_MISSING, "it was dropped meanwhile."));
  }

  /** Computes the view again. Erases it first, except as {@link KeptRows} describes. */
  void full() throws SqlFailure, InterruptedException {
    long baseTxn = awaitBaseApplied();
    // A refresh that fails would still erase the view.
    Optional<String> obstacle = ViewRestart.obstacle(db.sql(), db.host(), view, /* with= */ "");
    if (obstacle.isPresent()) {
      throw new SfException(ErrorCode.TABLE_MISMATCH, obstacle.get());
    }
    MaterializedView before = current();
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
  Optional<FailedRanges> ranges(TimeRanges times, TimeRanges basePartitions)
      throws SqlFailure, InterruptedException {
    RangeErrors errors = new RangeErrors(db, view);
    boolean mayFailQuietly = !times.isEmpty() && errors.areReported();
    TimeRanges lastStarted = TimeRanges.none();
    for (TimeRanges range : times.ranges()) {
      // The last wait refreshes a part of these times again, which the server should not skip.
      TimeRanges reached = basePartitions.and(range);
      if (mayFailQuietly && !reached.isEmpty()) {
        Optional<String> error = refreshAndReadError(range, reached, errors);
        if (error.isPresent()) {
          TimeRanges left = times.minus(TimeRanges.before(range.start()));
          return Optional.of(new FailedRanges(left, error.get()));
        }
        lastStarted = reached;
      } else if (startRefresh(range, basePartitions)) {
        lastStarted = reached.isEmpty() ? range : reached;
      }
    }
    if (lastStarted.isEmpty()) {
      return Optional.empty();
    }
    // The server shows the start of a range's refresh, but not the end. However, refreshes run one
    // at a time, so the start of a final, tiny refresh proves that the earlier ones have ended.
    TimeRanges tiny = lastMicrosecond(lastStarted);
    Optional<String> error = Optional.empty();
    if (mayFailQuietly && basePartitions.overlaps(tiny)) {
      error = refreshAndReadError(tiny, tiny, errors);
    } else {
      startRefresh(tiny, basePartitions);
    }
    db.requireApplied(view.name());
    return error.map(text -> new FailedRanges(times, text));
  }

  /**
   * Whether the server still refreshes the view. If an invalidation meets a running refresh, the
   * view can stop and stay listed as valid, until its next full refresh.
   *
   * @param times some that may be refreshed, and for which the base has partitions
   */
  boolean responds(TimeRanges times) throws SqlFailure, InterruptedException {
    MaterializedView before = current();
    refresh(clause(lastMicrosecond(times)));
    return pollUntil(
        db.monotonicMillis() + INVALID_PATIENCE_MILLIS,
        now -> !now.isInvalid() && refreshBeganBetween(before, now));
  }

  private static TimeRanges lastMicrosecond(TimeRanges times) {
    return TimeRanges.of(times.end().minus(1, ChronoUnit.MICROS), times.end());
  }

  /**
   * Refreshes a range, and returns its error. The next range refresh would clear that error, so it
   * cannot mark the end of this one. Instead, this one counts as ended when it has committed and
   * the view's query no longer runs.
   *
   * @param reached the part of the range for which the base has partitions
   */
  private Optional<String> refreshAndReadError(
      TimeRanges range, TimeRanges reached, RangeErrors errors)
      throws SqlFailure, InterruptedException {
    if (errors.last().isPresent()) { // an earlier error would look like a failure of this refresh
      refresh(clause(lastMicrosecond(reached)));
      pollUntil(db.monotonicMillis() + CLEARING_MILLIS, now -> errors.last().isEmpty());
    }
    MaterializedView before = current();
    long logLength = db.transactionCount(view.name());
    refresh(clause(range));
    await(
        before,
        now ->
            errors.last().isPresent()
                || (refreshBeganBetween(before, now)
                    && db.transactionCount(view.name()) > logLength
                    && !isQueryRunning()));
    return errors.last();
  }

  private boolean isQueryRunning() throws SqlFailure, InterruptedException {
    String query = "SELECT query_id FROM query_activity() WHERE query = " + literal(view.sql());
    try {
      return !db.rows(query).isEmpty();
    } catch (SqlFailure e) {
      if (e.isPermanent()) {
        return false; // this user may not ask, so the commit alone must serve
      }
      throw e;
    }
  }

  /** Asks for the refresh of a range, and returns whether the server has begun that refresh. */
  private boolean startRefresh(TimeRanges range, TimeRanges basePartitions)
      throws SqlFailure, InterruptedException {
    MaterializedView before = current();
    Test begun = now -> refreshBeganBetween(before, now);
    refresh(clause(range));
    if (!basePartitions.overlaps(range)) {
      return pollUntil(db.monotonicMillis() + SKIPPABLE_MILLIS, begun);
    }
    await(before, begun);
    return true;
  }

  /** The RANGE clause from the first start to the last end, gaps included. TO is inclusive. */
  static String clause(TimeRanges times) {
    return "RANGE FROM '%s' TO '%s'".formatted(times.start(), times.end().minusNanos(1));
  }

  String sql(String clause) {
    return statement("REFRESH MATERIALIZED VIEW %s ", view.name()) + clause;
  }

  private void refresh(String clause) throws SqlFailure, InterruptedException {
    db.runRepeatable(sql(clause));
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
  private void await(MaterializedView before, Test done) throws SqlFailure, InterruptedException {
    long patience = db.timeoutMillis() > 0 ? db.timeoutMillis() : DEFAULT_PATIENCE_MILLIS;
    long previousLogLength = -1;
    Wait wait = Wait.every(db.clock(), POLL_MILLIS).atMost(patience);
    while (!wait.isOver()) {
      MaterializedView now = current();
      if (!now.isInvalid() && done.holds(now)) {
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
