package org.questdbsf.slot.log;

import java.io.IOException;
import org.questdbsf.runtime.Clock;

/**
 * Stores a ring's segments. All methods except {@link #begin} are called by one thread at a time:
 * the keeper's, and finally the one that closes the slot.
 */
public interface SegmentStorage {
  /** Creates an empty segment. */
  Segment create() throws IOException;

  /** Makes a spare the newest segment. Called by the producer; does not wait for the disk. */
  void begin(Segment spare, long baseFsn, Clock clock);

  /** Stores the symbols that are not stored yet. Call it before marks release their frames. */
  void writeSymbols(Symbols symbols, boolean force) throws IOException;

  /** Durably forgets all symbols. No frame may be left. */
  void clearSymbols() throws IOException;

  /** Forces the record of which segments there are. The segments must be forced first. */
  void forceSegmentList() throws IOException;

  /**
   * Deletes a segment that is no longer read. Callers delete the oldest first and stop at the first
   * failure.
   */
  void remove(Segment segment) throws IOException;

  /** Forces a segment's bytes. */
  void force(Segment segment) throws IOException;

  /** Forces the directory entries of all segments created or removed so far. */
  void forceNames() throws IOException;

  /** Stores the ring's marks. They must be forced before a segment that they release is deleted. */
  void writeMarks(Marks marks, boolean force) throws IOException;

  /** Whether segments outlive the process. */
  boolean durable();

  /** Free bytes on the file system, or {@link Long#MAX_VALUE} if there is no limit. */
  long usableBytes() throws IOException;
}
