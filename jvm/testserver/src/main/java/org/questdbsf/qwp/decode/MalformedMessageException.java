package org.questdbsf.qwp.decode;

/**
 * Reports an invalid message and the offset of its first invalid byte. {@link
 * Reason#DICTIONARY_GAP} is a separate reason because it has its own reply status
 * (docs/internals/protocol.md, "Replies").
 */
public final class MalformedMessageException extends Exception {
  private static final long serialVersionUID = 1L;

  /** Why the message was refused. */
  public enum Reason {
    /** The bytes violate the format. */
    PARSE,
    /** The delta starts above the end of the connection's dictionary. */
    DICTIONARY_GAP
  }

  private final Reason reason;
  private final int offset;

  MalformedMessageException(Reason reason, int offset, String message) {
    super("offset " + offset + ": " + message);
    this.reason = reason;
    this.offset = offset;
  }

  /** Why the message was refused. */
  public Reason reason() {
    return reason;
  }

  /** Offset in the message, 0 for its first byte. */
  public int offset() {
    return offset;
  }
}
