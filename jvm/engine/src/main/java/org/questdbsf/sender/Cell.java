package org.questdbsf.sender;

import java.math.BigDecimal;
import java.util.UUID;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;

/**
 * A value of a row from Python, in the type that a new column would get for it. A template refills
 * its cells for each row, so nobody may keep one.
 */
final class Cell {
  private static final String DATE = "date"; // the value of a timestamp that stands for a day

  final String name; // empty for the designated timestamp, but also if a column's name is invalid
  final boolean designated;
  final QwpType type; // null for a null
  long bits; // the value, if it has at most eight bytes; the length of a text
  private final Object value; // any other value

  /** Where a text's UTF-8 begins. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Text(byte[] bytes, int offset) {}

  /** An array in row-major order. */
  @SuppressWarnings("ArrayRecordComponent")
  record Doubles(double[] flat, int[] shape) {}

  Cell(String name, boolean designated, QwpType type, long bits, Object value) {
    this.name = name;
    this.designated = designated;
    this.type = type;
    this.bits = bits;
    this.value = value;
  }

  static Cell of(String name, QwpType type, long bits) {
    return new Cell(name, false, type, bits, null);
  }

  static Cell of(String name, QwpType type, Object value) {
    return new Cell(name, false, type, 0, value);
  }

  static Cell ofNull(String name) {
    return new Cell(name, false, null, 0, null);
  }

  /** A day, as its midnight in UTC. */
  static Cell ofDate(String name, long micros) {
    return new Cell(name, false, QwpType.TIMESTAMP, micros, DATE);
  }

  Cell asDesignated() {
    return new Cell("", true, type, bits, value);
  }

  boolean isDate() {
    return DATE.equals(value);
  }

  /** Whether a text column would hold it as text that no longer compares as the value does. */
  boolean isOrderedUnlikeText() {
    return switch (type) {
      case BOOLEAN, LONG, DECIMAL256, TIMESTAMP, TIMESTAMP_NANOS -> true;
      case DOUBLE -> !isNan();
      default -> false;
    };
  }

  boolean isNan() {
    return type == QwpType.DOUBLE && Double.isNaN(Double.longBitsToDouble(bits));
  }

  /** Writes it to a buffer of its own type. */
  void put(ColumnBuffer out) {
    switch (type) {
      case BOOLEAN -> out.putBoolean(bits != 0);
      case DOUBLE -> out.putDouble(Double.longBitsToDouble(bits));
      case SYMBOL, VARCHAR -> out.putUtf8(text().bytes, text().offset, (int) bits);
      case BINARY -> out.putBytes((byte[]) value, 0, ((byte[]) value).length);
      case DECIMAL256 -> out.putDecimal((BigDecimal) value);
      case UUID -> out.putUuid(uuid().getMostSignificantBits(), uuid().getLeastSignificantBits());
      case DOUBLE_ARRAY -> out.putDoubleArray(doubles().flat, doubles().shape);
      case LONG, TIMESTAMP, TIMESTAMP_NANOS, IPV4 -> out.putLong(bits);
      case BYTE,
          SHORT,
          INT,
          FLOAT,
          DECIMAL64,
          DECIMAL128,
          DATE,
          CHAR,
          LONG256,
          GEOHASH,
          LONG_ARRAY ->
          throw notOfPython();
    }
  }

  /** Writes it exactly in a converter's type, or throws VALUE_INVALID. */
  void convert(ColumnConverter to, ColumnBuffer out) {
    if (isReserved()) { // its row's outcome must not depend on the rows before it
      throw ColumnConverter.invalid("QuestDB reads this %s as null".formatted(type));
    }
    switch (type) {
      case BOOLEAN -> to.putBoolean(bits != 0, out);
      case LONG -> to.putInteger(bits, out);
      case DOUBLE -> to.putDouble(Double.longBitsToDouble(bits), out);
      case SYMBOL, VARCHAR -> to.putText(text().bytes, text().offset, (int) bits, out);
      case BINARY -> to.putBinary((byte[]) value, out);
      case DECIMAL256 -> to.putDecimal((BigDecimal) value, out);
      case UUID ->
          to.putUuid(uuid().getMostSignificantBits(), uuid().getLeastSignificantBits(), out);
      case IPV4 -> to.putIpv4(bits, out);
      case DOUBLE_ARRAY -> to.putArray(doubles().flat, doubles().shape, out);
      case TIMESTAMP, TIMESTAMP_NANOS -> to.putTime(bits, type, out);
      case BYTE,
          SHORT,
          INT,
          FLOAT,
          DECIMAL64,
          DECIMAL128,
          DATE,
          CHAR,
          LONG256,
          GEOHASH,
          LONG_ARRAY ->
          throw notOfPython();
    }
  }

  /** Whether its own type takes it for a null, so that {@link #put} refuses it. */
  private boolean isReserved() {
    return switch (type) {
      case LONG -> bits == Long.MIN_VALUE;
      case IPV4 -> bits == 0;
      case UUID -> value.equals(new UUID(Long.MIN_VALUE, Long.MIN_VALUE));
      default -> false;
    };
  }

  private IllegalStateException notOfPython() {
    return new IllegalStateException("PackedRows makes no cell of type " + type);
  }

  private Text text() {
    return (Text) value;
  }

  private UUID uuid() {
    return (UUID) value;
  }

  private Doubles doubles() {
    return (Doubles) value;
  }
}
