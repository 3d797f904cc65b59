package org.questdbsf.error;

/**
 * What kind of cause makes a sender or a read wait. The kind travels beside the cause's text, which
 * is only for display.
 */
public enum CauseKind {
  /** Any cause that needs no advice of its own, such as a server that is away. */
  OTHER,
  /**
   * A server or a reverse proxy has answered HTTP 401 or 403, or the login's secret cannot be used.
   */
  LOGIN,
  /** QuestDB refuses a lookup in words that this release does not know. */
  UNKNOWN_REFUSAL;

  /** An exception that knows its kind. */
  public interface Carrier {
    CauseKind causeKind();
  }

  /** The kind of the first {@link Carrier} among an error, which may be null, and its causes. */
  public static CauseKind of(Throwable error) {
    for (Throwable link = error; link != null; link = link.getCause()) {
      if (link instanceof Carrier carrier) {
        return carrier.causeKind();
      }
    }
    return OTHER;
  }

  /** The kind of a failed request, by its HTTP status or else by its cause. */
  public static CauseKind ofRequest(int httpStatus, Throwable cause) {
    boolean isDenied = httpStatus == 401 || httpStatus == 403;
    return isDenied ? LOGIN : of(cause);
  }

  /** The kind of two causes together, which is the kind that is declared later. */
  public CauseKind and(CauseKind other) {
    return other.compareTo(this) > 0 ? other : this;
  }
}
