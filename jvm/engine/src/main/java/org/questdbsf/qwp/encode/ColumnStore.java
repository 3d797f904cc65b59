package org.questdbsf.qwp.encode;

import org.questdbsf.qwp.QwpType;

/**
 * Stores a column's values, one slot per row. Null rows get a placeholder. A range without nulls
 * can be written with a single copy. Each family of types has a subclass. Slots are filled in
 * order, and only the last one can be removed.
 */
abstract class ColumnStore {
  static ColumnStore of(QwpType type) {
    return switch (type) {
      case BOOLEAN -> new BooleanStore();
      case BYTE, SHORT, CHAR -> new FixedStore(type.width(), true);
      case INT, LONG, FLOAT, DOUBLE, TIMESTAMP, TIMESTAMP_NANOS, DATE, UUID, LONG256, IPV4 ->
          new FixedStore(type.width(), false);
      case SYMBOL -> new SymbolStore();
      case GEOHASH -> new GeohashStore();
      case DECIMAL64, DECIMAL128, DECIMAL256 -> new DecimalStore(type.width());
      case VARCHAR, BINARY -> new SpanStore();
      case DOUBLE_ARRAY, LONG_ARRAY -> new ArrayStore();
    };
  }

  /** Whether nulls are marked in a bitmap. If not, a null is stored as zero. */
  boolean hasNull() {
    return true;
  }

  /** Fills the slots [from, to) with placeholders; zeros if the type has no null. */
  abstract void skip(int from, int to);

  /** Counts the slots [from, to), which {@link PackedColumns} has filled in place. */
  void keep(NullMap nulls, int from, int to) {}

  /** Removes the last slot, which must not be marked as null. */
  void drop(int slot) {}

  /** Discards all values and keeps the capacity. */
  void clear() {}

  /**
   * Whether a range with this many non-null values can be written. An all-null range cannot if its
   * precision, scale or dimensions are unknown. The message then omits the column, which has the
   * same effect.
   */
  boolean writable(int values) {
    return true;
  }

  /** Whether any value would be read as null without a bitmap. */
  boolean needsBitmap() {
    return false;
  }

  /**
   * Encoded size of the slots [from, to), excluding the null section. {@code values} is the number
   * of non-null slots.
   */
  abstract long bytes(NullMap nulls, int from, int to, int values);

  /** Writes what {@link #bytes} counts. */
  abstract void write(WireBuffer out, NullMap nulls, int from, int to, int values);
}
