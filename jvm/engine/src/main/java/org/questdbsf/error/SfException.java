package org.questdbsf.error;

import org.questdbsf.Stable;

/**
 * The project's exception type: a stable {@link ErrorCode}, and a message that says what went
 * wrong, the value, where (table, column, slot, segment, offset, FSN) and what to do next. Messages
 * never hold a secret, and are one line of bounded length in which control characters are escaped.
 * Code that rethrows the error with a longer message uses {@link #detail} or {@link #fault} instead
 * of parsing the message.
 */
@Stable
public class SfException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ErrorCode code;
  private final String fault;

  public SfException(ErrorCode code, String message) {
    this(code, message, null);
  }

  public SfException(ErrorCode code, String message, Throwable cause) {
    this(code, null, message, cause);
  }

  private SfException(ErrorCode code, String place, String fault, Throwable cause) {
    super(code + ": " + Escaping.message(place == null ? fault : place + ": " + fault), cause);
    this.code = code;
    this.fault = Escaping.message(fault);
  }

  /** Creates an error with a location that a caller can replace; see {@link #fault}. */
  public static SfException at(ErrorCode code, String place, String fault) {
    return new SfException(code, place, fault, null);
  }

  /** The stable code, also the first word of the message. */
  public ErrorCode code() {
    return code;
  }

  /** The message without the code. */
  public String detail() {
    return super.getMessage().substring((code + ": ").length());
  }

  /** The message without the code and without any location passed to {@link #at}. */
  public String fault() {
    return fault;
  }

  /** A driver without this class would report a task's failure as one of unknown reason. */
  protected Object writeReplace() {
    return PlainErrors.serialized(this);
  }
}
