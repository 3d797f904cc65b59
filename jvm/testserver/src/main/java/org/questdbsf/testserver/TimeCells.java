package org.questdbsf.testserver;

import io.questdb.cairo.ColumnType;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.decode.DecodedColumn;
import org.questdbsf.testserver.CellWriter.ValueRefusedException;

/**
 * Writes timestamps and dates to time and text columns. Conversion to nanoseconds refuses overflow,
 * and conversion to microseconds rounds towards zero. DATE (milliseconds) is never converted to a
 * timestamp.
 */
final class TimeCells {
  private static final long NANOS_A_MICRO = 1_000;

  private TimeCells() {}

  static CellWriter ofTimestamp(DecodedColumn values, Target target) {
    QwpType unit = values.type();
    if (ColumnType.isTimestamp(target.type())) {
      boolean nanos = ColumnType.isTimestampNano(target.type());
      return (row, i) -> row.putTimestamp(target.index(), convert(values.getLong(i), unit, nanos));
    }
    return TextCells.of(i -> TextCells.timestamp(values, i), target);
  }

  static CellWriter ofDate(DecodedColumn values, Target target) {
    return target.tag() == ColumnType.DATE
        ? (row, i) -> row.putDate(target.index(), values.getLong(i))
        : TextCells.of(i -> TextCells.date(values, i), target);
  }

  /** Converts a wire value to the column's unit. */
  static long convert(long value, QwpType unit, boolean toNanos) throws ValueRefusedException {
    if (unit == QwpType.TIMESTAMP && toNanos) {
      return microsToNanos(value);
    }
    return unit == QwpType.TIMESTAMP_NANOS && !toNanos ? value / NANOS_A_MICRO : value;
  }

  static long microsToNanos(long micros) throws ValueRefusedException {
    try {
      return Math.multiplyExact(micros, NANOS_A_MICRO);
    } catch (ArithmeticException e) {
      throw new ValueRefusedException("timestamp overflow converting micros to nanos: " + micros);
    }
  }
}
