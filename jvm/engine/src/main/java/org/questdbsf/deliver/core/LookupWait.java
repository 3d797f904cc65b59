package org.questdbsf.deliver.core;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.reject.Category;
import org.questdbsf.status.TerminalFailure;

/**
 * Paces the lookups that frames or OKs wait for after a failure, shows the wait in the sender's
 * state, and holds it to the budget of an outage. A wait outlasts connections.
 */
final class LookupWait {
  private static final long LEAST_PAUSE = MILLISECONDS.toNanos(25);
  private static final long MOST_PAUSE = SECONDS.toNanos(2);

  /** A shorter wait is not shown, and does not cost a sender its connection permit. */
  static final long NOTICEABLE = SECONDS.toNanos(1);

  private final Context context;
  private Obstacle obstacle; // null if nothing waits
  private long since;
  private long connectedAt;
  private long retryAt;

  LookupWait(Context context) {
    this.context = context;
  }

  void connected() {
    connectedAt = retryAt = context.now();
  }

  /** Records that a lookup has left something waiting. */
  void met(Obstacle next, String host) {
    long now = context.now();
    since = obstacle == null ? now : since;
    obstacle = next;
    retryAt = now + Math.max(LEAST_PAUSE, Math.min((now - since) / 2, MOST_PAUSE));
    if (now - since >= NOTICEABLE) {
      context.progress.waitsForLookup(now - since, next.cause(), next.causeKind(), host);
    }
  }

  void end() {
    obstacle = null;
  }

  boolean isWaiting() {
    return obstacle != null;
  }

  /** Whether the wait is for SQL, which another server might answer. */
  boolean isForSql() {
    return obstacle != null && obstacle.kind() != Obstacle.Kind.LOG;
  }

  String cause() {
    return obstacle.cause();
  }

  CauseKind causeKind() {
    return obstacle.causeKind();
  }

  /** How long the wait has lasted on this connection. */
  long onConnection(long now) {
    return obstacle == null ? 0 : Math.min(now - since, now - connectedAt);
  }

  /** Nanoseconds until the next lookup may be made; 0 or less if it may now. */
  long untilRetry() {
    return obstacle == null ? 0 : retryAt - context.now();
  }

  boolean isOverBudget() {
    return obstacle != null && context.isOverBudget(since);
  }

  /** The failure of a sender whose wait is over its budget. */
  TerminalFailure failure(String host) {
    String text =
        "rows have waited for %s ms (reconnect_max_duration_millis): %s"
            .formatted(context.config.reconnectMaxDurationMillis(), obstacle.cause());
    return context.failure(ErrorCode.OUTAGE_BUDGET_EXHAUSTED, Category.OUTAGE, text, host, null);
  }
}
