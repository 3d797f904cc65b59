package org.questdbsf.deliver;

/**
 * The reason for a disconnect.
 *
 * @param kind determines how the host is ranked
 * @param cause a description for display
 * @param pauseMillis the delay before the next connection, in addition to pacing
 */
record Disconnect(Kind kind, String cause, long pauseMillis) {
  /** The kind of disconnect, which determines how the host is ranked. */
  enum Kind {
    /** The host or the network failed; try other hosts first. */
    TRANSPORT,
    /** A frame is at fault, not the host. */
    FRAME,
    /** Not a failure: a connection has one dictionary, and the next frame needs an empty one. */
    DICTIONARY,
    /** The host refuses writes. Treated as a role rejection. */
    HOST_REFUSES,
    /** The head frame exceeds the host's cap. */
    CAP
  }

  static Disconnect of(Kind kind, String cause) {
    return new Disconnect(kind, cause, 0);
  }

  static Disconnect transport(String cause) {
    return of(Kind.TRANSPORT, cause);
  }
}
