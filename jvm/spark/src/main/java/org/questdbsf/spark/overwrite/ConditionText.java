package org.questdbsf.spark.overwrite;

import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Literal;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.questdbsf.error.Escaping;
import org.questdbsf.spark.read.TimeType;

/** Shows a condition in a message. Spark prints dates as days, and timestamps as microseconds. */
final class ConditionText {
  private static final int LONGEST_WHOLE_LIST = 20;
  private static final int VALUES_SHOWN = 3;

  private ConditionText() {}

  /** Stands for the end of a long list. */
  private record More(Integer value) implements Literal<Integer> {
    @Override
    public DataType dataType() {
      return DataTypes.IntegerType;
    }

    @Override
    public String toString() {
      return "... " + value + " more";
    }
  }

  static String of(Expression condition) {
    Expression shown = abbreviated(condition);
    return Escaping.excerpt(withReadableTimes(shown.describe(), shown));
  }

  private static Expression abbreviated(Expression part) {
    if (part instanceof Literal || !(part instanceof Predicate predicate)) {
      return part;
    }
    Expression[] parts = predicate.children();
    if (parts.length - 1 > LONGEST_WHOLE_LIST) {
      Expression[] first = Arrays.copyOf(parts, VALUES_SHOWN + 2);
      first[VALUES_SHOWN + 1] = new More(parts.length - 1 - VALUES_SHOWN);
      return new Predicate(predicate.name(), first);
    }
    return new Predicate(
        predicate.name(),
        Stream.of(parts).map(ConditionText::abbreviated).toArray(Expression[]::new));
  }

  private static String withReadableTimes(String text, Expression part) {
    if (part instanceof Literal<?> literal
        && literal.value() instanceof Number number
        && TimeType.step(literal.dataType()) > 0) {
      String token = "(?<![\\w.'-])" + number + "(?![\\w.'])";
      return text.replaceAll(token, time(number.longValue(), literal.dataType()));
    }
    String readable = text;
    for (Expression child : part.children()) {
      readable = withReadableTimes(readable, child);
    }
    return readable;
  }

  private static String time(long value, DataType type) {
    if (type.equals(DataTypes.DateType)) {
      return "DATE '" + LocalDate.ofEpochDay(value) + "'";
    }
    Instant time = Instant.EPOCH.plus(value, ChronoUnit.MICROS);
    return TimeType.isWallClock(type)
        ? "TIMESTAMP_NTZ '" + LocalDateTime.ofInstant(time, ZoneOffset.UTC) + "'"
        : "TIMESTAMP '" + time + "'";
  }
}
