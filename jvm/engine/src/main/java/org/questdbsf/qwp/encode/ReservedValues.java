package org.questdbsf.qwp.encode;

import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;

/**
 * Scans bulk-filled columns for values that {@link ColumnBuffer} refuses individually: null
 * sentinels and designated timestamps that QuestDB does not accept.
 *
 * @param slot the slot of the first row
 */
record ReservedValues(FixedStore store, int slot, SourceRows source, CellLocation cell) {
  /** Bits of +Infinity. −Infinity differs only in the sign bit. */
  private static final long INFINITY = 0x7FF0_0000_0000_0000L;

  private static final int FLOAT_INFINITY = 0x7F80_0000;

  /** Throws on the first bad value. {@code range} applies to integer and time columns. */
  void check(QwpType type, IntegerRange range) {
    byte[] data = store.data;
    int count = source.rows();
    switch (type) {
      case INT -> {
        for (int i = 0, at = slot << 2; i < count; i++, at += 4) {
          if (LittleEndian.getInt(data, at) == Integer.MIN_VALUE && !source.isNull(i)) {
            throw refused(Integer.MIN_VALUE + "", i);
          }
        }
      }
      case IPV4 -> {
        for (int i = 0, at = slot << 2; i < count; i++, at += 4) {
          if (LittleEndian.getInt(data, at) == 0 && !source.isNull(i)) {
            throw refused("0.0.0.0", i);
          }
        }
      }
      case LONG, TIMESTAMP, TIMESTAMP_NANOS, DATE -> checkRange(range, data);
      case UUID -> checkLimbs(data, 2);
      case LONG256 -> checkLimbs(data, 4);
      case CHAR -> checkChars(data);
      case FLOAT -> {
        for (int i = 0, at = slot << 2; i < count; i++, at += 4) {
          int bits = LittleEndian.getInt(data, at);
          if ((bits & Integer.MAX_VALUE) == FLOAT_INFINITY && !source.isNull(i)) {
            throw cell.atSourceRow(source.number(i)).infinite(Float.intBitsToFloat(bits));
          }
        }
      }
      case DOUBLE -> {
        for (int i = 0, at = slot << 3; i < count; i++, at += 8) {
          long bits = LittleEndian.getLong(data, at);
          if (isInfinite(bits) && !source.isNull(i)) {
            throw cell.atSourceRow(source.number(i)).infinite(Double.longBitsToDouble(bits));
          }
        }
      }
      case BOOLEAN,
          BYTE,
          SHORT,
          DECIMAL64,
          DECIMAL128,
          DECIMAL256,
          SYMBOL,
          VARCHAR,
          BINARY,
          GEOHASH,
          DOUBLE_ARRAY,
          LONG_ARRAY -> {
        // Every BYTE and SHORT is valid, and the other types are not checked here.
      }
    }
  }

  static boolean isInfinite(long doubleBits) {
    return (doubleBits & Long.MAX_VALUE) == INFINITY;
  }

  private void checkRange(IntegerRange range, byte[] data) {
    long min = range.min();
    long max = range.max();
    for (int i = 0, at = slot << 3; i < source.rows(); i++, at += 8) {
      long value = LittleEndian.getLong(data, at);
      if ((value < min || value > max) && !source.isNull(i)) {
        if (value == Long.MIN_VALUE) {
          throw refused(Long.MIN_VALUE + "", i);
        }
        throw cell.atSourceRow(source.number(i)).outOfRange(Long.toString(value), min, max);
      }
    }
  }

  /** Checks CHAR values and writes zero, CHAR's null, into null rows. */
  private void checkChars(byte[] data) {
    for (int i = 0, at = slot << 1; i < source.rows(); i++, at += 2) {
      char value = (char) LittleEndian.getShort(data, at);
      if (source.isNull(i)) {
        LittleEndian.putShort(data, at, (short) 0);
      } else if (value == 0) {
        throw refused("U+0000", i);
      } else if (Character.isSurrogate(value)) {
        throw cell.atSourceRow(source.number(i)).loneSurrogate(value);
      }
    }
  }

  private void checkLimbs(byte[] data, int limbs) {
    int at = slot * limbs << 3;
    for (int i = 0; i < source.rows(); i++, at += limbs << 3) {
      if (allLowest(data, at, limbs) && !source.isNull(i)) {
        throw refused("the lowest value", i);
      }
    }
  }

  private static boolean allLowest(byte[] data, int at, int limbs) {
    for (int limb = 0; limb < limbs; limb++) {
      if (LittleEndian.getLong(data, at + (limb << 3)) != Long.MIN_VALUE) {
        return false;
      }
    }
    return true;
  }

  private RuntimeException refused(String value, int row) {
    return cell.atSourceRow(source.number(row))
        .invalid(value + " is QuestDB's null; use null for a missing value");
  }
}
