package org.questdbsf.deliver.core;

import org.questdbsf.reject.SenderError;
import org.questdbsf.status.TerminalFailure;

/**
 * Rows that are dropped as soon as their dead letters are on stable storage. Throwing it suspends
 * the machine's work, which {@link #saved} or {@link #failed} takes up again.
 */
abstract class Letters extends Exception {
  private static final long serialVersionUID = 1L;

  final transient Action.SaveLetters action;

  Letters(Action.SaveLetters action) {
    super(null, null, false, false); // no stack trace
    this.action = action;
  }

  /** Drops the rows. Their connection goes on unless this throws. */
  abstract void saved(String keptIn) throws Disconnect;

  /** Keeps the rows. Their connection goes on unless this throws. */
  abstract void failed(Exception cause) throws Disconnect, TerminalFailure;

  /** The message of an error whose rows stay, because their letter could not be written. */
  static String notDropped(SenderError error, Exception cause) {
    return error.message() + "; not dropped, because the dead letter write failed: " + cause;
  }
}
