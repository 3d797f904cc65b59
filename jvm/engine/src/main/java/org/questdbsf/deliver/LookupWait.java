package org.questdbsf.deliver;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.reject.Category;
import org.questdbsf.status.TerminalFailure;

/**
 * Paces the lookups that frames or OKs wait for, shows the wait in the sender's state, and holds it
 * to the budget of an outage. A wait outlasts connections. Times are clock nanoseconds. Loop's
 * thread only.
 */
final class LookupWait {
  private static final long LEAST_PAUSE = MILLISECONDS.toNanos(25);
  private static final long MOST_PAUSE = SECONDS.toNanos(2);

  /** A shorter wait is not shown, and does not cost a loop its turn. */
  static final long NOTICEABLE = SECONDS.toNanos(1);

  private final SendLoopContext context;
  private Obstacle obstacle; // null if nothing waits
  private long since;
  private long connectedAt;
  private long retryAt;

  LookupWait(SendLoopContext context) {
    this.context = context;
  }

  void connected(long now) {
    connectedAt = retryAt = now;
  }

  /** Records that a lookup has left something waiting. */
  void met(Obstacle next, long now, String host) {
    since = obstacle == null ? now : since;
    obstacle = next;
    retryAt = now + Math.max(LEAST_PAUSE, Math.min((now - since) / 2, MOST_PAUSE));
    if (now - since >= NOTICEABLE) {
      context.progress().waitsForLookup(now - since, next.cause(), host);
    }
  }

  void end() {
    obstacle = null;
  }

  boolean isWaiting() {
    return obstacle != null;
  }

  /** Whether another server might do better. */
  boolean isForSql() {
    return obstacle != null && obstacle.kind() != Obstacle.Kind.LOG;
  }

  String cause() {
    return obstacle.cause();
  }

  /** How long it has lasted on this connection. */
  long onConnection(long now) {
    return obstacle == null ? 0 : Math.min(now - since, now - connectedAt);
  }

  /** Nanoseconds until the next lookup may be made; 0 or less if it may now. */
  long untilRetry(long now) {
    return obstacle == null ? 0 : retryAt - now;
  }

  /** The failure that ends the sender, or null while the budget lasts. */
  TerminalFailure overBudget(long now, String host) {
    long budget = context.config().reconnectMaxDurationMillis();
    if (obstacle == null || budget == 0 || now - since < MILLISECONDS.toNanos(budget)) {
      return null;
    }
    String text =
        "rows have waited for %s ms (reconnect_max_duration_millis): %s"
            .formatted(budget, obstacle.cause());
    return context.failure(ErrorCode.OUTAGE_BUDGET_EXHAUSTED, Category.OUTAGE, text, host, null);
  }
}
