package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.file.Path;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Marks;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.Segment;
import org.questdbsf.slot.log.SegmentFormat;
import org.questdbsf.slot.log.SegmentStorage;
import org.questdbsf.slot.log.Symbols;

/** Stores segments as files in a slot directory. */
public final class DiskStorage implements SegmentStorage {
  private final Path directory;
  private final DiskIo io;
  private final Clock clock;
  private final int segmentBytes;
  private final SlotFiles files;
  private long nextGeneration;

  /**
   * The state of a slot's files after recovery.
   *
   * @param nextGeneration higher than that of any existing file. Generations are never reused, so a
   *     file that could not be deleted is not written to again
   */
  public record SlotFiles(SlotFormat format, SymbolFile symbols, long nextGeneration) {}

  public DiskStorage(
      Path directory, DiskIo io, Clock clock, RingSettings settings, SlotFiles files) {
    this.directory = directory;
    this.io = io;
    this.clock = clock;
    this.segmentBytes = (int) settings.segmentBytes();
    this.files = files;
    this.nextGeneration = files.nextGeneration();
    io.fence(); // the first call of a native function is slow
  }

  /**
   * Creates an empty segment file, and deletes it on failure. The header has base FSN 0; other
   * clients treat such a file as a spare while it has no frames.
   */
  @Override
  public Segment create() throws IOException {
    Path path = directory.resolve(SegmentFormat.fileName(nextGeneration++));
    DiskIo.Region region = null;
    try {
      io.create(path, segmentBytes);
      region = io.map(path, segmentBytes);
      SegmentFile segment = new SegmentFile(path, region, 0, io);
      segment.prefault();
      segment.begin(0, files.format().segmentFlags(), clock);
      return segment;
    } catch (IOException | RuntimeException | Error e) {
      if (region != null) {
        region.unmap();
      }
      DiskIo.cleanUp(e, () -> io.delete(path));
      throw e;
    }
  }

  /** The header goes first, so that a manifest never names a segment that does not exist. */
  @Override
  public void begin(Segment spare, long baseFsn, Clock now) {
    spare.begin(baseFsn, files.format().segmentFlags(), now);
    files.format().began(baseFsn);
  }

  @Override
  public void writeSymbols(Symbols symbols, boolean force) throws IOException {
    files.symbols().write(symbols, force);
  }

  @Override
  public void clearSymbols() throws IOException {
    files.symbols().clear();
  }

  @Override
  public void forceSegmentList() throws IOException {
    files.format().forceSegmentList();
  }

  @Override
  public void remove(Segment segment) throws IOException {
    SegmentFile file = (SegmentFile) segment;
    // Delete before unmapping: if the delete fails, the segment can still be read and forced.
    io.delete(file.path);
    file.unmap();
  }

  @Override
  public void force(Segment segment) throws IOException {
    ((SegmentFile) segment).region.force();
  }

  @Override
  public void forceNames() throws IOException {
    io.forceDirectory(directory);
  }

  @Override
  public void writeMarks(Marks marks, boolean force) throws IOException {
    files.format().writeMarks(marks, force);
  }

  @Override
  public boolean durable() {
    return true;
  }

  @Override
  public long usableBytes() throws IOException {
    return io.usableBytes(directory);
  }

  /** A segment backed by a fully allocated, mapped file. */
  public static final class SegmentFile extends Segment {
    private final Path path;
    private final DiskIo.Region region;
    private final DiskIo io;

    public SegmentFile(Path path, DiskIo.Region region, long baseFsn, DiskIo io) {
      super(path.getFileName().toString(), region.bytes(), baseFsn);
      this.path = path;
      this.region = region;
      this.io = io;
    }

    @Override
    protected void fence() {
      io.fence();
    }

    /** Unmaps the file. The segment must not be read or written afterwards. */
    public void unmap() {
      region.unmap();
    }
  }
}
