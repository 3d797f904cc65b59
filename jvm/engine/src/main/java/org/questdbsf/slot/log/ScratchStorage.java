package org.questdbsf.slot.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.slot.io.ScratchFile;

/**
 * Stores segments in a {@link ScratchFile}, for a transaction that is too large for the heap. Their
 * space is freed only when the ring closes.
 */
final class ScratchStorage extends TransientStorage {
  private final Path folder;
  private final int segmentBytes;
  private ScratchFile file; // null until the first segment

  ScratchStorage(Path folder, int segmentBytes) {
    this.folder = folder;
    this.segmentBytes = segmentBytes;
  }

  @Override
  public Segment create() throws IOException {
    if (file == null) {
      file = new ScratchFile(folder);
    }
    return new Range(file.allocate(segmentBytes));
  }

  @Override
  public void remove(Segment segment) {}

  @Override
  void clear() {
    if (file != null) {
      file.close();
    }
  }

  private final class Range extends Segment {
    private final long start;

    Range(long start) {
      super("scratch-" + start, segmentBytes);
      this.start = start;
    }

    @Override
    void put(int at, ByteBuffer part) {
      try {
        file.write(
            start + at, part.array(), part.arrayOffset() + part.position(), part.remaining());
      } catch (IOException e) {
        throw failed(e);
      }
    }

    @Override
    void read(int at, byte[] dst, int off, int len) {
      try {
        file.read(start + at, dst, off, len);
      } catch (IOException e) {
        throw failed(e);
      }
    }

    private SfException failed(IOException e) {
      return new SfException(
          ErrorCode.DISK_FAILED, "Cannot use a temporary file in %s: %s.".formatted(folder, e), e);
    }
  }
}
