package org.questdbsf.spark.ledger;

import javax.annotation.Nullable;
import org.questdbsf.error.Escaping;
import org.questdbsf.spark.ledger.Audits.Failure.Kind;
import org.questdbsf.spark.report.Verdict;

/** The audits that have failed since the last success: when to try again, and what to show. */
final class FailedAudits {
  private static final long FIRST_RETRY_MILLIS = 1000;
  private static final long MAX_RETRY_MILLIS = 60_000;

  /** A caller that waits for an audit may have a refused login tried again after this time. */
  private static final long LOGIN_REST_MILLIS = 10_000;

  /** One failure proves little, as when a table is dropped during the audit. */
  private static final int MAX_UNSHOWN = 2;

  /** The retries outlast the restart of a server. */
  private static final int MAX_UNSHOWN_UNANSWERED = 3;

  @Nullable private Audits.Failure last;
  private long lastMillis;
  private int count;

  /** Takes null for a success. */
  void record(@Nullable Audits.Failure failure, long nowMillis) {
    last = failure;
    lastMillis = nowMillis;
    count = failure == null ? 0 : count + 1;
  }

  /** A server has accepted the login again, so an outage or a rest of the login is over. */
  void reconnected() {
    if (is(Kind.PASSING) || is(Kind.LOGIN_REFUSED)) {
      count = 0;
    }
  }

  private boolean is(Kind kind) {
    return last != null && last.kind() == kind;
  }

  /** Whether another attempt would fail too. */
  boolean isLasting() {
    return is(Kind.NO_SQL) || is(Kind.TURNED_OFF);
  }

  boolean loginRests(long nowMillis) {
    return is(Kind.LOGIN_REFUSED) && count > 0 && nowMillis - lastMillis < LOGIN_REST_MILLIS;
  }

  long retryMillis() {
    return is(Kind.LOGIN_REFUSED)
        ? MAX_RETRY_MILLIS
        : Math.min(MAX_RETRY_MILLIS, FIRST_RETRY_MILLIS << Math.min(count - 1, 10));
  }

  @Nullable
  String cause() {
    return last == null ? null : last.cause();
  }

  /** Takes whether the stream has ended, so that no retry follows. */
  Verdict verdict(boolean ended) {
    boolean shown =
        last != null
            && switch (last.kind()) {
              case PASSING -> count > MAX_UNSHOWN_UNANSWERED;
              case REFUSED -> count > MAX_UNSHOWN || ended;
              case LOGIN_REFUSED, NO_SQL -> true;
              case TURNED_OFF -> false;
            };
    return shown
        ? Verdict.unknown(
            "whether rows were lost: the ledger cannot be checked: "
                + Escaping.message(last.cause()))
        : Verdict.OK;
  }
}
