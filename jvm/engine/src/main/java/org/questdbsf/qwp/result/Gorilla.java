package org.questdbsf.qwp.result;

import org.questdbsf.qwp.LittleEndian;

/**
 * Decodes delta-of-delta timestamps. Two plain values come first. After them, least significant bit
 * first, 0 repeats the delta, and 10, 110, 1110 and 1111 introduce 7, 9, 12 and 32 signed bits.
 */
final class Gorilla {
  private static final int[] WIDTHS = {0, 7, 9, 12, 32};
  private static final int LONGEST_PREFIX = 4;

  private Gorilla() {}

  static void read(ResultInput in, long[] values, int count) {
    for (int i = 0; i < Math.min(count, 2); i++) {
      values[i] = in.i64();
    }
    if (count <= 2) {
      return;
    }
    byte[] bytes = in.bytes();
    int start = in.at();
    long value = values[1];
    long delta = value - values[0];
    long bit = 0;
    for (int i = 2; i < count; i++) {
      long word = word(bytes, start + (int) (bit >>> 3)) >>> (bit & 7);
      if ((word & 1) == 0) {
        bit++;
      } else {
        int ones = Math.min(Long.numberOfTrailingZeros(~word), LONGEST_PREFIX);
        int prefix = Math.min(ones + 1, LONGEST_PREFIX);
        int width = WIDTHS[ones];
        delta += word << (Long.SIZE - prefix - width) >> (Long.SIZE - width);
        bit += prefix + width;
      }
      value += delta;
      values[i] = value;
    }
    in.take((bit + 7) >>> 3); // fails if the loop has read beyond the message
  }

  /** Eight bytes, with zeros for those beyond the end. */
  private static long word(byte[] bytes, int at) {
    if (at <= bytes.length - Long.BYTES) {
      return LittleEndian.getLong(bytes, at);
    }
    long word = 0;
    for (int i = bytes.length - 1; i >= at; i--) {
      word = word << Byte.SIZE | (bytes[i] & 0xFF);
    }
    return word;
  }
}
