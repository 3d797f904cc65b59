package org.questdbsf.slot.recovery;

import java.util.List;

/**
 * The findings of a slot's recovery. A refused slot has no report; the exception gives the reason.
 *
 * @param tail whether the last write was cut off
 * @param baseFsn FSN of the oldest frame, −1 when the slot holds none
 * @param publishedFsn FSN of the newest frame, −1 if none was ever published
 * @param ackedFsn highest acknowledged FSN, −1 when there is none
 * @param frames frames found, acknowledged ones in the same segments included
 * @param tornBytes bytes after the last valid frame, or 0 if they are all zero
 * @param missing frames missing from the opened slot; their delivery is unknown
 * @param notes one clause for each thing that recovery discarded or corrected
 */
public record RecoveryReport(
    Tail tail,
    long baseFsn,
    long publishedFsn,
    long ackedFsn,
    long frames,
    long tornBytes,
    List<Missing> missing,
    List<String> notes) {

  /** How the slot's last write ended. */
  public enum Tail {
    /** All frames are complete. */
    CLEAN,
    /** The last write was cut off: the frames before it are kept. */
    TORN
  }

  /**
   * A range of missing frames.
   *
   * @param why a human-readable clause
   */
  public record Missing(long fromFsn, long toFsn, String why) {
    @Override
    public String toString() {
      return "frames " + fromFsn + " to " + toFsn + " " + why;
    }
  }
}
