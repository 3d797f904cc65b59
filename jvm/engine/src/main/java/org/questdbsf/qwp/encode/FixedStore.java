package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.questdbsf.qwp.LittleEndian;

/** Values of 1, 2, 4, 8, 16 or 32 bytes, stored in wire format. */
class FixedStore extends ColumnStore {
  final int width;
  private final boolean zeroForNull;
  byte[] data;
  private boolean marksNulls;

  FixedStore(int width, boolean zeroForNull) {
    this.width = width;
    this.zeroForNull = zeroForNull;
    this.data = new byte[64 * width];
  }

  /** Ensures capacity for a slot and returns its offset. */
  final int reserve(int slot) {
    int at = slot * width;
    if (data.length - at < width) {
      data = WireBuffer.grow(data, (slot + 1L) * width, "column");
    }
    return at;
  }

  /** Ensures capacity for this many slots in total. */
  final void ensureSlots(long slots) {
    if (slots * width > data.length) {
      data = WireBuffer.grow(data, slots * width, "column");
    }
  }

  /** Fills slots from a buffer with the same layout. */
  final void put(int slot, ByteBuffer values, int from, int slots) {
    ensureSlots(slot + (long) slots);
    values.get(Math.multiplyExact(from, width), data, slot * width, slots * width);
  }

  final void putInteger(int slot, long value) {
    int at = reserve(slot);
    switch (width) {
      case 8 -> LittleEndian.putLong(data, at, value);
      case 4 -> LittleEndian.putInt(data, at, (int) value);
      case 2 -> LittleEndian.putShort(data, at, (short) value);
      default -> data[at] = (byte) value;
    }
  }

  final void put(int slot, long low, long high) {
    int at = reserve(slot);
    LittleEndian.putLong(data, at, low);
    LittleEndian.putLong(data, at + 8, high);
  }

  final void put(int slot, long l0, long l1, long l2, long l3) {
    int at = reserve(slot);
    LittleEndian.putLong(data, at, l0);
    LittleEndian.putLong(data, at + 8, l1);
    LittleEndian.putLong(data, at + 16, l2);
    LittleEndian.putLong(data, at + 24, l3);
  }

  final void markNulls() {
    marksNulls = true;
  }

  @Override
  boolean needsBitmap() {
    return marksNulls;
  }

  @Override
  boolean hasNull() {
    return !zeroForNull;
  }

  @Override
  void skip(int from, int to) {
    ensureSlots(to);
    if (zeroForNull) {
      Arrays.fill(data, from * width, to * width, (byte) 0);
    }
  }

  @Override
  long bytes(NullMap nulls, int from, int to, int values) {
    return (long) values * width;
  }

  @Override
  void write(WireBuffer out, NullMap nulls, int from, int to, int values) {
    if (values == to - from) {
      out.referTo(data, from * width, values * width);
      return;
    }
    int at = out.claim((long) values * width);
    byte[] target = out.array();
    for (int first = from; first < to; first += 64) {
      for (long bits = nulls.values(first, to); bits != 0; bits &= bits - 1, at += width) {
        int source = (first + Long.numberOfTrailingZeros(bits)) * width;
        switch (width) {
          case 8 -> LittleEndian.putLong(target, at, LittleEndian.getLong(data, source));
          case 4 -> LittleEndian.putInt(target, at, LittleEndian.getInt(data, source));
          default -> System.arraycopy(data, source, target, at, width);
        }
      }
    }
  }
}
