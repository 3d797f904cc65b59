package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A run of rows in the caller's columnar memory: start, length and nulls. Uses Arrow's validity
 * bitmap: one bit per row, lowest bit first, set if the row has a value.
 *
 * @param validity the bitmap, or null if every row has a value
 * @param from index of the first row in the bitmap, and in the buffers of values
 * @param rows number of rows
 * @param firstNumber the first row's number in error messages
 */
public record SourceRows(ByteBuffer validity, int from, int rows, long firstNumber) {
  /** Throws IndexOutOfBoundsException if the bitmap is too short. */
  public SourceRows {
    validity = validity == null ? null : littleEndian(validity);
    if (from < 0 || rows < 0) {
      throw new IndexOutOfBoundsException(rows + " rows from " + from);
    }
    if (validity != null && validity.limit() < (from + (long) rows + 7) >> 3) {
      throw new IndexOutOfBoundsException(
          "a bitmap of " + validity.limit() + " bytes for the rows " + from + ".." + (from + rows));
    }
  }

  /** Returns a view in Arrow's byte order. Sources are read from index 0 to their limit. */
  static ByteBuffer littleEndian(ByteBuffer buffer) {
    return buffer.duplicate().order(ByteOrder.LITTLE_ENDIAN);
  }

  /** Returns the rows [at, at + count), relative to the first row. */
  public SourceRows part(int at, int count) {
    return new SourceRows(validity, from + at, count, firstNumber + at);
  }

  /** Returns a run with the same length and row numbers, for another column's buffers. */
  public SourceRows of(ByteBuffer otherValidity, int otherFrom) {
    return new SourceRows(otherValidity, otherFrom, rows, firstNumber);
  }

  /** A row's number in error messages. */
  long number(int row) {
    return firstNumber + row;
  }

  /** The first null row, or −1. */
  public int firstNull() {
    for (int row = 0; row < rows && validity != null; row += 64) {
      long bits = nulls(row);
      if (bits != 0) {
        return row + Long.numberOfTrailingZeros(bits);
      }
    }
    return -1;
  }

  boolean hasNulls() {
    return firstNull() >= 0;
  }

  public boolean isNull(int row) {
    int bit = from + row;
    return validity != null && (validity.get(bit >> 3) >>> (bit & 7) & 1) == 0;
  }

  /** Returns a null mask for 64 rows starting at {@code row}. Bits past the last row are zero. */
  long nulls(int row) {
    if (validity == null) {
      return 0;
    }
    int bit = from + row;
    int at = bit >> 3;
    int shift = bit & 7;
    long values;
    if (validity.limit() - at > 8) {
      values = validity.getLong(at) >>> shift;
      if (shift > 0) {
        values |= (long) validity.get(at + 8) << 64 - shift;
      }
    } else {
      values = 0;
      for (int i = 0; at + i < validity.limit(); i++) {
        values |= (validity.get(at + i) & 0xFFL) << (i << 3);
      }
      values >>>= shift;
    }
    int left = rows - row;
    return left < 64 ? ~values & (1L << left) - 1 : ~values;
  }
}
