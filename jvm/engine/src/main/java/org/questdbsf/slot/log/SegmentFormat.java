package org.questdbsf.slot.log;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.regex.Pattern;

/**
 * Layout of a segment file ({@code sf-<gen>.sfa}) (docs/internals/slot-format.md, "Segments"). All
 * integers are little-endian.
 *
 * <pre>
 * header, 24 bytes                        frame, tightly packed from offset 24
 *  0  u32  magic 0x31304653 "SF01"         0  u32  CRC-32C of (payload length || payload)
 *  4  u8   version 1                       4  i32  payload length, 1 or more
 *  5  u8   flags                           8       payload: one QWP message
 *  6  u16  reserved, 0
 *  8  i64  base FSN: that of the first frame, 0 or more
 * 16  i64  created, microseconds since 1970 (informational)
 * </pre>
 *
 * <p>The file has its full size from the start; unused bytes are zero. No frame has length 0, so
 * eight zero bytes mark the end of the frames.
 */
public final class SegmentFormat {
  public static final int MAGIC = 0x31304653;
  public static final int VERSION = 1;

  /** The slot has format 2: without its manifest, segments may be missing unnoticed. */
  public static final int FLAG_MANIFEST = 1;

  public static final int HEADER_BYTES = 24;
  public static final int FRAME_HEADER_BYTES = 8;

  /** A segment is this much larger than the largest payload it can hold. */
  static final int OVERHEAD_BYTES = HEADER_BYTES + FRAME_HEADER_BYTES;

  public static final int VERSION_OFFSET = 4;
  public static final int FLAGS_OFFSET = 5;
  public static final int RESERVED_OFFSET = 6;
  public static final int BASE_FSN_OFFSET = 8;

  /** "QWP1", the first four bytes of every payload. */
  public static final int MESSAGE_MAGIC = 0x31505751;

  public static final String SUFFIX = ".sfa";

  private static final Pattern NAME = Pattern.compile("sf-([0-9a-f]{16})\\.sfa");

  private SegmentFormat() {}

  /** The file name of a generation. */
  public static String fileName(long generation) {
    return String.format("sf-%016x%s", generation, SUFFIX);
  }

  /** The generation in a file name, −1 when the name has none. */
  public static long generation(String fileName) {
    var m = NAME.matcher(fileName);
    return m.matches() ? Long.parseUnsignedLong(m.group(1), 16) : -1;
  }

  /** A segment's header. */
  public static byte[] header(long baseFsn, int flags, long createdMicros) {
    return ByteBuffer.allocate(HEADER_BYTES)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putInt(MAGIC)
        .put((byte) VERSION)
        .put((byte) flags)
        .putShort((short) 0)
        .putLong(baseFsn)
        .putLong(createdMicros)
        .array();
  }
}
