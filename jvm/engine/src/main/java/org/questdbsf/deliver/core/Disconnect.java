package org.questdbsf.deliver.core;

import org.questdbsf.error.CauseKind;

/** Ends the current connection; the machine then makes another. The message is for display. */
final class Disconnect extends Exception {
  private static final long serialVersionUID = 1L;

  /** The kind of disconnect, which determines how the host is ranked. */
  enum Kind {
    /** The host or the network failed; try other hosts first. */
    TRANSPORT,
    /** A frame is at fault, not the host. */
    FRAME,
    /** Not a failure: a new dictionary or a table's new columns need it, or another sender. */
    PLANNED,
    /** The host refuses writes. Treated as a role refusal. */
    HOST_REFUSES,
    /** The head frame exceeds the host's cap. */
    CAP
  }

  final Kind kind;
  final CauseKind causeKind;
  final long pauseMillis; // before the next connection, in addition to pacing

  Disconnect(Kind kind, String message, long pauseMillis) {
    this(kind, message, CauseKind.OTHER, pauseMillis);
  }

  private Disconnect(Kind kind, String message, CauseKind causeKind, long pauseMillis) {
    super(message, null, false, false); // no stack trace
    this.kind = kind;
    this.causeKind = causeKind;
    this.pauseMillis = pauseMillis;
  }

  static Disconnect of(Kind kind, String cause) {
    return new Disconnect(kind, cause, 0);
  }

  static Disconnect planned(String cause) {
    return of(Kind.PLANNED, cause);
  }

  static Disconnect transport(String cause) {
    return of(Kind.TRANSPORT, cause);
  }

  static Disconnect transport(String cause, CauseKind causeKind) {
    return new Disconnect(Kind.TRANSPORT, cause, causeKind, 0);
  }
}
