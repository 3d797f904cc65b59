package org.questdbsf.verify.trials;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.result.ResultColumn;

/**
 * Writes and reads values as objects that can be compared. Integers, times and geohashes are Longs.
 * UUIDs, addresses and characters are texts, and so are BINARY and LONG256, in hexadecimal. Arrays
 * are nested lists.
 */
final class CellValues {
  private CellValues() {}

  static void put(ColumnBuffer column, ColumnType type, Object value) {
    if (value == null) {
      column.putNull();
      return;
    }
    String text = value.toString();
    switch (type.type()) {
      case BOOLEAN -> column.putBoolean((Boolean) value);
      case FLOAT -> column.putFloat((Float) value);
      case DOUBLE -> column.putDouble((Double) value);
      case CHAR -> column.putLong(text.charAt(0));
      case SYMBOL, VARCHAR -> column.putText(text);
      case BINARY -> column.putBytes(HexFormat.of().parseHex(text), 0, text.length() / 2);
      case DECIMAL64, DECIMAL128, DECIMAL256 -> column.putDecimal((BigDecimal) value);
      case GEOHASH -> column.putGeohash((Long) value, type.precision());
      case IPV4 ->
          column.putLong(
              Stream.of(text.split("\\."))
                  .mapToLong(Long::parseLong)
                  .reduce(0, (high, octet) -> high * 256 + octet));
      case UUID -> {
        UUID id = UUID.fromString(text);
        column.putUuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
      }
      case LONG256 -> column.putLong256(limb(text, 0), limb(text, 1), limb(text, 2), limb(text, 3));
      case DOUBLE_ARRAY -> putArray(column, type.precision(), (List<?>) value);
      case BYTE, SHORT, INT, LONG, DATE, TIMESTAMP, TIMESTAMP_NANOS, LONG_ARRAY ->
          column.putLong((Long) value);
    }
  }

  private static long limb(String hex, int index) {
    return new BigInteger(hex, 16).shiftRight(Long.SIZE * index).longValue();
  }

  private static void putArray(ColumnBuffer column, int dimensions, List<?> array) {
    int[] shape = new int[dimensions];
    List<?> level = List.of(array);
    for (int dimension = 0; dimension < dimensions; dimension++) {
      shape[dimension] = ((List<?>) level.get(0)).size();
      level = level.stream().flatMap(inner -> ((List<?>) inner).stream()).toList();
    }
    column.putDoubleArray(level.stream().mapToDouble(Double.class::cast).toArray(), shape);
  }

  static Object get(ResultColumn column, ColumnType type, int row) {
    if (column.isNull(row)) {
      return null;
    }
    byte[] bytes = column.bytes();
    int width = type.type().width();
    return switch (type.type()) {
      case BOOLEAN -> column.bool(row);
      case DATE, TIMESTAMP, TIMESTAMP_NANOS -> column.time(row);
      case FLOAT -> Float.intBitsToFloat(LittleEndian.getInt(bytes, column.at(row)));
      case DOUBLE -> doubleAt(bytes, column.at(row));
      case CHAR -> String.valueOf((char) LittleEndian.getShort(bytes, column.at(row)));
      case SYMBOL, VARCHAR ->
          new String(
              bytes,
              column.start(row),
              column.end(row) - column.start(row),
              StandardCharsets.UTF_8);
      case BINARY -> HexFormat.of().formatHex(bytes, column.start(row), column.end(row));
      case DECIMAL64, DECIMAL128, DECIMAL256 ->
          new BigDecimal(new BigInteger(bigEndian(column, row, width)), type.scale());
      case GEOHASH ->
          new BigInteger(1, bigEndian(column, row, (type.precision() + 7) / 8)).longValue();
      case UUID ->
          new UUID(
                  LittleEndian.getLong(bytes, column.at(row) + Long.BYTES),
                  LittleEndian.getLong(bytes, column.at(row)))
              .toString();
      case LONG256 -> new BigInteger(1, bigEndian(column, row, width)).toString(16);
      case DOUBLE_ARRAY -> element(column, row, type.precision(), 0, 0);
      case BYTE, SHORT, INT, LONG, IPV4, LONG_ARRAY ->
          new BigInteger(bigEndian(column, row, width)).longValue();
    };
  }

  private static double doubleAt(byte[] bytes, int at) {
    return Double.longBitsToDouble(LittleEndian.getLong(bytes, at));
  }

  private static byte[] bigEndian(ResultColumn column, int row, int width) {
    byte[] reversed = new byte[width];
    for (int i = 0; i < width; i++) {
      reversed[width - 1 - i] = column.bytes()[column.at(row) + i];
    }
    return reversed;
  }

  /** An inner array or a number, by its index among all at its depth. */
  private static Object element(
      ResultColumn column, int row, int dimensions, int depth, int index) {
    if (depth == dimensions) {
      return doubleAt(column.bytes(), column.elementsAt(row) + index * Double.BYTES);
    }
    int length = column.arrayLength(row, depth);
    return IntStream.range(0, length)
        .mapToObj(i -> element(column, row, dimensions, depth + 1, index * length + i))
        .toList();
  }

  /** A value of SQL's JSON, where times were cast to LONG. */
  static Object ofJson(Object value, ColumnType type) {
    if (value instanceof List<?> array) {
      return array.stream()
          .map(inner -> ofJson(Objects.requireNonNullElse(inner, Double.NaN), type))
          .toList();
    } else if (value == null) {
      return null;
    }
    String text = value.toString();
    return switch (type.type()) {
      case FLOAT -> Float.valueOf(text);
      case DOUBLE, DOUBLE_ARRAY -> Double.valueOf(text);
      case DECIMAL64, DECIMAL128, DECIMAL256 -> new BigDecimal(text);
      case LONG256 ->
          text.isEmpty() ? null : new BigInteger(text.substring("0x".length()), 16).toString(16);
      default -> value;
    };
  }
}
