package org.questdbsf.qwp.encode;

import java.util.function.IntUnaryOperator;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.Varint;

/** Symbol ids: four bytes per slot in memory, one varint per value on the wire. */
final class SymbolStore extends FixedStore {
  // The lowest ids whose varints have these sizes.
  private static final int TWO_BYTES = 1 << 7;
  private static final int FOUR_BYTES = 1 << 21;

  private long bytes;
  private int highest = -1;
  private int highestBefore = -1;

  SymbolStore() {
    super(4, false);
  }

  void put(int slot, int id) {
    putInteger(slot, id);
    bytes += size(id);
    highestBefore = highest;
    highest = Math.max(highest, id);
  }

  /**
   * Fills slots with the ids of many rows. They cannot be removed individually.
   *
   * @param ids gives the id of a row that is not null
   */
  void put(int slot, SourceRows source, IntUnaryOperator ids, CellLocation cell) {
    ensureSlots(slot + (long) source.rows());
    long sum = bytes;
    int most = highest;
    for (int row = 0; row < source.rows(); row += 64) {
      int end = Math.min(row + 64, source.rows());
      long nulls = source.nulls(row);
      for (int i = row; i < end; i++, nulls >>>= 1) {
        if ((nulls & 1) == 0) {
          cell.atSourceRow(source.number(i));
          int id = ids.applyAsInt(i);
          LittleEndian.putInt(data, slot + i << 2, id);
          sum += size(id);
          most = Math.max(most, id);
        }
      }
    }
    bytes = sum;
    highest = most;
    highestBefore = most;
  }

  /** The same for texts without nulls. The loop does nothing but look them up. */
  void put(
      int slot,
      SourceRows source,
      SourceSpans spans,
      SymbolDictionary dictionary,
      CellLocation cell) {
    int count = source.rows();
    ensureSlots(slot + (long) count);
    byte[] target = data;
    int[] starts = spans.starts(source, cell);
    int first = starts[0];
    byte[] texts = spans.bytes(first, starts[count]);
    int found =
        count < SourceSymbols.Recent.MIN_ROWS
            ? 0
            : spans.recentSymbols().find(texts, starts, count, dictionary, target, slot);
    for (int i = found; i < count; i++) {
      int at = starts[i] - first;
      int length = starts[i + 1] - starts[i];
      int id = dictionary.find(texts, at, length);
      if (id < 0) {
        id = dictionary.idOf(texts, at, length, cell.atSourceRow(source.number(i)));
      }
      LittleEndian.putInt(target, slot + i << 2, id);
    }
    count(slot, slot + count, count);
  }

  /** The null slots must hold 0, so that the loops need no branch. */
  @Override
  void keep(NullMap nulls, int from, int to) {
    count(from, to, to - from - nulls.count(from, to));
  }

  /** Adds new slots to the size and the highest id. */
  private void count(int from, int to, int values) {
    if (values == 0) {
      return;
    }
    int most = 0;
    for (int slot = from; slot < to; slot++) {
      most = Math.max(most, id(slot));
    }
    long sum = values;
    if (most >= TWO_BYTES) {
      for (int slot = from; slot < to; slot++) {
        sum += size(id(slot)) - 1;
      }
    }
    bytes += sum;
    highest = Math.max(highest, most);
    highestBefore = highest;
  }

  /** Varint size, branch-free up to three bytes: ids of mixed sizes would defeat prediction. */
  private static int size(int id) {
    return id < FOUR_BYTES ? 1 + (0x7F - id >>> 31) + (0x3FFF - id >>> 31) : Varint.size(id);
  }

  /** Returns the highest id, with or without the last value; -1 if there is none. */
  int highest(boolean withLast) {
    return withLast ? highest : highestBefore;
  }

  int highest(NullMap nulls, int from, int to) {
    int found = -1;
    for (int first = from; first < to; first += 64) {
      for (long bits = nulls.values(first, to); bits != 0; bits &= bits - 1) {
        found = Math.max(found, id(first + Long.numberOfTrailingZeros(bits)));
      }
    }
    return found;
  }

  /** Varint bytes of all slots. */
  long bytes() {
    return bytes;
  }

  /** The id in a slot that is not null. */
  int id(int slot) {
    return LittleEndian.getInt(data, slot << 2);
  }

  @Override
  void drop(int slot) {
    bytes -= size(id(slot));
    highest = highestBefore;
  }

  @Override
  void clear() {
    bytes = 0;
    highest = -1;
    highestBefore = -1;
  }

  @Override
  long bytes(NullMap nulls, int from, int to, int values) {
    long sum = 0;
    for (int first = from; first < to; first += 64) {
      for (long bits = nulls.values(first, to); bits != 0; bits &= bits - 1) {
        sum += size(id(first + Long.numberOfTrailingZeros(bits)));
      }
    }
    return sum;
  }

  @Override
  void write(WireBuffer out, NullMap nulls, int from, int to, int values) {
    if (highest < TWO_BYTES && values == to - from) {
      int shift = out.claim(values) - from;
      byte[] target = out.array();
      for (int slot = from; slot < to; slot++) {
        target[slot + shift] = data[slot << 2];
      }
      return;
    }
    // Ids are below 2^31, so each takes at most five bytes. Unused space is released at the end.
    int begin = out.claim(5L * values);
    byte[] target = out.array();
    int at = begin;
    for (int first = from; first < to; first += 64) {
      for (long bits = nulls.values(first, to); bits != 0; bits &= bits - 1) {
        int id = id(first + Long.numberOfTrailingZeros(bits));
        if (id < FOUR_BYTES) {
          int second = 0x7F - id >>> 31;
          int third = 0x3FFF - id >>> 31;
          int groups = id & 0x7F | id << 1 & 0x7F00 | id << 2 & 0x7F_0000;
          LittleEndian.putInt(target, at, groups | second << 7 | third << 15);
          at += 1 + second + third;
        } else {
          at = Varint.put(target, at, id);
        }
      }
    }
    out.truncate(at);
  }
}
