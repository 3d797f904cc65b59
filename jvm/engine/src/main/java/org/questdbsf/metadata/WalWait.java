package org.questdbsf.metadata;

import java.util.function.Predicate;
import org.questdbsf.metadata.WalMetadata.Status;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Wait;

/**
 * Waits until tables have applied transactions from their WALs. A server sends no event for that,
 * so this class polls. An instance serves one wait. Blocking.
 *
 * <p>{@link #await} waits for one table and one {@link WalGoal}. It ends at once if the table is
 * suspended or dropped, and returns a {@link WalState}, for which each caller has its own error. A
 * caller that watches several tables, or needs more evidence than a status, passes its own look to
 * {@link #poll}.
 *
 * <p>A {@link Wait} gives the pauses and the time limit. The limit is either for the whole wait
 * ({@link #within}), or for a <i>stall</i>, in which nothing advances ({@link #untilStalled}).
 */
public final class WalWait {
  /** One look and its pause count for no more than this, because an outage is not a stall. */
  private static final long LONGEST_ROUND_MILLIS = 1000;

  /** Asks the server once. */
  public interface Look<T, E extends Exception> {
    T run() throws E, InterruptedException;
  }

  private final Wait time;
  private final boolean limitsStalls;
  private boolean countsReplay = true;
  private long highestApplied = -1;
  private Object position;

  private WalWait(Wait time, boolean limitsStalls) {
    this.time = time;
    this.limitsStalls = limitsStalls;
  }

  /** A wait that ends at the limit even if the server advances. */
  public static WalWait within(Wait time) {
    return new WalWait(time, /* limitsStalls= */ false);
  }

  /** A wait whose limit begins again with each {@linkplain #notePosition advance}. */
  public static WalWait untilStalled(Wait time) {
    return new WalWait(time, /* limitsStalls= */ true);
  }

  /** Makes {@link #await} see no advance in transactions that a crash has the table apply again. */
  public WalWait ignoringReplay() {
    countsReplay = false;
    return this;
  }

  /**
   * Waits for one table at the usual pace.
   *
   * @param table the name as the server spells it
   * @param stallMillis how long the server may apply nothing; 0 for no limit
   */
  public static WalState awaitTable(
      SqlOverHttp sql, Endpoint host, String table, WalGoal goal, long stallMillis)
      throws SqlFailure, InterruptedException {
    Clock clock = sql.context().clock();
    return untilStalled(usualPace(clock).atMost(stallMillis))
        .awaitThroughOutages(clock, goal, statusOf(sql, host, table));
  }

  /** As {@link #awaitTable} for the whole WAL, but gives up in time even if the server advances. */
  static WalState awaitBriefly(SqlOverHttp sql, Endpoint host, String table, long millis)
      throws SqlFailure, InterruptedException {
    Clock clock = sql.context().clock();
    return within(usualPace(clock).atMost(millis))
        .awaitThroughOutages(clock, WalGoal.endOfWal(), statusOf(sql, host, table));
  }

  private static Wait usualPace(Clock clock) {
    return Wait.rising(clock, 5, 50);
  }

  /** The look for a table's status, which is null without a WAL. */
  public static Look<Status, SqlFailure> statusOf(SqlOverHttp sql, Endpoint host, String table) {
    return () -> WalMetadata.status(sql, host, table).orElse(null);
  }

  /** As {@link #await}, for a look that retries while the server is unavailable. */
  <E extends Exception> WalState awaitThroughOutages(
      Clock clock, WalGoal goal, Look<Status, E> status) throws E, InterruptedException {
    Wait round = Wait.every(clock, 0);
    return await(
        goal,
        () -> {
          Status log = status.run();
          time.extendBy(Math.max(0, round.millis() - LONGEST_ROUND_MILLIS));
          round.extend();
          return log;
        });
  }

  /** Waits for one table. Returns {@link WalState#BEHIND} if the time is over. */
  public <E extends Exception> WalState await(WalGoal goal, Look<Status, E> status)
      throws E, InterruptedException {
    return poll(() -> check(goal, status.run()), state -> state != WalState.BEHIND);
  }

  private WalState check(WalGoal goal, Status log) {
    if (log != null) {
      highestApplied = Math.max(highestApplied, log.applied());
      notePosition(countsReplay ? log.applied() : highestApplied);
    }
    return goal.check(log);
  }

  /** Looks until a result is final or the time is over, and returns the last result. */
  public <T, E extends Exception> T poll(Look<T, E> look, Predicate<T> isFinal)
      throws E, InterruptedException {
    return poll(look.run(), look, isFinal);
  }

  /** As the other {@code poll}, for a caller that has made the first look. */
  public <T, E extends Exception> T poll(T first, Look<T, E> look, Predicate<T> isFinal)
      throws E, InterruptedException {
    T seen = first;
    while (!isFinal.test(seen) && !time.isOver()) {
      time.pause();
      seen = look.run();
    }
    return seen;
  }

  /** Lets a look tell how far the awaited tables have come. Any change is an advance. */
  public void notePosition(Object now) {
    if (limitsStalls && !now.equals(position)) {
      time.extend();
    }
    position = now;
  }
}
