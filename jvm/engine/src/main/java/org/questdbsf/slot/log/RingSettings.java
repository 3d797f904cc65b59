package org.questdbsf.slot.log;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * The settings of a ring.
 *
 * @param segmentBytes size of each new segment, {@value #MIN_SEGMENT_BYTES} to {@value
 *     #MAX_SEGMENT_BYTES}; recovered segments keep the size they have
 * @param durability when frames are forced; a memory ring ignores it
 * @param syncIntervalMillis interval between forces with {@link Durability#PERIODIC}, above 0
 * @param minFreeBytes free space that a new segment file must leave on the file system, 0 or more
 * @param format the format of a slot that starts empty, 1 or 2
 */
public record RingSettings(
    long segmentBytes,
    Durability durability,
    long syncIntervalMillis,
    long minFreeBytes,
    int format) {

  /** When frames of a disk ring are forced to stable storage (option {@code sf_durability}). */
  public enum Durability {
    /** Never: frames survive a process crash, but not a host crash. */
    MEMORY,
    /** By the keeper, every {@code sf_sync_interval_millis}. */
    PERIODIC,
    /** Whenever the producer calls {@link SegmentRing#force()}. */
    FLUSH
  }

  /** The smallest segment: a page, so that header and one useful frame fit. */
  public static final int MIN_SEGMENT_BYTES = 4096;

  /** The largest segment: offsets inside a segment are ints. */
  public static final int MAX_SEGMENT_BYTES = 1 << 30;

  /**
   * @throws SfException {@link ErrorCode#CONFIG_INVALID_VALUE} for a value out of range
   */
  public RingSettings {
    if (segmentBytes < MIN_SEGMENT_BYTES || segmentBytes > MAX_SEGMENT_BYTES) {
      String valid = "a size from " + MIN_SEGMENT_BYTES + " to " + MAX_SEGMENT_BYTES;
      throw outOfRange("sf_max_segment_bytes", segmentBytes, valid);
    }
    if (syncIntervalMillis <= 0) {
      throw outOfRange("sf_sync_interval_millis", syncIntervalMillis, "1 or more");
    }
    if (minFreeBytes < 0) {
      throw outOfRange("sf_min_free_bytes", minFreeBytes, "0 or more");
    }
  }

  static SfException outOfRange(String key, long value, String valid) {
    return new SfException(
        ErrorCode.CONFIG_INVALID_VALUE, key + "=" + value + " is out of range; use " + valid);
  }
}
