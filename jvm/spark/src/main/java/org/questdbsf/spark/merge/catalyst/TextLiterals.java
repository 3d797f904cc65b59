package org.questdbsf.spark.merge.catalyst;

import java.math.BigDecimal;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.NumericType;
import org.apache.spark.sql.types.StringType;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.Sessions;

/** Converts a string literal for a column of another type, if that loses no part of its value. */
final class TextLiterals {
  /** Spark's cast also takes a time of today, or only a year. It ignores a seventh decimal. */
  private static final Pattern TIME =
      Pattern.compile("\\s*\\d{4}-\\d\\d?-\\d\\d?(?!.*\\.\\d{6}0*[1-9]).*");

  private static final Pattern NOT_FINITE = Pattern.compile("(?i)\\s*(nan|[+-]?inf(inity)?)\\s*");

  private TextLiterals() {}

  /**
   * Empty unless the value is such a literal. A time without an offset is in the session's zone.
   */
  static Optional<Expression> exactly(Expression value, DataType type) {
    if (!(value instanceof Literal text && text.dataType() instanceof StringType)) {
      return Optional.empty();
    }
    if (text.value() == null) {
      return Optional.of(Plans.nullOf(type));
    }
    Literal cast = cast(text, type, Sessions.zoneOfPlan());
    return cast.value() != null && isExact(text, cast) ? Optional.of(cast) : Optional.empty();
  }

  private static boolean isExact(Literal text, Literal cast) {
    DataType type = cast.dataType();
    String given = text.value().toString();
    if (type instanceof NumericType) {
      return NOT_FINITE.matcher(given).matches() || isSameNumber(given, cast.value().toString());
    }
    if (type.equals(DataTypes.TimestampType)) {
      return TIME.matcher(given).matches();
    }
    if (type.equals(DataTypes.DateType) || type.equals(DataTypes.TimestampNTZType)) {
      // These casts drop an offset, and that to a date drops the time too.
      return TIME.matcher(given).matches()
          && isSameInstant(text, cast, ZoneOffset.UTC)
          && isSameInstant(text, cast, ZoneOffset.ofHours(1));
    }
    return type.equals(DataTypes.BooleanType);
  }

  private static boolean isSameNumber(String given, String converted) {
    try {
      return new BigDecimal(given.strip()).compareTo(new BigDecimal(converted)) == 0;
    } catch (NumberFormatException e) {
      return false;
    }
  }

  private static boolean isSameInstant(Literal one, Literal other, ZoneId zone) {
    return Objects.equals(
        cast(one, DataTypes.TimestampType, zone).value(),
        cast(other, DataTypes.TimestampType, zone).value());
  }

  private static Literal cast(Literal value, DataType type, ZoneId zone) {
    return new Literal(Plans.tryCast(value, type, zone).eval(null), type);
  }
}
