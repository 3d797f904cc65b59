package org.questdbsf.qwp.encode;

import java.util.Arrays;
import org.questdbsf.qwp.LittleEndian;

/** Marks the null slots of a column, one bit per slot. Costs nothing until the first null. */
final class NullMap {
  private long[] words = new long[4];
  private int count;

  /** Nulls in the whole column. */
  int count() {
    return count;
  }

  boolean isNull(int slot) {
    return count > 0 && slot >> 6 < words.length && (words[slot >> 6] >>> slot & 1) != 0;
  }

  /** Marks the slots [from, to) as null. They must not be marked yet. */
  void set(int from, int to) {
    for (int slot = from; slot < to; slot += 64) {
      mark(slot, lowest(-1L, to - slot));
    }
  }

  /** Copies the source's nulls to the slots starting at {@code slot}, which must be unmarked. */
  void set(SourceRows source, int slot) {
    for (int row = 0; row < source.rows(); row += 64) {
      mark(slot + row, source.nulls(row));
    }
  }

  /** Marks a slot for each set bit, starting at {@code slot}. They must not be marked yet. */
  void mark(int slot, long bits) {
    int index = slot >> 6;
    if (index + 1 >= words.length) {
      words = Arrays.copyOf(words, Math.max(index + 2, words.length * 2));
    }
    words[index] |= bits << slot;
    words[index + 1] |= bits >>> 1 >>> ~slot;
    count += Long.bitCount(bits);
  }

  /** Unmarks a null slot. */
  void unset(int slot) {
    words[slot >> 6] &= ~(1L << slot);
    count--;
  }

  void clear() {
    if (count > 0) {
      Arrays.fill(words, 0);
      count = 0;
    }
  }

  /** Nulls among the slots [from, to). */
  int count(int from, int to) {
    if (count == 0) {
      return 0;
    }
    int nulls = 0;
    for (int slot = from; slot < to; slot += 64) {
      nulls += Long.bitCount(word(slot, to));
    }
    return nulls;
  }

  /** Returns a bit for each of 64 slots from {@code slot} that is below {@code to} and not null. */
  long values(int slot, int to) {
    return lowest(~word(slot, to), to - slot);
  }

  /** Clears all but the lowest {@code count} bits. */
  static long lowest(long bits, int count) {
    return count < 64 ? bits & (1L << count) - 1 : bits;
  }

  /** Writes the bitmap of the slots [from, to), first slot in the lowest bit of the first byte. */
  void write(WireBuffer out, int from, int to) {
    int first = out.claim(to - from + 63L >> 6 << 3);
    for (int slot = from, at = first; slot < to; slot += 64, at += 8) {
      LittleEndian.putLong(out.array(), at, word(slot, to));
    }
    out.truncate(first + (to - from + 7 >> 3));
  }

  /** Returns 64 bits starting at {@code slot}, with those at or above {@code to} cleared. */
  private long word(int slot, int to) {
    int index = slot >> 6;
    long bits = index < words.length ? words[index] >>> slot : 0;
    if ((slot & 63) != 0 && index + 1 < words.length) {
      bits |= words[index + 1] << -slot;
    }
    return lowest(bits, to - slot);
  }
}
