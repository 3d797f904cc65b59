package org.questdbsf.spark.encode;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.encode.FieldWriters.FieldWriter;
import org.questdbsf.spark.encode.FieldWriters.LongReader;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.plan.SparkType;

/**
 * Writes times. Spark's Timestamp is microseconds since 1970 UTC and is written unchanged; the
 * session time zone is never used. TimestampNTZ is a wall clock in {@code ntz_zone}.
 */
final class TimeWriters {
  private static final long NANOS_IN_MICRO = 1000;
  private static final long NANOS_IN_MILLI = 1_000_000;
  private static final long MICROS_IN_MILLI = 1000;
  private static final long MICROS_IN_DAY = 86_400_000_000L;
  private static final long MICROS_IN_SECOND = 1_000_000;

  private TimeWriters() {}

  static FieldWriter of(ColumnPlan column, SfOptions options) {
    SparkType kind = SparkType.of(column.source());
    if (column.target().type() == QwpType.LONG) {
      // Spark keeps a Time in nanoseconds, a DayTimeInterval in microseconds.
      return kind == SparkType.TIME
          ? (row, i, out) -> out.putLong(divided(row.getLong(i), NANOS_IN_MICRO, "microseconds"))
          : (row, i, out) -> out.putLong(notSentinel(row.getLong(i)));
    }
    LongReader reader = reader(column, options);
    if (options.is(SfOption.SENTINEL_VALUES, "null") && kind == SparkType.LONG) {
      return (row, i, out) -> {
        if (row.getLong(i) != Long.MIN_VALUE) {
          out.putLong(reader.read(row, i));
        }
      };
    }
    return (row, i, out) -> out.putLong(reader.read(row, i));
  }

  /** Reads a time in the unit of the column's target: micro-, nano- or milliseconds. */
  static LongReader reader(ColumnPlan column, SfOptions options) {
    QwpType target = column.target().type();
    SparkType kind = SparkType.of(column.source());
    if (kind == SparkType.LONG && options.is(SfOption.TIMESTAMP_UNIT, "ns")) {
      return switch (target) {
        case TIMESTAMP_NANOS -> (row, i) -> notSentinel(row.getLong(i));
        case DATE -> (row, i) -> divided(row.getLong(i), NANOS_IN_MILLI, "DATE (milliseconds)");
        default -> (row, i) -> divided(row.getLong(i), NANOS_IN_MICRO, "TIMESTAMP (microseconds)");
      };
    }
    if (kind.isNanos() && target == QwpType.TIMESTAMP_NANOS) {
      return nanos(kind, options);
    }
    LongReader micros = micros(kind, options);
    return switch (target) {
      case TIMESTAMP_NANOS ->
          (row, i) -> scaled(micros.read(row, i), NANOS_IN_MICRO, "nanoseconds");
      case DATE -> (row, i) -> divided(micros.read(row, i), MICROS_IN_MILLI, "DATE (milliseconds)");
      default -> micros;
    };
  }

  private static LongReader micros(SparkType kind, SfOptions options) {
    return switch (kind) {
      case DATE -> (row, i) -> scaled(row.getInt(i), MICROS_IN_DAY, "microseconds");
      case TIMESTAMP_NTZ -> {
        LongUnaryOperator instant = wallClock(options);
        yield (row, i) -> instant.applyAsLong(row.getLong(i));
      }
      case TIMESTAMP_LTZ_NANOS, TIMESTAMP_NTZ_NANOS -> {
        NanosTimestamps.Getter getter = NanosTimestamps.getter(kind);
        LongUnaryOperator instant = instant(kind, options);
        yield (row, i) -> instant.applyAsLong(NanosTimestamps.exactMicros(getter.get(row, i)));
      }
      case LONG ->
          switch (options.get(SfOption.TIMESTAMP_UNIT)) {
            case "s" -> (row, i) -> scaled(row.getLong(i), MICROS_IN_SECOND, "microseconds");
            case "ms" -> (row, i) -> scaled(row.getLong(i), MICROS_IN_MILLI, "microseconds");
            default -> (row, i) -> notSentinel(row.getLong(i));
          };
      default -> (row, i) -> notSentinel(row.getLong(i));
    };
  }

  private static LongReader nanos(SparkType kind, SfOptions options) {
    NanosTimestamps.Getter getter = NanosTimestamps.getter(kind);
    LongUnaryOperator instant = instant(kind, options);
    return (row, i) -> {
      Object time = getter.get(row, i);
      return nanos(
          instant.applyAsLong(NanosTimestamps.micros(time)), NanosTimestamps.nanosInMicro(time));
    };
  }

  /**
   * Converts a time to nanoseconds since 1970.
   *
   * @param rest nanoseconds after its microsecond, 0 to 999
   */
  static long nanos(long micros, int rest) {
    // Before 1970, count back from the next microsecond: scaling this one may overflow even if the
    // result fits.
    boolean before = micros < 0;
    long whole = scaled(before ? micros + 1 : micros, NANOS_IN_MICRO, "nanoseconds");
    long sum = whole + (before ? rest - NANOS_IN_MICRO : rest);
    if (before ? sum >= 0 || sum == Long.MIN_VALUE : sum < 0) {
      throw FieldWriters.invalid("time " + micros + " is out of range in nanoseconds");
    }
    return sum;
  }

  /** Returns the conversion from this type's microseconds to UTC microseconds. */
  private static LongUnaryOperator instant(SparkType kind, SfOptions options) {
    return kind == SparkType.TIMESTAMP_NTZ_NANOS ? wallClock(options) : TimeWriters::notSentinel;
  }

  private static LongUnaryOperator wallClock(SfOptions options) {
    ZoneId zone = ZoneId.of(options.get(SfOption.NTZ_ZONE));
    if (zone.getRules().isFixedOffset()) {
      long offset = zone.getRules().getOffset(Instant.EPOCH).getTotalSeconds() * MICROS_IN_SECOND;
      return wall -> minus(notSentinel(wall), offset);
    }
    return wall -> toInstant(notSentinel(wall), zone);
  }

  private static long toInstant(long micros, ZoneId zone) {
    long seconds = Math.floorDiv(micros, MICROS_IN_SECOND);
    LocalDateTime wall = LocalDateTime.ofEpochSecond(seconds, 0, ZoneOffset.UTC);
    List<ZoneOffset> offsets = zone.getRules().getValidOffsets(wall);
    if (offsets.isEmpty()) {
      throw FieldWriters.invalid(
          "wall-clock time %s does not exist in %s: a clock change skips it".formatted(wall, zone));
    }
    return minus(micros, offsets.get(0).getTotalSeconds() * MICROS_IN_SECOND);
  }

  private static long minus(long micros, long offset) {
    long difference = micros - offset;
    if (((micros ^ offset) & (micros ^ difference)) < 0 || difference == Long.MIN_VALUE) {
      throw FieldWriters.invalid("wall-clock time " + micros + " is out of range in microseconds");
    }
    return difference;
  }

  private static long notSentinel(long value) {
    if (value == Long.MIN_VALUE) {
      throw FieldWriters.sentinel(value, "time");
    }
    return value;
  }

  private static long scaled(long value, long factor, String unit) {
    long scaled = value * factor;
    if (Math.multiplyHigh(value, factor) != scaled >> 63 || scaled == Long.MIN_VALUE) {
      throw FieldWriters.invalid("time " + value + " is out of range in " + unit);
    }
    return scaled;
  }

  private static long divided(long value, long divisor, String unit) {
    if (value % divisor != 0) {
      throw FieldWriters.invalid("time " + value + " would lose precision in " + unit);
    }
    return value / divisor;
  }
}
