package org.questdbsf.spark.overwrite;

import static org.apache.spark.sql.types.DataTypes.DateType;
import static org.apache.spark.sql.types.DataTypes.IntegerType;
import static org.apache.spark.sql.types.DataTypes.LongType;
import static org.apache.spark.sql.types.DataTypes.StringType;
import static org.apache.spark.sql.types.DataTypes.TimestampNTZType;
import static org.apache.spark.sql.types.DataTypes.TimestampType;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.connector.expressions.Cast;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.Extract;
import org.apache.spark.sql.connector.expressions.GeneralScalarExpression;
import org.apache.spark.sql.connector.expressions.LiteralValue;
import org.apache.spark.sql.connector.expressions.UserDefinedScalarFunc;
import org.apache.spark.sql.connector.expressions.filter.And;
import org.apache.spark.sql.connector.expressions.filter.Not;
import org.apache.spark.sql.connector.expressions.filter.Or;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.spark.read.ReadColumn;
import org.questdbsf.spark.read.catalyst.DateTrunc;

/** Compares the ranges with Spark's own conversions of each stored time. */
class TimeConditionTest {
  private static final Expression TS = Expressions.column("ts");
  private static final long HALF_HOUR = 1_800_000_000L;
  private static final Map<String, IntPredicate> OPERATORS =
      Map.of(
          "<", order -> order < 0,
          "<=", order -> order <= 0,
          "=", order -> order == 0,
          "<>", order -> order != 0,
          ">=", order -> order >= 0,
          ">", order -> order > 0);

  private final List<Long> times = new ArrayList<>();
  private ZoneId zone = ZoneOffset.UTC;

  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, 2026-03-29T01:00:00Z",
    "Europe/Berlin, 2026-10-25T01:00:00Z",
    "America/New_York, 2026-11-01T06:00:00Z",
    "America/New_York, 1970-01-02T00:00:00Z",
    "Asia/Kolkata, 2026-01-01T00:00:00Z",
    "America/Sao_Paulo, 2018-11-04T03:00:00Z", // skips midnight
    "America/St_Johns, 2006-10-29T02:31:00Z", // goes back across midnight
    "Pacific/Apia, 2011-12-30T10:00:00Z" // skips a day
  })
  void boundsAroundAClockChangeAreExact(ZoneId where, Instant change) {
    zone = where;
    long middle = ChronoUnit.MICROS.between(Instant.EPOCH, change);
    for (long time = middle - 47 * HALF_HOUR; time < middle + 48 * HALF_HOUR; time += HALF_HOUR) {
      times.addAll(List.of(time - 1, time));
    }
    ToLongFunction<Long> wall = time -> DateTimeUtils.convertTz(time, ZoneOffset.UTC, zone);
    ToLongFunction<Long> day = time -> DateTimeUtils.microsToDays(time, zone);
    check(TimestampType, TS, time -> time);
    check(TimestampType, new Cast(TS, DateType), day);
    check(TimestampType, new Cast(TS, TimestampNTZType), wall);
    check(
        TimestampType,
        new Cast(new Cast(TS, DateType), TimestampType),
        time -> DateTimeUtils.daysToMicros((int) day.applyAsLong(time), zone));
    check(TimestampNTZType, TS, wall);
    check(TimestampNTZType, new Cast(TS, DateType), day);
    check(DateType, TS, time -> DateTimeUtils.microsToDays(time, ZoneOffset.UTC));
    // Stored in UTC, a wall clock also shows the times that the session's zone skips.
    compare(
        new TimeCondition(column("TIMESTAMP", TimestampNTZType, ZoneOffset.UTC), zone),
        new Cast(TS, TimestampType),
        TimestampType,
        time -> DateTimeUtils.convertTz(time, zone, ZoneOffset.UTC));
  }

  @ParameterizedTest
  @CsvSource({
    "Europe/Berlin, 2025-12-31T23:00:00Z",
    "America/New_York, 1970-01-02T00:00:00Z",
    "America/Havana, 2026-11-01T05:00:00Z", // repeats the midnight of a month's first day
    "America/St_Johns, 2009-11-01T02:31:00Z" // goes back into the month before
  })
  void fieldsAndTruncationsAreExact(ZoneId where, Instant change) {
    zone = where;
    long middle = ChronoUnit.MICROS.between(Instant.EPOCH, change);
    for (long time = middle - 8 * HALF_HOUR; time < middle + 8 * HALF_HOUR; time += HALF_HOUR) {
      times.addAll(List.of(time - 1, time));
    }
    TimeRanges within = TimeRanges.of(change.minusSeconds(20_000), change.plusSeconds(20_000));
    var condition = new TimeCondition(column("TIMESTAMP", TimestampType, zone), zone, within);
    Expression date = new Cast(TS, DateType);
    Map<String, IntUnaryOperator> fields =
        Map.of(
            "YEAR", DateTimeUtils::getYear,
            "QUARTER", DateTimeUtils::getQuarter,
            "MONTH", DateTimeUtils::getMonth,
            "DAY", DateTimeUtils::getDayOfMonth);
    fields.forEach((name, field) ->
        compare(
            condition,
            new Extract(name, date),
            IntegerType,
            time -> field.applyAsInt(DateTimeUtils.microsToDays(time, zone))));
    DateTrunc day = DateTrunc.of("day", zone).orElseThrow();
    Expression[] argument = {TS};
    Expression call = new UserDefinedScalarFunc(day.name(), day.canonicalName(), argument);
    compare(condition, call, TimestampType, day::apply);
    Expression[] month = {date, literal(UTF8String.fromString("MM"), StringType)};
    compare(
        condition,
        new GeneralScalarExpression("TRUNC", month),
        DateType,
        time ->
            LocalDate.ofEpochDay(DateTimeUtils.microsToDays(time, zone))
                .withDayOfMonth(1)
                .toEpochDay());
  }

  @Test
  void aMonthMattersOnlyInTheYearThatBoundsIt() {
    var condition = new TimeCondition(column("TIMESTAMP", DateType, zone), zone);
    Predicate year =
        new Predicate("=", new Expression[] {new Extract("YEAR", TS), literal(1970, IntegerType)});
    Predicate month =
        new Predicate("=", new Expression[] {new Extract("MONTH", TS), literal(3, IntegerType)});
    TimeRanges first = condition.times(year, true).orElseThrow();
    assertEquals(first, FieldReach.of(new And(month, year), condition));
    assertEquals(first, FieldReach.of(new Not(new And(year, month)), condition));
    assertEquals(first.not(), FieldReach.of(new Or(year, month), condition));
  }

  @Test
  void aComparisonWithNullIsNeitherTrueNorFalse() {
    var condition = new TimeCondition(column("TIMESTAMP_NS", LongType, zone), zone);
    Expression none = literal(null, LongType);
    Predicate listed = new Predicate("IN", new Expression[] {TS, literal(5L, LongType), none});
    assertEquals(
        TimeRanges.of(Instant.EPOCH.plusNanos(5), Instant.EPOCH.plusNanos(6)),
        condition.times(listed, true).orElseThrow());
    assertEquals(TimeRanges.none(), condition.times(listed, false).orElseThrow());
    Predicate safe = new Predicate("<=>", new Expression[] {none, TS});
    assertEquals(TimeRanges.all(), condition.times(safe, false).orElseThrow());
  }

  @Test
  void aCastOfANumberIsNoTime() {
    var condition = new TimeCondition(column("TIMESTAMP_NS", LongType, zone), zone);
    Expression[] parts = {new Cast(TS, TimestampType), literal(5L, TimestampType)};
    assertTrue(condition.times(new Predicate("<", parts), true).isEmpty());
  }

  private void check(DataType ofColumn, Expression operand, ToLongFunction<Long> value) {
    DataType type = operand instanceof Cast cast ? cast.dataType() : ofColumn;
    compare(new TimeCondition(column("TIMESTAMP", ofColumn, zone), zone), operand, type, value);
  }

  private void compare(
      TimeCondition condition, Expression operand, DataType type, ToLongFunction<Long> value) {
    long[] values = times.stream().mapToLong(value).toArray();
    boolean isInt = type.equals(DateType) || type.equals(IntegerType);
    long step = isInt ? 1 : HALF_HOUR / 2; // reaches the values that no time has
    long last = LongStream.of(values).max().orElseThrow();
    for (long bound = Math.min(values[1], values[values.length - 1]);
        bound <= last;
        bound += step) {
      Object constant = isInt ? (Object) (int) bound : (Object) bound;
      for (var operator : OPERATORS.entrySet()) {
        Expression[] parts = {operand, literal(constant, type)};
        Predicate comparison = new Predicate(operator.getKey(), parts);
        TimeRanges found = condition.times(comparison, true).orElseThrow();
        for (int i = 0; i < values.length; i++) {
          Instant time = Instant.EPOCH.plus(times.get(i), ChronoUnit.MICROS);
          assertEquals(
              operator.getValue().test(Long.compare(values[i], bound)),
              found.contains(time),
              () -> ConditionText.of(comparison) + " at " + time);
        }
      }
    }
  }

  private static ReadColumn column(String stored, DataType type, ZoneId wallClock) {
    return ReadColumn.of("ts", stored).as(type, wallClock);
  }

  private static Expression literal(Object value, DataType type) {
    return new LiteralValue<>(value, type);
  }
}
