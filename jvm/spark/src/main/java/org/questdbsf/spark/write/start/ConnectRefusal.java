package org.questdbsf.spark.write.start;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.HostRound;

/** Refuses a run whose first probe shows settings that can never work, and not an outage. */
final class ConnectRefusal {
  private ConnectRefusal() {}

  /**
   * Throws if waiting cannot help: a refused login, durable acknowledgements that no server grants,
   * or (unless configured to wait) settings that fit no server. A login that has worked may be in a
   * rotation.
   */
  static void throwIfPermanent(HostRound round, boolean waits) {
    if (round.awaitsRotation()) {
      return;
    }
    for (ConnectFailure e : round.failures()) {
      if (e.kind() == Kind.AUTH) {
        throw new SfException(ErrorCode.AUTH_FAILED, e.getMessage(), e);
      }
    }
    if (round.only(Kind.DURABLE_NOT_GRANTED)) {
      throw new SfException(
          ErrorCode.DURABLE_ACK_UNAVAILABLE,
          "commit_on=durable, but no server grants durable acknowledgements: "
              + round.describe()
              + ". Set request_durable_ack to what the server grants, or use commit_on=ack.");
    }
    if (round.only(Kind.MISCONFIGURED, Kind.VERSION, Kind.WRONG_PORT) && !waits) {
      throw misconfigured(round);
    }
  }

  private static SfException misconfigured(HostRound round) {
    ConnectFailure first = round.failures().get(0);
    if (first.getCause() instanceof SfException e && e.code() == ErrorCode.SECRET_UNRESOLVED) {
      return new SfException(e.code(), withAdvice(e.detail()), first);
    }
    boolean waitMayHelp = !round.only(Kind.WRONG_PORT) && !first.isOfOwner();
    String message = waitMayHelp ? withAdvice(round.describe()) : round.describe() + ".";
    // A wrong port as the cause makes the error show a corrected statement.
    ConnectFailure cause =
        round.failures().stream()
            .filter(e -> e.kind() == Kind.WRONG_PORT)
            .findFirst()
            .orElse(first);
    return new SfException(ErrorCode.CONNECT_FAILED, message, cause);
  }

  private static String withAdvice(String fault) {
    return fault.replaceFirst("\\.$", "")
        + ". To start anyway and wait until a server can be reached, set"
        + " initial_connect=wait.";
  }
}
