package org.questdbsf.net.sql;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.qwp.result.ResultColumn;
import org.questdbsf.qwp.result.ResultSchema;
import org.questdbsf.qwp.result.ResultType;

/** Turns the numbers, texts, times and booleans of a batch into the values of {@link SqlResult}. */
final class QwpValues {
  private QwpValues() {}

  /** A batch without rows may have columns of any type, because no parameter is checked then. */
  static ResultBatch batchFor(ResultSchema schema) {
    return new ResultBatch(schema.types().stream().map(type -> new ResultType(type, 0)).toList());
  }

  /**
   * Copies the rows of a batch.
   *
   * @throws SfException QUERY_FAILED for a value of another type
   */
  static List<List<Object>> rows(ResultSchema schema, ResultBatch batch) {
    List<List<Object>> rows = new ArrayList<>();
    for (int row = 0; row < batch.rows(); row++) {
      List<Object> values = new ArrayList<>();
      for (int i = 0; i < schema.types().size(); i++) {
        ResultColumn column = batch.columns().get(i);
        values.add(column.isNull(row) ? null : value(schema.types().get(i), column, row));
      }
      rows.add(Collections.unmodifiableList(values));
    }
    return rows;
  }

  private static Object value(QwpType type, ResultColumn column, int row) {
    byte[] bytes = column.bytes();
    return switch (type) {
      case BOOLEAN -> column.bool(row);
      case BYTE -> (long) bytes[column.at(row)];
      case SHORT -> (long) LittleEndian.getShort(bytes, column.at(row));
      case CHAR -> character((char) LittleEndian.getShort(bytes, column.at(row)));
      case INT -> (long) LittleEndian.getInt(bytes, column.at(row));
      case LONG -> LittleEndian.getLong(bytes, column.at(row));
      case FLOAT -> (double) Float.intBitsToFloat(LittleEndian.getInt(bytes, column.at(row)));
      case DOUBLE -> Double.longBitsToDouble(LittleEndian.getLong(bytes, column.at(row)));
      case SYMBOL, VARCHAR ->
          new String(
              bytes,
              column.start(row),
              column.end(row) - column.start(row),
              StandardCharsets.UTF_8);
      case DATE -> time(column.time(row), ChronoUnit.MILLIS, 3);
      case TIMESTAMP -> time(column.time(row), ChronoUnit.MICROS, 6);
      case TIMESTAMP_NANOS -> time(column.time(row), ChronoUnit.NANOS, 9);
      case LONG256 -> long256(bytes, column.at(row));
      default ->
          throw new SfException(
              ErrorCode.QUERY_FAILED,
              "a long statement cannot return a " + type + "; cast it to VARCHAR.");
    };
  }

  /** The null CHAR is an empty text, as in JSON. */
  private static String character(char value) {
    return value == 0 ? "" : String.valueOf(value);
  }

  /** In hexadecimal, without leading zero bytes. */
  private static String long256(byte[] bytes, int at) {
    int length = 4 * Long.BYTES;
    while (length > 1 && bytes[at + length - 1] == 0) {
      length--;
    }
    StringBuilder text = new StringBuilder("0x");
    for (int i = length - 1; i >= 0; i--) {
      text.append(HexFormat.of().toHexDigits(bytes[at + i]));
    }
    return text.toString();
  }

  private static String time(long value, ChronoUnit unit, int digits) {
    return new DateTimeFormatterBuilder()
        .appendInstant(digits)
        .toFormatter(Locale.ROOT)
        .format(Instant.EPOCH.plus(value, unit));
  }
}
