package org.questdbsf.spark.json;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.List;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.util.ArrayBasedMapData;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.message.MessageValues;

/** A message's values as Spark holds them. */
final class SparkValues implements MessageValues {
  @Override
  public Object whole(long value, int bytes) {
    return switch (bytes) {
      case Long.BYTES -> (Object) value;
      case Integer.BYTES -> (Object) (int) value;
      case Short.BYTES -> (Object) (short) value;
      default -> (Object) (byte) value;
    };
  }

  @Override
  public Object ofFloat(float value) {
    return value;
  }

  @Override
  public Object ofDouble(double value) {
    return value;
  }

  @Override
  public Object decimal(BigDecimal value, int precision) {
    return Decimal.apply(value, precision, value.scale());
  }

  @Override
  public Object text(byte[] utf8, int length) {
    return UTF8String.fromBytes(utf8, 0, length);
  }

  @Override
  public Object binary(byte[] bytes) {
    return bytes;
  }

  /** A time with nanoseconds stays an {@link Instant}, and its column decides whether it fits. */
  @Override
  public Object time(Instant time) {
    int nanos = time.getNano();
    return nanos % 1000 != 0 ? time : (Object) (time.getEpochSecond() * 1_000_000 + nanos / 1000);
  }

  @Override
  public Object wallClock(LocalDateTime time) {
    return time(time.toInstant(ZoneOffset.UTC));
  }

  @Override
  public Object day(LocalDate day) {
    return (int) day.toEpochDay();
  }

  @Override
  public Object array(Object[] elements) {
    return new GenericArrayData(elements);
  }

  @Override
  public Object map(Object[] keys, Object[] values) {
    return new ArrayBasedMapData(new GenericArrayData(keys), new GenericArrayData(values));
  }

  @Override
  public Object struct(List<String> names, Object[] values) {
    return new GenericInternalRow(values);
  }
}
