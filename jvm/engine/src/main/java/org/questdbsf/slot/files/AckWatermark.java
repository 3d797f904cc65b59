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
 * witness"). In format 2 it is a {@link RecordPair}; in format 1:
 *
 * <pre>
 *  0  u32  magic 0x31574B41 "AKW1"     4  u32  reserved, 0     8  i64  FSN, -1 or more
 * </pre>
 */
public final class AckWatermark {
  public static final String FILE = ".ack-watermark";

  static final int BYTES = 16;

  private static final int MAGIC = 0x31574B41;
  private static final int FSN_OFFSET = 8;

  private AckWatermark() {}

  /** Reads the FSN from either layout; empty if the file is invalid. */
  public static OptionalLong read(Path directory, DiskIo io) throws IOException {
    byte[] bytes = io.readHead(directory.resolve(FILE), RecordPair.FILE_BYTES + 1);
    if (bytes.length != BYTES) {
      return RecordPair.newest(bytes, MAGIC, record -> record.first() >= -1).stream()
          .mapToLong(RecordPair.Entry::first)
          .findAny();
    }
    ByteBuffer b = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    long fsn = b.getLong(FSN_OFFSET);
    return b.getInt(0) == MAGIC && b.getInt(4) == 0 && fsn >= -1
        ? OptionalLong.of(fsn)
        : OptionalLong.empty();
  }

  /** The file in format 1. */
  static byte[] plain(long fsn) {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);
    return bytes.putInt(0, MAGIC).putLong(FSN_OFFSET, fsn).array();
  }

  /** A record of the file in format 2. */
  static RecordPair.Entry record(long generation, long fsn) {
    return new RecordPair.Entry(MAGIC, generation, fsn, 0);
  }
}
