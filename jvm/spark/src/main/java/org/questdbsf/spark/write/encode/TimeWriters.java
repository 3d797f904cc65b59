package org.questdbsf.spark.write.encode;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.types.DecimalType;
import org.questdbsf.admission.RecordedCast;
import org.questdbsf.convert.ClockChange;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.message.FractionalTimes;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.internals.NanosTimestamps;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.encode.FieldWriters.FieldWriter;
import org.questdbsf.spark.write.encode.FieldWriters.LongReader;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Reads times. Spark's Timestamp is microseconds since 1970 UTC and is written unchanged.
 * TimestampNTZ is a wall clock in {@code ntz_zone}. Only a {@link #cast} uses the session time
 * zone.
 */
final class TimeWriters {
  private static final long NANOS_IN_MICRO = 1000;
  private static final long MICROS_IN_MILLI = 1000;
  private static final long MILLIS_IN_DAY = 86_400_000L;
  private static final long MICROS_IN_SECOND = 1_000_000;

  /** For ordinary columns. Only the designated timestamp places a row, and is part of each key. */
  static final Consumer<ClockChange> IGNORED = change -> {};

  private TimeWriters() {}

  static FieldWriter of(SparkType kind, ColumnConverter converter, SfOptions options) {
    if (kind == SparkType.TIME) {
      return (row, i, out) -> converter.putInteger(microsOfDay(row.getLong(i)), out);
    }
    LongUnaryOperator inZone = wallClock(options, IGNORED);
    if (kind.isNanos()) {
      InstantReader reader = instants(kind, inZone);
      return (row, i, out) -> converter.putTime(reader.read(row, i), out);
    }
    LongReader reader = longs(kind, inZone);
    InstantReader fine = fine(kind, inZone);
    QwpType unit = unit(kind);
    return (row, i, out) -> {
      if (withNanos(row, i) == null) {
        converter.putTime(reader.read(row, i), unit, out);
      } else {
        converter.putTime(fine.read(row, i), out);
      }
    };
  }

  /** A time from a JSON message is an Instant if it has nanoseconds. Otherwise returns null. */
  private static Instant withNanos(SpecializedGetters row, int i) {
    Object value =
        row instanceof GenericInternalRow generic
            ? generic.values()[i]
            : row instanceof GenericArrayData array ? array.array()[i] : null;
    return value instanceof Instant time ? time : null;
  }

  /** Reads a time {@link #withNanos}. */
  private static InstantReader fine(SparkType kind, LongUnaryOperator inZone) {
    if (kind != SparkType.TIMESTAMP_NTZ) {
      return TimeWriters::instant;
    }
    return (row, i) -> {
      Instant wall = instant(row, i);
      long micros = wall.getEpochSecond() * MICROS_IN_SECOND;
      return wall.plus(inZone.applyAsLong(micros) - micros, ChronoUnit.MICROS);
    };
  }

  /** Reads a Timestamp, or a TimestampNTZ as if it were in UTC. */
  static Instant instant(SpecializedGetters row, int i) {
    Instant fine = withNanos(row, i);
    return fine != null ? fine : Instant.EPOCH.plus(row.getLong(i), ChronoUnit.MICROS);
  }

  /**
   * Reads the designated timestamp in the unit of its column.
   *
   * @param onChange takes the clock change that repeats or skips a row's local time
   */
  static LongReader designated(
      ColumnPlan column,
      ColumnConverter converter,
      SfOptions options,
      Consumer<ClockChange> onChange) {
    SparkType kind = SparkType.of(column.source());
    LongUnaryOperator inZone = wallClock(options, onChange);
    if (kind.isFractionalTime()) {
      FractionalTimes times = new FractionalTimes(column.name(), SenderSettings.rules(options));
      if (column.source() instanceof DecimalType type) {
        return (row, i) ->
            converter.time(
                times.of(row.getDecimal(i, type.precision(), type.scale()).toJavaBigDecimal()));
      }
      return (row, i) -> converter.time(times.of(row.getDouble(i)));
    }
    if (kind.isNanos() || column.cast() != null) {
      InstantReader reader =
          column.cast() == null ? instants(kind, inZone) : cast(kind, column.cast(), onChange);
      return (row, i) -> converter.time(reader.read(row, i));
    }
    LongReader reader = longs(kind, inZone);
    InstantReader fine = fine(kind, inZone);
    QwpType unit = unit(kind);
    ColumnConverter numbers = converter.designated();
    return switch (kind) {
      case INT -> (row, i) -> numbers.timeOfNumber(row.getInt(i));
      case LONG -> (row, i) -> numbers.timeOfNumber(row.getLong(i));
      case STRING ->
          (row, i) -> {
            byte[] text = row.getUTF8String(i).getBytes();
            return converter.timeOfText(text, 0, text.length);
          };
      default ->
          (row, i) ->
              withNanos(row, i) == null
                  ? converter.time(reader.read(row, i), unit)
                  : converter.time(fine.read(row, i));
    };
  }

  /** The error for a designated timestamp that two instants share, in a table with keys. */
  static SfException repeated(ClockChange change, boolean ofMessages) {
    String fix =
        change.ofSession()
            ? "The column is recorded as TIMESTAMP_NTZ, so it stores the session's local time. To"
                + " keep the instants, write them to a new table."
            : ("Let the source send each timestamp with its offset, %s as TIMESTAMP in place of"
                    + " TIMESTAMP_NTZ and ntz_zone, and set spark.sql.session.timeZone to %s.")
                .formatted(ofMessages ? "declare the field" : "read the column", change.zone());
    return Allowed.rejection(
        ErrorCode.AMBIGUOUS_LOCAL_TIME,
        change.describe() + " " + fix,
        "If the deduplication keys tell such rows apart");
  }

  /** The number by which a stored time is multiplied for this column; 0 if that is not enough. */
  static long factor(SparkType kind, QwpType column, SfOptions options) {
    long inMilli =
        switch (column) {
          case DATE -> 1;
          case TIMESTAMP -> MICROS_IN_MILLI;
          case TIMESTAMP_NANOS -> MICROS_IN_MILLI * NANOS_IN_MICRO;
          default -> 0;
        };
    return switch (kind) {
      case DATE -> inMilli * MILLIS_IN_DAY;
      case TIMESTAMP -> inMilli / MICROS_IN_MILLI;
      case TIMESTAMP_NTZ ->
          ZoneId.of(options.get(SfOption.NTZ_ZONE)).normalized().equals(ZoneOffset.UTC)
              ? inMilli / MICROS_IN_MILLI
              : 0;
      default -> 0;
    };
  }

  /** Every Date fits a long in milliseconds. */
  private static QwpType unit(SparkType kind) {
    return kind == SparkType.DATE ? QwpType.DATE : QwpType.TIMESTAMP;
  }

  private static LongReader longs(SparkType kind, LongUnaryOperator inZone) {
    return switch (kind) {
      case DATE -> (row, i) -> row.getInt(i) * MILLIS_IN_DAY;
      case TIMESTAMP_NTZ -> (row, i) -> inZone.applyAsLong(row.getLong(i));
      default -> (row, i) -> row.getLong(i);
    };
  }

  @FunctionalInterface
  interface InstantReader {
    Instant read(SpecializedGetters row, int ordinal);
  }

  /** Reads the times to store in a column whose recorded Spark type differs from theirs. */
  static InstantReader cast(SparkType kind, RecordedCast to, Consumer<ClockChange> onChange) {
    InstantReader given = asInUtc(kind);
    return switch (kind) {
      case DATE, TIMESTAMP_NTZ, TIMESTAMP_NTZ_NANOS ->
          (row, i) -> {
            LocalDateTime wall = LocalDateTime.ofInstant(given.read(row, i), ZoneOffset.UTC);
            to.changeOfWallClock(wall).ifPresent(onChange);
            return to.ofWallClock(wall);
          };
      default ->
          (row, i) -> {
            Instant time = given.read(row, i);
            to.changeOfInstant(time).ifPresent(onChange);
            return to.ofInstant(time);
          };
    };
  }

  private static InstantReader asInUtc(SparkType kind) {
    if (kind.isNanos()) {
      NanosTimestamps.Getter getter = NanosTimestamps.getter(kind == SparkType.TIMESTAMP_NTZ_NANOS);
      return (row, i) -> NanosTimestamps.instant(getter.get(row, i));
    }
    return switch (kind) {
      case DATE -> (row, i) -> Instant.ofEpochMilli(row.getInt(i) * MILLIS_IN_DAY);
      case STRING -> (row, i) -> ColumnConverter.instantOfText(row.getUTF8String(i).getBytes());
      default -> TimeWriters::instant;
    };
  }

  private static InstantReader instants(SparkType kind, LongUnaryOperator inZone) {
    NanosTimestamps.Getter getter = NanosTimestamps.getter(kind == SparkType.TIMESTAMP_NTZ_NANOS);
    LongUnaryOperator instant =
        kind == SparkType.TIMESTAMP_NTZ_NANOS ? inZone : LongUnaryOperator.identity();
    return (row, i) -> {
      Object time = getter.get(row, i);
      long micros = instant.applyAsLong(NanosTimestamps.micros(time));
      return Instant.EPOCH
          .plus(micros, ChronoUnit.MICROS)
          .plusNanos(NanosTimestamps.nanosInMicro(time));
    };
  }

  private static long microsOfDay(long nanos) {
    if (nanos % NANOS_IN_MICRO != 0) {
      throw FieldWriters.invalid("time " + nanos + " would lose precision in microseconds");
    }
    return nanos / NANOS_IN_MICRO;
  }

  private static LongUnaryOperator wallClock(SfOptions options, Consumer<ClockChange> onChange) {
    ZoneId zone = ZoneId.of(options.get(SfOption.NTZ_ZONE));
    if (zone.getRules().isFixedOffset()) {
      long offset = zone.getRules().getOffset(Instant.EPOCH).getTotalSeconds() * MICROS_IN_SECOND;
      return wall -> minus(wall, offset);
    }
    return wall -> toInstant(wall, zone, onChange);
  }

  private static long toInstant(long micros, ZoneId zone, Consumer<ClockChange> onChange) {
    long seconds = Math.floorDiv(micros, MICROS_IN_SECOND);
    LocalDateTime wall = LocalDateTime.ofEpochSecond(seconds, 0, ZoneOffset.UTC);
    List<ZoneOffset> offsets = zone.getRules().getValidOffsets(wall);
    if (offsets.size() != 1) {
      ClockChange.at(wall, zone).ifPresent(onChange);
    }
    if (offsets.isEmpty()) {
      throw FieldWriters.invalid(
          "wall-clock time %s does not exist in %s: a clock change skips it; check the time zone, or use a timestamp with its offset"
              .formatted(wall, zone));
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
}
