package org.questdbsf.spark.report;

import java.io.Serializable;

/**
 * A lane's progress at the time of a report.
 *
 * @param slot directory of the slot, or the lane's name in memory
 * @param incarnation distinguishes successive lanes on the same slot
 * @param publishedFsn newest frame in the ring, −1 for none
 * @param ackedFsn newest acknowledged frame, −1 for none
 * @param unackedBytes bytes of the frames that wait for acknowledgement
 * @param oldestUnackedMillis age of the oldest unacknowledged frame, 0 for none
 */
public record LaneReport(
    String slot,
    long incarnation,
    long publishedFsn,
    long ackedFsn,
    long unackedBytes,
    long oldestUnackedMillis)
    implements Serializable {

  /** Frames that wait for acknowledgement. */
  public long unackedFrames() {
    return publishedFsn - ackedFsn;
  }
}
