package org.questdbsf.status;

import org.questdbsf.Stable;

/**
 * Follows the slots that a sender adopts. It gets one event at a time, on a thread of its own, so
 * it may be slow and may close the sender. It must not wait for the drainers, because that wait
 * includes the listener. Its exceptions are logged.
 */
@FunctionalInterface
@Stable
public interface DrainerListener {
  /** Called for each event, except for progress that is made while the listener is busy. */
  void onEvent(DrainerEvent event);
}
