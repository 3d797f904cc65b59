package org.questdbsf.sender;

import java.math.BigDecimal;
import java.util.UUID;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;

/**
 * A value of a row from Python, in the type that a new column would get for it.
 *
 * @param name empty for the designated timestamp, but also for a column whose name is invalid
 * @param type null for a null
 * @param bits the value, if it has at most eight bytes
 * @param value any other value
 */
record Cell(String name, boolean designated, QwpType type, long bits, Object value) {
  /** Part of an array of bytes. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Span(byte[] bytes, int offset, int length) {}

  /** An array in row-major order. */
  @SuppressWarnings("ArrayRecordComponent")
  record Doubles(double[] flat, int[] shape) {}

  static Cell of(String name, QwpType type, long bits) {
    return new Cell(name, false, type, bits, null);
  }

  static Cell of(String name, QwpType type, Object value) {
    return new Cell(name, false, type, 0, value);
  }

  /** A null, which may or may not become false or 0 in a column without nulls. */
  static Cell ofNull(String name, boolean mayBeZero) {
    return new Cell(name, false, null, mayBeZero ? 1 : 0, null);
  }

  boolean mayBeZero() {
    return bits != 0;
  }

  boolean isNan() {
    return type == QwpType.DOUBLE && Double.isNaN(Double.longBitsToDouble(bits));
  }

  /** Writes it to a buffer of its own type. */
  void put(ColumnBuffer out) {
    switch (type) {
      case BOOLEAN -> out.putBoolean(bits != 0);
      case DOUBLE -> out.putDouble(Double.longBitsToDouble(bits));
      case SYMBOL, VARCHAR -> out.putUtf8(span().bytes, span().offset, span().length);
      case BINARY -> out.putBytes((byte[]) value, 0, ((byte[]) value).length);
      case DECIMAL256 -> out.putDecimal((BigDecimal) value);
      case UUID -> out.putUuid(uuid().getMostSignificantBits(), uuid().getLeastSignificantBits());
      case DOUBLE_ARRAY -> out.putDoubleArray(doubles().flat, doubles().shape);
      default -> out.putLong(bits);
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
      case SYMBOL, VARCHAR -> to.putText(span().bytes, span().offset, span().length, out);
      case BINARY -> to.putBinary((byte[]) value, out);
      case DECIMAL256 -> to.putDecimal((BigDecimal) value, out);
      case UUID ->
          to.putUuid(uuid().getMostSignificantBits(), uuid().getLeastSignificantBits(), out);
      case IPV4 -> to.putIpv4(bits, out);
      case DOUBLE_ARRAY -> to.putArray(doubles().flat, doubles().shape, out);
      default -> to.putTime(bits, type, out);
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

  private Span span() {
    return (Span) value;
  }

  private UUID uuid() {
    return (UUID) value;
  }

  private Doubles doubles() {
    return (Doubles) value;
  }
}
