package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * Variable-length values in the caller's memory, in Arrow's binary, text or list layout:
 * concatenated bytes and end offsets. The buffers are untrusted, so they are read and checked for
 * each run of rows.
 */
public final class SourceSpans {
  private static final String DAMAGED =
      "its offsets are outside the column's data; the source is damaged";

  private final ByteBuffer offsets;
  private final boolean wide;
  private final long base;
  private final ByteBuffer data;
  private final int elementBytes;
  private int[] starts = {};
  private byte[] bytes = {};
  private SourceSymbols.Recent recent;

  /**
   * @param offsets one per row plus an end offset; 32 bits each, or 64 if {@code wide}
   * @param base the offset that corresponds to the first byte of {@code data}
   * @param data the values
   * @param elementBytes the unit of an offset: 1 for text and binary, 8 for lists of doubles
   */
  public SourceSpans(
      ByteBuffer offsets, boolean wide, long base, ByteBuffer data, int elementBytes) {
    this.offsets = SourceRows.littleEndian(offsets);
    this.wide = wide;
    this.base = base;
    this.data = SourceRows.littleEndian(data);
    this.elementBytes = elementBytes;
  }

  SourceSymbols.Recent recentSymbols() {
    if (recent == null) {
      recent = new SourceSymbols.Recent();
    }
    return recent;
  }

  ByteBuffer data() {
    return data;
  }

  /**
   * Returns each row's start offset followed by the last row's end offset, in elements. The array
   * is valid until the next call.
   */
  int[] starts(SourceRows rows, CellLocation cell) {
    int count = rows.rows() + 1;
    if (starts.length < count) {
      starts = new int[count];
    }
    if (wide) {
      for (int i = 0; i < count; i++) {
        long start = offsets.getLong((rows.from() + i) << 3) - base;
        // An offset that overflows an int is out of bounds; check() refuses the -1.
        starts[i] = start == (int) start ? (int) start : -1;
      }
    } else {
      int skipped = (int) base;
      offsets
          .slice(rows.from() << 2, count << 2)
          .order(offsets.order())
          .asIntBuffer()
          .get(starts, 0, count);
      if (skipped != 0) {
        for (int i = 0; i < count; i++) {
          starts[i] -= skipped;
        }
      }
    }
    check(rows, cell);
    return starts;
  }

  private void check(SourceRows rows, CellLocation cell) {
    int last = rows.rows();
    int limit = data.limit() / elementBytes;
    // Combine the sign bits of all offsets and differences: the JIT optimizes a branch-free loop.
    int signs = starts[0];
    for (int i = 0; i < last; i++) {
      signs |= starts[i + 1] | starts[i + 1] - starts[i];
    }
    if (signs < 0 || starts[last] > limit) {
      for (int i = 0; i < last; i++) {
        if (starts[i] < 0 || starts[i + 1] < starts[i] || starts[i + 1] > limit) {
          throw cell.atSourceRow(rows.number(i)).invalid(DAMAGED);
        }
      }
    }
  }

  /** Returns a copy of one value of text or binary data. */
  public byte[] value(int index) {
    long from = offset(index);
    long to = offset(index + 1);
    if (from < 0 || to < from || to > data.limit()) {
      throw new SfException(ErrorCode.VALUE_INVALID, DAMAGED);
    }
    byte[] value = new byte[(int) (to - from)];
    data.get((int) from, value);
    return value;
  }

  private long offset(int index) {
    return (wide ? offsets.getLong(index << 3) : offsets.getInt(index << 2)) - base;
  }

  /** Copies the bytes [from, to) to the start of an array that is valid until the next call. */
  byte[] bytes(int from, int to) {
    int needed = to - from + Long.BYTES; // symbols are read by the word
    if (bytes.length < needed) {
      bytes = new byte[Math.max(needed, bytes.length * 2)];
    }
    data.get(from, bytes, 0, to - from);
    return bytes;
  }
}
