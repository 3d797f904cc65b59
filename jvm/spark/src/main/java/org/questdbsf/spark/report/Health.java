package org.questdbsf.spark.report;

import java.io.Serializable;
import java.time.Instant;
import java.util.Locale;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.Escaping;
import org.questdbsf.status.SenderState;

/**
 * The state of an executor's worst lane or slot. The components are those of {@link SenderState}.
 */
public record Health(
    SenderState.Kind kind,
    Instant since,
    String cause,
    CauseKind causeKind,
    String host,
    int attempts)
    implements Serializable {
  public static final Health OK = new Health(SenderState.Kind.OK, null, null, null, 0);

  /** A health whose cause needs no advice of its own. */
  public Health(SenderState.Kind kind, Instant since, String cause, String host, int attempts) {
    this(kind, since, cause, CauseKind.OTHER, host, attempts);
  }

  /**
   * Converts a lane's state, with its cause as users see it. All healthy states become {@link #OK}.
   */
  public static Health of(SenderState state, String cause) {
    return state.kind() == SenderState.Kind.OK
        ? OK
        : new Health(
            state.kind(), state.since(), cause, state.causeKind(), state.host(), state.attempts());
  }

  public boolean isOk() {
    return kind == SenderState.Kind.OK;
  }

  /**
   * Whether a lane has lost its connection, and no attempt to connect has ended since. Its cause
   * then says less than that of any failed attempt, such as a refused login.
   */
  public boolean isJustDisconnected() {
    return kind == SenderState.Kind.RECONNECTING && host != null && attempts == 0;
  }

  /** Orders from the best to the worst. A failed attempt is worse than a lost connection. */
  public int compareGravity(Health other) {
    if (kind != other.kind) {
      return kind.compareTo(other.kind);
    }
    return Boolean.compare(other.isJustDisconnected(), isJustDisconnected());
  }

  /** What users see: {@code ok}, or the state followed by details. */
  public String text() {
    if (isOk()) {
      return "ok";
    }
    StringBuilder text = new StringBuilder(kind.name().toLowerCase(Locale.ROOT));
    text.append(" since ").append(since);
    if (host != null) {
      text.append(", host ").append(host);
    }
    if (attempts > 0) {
      text.append(", ").append(attempts).append(attempts == 1 ? " attempt" : " attempts");
    }
    return cause == null ? text.toString() : text + ": " + Escaping.message(cause);
  }

  /** Words the cause of a slot whose delivery an error has stopped. */
  public static String halted(String slot, String cause) {
    return "slot " + slot + " is halted: " + cause;
  }
}
