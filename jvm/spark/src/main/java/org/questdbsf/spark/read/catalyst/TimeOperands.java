package org.questdbsf.spark.read.catalyst;

import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.spark.sql.catalyst.expressions.AttributeReference;
import org.apache.spark.sql.catalyst.expressions.BinaryComparison;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.Cast$;
import org.apache.spark.sql.catalyst.expressions.DateFormatClass;
import org.apache.spark.sql.catalyst.expressions.DayOfMonth;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.In;
import org.apache.spark.sql.catalyst.expressions.InSet;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.Month;
import org.apache.spark.sql.catalyst.expressions.Quarter;
import org.apache.spark.sql.catalyst.expressions.TruncDate;
import org.apache.spark.sql.catalyst.expressions.TruncTimestamp;
import org.apache.spark.sql.catalyst.expressions.Year;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;
import scala.Option;

/**
 * Rewrites the functions of a designated timestamp in the condition of an overwrite or a DELETE, so
 * that every Spark passes them to the connector. Spark passes neither {@code date_trunc} nor {@code
 * date_format}, and casts only in ANSI mode, although those between timestamps and dates are the
 * same in each mode.
 *
 * @param designated tells the designated timestamp from other columns
 */
public record TimeOperands(Predicate<AttributeReference> designated) {
  /** The patterns of {@code date_format} whose texts have the order of their dates, with units. */
  private static final Map<String, String> UNITS =
      Map.of(
          "yyyy", "YEAR",
          "yyyy-MM", "MONTH",
          "yyyyMM", "MONTH",
          "yyyy-MM-dd", "DAY",
          "yyyyMMdd", "DAY");

  /** Rewrites the comparisons of a whole condition. */
  public Expression passable(Expression condition) {
    Expression ranged = Trees.mapUp(condition, new DateTruncs(designated)::asRange);
    return Trees.mapUp(ranged, this::compared);
  }

  private Expression compared(Expression part) {
    if (!(part instanceof BinaryComparison || part instanceof In || part instanceof InSet)) {
      return part;
    }
    List<Expression> operands =
        Trees.children(part).stream().filter(child -> !(child instanceof Literal)).toList();
    if (operands.size() != 1) {
      return part;
    }
    if (operands.get(0).dataType().equals(DataTypes.StringType)) {
      return ofDateText(part, operands.get(0)).orElse(part);
    }
    return passed(operands.get(0))
        .map(operand -> Trees.mapChildren(part, one -> one instanceof Literal ? one : operand))
        .orElse(part);
  }

  /** Empty unless this is the designated timestamp, or a supported function of it. */
  private Optional<Expression> passed(Expression part) {
    if (part instanceof AttributeReference column) {
      return Optional.of(part).filter(time -> designated.test(column) && isTime(time.dataType()));
    }
    if (part instanceof Cast cast && isTime(cast.dataType()) && isTime(cast.child().dataType())) {
      return passed(cast.child()).map(time -> cast(time, cast.dataType(), cast.timeZoneId()));
    }
    if (part instanceof TruncTimestamp call && call.format() instanceof Literal unit) {
      return DateTrunc.of(String.valueOf(unit.value()), call.zoneId())
          .flatMap(function -> passed(call.timestamp()).map(time -> Trees.apply(function, time)));
    }
    if (part instanceof Year
        || part instanceof Quarter
        || part instanceof Month
        || part instanceof DayOfMonth
        || (part instanceof TruncDate call && call.format() instanceof Literal)) {
      return passed(Trees.children(part).get(0))
          .map(date -> Trees.mapChildren(part, one -> one instanceof Literal ? one : date));
    }
    return Optional.empty();
  }

  private static boolean isTime(DataType type) {
    return type.equals(DataTypes.DateType) || type.typeName().startsWith("timestamp");
  }

  private static Expression cast(Expression time, DataType type, Option<String> zone) {
    Cast cast = Cast$.MODULE$.apply(time, type, true);
    return zone.isEmpty() ? cast : (Expression) cast.withTimeZone(zone.get());
  }

  private Optional<Expression> ofDateText(Expression comparison, Expression text) {
    if (text instanceof DateFormatClass call && call.right() instanceof Literal pattern) {
      return passed(call.left())
          .map(time -> cast(time, DataTypes.DateType, call.timeZoneId()))
          .flatMap(day -> asDates(comparison, day, String.valueOf(pattern.value())));
    }
    // Without ANSI mode, Spark makes this cast for a date that is IN a list of strings.
    return text instanceof Cast cast && cast.child().dataType().equals(DataTypes.DateType)
        ? passed(cast.child()).flatMap(day -> asDates(comparison, day, "yyyy-MM-dd"))
        : Optional.empty();
  }

  /** Compares dates in place of texts. Empty unless each text is a date in the pattern. */
  private static Optional<Expression> asDates(
      Expression comparison, Expression day, String pattern) {
    String unit = UNITS.get(pattern);
    if (unit == null) {
      return Optional.empty();
    }
    Literal unitName = new Literal(UTF8String.fromString(unit), DataTypes.StringType);
    Expression first = unit.equals("DAY") ? day : new TruncDate(day, unitName);
    try {
      return Optional.of(
          Trees.mapChildren(
              comparison instanceof InSet set ? listed(set) : comparison,
              one -> one instanceof Literal text ? date(text, pattern) : first));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  private static Expression listed(InSet set) {
    try {
      List<Literal> values =
          Scala.list(Scala.call(set, "hset"), Object.class).stream()
              .map(value -> new Literal(value, set.child().dataType()))
              .toList();
      return Scala.construct(In.class, set.child(), Scala.sequence(values));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.toString(), e);
    }
  }

  private static Literal date(Literal constant, String pattern) {
    if (constant.value() == null) {
      return new Literal(null, DataTypes.DateType);
    }
    String text = constant.value().toString();
    if (!text.matches(pattern.replaceAll("\\w", "[0-9]"))) {
      throw new DateTimeParseException("not in the pattern", text, 0);
    }
    String digits = (text.replace("-", "") + "0101").substring(0, "yyyyMMdd".length());
    LocalDate date = LocalDate.parse(digits, DateTimeFormatter.BASIC_ISO_DATE);
    return new Literal(Math.toIntExact(date.toEpochDay()), DataTypes.DateType);
  }
}
