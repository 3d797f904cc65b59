package org.questdbsf.staged.ending;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** The error of a staged write, with what is known of the table and the advice for that. */
public final class StagedFailure extends SfException {
  private static final long serialVersionUID = 1L;

  private final TargetState state;
  private final String advice;
  private final boolean isRejection;

  StagedFailure(
      ErrorCode code,
      String message,
      Throwable cause,
      TargetState state,
      String advice,
      boolean isRejection) {
    super(code, message, cause);
    this.state = state;
    this.advice = advice;
    this.isRejection = isRejection;
  }

  public TargetState state() {
    return state;
  }

  /** Whether the write cannot run on the table as it is, and has changed nothing. */
  public boolean isRejection() {
    return isRejection;
  }

  /** What to do, including whether to repeat the write. It takes the place of the code's advice. */
  public String advice() {
    return advice;
  }
}
