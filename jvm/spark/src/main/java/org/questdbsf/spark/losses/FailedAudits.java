package org.questdbsf.spark.losses;

import javax.annotation.Nullable;
import org.questdbsf.error.Escaping;
import org.questdbsf.net.Backoff;
import org.questdbsf.spark.losses.Audits.Failure.Kind;
import org.questdbsf.spark.report.Verdict;

/**
 * Counts the {@linkplain org.questdbsf.spark.losses audits} that have failed in a row, and decides
 * when to retry and when the stream's health shows the failure.
 */
final class FailedAudits {
  private static final long FIRST_RETRY_MILLIS = 1000;
  private static final long MAX_RETRY_MILLIS = 60_000;

  /** After a refused login, even an explicitly requested audit waits this long. */
  private static final long LOGIN_BACKOFF_MILLIS = 10_000;

  /** How many refused queries are not reported. A concurrent DROP TABLE can cause one. */
  private static final int MAX_UNSHOWN_REFUSED = 2;

  /** How many unanswered audits are not reported, so that a server's restart goes unmentioned. */
  private static final int MAX_UNSHOWN_UNANSWERED = 3;

  @Nullable private Audits.Failure last; // null unless the latest audit has failed
  private long lastMillis; // when the latest audit ended
  private int count; // failures in a row; a reconnect may reset this while `last` stays

  /** Records the end of an audit. {@code failure} is null for a success. */
  void record(@Nullable Audits.Failure failure, long nowMillis) {
    last = failure;
    lastMillis = nowMillis;
    count = failure == null ? 0 : count + 1;
  }

  /** Resets the backoff for an outage or a refused login, since a connection has succeeded. */
  void reconnected() {
    boolean wasUnanswered = is(Kind.PASSING);
    if (wasUnanswered || is(Kind.LOGIN_REFUSED)) {
      count = 0;
    }
  }

  private boolean is(Kind kind) {
    return last != null && last.kind() == kind;
  }

  /** Whether another attempt would fail too. */
  boolean isPermanent() {
    return is(Kind.SQL_UNAVAILABLE) || is(Kind.AUDITS_DISABLED);
  }

  /** Whether the login was refused too recently to be tried again. */
  boolean isLoginBackingOff(long nowMillis) {
    boolean noReconnectSince = count > 0;
    boolean isStillRefused = is(Kind.LOGIN_REFUSED) && noReconnectSince;
    return isStillRefused && nowMillis - lastMillis < LOGIN_BACKOFF_MILLIS;
  }

  /** The pause before the next attempt. Call this only right after recording a failure. */
  long retryMillis() {
    if (is(Kind.LOGIN_REFUSED)) {
      return MAX_RETRY_MILLIS;
    }
    return Backoff.doubled(FIRST_RETRY_MILLIS, MAX_RETRY_MILLIS, count - 1L);
  }

  @Nullable
  String cause() {
    return last == null ? null : last.cause();
  }

  /**
   * What the failures mean for the stream's health.
   *
   * @param ended whether the stream has ended, so that no retry follows
   */
  Verdict verdict(boolean ended) {
    if (last == null) {
      return Verdict.OK;
    }
    boolean shown =
        switch (last.kind()) {
          case PASSING -> count > MAX_UNSHOWN_UNANSWERED;
          case REFUSED -> count > MAX_UNSHOWN_REFUSED || ended;
          case LOGIN_REFUSED, SQL_UNAVAILABLE -> true;
          case AUDITS_DISABLED -> false;
        };
    if (!shown) {
      return Verdict.OK;
    }
    // The text follows the word "unknown".
    return Verdict.unknown(
        "whether rows were lost: the ledger cannot be checked: " + Escaping.message(last.cause()));
  }
}
