package org.questdbsf.qwp.encode;

import java.util.Arrays;
import org.questdbsf.qwp.LittleEndian;

/**
 * Turns the arrays of doubles in packed rows into wire format. Producer thread only.
 *
 * <p>A packed array is a word with its length, followed by null bits and one word for each element,
 * as in a {@linkplain PackedColumns packed row}. The offset of a nested array counts from the start
 * of its parent.
 */
final class PackedArrays {
  /** The result for an array that needs a decision. */
  static final int NOT_PLAIN = -1;

  private static final long NAN = Double.doubleToRawLongBits(Double.NaN);

  private final int[] shape;

  PackedArrays(int dimensions) {
    shape = new int[dimensions];
  }

  /** The size of the number of dimensions and their lengths. */
  int headerBytes() {
    return 1 + Integer.BYTES * shape.length;
  }

  /** Copies one array, and returns its end in {@code target}, or {@link #NOT_PLAIN}. */
  int copy(byte[] source, int from, int bytes, byte[] target, int at) {
    Arrays.fill(shape, -1);
    int end = copyLevel(0, source, from, bytes, target, at + headerBytes());
    target[at] = (byte) shape.length;
    for (int i = 0; i < shape.length; i++) {
      // The dimensions below an empty array are still -1.
      LittleEndian.putInt(target, at + 1 + Integer.BYTES * i, Math.max(0, shape[i]));
    }
    return end;
  }

  private int copyLevel(int level, byte[] source, int from, int bytes, byte[] target, int at) {
    int length = LittleEndian.getInt(source, from);
    if (shape[level] >= 0 && shape[level] != length) {
      return NOT_PLAIN;
    }
    shape[level] = length;
    int nulls = from + Long.BYTES;
    int words = nulls + (length + 63 >> 6 << 3);
    if (level == shape.length - 1) {
      return words + 8L * length == from + bytes
          ? copyElements(source, nulls, words, length, target, at)
          : NOT_PLAIN;
    }
    int end = at;
    for (int i = 0; i < length && end != NOT_PLAIN; i++) {
      if ((source[nulls + (i >> 3)] >> (i & 7) & 1) != 0) {
        return NOT_PLAIN;
      }
      long cell = LittleEndian.getLong(source, words + (i << 3));
      end = copyLevel(level + 1, source, from + (int) (cell >>> 32), (int) cell, target, end);
    }
    return end;
  }

  private static int copyElements(
      byte[] source, int nulls, int words, int length, byte[] target, int at) {
    for (int i = 0; i < length; i++) {
      if (ReservedValues.isInfinite(LittleEndian.getLong(source, words + (i << 3)))) {
        return NOT_PLAIN;
      }
    }
    System.arraycopy(source, words, target, at, length << 3);
    for (int first = 0; first < length; first += 64) {
      long bits =
          NullMap.lowest(LittleEndian.getLong(source, nulls + (first >> 3)), length - first);
      for (; bits != 0; bits &= bits - 1) {
        LittleEndian.putLong(target, at + (first + Long.numberOfTrailingZeros(bits) << 3), NAN);
      }
    }
    return at + (length << 3);
  }
}
