package org.questdbsf.exact;

import org.questdbsf.error.SfException;

/** Files by which a stream asks its user whether to send rows that may be stored already. */
public interface Alerts {
  /** What the user has done with an alert. */
  enum Choice {
    NOT_RAISED,
    PENDING,
    SEND,
    SKIP
  }

  Choice choice(String name);

  /** Writes the alert, and returns the error that stops the stream. */
  SfException raise(String name, String problem, boolean offersSkip);

  /** Forgets an alert whose write has ended. */
  void clear(String name);
}
