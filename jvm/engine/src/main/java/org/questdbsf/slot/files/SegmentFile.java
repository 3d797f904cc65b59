package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.file.Path;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.slot.log.Segment;

/** A segment backed by a fully allocated, mapped file. */
public final class SegmentFile extends Segment {
  private final Path path;
  private final DiskIo.Region region;

  private SegmentFile(Path path, DiskIo.Region region, long baseFsn) {
    super(path.getFileName().toString(), region.bytes(), baseFsn);
    this.path = path;
    this.region = region;
  }

  /**
   * Creates an empty segment file, and deletes it on failure. The header has base FSN 0; other
   * clients treat such a file as a spare while it has no frames.
   */
  static SegmentFile create(Path path, int bytes, DiskIo io, Clock clock) throws IOException {
    DiskIo.Region region = null;
    try {
      io.create(path, bytes);
      region = io.map(path, bytes);
      SegmentFile made = new SegmentFile(path, region, 0);
      made.touch();
      made.begin(0, clock);
      return made;
    } catch (IOException | RuntimeException | Error e) {
      if (region != null) {
        region.unmap();
      }
      try {
        io.delete(path);
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
      }
      throw e;
    }
  }

  /** Maps a recovered segment file. */
  public static SegmentFile map(Path path, int bytes, long baseFsn, DiskIo io) throws IOException {
    return new SegmentFile(path, io.map(path, bytes), baseFsn);
  }

  void force() throws IOException {
    region.force();
  }

  /** Unmaps the file. The segment must not be read or written afterwards. */
  public void unmap() {
    region.unmap();
  }

  Path path() {
    return path;
  }
}
