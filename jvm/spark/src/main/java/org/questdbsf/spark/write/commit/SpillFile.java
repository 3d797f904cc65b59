package org.questdbsf.spark.write.commit;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.slot.io.ScratchFile;
import org.questdbsf.spark.write.lane.HeldFrame;
import org.questdbsf.spark.write.lane.Spill;

/**
 * The driver's end of a write's {@link Spill}. It also has the frames of attempts that do not
 * count, to which no accepted result points. Thread-safe.
 */
final class SpillFile implements AutoCloseable {
  /** Spark needs this disk too. */
  private static final long LEAST_FREE_BYTES = 1L << 30;

  private final Path folder;
  private final long mostRows;
  private volatile ScratchFile file; // null before the first frame
  private volatile String refusal; // null while it takes frames
  private boolean isClosed;
  private long rows;
  private long bytes;

  SpillFile(Path folder, long mostRows) {
    this.folder = folder;
    this.mostRows = mostRows;
  }

  /** As {@link Spill#put}. */
  synchronized long put(byte[] frame) {
    if (isClosed) {
      return Spill.ENDED;
    }
    rows += FramePeek.at(frame, 0, frame.length).rows();
    bytes += frame.length;
    try {
      if (refusal == null && rows > mostRows) {
        refusal = "it has over %s rows".formatted(mostRows);
      } else if (refusal == null && freeBytes() < LEAST_FREE_BYTES + bytes) { // for their groups
        refusal = "the driver's folder %s is nearly full".formatted(folder);
      } else if (refusal == null) {
        file = file != null ? file : new ScratchFile(folder);
        long position = file.allocate(frame.length);
        file.write(position, frame, 0, frame.length);
        return position;
      }
    } catch (IOException e) {
      refusal = "the driver cannot write to %s: %s".formatted(folder, e);
    }
    return Spill.REFUSED;
  }

  /** How many rows it was offered. */
  synchronized long rows() {
    return rows;
  }

  private long freeBytes() {
    return folder.toFile().getUsableSpace();
  }

  /** Why it takes no more frames. */
  Optional<String> refusal() {
    return Optional.ofNullable(refusal);
  }

  /** Indexes a frame, which it reads first if the frame is here. */
  StoredFrame open(HeldFrame frame) {
    if (!frame.isSpilled()) {
      return StoredFrame.selfContained(frame.bytes());
    }
    byte[] read = new byte[frame.size().bytes()];
    try {
      file.read(frame.position(), read, 0, read.length);
    } catch (IOException e) {
      throw new SfException(
          ErrorCode.DISK_FAILED,
          "The driver cannot read its temporary file in %s: %s. Check that disk."
              .formatted(folder, e),
          e);
    }
    return StoredFrame.selfContained(read);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    if (file != null) {
      file.close();
    }
  }
}
