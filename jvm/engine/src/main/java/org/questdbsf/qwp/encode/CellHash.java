package org.questdbsf.qwp.encode;

import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;

/**
 * Hashes the values of a block's ended rows to 64 bits, without an allocation. A SYMBOL hashes as
 * its VARCHAR, an integer as its LONG, and a timestamp as its nanoseconds.
 */
public final class CellHash {
  private static final long NULL = 0x5851F42D4C957F2DL;

  private CellHash() {}

  /** Continues a hash with one value. A column that the block lacks may be passed as null. */
  public static long add(long hash, ColumnBuffer column, int row) {
    if (column == null || !column.rows.hasValue(row)) {
      return mix(hash, NULL);
    }
    if (column.rows.store() instanceof SpanStore spans) {
      return add(hash, spans.data, spans.span(0, row), spans.span(0, row + 1));
    }
    FixedStore fixed = (FixedStore) column.rows.store();
    int at = row * fixed.width;
    if (column.type() == QwpType.SYMBOL) {
      return column.block.dictionary().addToHash(hash, LittleEndian.getInt(fixed.data, at));
    }
    long factor = column.type() == QwpType.TIMESTAMP ? 1000 : 1;
    return switch (fixed.width) {
      case 1 -> mix(hash, fixed.data[at]);
      case 2 -> mix(hash, LittleEndian.getShort(fixed.data, at));
      case 4 -> mix(hash, LittleEndian.getInt(fixed.data, at));
      case 8 -> mix(hash, LittleEndian.getLong(fixed.data, at) * factor);
      default -> add(hash, fixed.data, at, at + fixed.width);
    };
  }

  /** Continues the hashes of consecutive rows, as {@link #add} does for one. */
  public static void addAll(long[] hashes, ColumnBuffer column, int from, int to) {
    if (column.type() == QwpType.SYMBOL
        || !(column.rows.store() instanceof FixedStore fixed)
        || fixed.width != Long.BYTES) {
      for (int row = from; row < to; row++) {
        hashes[row - from] = add(hashes[row - from], column, row);
      }
      return;
    }
    long factor = column.type() == QwpType.TIMESTAMP ? 1000 : 1;
    for (int row = from; row < to; row++) {
      long word =
          column.rows.hasValue(row)
              ? LittleEndian.getLong(fixed.data, row * Long.BYTES) * factor
              : NULL;
      hashes[row - from] = mix(hashes[row - from], word);
    }
  }

  /** The start of a hash that must differ for each name. */
  public static long of(String name) {
    return name.chars().asLongStream().reduce(0, CellHash::mix);
  }

  static long add(long before, byte[] bytes, int from, int to) {
    long hash = mix(before, to - from);
    int at = from;
    for (; to - at >= Long.BYTES; at += Long.BYTES) {
      hash = mix(hash, LittleEndian.getLong(bytes, at));
    }
    long rest = 0;
    for (; at < to; at++) {
      rest = rest << 8 | (bytes[at] & 0xFF);
    }
    return mix(hash, rest);
  }

  private static long mix(long hash, long word) {
    long mixed = (hash ^ word) * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ mixed >>> 32) * 0xBF58476D1CE4E5B9L;
    return mixed ^ mixed >>> 29;
  }
}
