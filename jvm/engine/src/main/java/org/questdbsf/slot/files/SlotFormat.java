package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.file.Path;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Marks;

/**
 * Writes the files that record a ring's progress. The slot formats differ in these files, and in
 * the order of the writes (docs/internals/slot-format.md, "Formats"). One thread at a time, except
 * for {@link #began}.
 */
public interface SlotFormat {
  /** Returns the writer of a format, 1 or 2. It touches no file before {@link #start}. */
  static SlotFormat of(int number, Path directory, DiskIo io) {
    return number == 1 ? new FormatOne(directory, io) : new FormatTwo(directory, io);
  }

  /** The value of {@code sf_format} that stands for this format. */
  int number();

  /** The flags in the header of a new segment. */
  int segmentFlags();

  /**
   * Writes and forces the files, before a segment is deleted or a frame is appended. May be
   * repeated.
   *
   * @param activeBase the base FSN of the newest segment, or 0 if there is none
   */
  void start(Marks marks, long activeBase) throws IOException;

  /** Records a new segment, before its first frame. Producer's thread; waits for no disk. */
  void began(long baseFsn);

  /** Forces what {@link #began} recorded. The segments must be forced first. */
  void forceSegmentList() throws IOException;

  /** Stores the marks. They must be forced before a segment that they release is deleted. */
  void writeMarks(Marks marks, boolean force) throws IOException;

  /** Releases what {@link #start} has mapped. */
  void close();
}
