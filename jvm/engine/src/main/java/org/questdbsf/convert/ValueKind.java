package org.questdbsf.convert;

import java.util.EnumSet;
import java.util.Set;
import org.questdbsf.qwp.QwpType;

/**
 * The table of conversions: for each kind of value, the kinds of column that may take it. {@link
 * ColumnConverter} then checks each value.
 */
public enum ValueKind {
  BOOLEAN,
  INTEGER,
  FLOAT,
  DOUBLE,
  DECIMAL,
  TEXT,
  CHAR,
  BINARY,
  TIME,
  UUID,
  LONG256,
  IPV4,
  GEOHASH,
  ARRAY;

  /** The kind of the values of a wire type. */
  public static ValueKind of(QwpType type) {
    return switch (type) {
      case BOOLEAN -> BOOLEAN;
      case BYTE, SHORT, INT, LONG -> INTEGER;
      case FLOAT -> FLOAT;
      case DOUBLE -> DOUBLE;
      case DECIMAL64, DECIMAL128, DECIMAL256 -> DECIMAL;
      case VARCHAR, SYMBOL -> TEXT;
      case CHAR -> CHAR;
      case BINARY -> BINARY;
      case TIMESTAMP, TIMESTAMP_NANOS, DATE -> TIME;
      case UUID -> UUID;
      case LONG256 -> LONG256;
      case IPV4 -> IPV4;
      case GEOHASH -> GEOHASH;
      case DOUBLE_ARRAY, LONG_ARRAY -> ARRAY;
    };
  }

  private Set<ValueKind> columns() {
    return switch (this) {
      case BOOLEAN -> EnumSet.of(BOOLEAN, INTEGER, FLOAT, DOUBLE, DECIMAL, TEXT);
      case INTEGER -> EnumSet.of(INTEGER, FLOAT, DOUBLE, DECIMAL, TEXT, TIME);
      case FLOAT, DOUBLE, DECIMAL -> EnumSet.of(INTEGER, FLOAT, DOUBLE, DECIMAL, TEXT);
      case TEXT, CHAR -> EnumSet.complementOf(EnumSet.of(ARRAY));
      case BINARY -> EnumSet.of(BINARY, UUID, LONG256);
      case TIME, UUID, LONG256, IPV4 -> EnumSet.of(this, TEXT);
      case GEOHASH, ARRAY -> EnumSet.of(this);
    };
  }

  /** Whether a column of this type takes at least some values of this kind. */
  public boolean fits(QwpType column) {
    return columns().contains(of(column));
  }
}
