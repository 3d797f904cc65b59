package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Varint;

/**
 * A growing byte array that a message is written into; keeps its capacity. Long values stay in
 * their columns and leave gaps here, so read a message with {@link #parts} or after {@link
 * #fillGaps}.
 */
final class WireBuffer {
  private static final int MAX_BYTES = Integer.MAX_VALUE - 8;

  /** Fewer bytes are cheaper to copy than to keep track of. */
  private static final int MIN_GAP_BYTES = 8 << 10;

  /** A range of the message whose bytes are in another array. */
  private record Gap(int at, byte[] source, int off, int len) {}

  private final List<Gap> gaps = new ArrayList<>(); // in ascending order
  private byte[] bytes;
  private int length;

  WireBuffer(int initialBytes) {
    bytes = new byte[initialBytes];
  }

  byte[] array() {
    return bytes;
  }

  int length() {
    return length;
  }

  /** Reserves {@code count} bytes, adds them to the length and returns their offset. */
  int claim(long count) {
    long end = length + count;
    if (end > bytes.length) {
      bytes = grow(bytes, end, "message");
    }
    int at = length;
    length = (int) end;
    return at;
  }

  void clear() {
    length = 0;
    gaps.clear();
  }

  /** Truncates the buffer at {@code end}, releasing unused claimed bytes. */
  void truncate(int end) {
    length = end;
  }

  /** Returns a copy of the array with space for at least {@code needed} bytes. */
  static byte[] grow(byte[] array, long needed, String what) {
    if (needed > MAX_BYTES) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          "a %s of %s bytes is too large; publish fewer rows at a time".formatted(what, needed));
    }
    return Arrays.copyOf(array, (int) Math.min(MAX_BYTES, Math.max(needed, array.length * 2L)));
  }

  void putByte(int value) {
    int at = claim(1);
    bytes[at] = (byte) value;
  }

  void putVarint(long value) {
    int at = claim(Varint.size(value));
    Varint.put(bytes, at, value);
  }

  void putBytes(byte[] source, int off, int len) {
    int at = claim(len);
    System.arraycopy(source, off, bytes, at, len);
  }

  /** Adds bytes that the caller leaves unchanged until the message has been read. */
  void referTo(byte[] source, int off, int len) {
    if (len < MIN_GAP_BYTES) {
      putBytes(source, off, len);
    } else {
      gaps.add(new Gap(claim(len), source, off, len));
    }
  }

  /** Makes {@link #array} hold the whole message. */
  void fillGaps() {
    for (Gap gap : gaps) {
      System.arraycopy(gap.source, gap.off, bytes, gap.at, gap.len);
    }
    gaps.clear();
  }

  /** Returns views that make up the message, once. The buffer then refers to no other array. */
  List<ByteBuffer> parts() {
    List<ByteBuffer> parts = new ArrayList<>();
    int from = 0;
    for (Gap gap : gaps) {
      parts.add(ByteBuffer.wrap(bytes, from, gap.at - from));
      parts.add(ByteBuffer.wrap(gap.source, gap.off, gap.len));
      from = gap.at + gap.len;
    }
    parts.add(ByteBuffer.wrap(bytes, from, length - from));
    clear();
    return parts;
  }

  /** The number of bytes that {@link #putString} writes. */
  static int stringBytes(byte[] utf8) {
    return Varint.size(utf8.length) + utf8.length;
  }

  /** Writes a varint byte length followed by the bytes. */
  void putString(byte[] utf8) {
    putVarint(utf8.length);
    putBytes(utf8, 0, utf8.length);
  }
}
