package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.file.Path;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Marks;
import org.questdbsf.slot.log.Segment;
import org.questdbsf.slot.log.SegmentFormat;
import org.questdbsf.slot.log.SegmentStorage;

/** Stores segments as files in a slot directory. */
public final class DiskStorage implements SegmentStorage {
  private final Path directory;
  private final DiskIo io;
  private final Clock clock;
  private final int segmentBytes;
  private final AckWatermark watermark;
  private final SlotWitness witness;
  private long nextGeneration;

  /**
   * @param nextGeneration higher than that of any existing file. Generations are never reused, so a
   *     file that could not be deleted is not written to again
   */
  public DiskStorage(
      Path directory,
      DiskIo io,
      Clock clock,
      int segmentBytes,
      AckWatermark watermark,
      SlotWitness witness,
      long nextGeneration) {
    this.directory = directory;
    this.io = io;
    this.clock = clock;
    this.segmentBytes = segmentBytes;
    this.watermark = watermark;
    this.witness = witness;
    this.nextGeneration = nextGeneration;
    io.fence(); // the first call of a native function is slow
  }

  @Override
  public Segment create() throws IOException {
    Path path = directory.resolve(SegmentFormat.fileName(nextGeneration++));
    return SegmentFile.create(path, segmentBytes, io, clock);
  }

  @Override
  public void remove(Segment segment) throws IOException {
    SegmentFile file = (SegmentFile) segment;
    // Delete before unmapping: if the delete fails, the segment can still be read and forced.
    io.delete(file.path());
    file.unmap();
  }

  @Override
  public void force(Segment segment) throws IOException {
    ((SegmentFile) segment).force();
  }

  @Override
  public void forceNames() throws IOException {
    io.forceDirectory(directory);
  }

  @Override
  public void writeMarks(Marks marks, boolean force) throws IOException {
    watermark.write(marks.acked(), force);
    witness.write(marks, force);
  }

  @Override
  public void fence() {
    io.fence();
  }

  @Override
  public boolean durable() {
    return true;
  }

  @Override
  public long usableBytes() throws IOException {
    return io.usableBytes(directory);
  }
}
