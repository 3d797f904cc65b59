package org.questdbsf.read;

/** A query ended before its last row, for a reason that another query may not meet. */
final class QueryInterrupted extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean byLimit;

  QueryInterrupted(String reason, boolean byLimit) {
    super(reason);
    this.byLimit = byLimit;
  }

  /** Whether a limit ended it, which the same query would reach again. */
  boolean byLimit() {
    return byLimit;
  }
}
