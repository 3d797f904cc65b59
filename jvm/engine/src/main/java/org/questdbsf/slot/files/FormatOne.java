package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.file.Path;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Marks;

/** Format 1: a watermark of 16 bytes, and no list of segments. */
final class FormatOne implements SlotFormat {
  private final MarkFile watermark;
  private final SlotWitness witness;

  FormatOne(Path directory, DiskIo io) {
    this.watermark = new MarkFile(directory, AckWatermark.FILE, io);
    this.witness = new SlotWitness(directory, io);
  }

  @Override
  public int number() {
    return 1;
  }

  @Override
  public int segmentFlags() {
    return 0;
  }

  @Override
  public void start(Marks marks, long activeBase) throws IOException {
    writeMarks(marks, true);
  }

  @Override
  public void began(long baseFsn) {}

  @Override
  public void forceSegmentList() {}

  /** Writes the watermark, then the witness. Recovery relies on this order. */
  @Override
  public void writeMarks(Marks marks, boolean force) throws IOException {
    watermark.write(AckWatermark.plain(marks.acked()), force);
    witness.write(marks, force);
  }

  @Override
  public void close() {}
}
