package org.questdbsf.qwp.encode;

import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;

/**
 * The integers that a column accepts, excluding QuestDB's null sentinel. The range is empty for
 * other types, so one comparison checks both type and value.
 */
public record IntegerRange(long min, long max) {
  private static final IntegerRange LONGS = new IntegerRange(Long.MIN_VALUE + 1, Long.MAX_VALUE);

  static IntegerRange of(QwpType type) {
    return switch (type) {
      case BYTE -> new IntegerRange(Byte.MIN_VALUE, Byte.MAX_VALUE);
      case SHORT -> new IntegerRange(Short.MIN_VALUE, Short.MAX_VALUE);
      case INT -> new IntegerRange(Integer.MIN_VALUE + 1, Integer.MAX_VALUE);
      case LONG, TIMESTAMP, TIMESTAMP_NANOS, DATE -> LONGS;
      case CHAR -> new IntegerRange(1, Character.MAX_VALUE);
      case IPV4 -> new IntegerRange(1, 0xFFFF_FFFFL);
      case BOOLEAN,
          FLOAT,
          DOUBLE,
          DECIMAL64,
          DECIMAL128,
          DECIMAL256,
          SYMBOL,
          VARCHAR,
          BINARY,
          UUID,
          LONG256,
          GEOHASH,
          DOUBLE_ARRAY,
          LONG_ARRAY ->
          new IntegerRange(1, 0);
    };
  }

  /**
   * Returns the valid range of a designated timestamp. QuestDB refuses the whole frame of a row
   * before 1970 or after {@link QwpLimits#MAX_DESIGNATED_MICROS}. It crashes or suspends the table
   * on a row after {@link QwpLimits#MAX_DESIGNATED_NANOS}.
   */
  public static IntegerRange designated(QwpType type) {
    return new IntegerRange(
        0,
        type == QwpType.TIMESTAMP_NANOS
            ? QwpLimits.MAX_DESIGNATED_NANOS
            : QwpLimits.MAX_DESIGNATED_MICROS);
  }
}
