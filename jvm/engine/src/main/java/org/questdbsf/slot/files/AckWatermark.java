package org.questdbsf.slot.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.questdbsf.slot.io.DiskIo;

/**
 * The file {@code .ack-watermark}: the highest acknowledged FSN, so that a restart does not resend
 * the acknowledged frames of the oldest segment (docs/internals/slot-format.md, "Watermark and
 * witness").
 *
 * <pre>
 *  0  u32  magic 0x31574B41 "AKW1"     4  u32  reserved, 0     8  i64  FSN, -1 or more
 * </pre>
 *
 * <p>Not thread-safe: the keeper is the only writer.
 */
public final class AckWatermark {
  public static final String FILE = ".ack-watermark";
  static final int BYTES = 16;
  private static final int MAGIC = 0x31574B41;
  private static final int FSN_OFFSET = 8;

  private final MarkFile file;

  /**
   * @param exists whether a valid file already exists
   */
  public AckWatermark(Path directory, DiskIo io, boolean exists) {
    this.file = new MarkFile(directory, FILE, io, exists);
  }

  /**
   * Reads the FSN; empty if the file is invalid. The 8192-byte layout of other clients is not
   * supported. It is not needed, because such a slot has a manifest and is never opened.
   */
  public static OptionalLong read(Path directory, DiskIo io) throws IOException {
    ByteBuffer b = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);
    try (DiskIo.Reader reader = io.open(directory.resolve(FILE))) {
      if (reader.size() != BYTES || reader.read(b, 0) != BYTES) {
        return OptionalLong.empty();
      }
    }
    long fsn = b.getLong(FSN_OFFSET);
    return b.getInt(0) == MAGIC && b.getInt(4) == 0 && fsn >= -1
        ? OptionalLong.of(fsn)
        : OptionalLong.empty();
  }

  /** Writes an FSN and optionally forces the file and its directory entry. */
  public void write(long fsn, boolean force) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);
    bytes.putInt(0, MAGIC).putLong(FSN_OFFSET, fsn);
    file.write(bytes.array(), force);
  }
}
