package org.questdbsf.error;

/** Tells an error from the others that have its {@link ErrorCode}. */
public enum Reason implements Fact {
  /** LIMIT_EXCEEDED: the rows of a staged write exceed {@code atomic_max_bytes}. */
  OVER_ATOMIC_LIMIT,
  /** CONNECT_FAILED: the user has stopped the statement, so it is no outage. */
  CANCELLED,
  /** TABLE_MISMATCH: the table was altered, dropped or recreated during a staged write. */
  TABLE_ALTERED,
  /** CONFIG_MISSING: the message asks the user to choose the designated timestamp. */
  SEVERAL_TIMESTAMPS
}
