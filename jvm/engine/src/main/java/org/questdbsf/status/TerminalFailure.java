package org.questdbsf.status;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.SenderError;

/** Stops the send loop. Carries the error for the handler and creates the exception for callers. */
public final class TerminalFailure extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient SenderError error;
  private final ErrorCode code;

  public TerminalFailure(ErrorCode code, SenderError error, Throwable cause) {
    super(error.message(), cause);
    this.error = error;
    this.code = code;
  }

  public SenderError error() {
    return error;
  }

  /** Creates a new exception per caller, since a shared one would show another thread's stack. */
  public SfException toException(String sender) {
    // Category and policy describe a refusal; for other failures the code is clearer.
    String what = error.status() < 0 ? error.message() : error.describe();
    return new SfException(code, "sender '" + sender + "' stopped: " + what, this);
  }
}
