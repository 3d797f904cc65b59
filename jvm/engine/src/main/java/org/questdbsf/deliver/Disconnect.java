package org.questdbsf.deliver;

/**
 * Why a connection was given up.
 *
 * @param kind what it means for the host
 * @param cause for display
 * @param pauseMillis how long to wait before the next connection, besides all pacing
 */
record Disconnect(Kind kind, String cause, long pauseMillis) {
  /** What it means for the host. */
  enum Kind {
    /** The host or the network failed; try other hosts first. */
    TRANSPORT,
    /** A frame is at fault, not the host. */
    FRAME,
    /** Nothing is wrong: a connection has one dictionary, and the next frame needs an empty one. */
    DICTIONARY,
    /** The host does not take writes: like a role reject. */
    HOST_REFUSES,
    /** The head frame is larger than the host takes. */
    CAP
  }

  static Disconnect of(Kind kind, String cause) {
    return new Disconnect(kind, cause, 0);
  }
}
