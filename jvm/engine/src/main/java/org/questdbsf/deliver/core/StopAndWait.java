package org.questdbsf.deliver.core;

import org.questdbsf.replay.ReplayPlan;

/**
 * Identifies the frame that a server refuses, by sending one unit at a time until the suspected
 * frame is released. A unit is a frame, or a whole deferred group, because the server acknowledges
 * only a group's last frame.
 */
final class StopAndWait {
  private static final long NONE = -1;

  private final ReplayPlan plan;
  private long suspect = NONE;

  StopAndWait(ReplayPlan plan) {
    this.plan = plan;
  }

  /** Sends one unit at a time until all frames through the suspect's unit are released. */
  void upTo(long lastFsn) {
    suspect = Math.max(suspect, lastFsn);
  }

  /** Records that all frames through {@code fsn} were accepted or dropped. */
  void released(long fsn) {
    if (fsn >= suspect) {
      suspect = NONE;
    }
  }

  /**
   * Whether a frame may be sent now.
   *
   * @param fsn the next frame
   * @param okFsn the last frame covered by an OK on this connection
   * @param ackedFsn the last frame that need not be sent again
   */
  boolean maySend(long fsn, long okFsn, long ackedFsn) {
    if (suspect == NONE) {
      return true;
    }
    ReplayPlan.Unit unit = plan.unitOf(fsn);
    if (fsn > unit.first()) {
      return true;
    }
    // In durable mode an OK is not enough: the suspect waits until earlier frames are durable.
    return unit.contains(suspect) ? ackedFsn >= fsn - 1 : okFsn >= fsn - 1;
  }
}
