package org.questdbsf.read;

/** Signals that a query ended before its last row, and that a new query may get further. */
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
