package org.questdbsf.status;

import org.questdbsf.Stable;
import org.questdbsf.reject.SenderError;

/**
 * Receives a sender's errors, one at a time. It runs on an engine thread, never on the producer's
 * or the send loop's, so it may be slow and may close the sender. If the inbox overflows meanwhile,
 * the oldest errors are dropped and counted. Exceptions from the handler are logged.
 */
@FunctionalInterface
@Stable
public interface SenderErrorHandler {
  /** Called once for each error that was not dropped from the inbox. */
  void onError(SenderError error);
}
