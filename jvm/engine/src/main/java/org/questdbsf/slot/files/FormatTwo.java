package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.file.Path;
import org.questdbsf.slot.io.DiskFullException;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Marks;
import org.questdbsf.slot.log.SegmentFormat;

/** Format 2: flagged segments, a manifest, and a watermark of two records. */
final class FormatTwo implements SlotFormat {
  private final Path directory;
  private final DiskIo io;
  private final Path watermark;
  private final SlotWitness witness;
  private final SlotManifest manifest;

  private RecordPair.Entry acked; // the watermark's newer record
  private boolean ackedForced;

  FormatTwo(Path directory, DiskIo io) {
    this.directory = directory;
    this.io = io;
    this.watermark = directory.resolve(AckWatermark.FILE);
    this.witness = new SlotWitness(directory, io);
    this.manifest = new SlotManifest(directory, io);
  }

  @Override
  public int number() {
    return 2;
  }

  @Override
  public int segmentFlags() {
    return SegmentFormat.FLAG_MANIFEST;
  }

  /** The manifest comes last, because it says that the witness belongs to these segments. */
  @Override
  public void start(Marks marks, long activeBase) throws IOException {
    acked = RecordPair.create(watermark, AckWatermark.record(1, marks.acked()), io);
    ackedForced = true;
    witness.write(marks, true); // also forces the watermark's name
    manifest.create(marks.head(), activeBase);
    io.forceDirectory(directory);
  }

  @Override
  public void began(long baseFsn) {
    manifest.setActive(baseFsn);
  }

  @Override
  public void forceSegmentList() throws IOException {
    manifest.force();
  }

  @Override
  public void writeMarks(Marks marks, boolean force) throws IOException {
    writeWatermark(marks.acked(), force);
    witness.write(marks, force);
    if (force) {
      manifest.setHead(marks.head());
      manifest.force();
    }
  }

  private void writeWatermark(long fsn, boolean force) throws IOException {
    try {
      if (fsn != acked.first()) {
        RecordPair.Entry next = AckWatermark.record(acked.generation() + 1, fsn);
        ackedForced = false;
        io.write(watermark, next.offset(), next.encode());
        acked = next;
      }
      if (force && !ackedForced) {
        io.force(watermark);
        ackedForced = true;
      }
    } catch (IOException e) {
      throw DiskFullException.naming(AckWatermark.FILE, e);
    }
  }

  @Override
  public void close() {
    manifest.close();
  }
}
