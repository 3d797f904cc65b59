package org.questdbsf.spark.report;

import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Reason;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.reject.RefusalCount;

/** Tells whether the failure of a write is due to an outage. Its error code alone does not. */
public final class OutageCause {
  private static final Set<Kind> WRONG_SETTINGS =
      Set.of(Kind.MISCONFIGURED, Kind.VERSION, Kind.WRONG_PORT);

  /** What a proxy answers when its server is unavailable. */
  private static final Set<Integer> GATEWAY_ERRORS = Set.of(502, 503, 504);

  private OutageCause() {}

  /** Judges a {@link FailureCause}, which is all that Spark tells of a task or a stream. */
  public static boolean isOutage(String cause) {
    // The time limit also ends the retries of a frame that a running server keeps rejecting.
    return FailureCause.codeOf(cause).orElse(null) == ErrorCode.OUTAGE_BUDGET_EXHAUSTED
        && !RefusalCount.isIn(cause);
  }

  /** Judges an error of the driver, whose SQL statements have other codes than tasks. */
  public static boolean isOutage(Throwable error) {
    if (!(error instanceof SfException own)) {
      return false;
    }
    if (own.getCause() instanceof SqlFailure request
        && (request.isUnanswered() || GATEWAY_ERRORS.contains(request.httpStatus()))) {
      return true;
    }
    return own.code() == ErrorCode.CONNECT_FAILED
        ? !isStop(own) && !isOfSettings(own.getCause())
        : isOutage(own.getMessage());
  }

  private static boolean isStop(SfException error) {
    return error.getCause() instanceof InterruptedException || error.has(Reason.CANCELLED);
  }

  private static boolean isOfSettings(Throwable cause) {
    return (cause instanceof ConnectFailure attempt && WRONG_SETTINGS.contains(attempt.kind()))
        || (cause instanceof SqlFailure request && request.isPermanent());
  }
}
