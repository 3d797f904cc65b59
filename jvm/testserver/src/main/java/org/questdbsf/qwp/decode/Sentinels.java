package org.questdbsf.qwp.decode;

import org.questdbsf.qwp.QwpType;

/**
 * QuestDB's null sentinels, used in columns without a bitmap (docs/internals/protocol.md,
 * "Columns"). BOOLEAN, BYTE, SHORT, CHAR, strings, symbols, arrays and decimals have none.
 */
final class Sentinels {
  private Sentinels() {}

  static boolean isNull(DecodedColumn column, int row) {
    return switch (column.type()) {
      case INT -> column.getLong(row) == Integer.MIN_VALUE;
      case LONG, TIMESTAMP, TIMESTAMP_NANOS, DATE -> column.getLong(row) == Long.MIN_VALUE;
      case IPV4 -> column.getLong(row) == 0;
      case FLOAT -> Float.isNaN(column.getFloat(row));
      case DOUBLE -> Double.isNaN(column.getDouble(row));
      case UUID ->
          column.getUuidHi(row) == Long.MIN_VALUE && column.getUuidLo(row) == Long.MIN_VALUE;
      case LONG256 -> allLowest(column, row);
      case GEOHASH -> column.getGeohash(row) == QwpType.nullGeohash(column.precision());
      default -> false;
    };
  }

  private static boolean allLowest(DecodedColumn column, int row) {
    for (int limb = 0; limb < 4; limb++) {
      if (column.getLong256(row, limb) != Long.MIN_VALUE) {
        return false;
      }
    }
    return true;
  }
}
