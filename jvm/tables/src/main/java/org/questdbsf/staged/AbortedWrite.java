package org.questdbsf.staged;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * An error which says that the user's table keeps its rows, or was not created. A caller that may
 * already have removed rows must reword the error, using {@link #reason}.
 */
final class AbortedWrite extends SfException {
  private static final long serialVersionUID = 1L;

  private final String reason;

  private AbortedWrite(
      ErrorCode code, String table, String outcome, String reason, Throwable cause) {
    super(code, "table '%s' %s: %s. Run the write again.".formatted(table, outcome, reason), cause);
    this.reason = reason;
  }

  static AbortedWrite unchanged(ErrorCode code, String table, String reason, Throwable cause) {
    return new AbortedWrite(code, table, "was not changed and keeps its rows", reason, cause);
  }

  static AbortedWrite notCreated(ErrorCode code, String table, String reason, Throwable cause) {
    return new AbortedWrite(code, table, "was not created", reason, cause);
  }

  /** Why the write has failed, without any claim about the table's rows. */
  String reason() {
    return reason;
  }
}
