package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.Utf8;

/** Stores text and binary values as concatenated bytes and end offsets. A null has no bytes. */
class SpanStore extends ColumnStore {
  byte[] data = new byte[1024];
  private int[] ends = new int[64];
  private int used;

  /** Fills a slot and returns the text's length in bytes. */
  int put(int slot, CharSequence text, CellLocation cell) {
    int at = reserve(Utf8.maxBytes(text));
    int end = Utf8.encode(text, data, at);
    if (end < 0) {
      throw cell.invalid("the text has half of a surrogate pair at character " + (-1 - end));
    }
    end(slot, end);
    return end - at;
  }

  void put(int slot, byte[] bytes, int off, int len) {
    int at = reserve(len);
    System.arraycopy(bytes, off, data, at, len);
    end(slot, at + len);
  }

  /**
   * Fills slots from contiguous values.
   *
   * @param starts each value's offset in {@code from}, followed by the last value's end offset
   * @return the first value's offset in {@link #data}
   */
  int put(int slot, ByteBuffer from, int[] starts, int slots) {
    int first = starts[0];
    int at = reserve(starts[slots] - first);
    from.get(first, data, at, starts[slots] - first);
    ensureSlots(slot + slots);
    int shift = at - first;
    for (int i = 0; i < slots; i++) {
      ends[slot + i] = starts[i + 1] + shift;
    }
    used = starts[slots] + shift;
    return at;
  }

  /** Ensures capacity for the next value and returns its offset. */
  final int reserve(long bytes) {
    long end = used + bytes;
    if (end > data.length) {
      data = WireBuffer.grow(data, end, "column");
    }
    return used;
  }

  /** Records the end offset of the value just written. */
  final void end(int slot, int end) {
    ensureSlots(slot + 1);
    ends[slot] = end;
    used = end;
  }

  /** Returns the end offsets, with capacity for this many slots in total. */
  final int[] ends(int slots) {
    ensureSlots(slots);
    return ends;
  }

  private void ensureSlots(int slots) {
    if (slots > ends.length) {
      ends = Arrays.copyOf(ends, Math.max(slots, ends.length * 2));
    }
  }

  private int start(int slot) {
    return slot == 0 ? 0 : ends[slot - 1];
  }

  /** Bytes of the values of the slots [from, to). */
  final int span(int from, int to) {
    return from == to ? 0 : ends[to - 1] - start(from);
  }

  @Override
  void skip(int from, int to) {
    ensureSlots(to);
    Arrays.fill(ends, from, to, used);
  }

  @Override
  void keep(NullMap nulls, int from, int to) {
    used = start(to);
  }

  @Override
  void drop(int slot) {
    used = start(slot);
  }

  @Override
  void clear() {
    used = 0;
  }

  @Override
  long bytes(NullMap nulls, int from, int to, int values) {
    return 4L * (values + 1L) + span(from, to);
  }

  @Override
  void write(WireBuffer out, NullMap nulls, int from, int to, int values) {
    int base = start(from);
    int at = out.claim(4L * (values + 1L));
    byte[] target = out.array();
    LittleEndian.putInt(target, at, 0);
    if (values == to - from) {
      for (int i = 0; i < values; i++) {
        LittleEndian.putInt(target, at + 4 + (i << 2), ends[from + i] - base);
      }
      writeSpan(out, from, to);
      return;
    }
    for (int first = from; first < to; first += 64) {
      for (long bits = nulls.values(first, to); bits != 0; bits &= bits - 1) {
        at += 4;
        LittleEndian.putInt(target, at, ends[first + Long.numberOfTrailingZeros(bits)] - base);
      }
    }
    writeSpan(out, from, to);
  }

  final void writeSpan(WireBuffer out, int from, int to) {
    out.referTo(data, start(from), span(from, to));
  }
}
