package org.questdbsf.spark.overwrite;

import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.expressions.Cast;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Extract;
import org.apache.spark.sql.connector.expressions.GeneralScalarExpression;
import org.apache.spark.sql.connector.expressions.Literal;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.questdbsf.qwp.Names;
import org.questdbsf.read.ServerColumn;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.spark.read.PredicateSql;
import org.questdbsf.spark.read.ReadColumn;
import org.questdbsf.spark.read.TimeType;
import org.questdbsf.spark.read.catalyst.DateTrunc;

/**
 * Finds exactly the stored timestamps that pass a comparison of the designated timestamp with
 * constants. The column may be cast to other types for times, as by {@code to_date}, and truncated,
 * and a {@link DateField} such as its year may be compared.
 *
 * <p>All values are nanoseconds since 1970. Those of a date or a timestamp without a zone are
 * local: they count on a wall clock, which a clock change can set back. So one bound can give two
 * ranges.
 *
 * @param column the designated timestamp
 * @param session the time zone of casts
 * @param within the times for which the result must hold if a field repeats, as the month does
 */
record TimeCondition(ReadColumn column, ZoneId session, TimeRanges within) {
  private static final long SECOND_NANOS = 1_000_000_000;

  /** Seconds beyond all designated timestamps, yet within the range of {@code java.time}. */
  private static final long FAR_SECONDS = 1_000_000_000_000L;

  /** More than any offset of a zone. */
  private static final Duration REACH = Duration.ofDays(1);

  TimeCondition(ReadColumn column, ZoneId session) {
    this(column, session, TimeRanges.none());
  }

  /** Whether a comparison is of a field that repeats, so that it needs {@link #within}. */
  boolean repeats(Predicate comparison) {
    return Stream.of(comparison.children())
        .anyMatch(part -> fieldOf(part).filter(DateField::repeats).isPresent());
  }

  /**
   * The times at which a comparison has the value {@code truth}; empty if it is of another kind.
   */
  Optional<TimeRanges> times(Predicate comparison, boolean truth) {
    Expression[] parts = comparison.children();
    String mirrored = PredicateSql.MIRRORED.get(comparison.name());
    if (mirrored != null && parts[0] instanceof Literal) {
      return times(mirrored, parts[1], List.of(parts[0]), truth);
    }
    return parts.length == 0
        ? Optional.empty()
        : times(comparison.name(), parts[0], List.of(parts).subList(1, parts.length), truth);
  }

  private Optional<TimeRanges> times(
      String operator, Expression operand, List<Expression> constants, boolean truth) {
    if (!isTime(operand) && fieldOf(operand).isEmpty()) {
      return Optional.empty();
    }
    List<TimeRanges> matches = new ArrayList<>();
    boolean unknown = false;
    for (Expression constant : constants) {
      if (!(constant instanceof Literal<?> literal)) {
        return Optional.empty();
      }
      if (literal.value() == null) {
        unknown |= !operator.equals("<=>");
        continue;
      }
      TimeRanges match = compared(operator, operand, literal);
      if (match == null) {
        return Optional.empty();
      }
      matches.add(match);
    }
    if (constants.isEmpty() && !operator.matches("IS_NULL|IS_NOT_NULL|IN")) {
      return Optional.empty();
    }
    TimeRanges passing =
        operator.equals("IS_NOT_NULL") ? TimeRanges.all() : TimeRanges.union(matches);
    // A comparison with null is never false.
    return Optional.of(truth ? passing : unknown ? TimeRanges.none() : passing.not());
  }

  /** Null if the operator or the literal's type is not supported. */
  private TimeRanges compared(String operator, Expression operand, Literal<?> literal) {
    DataType type = typeOf(operand);
    if (!type.equals(literal.dataType())) {
      return null;
    }
    TimeRanges from;
    TimeRanges after;
    if (operand instanceof Extract field) {
      from = fieldAtLeast(field, (Integer) literal.value());
      after = fieldAtLeast(field, (Integer) literal.value() + 1L);
    } else {
      BigInteger value =
          TimeType.step(type) > 0
              ? TimeType.nanosOf(literal.value(), type)
              : BigInteger.valueOf((Long) literal.value()).multiply(BigInteger.valueOf(unit()));
      from = atLeast(operand, instant(value));
      after = atLeast(operand, instant(value).plusNanos(1));
    }
    return switch (operator) {
      case "<" -> from.not();
      case "<=" -> after.not();
      case ">=" -> from;
      case ">" -> after;
      case "=", "<=>", "IN" -> from.minus(after);
      case "<>" -> from.minus(after).not();
      default -> null;
    };
  }

  private boolean isTime(Expression part) {
    if (part instanceof Cast cast) {
      return isTime(cast.expression())
          && TimeType.step(cast.dataType()) > 0
          && TimeType.step(typeOf(cast.expression())) > 0;
    }
    if (truncation(part).isPresent()) {
      return isTime(part.children()[0]) && TimeType.step(typeOf(part)) > 0;
    }
    return part instanceof NamedReference name
        && name.fieldNames().length == 1
        && Names.fold(name.fieldNames()[0]).equals(Names.fold(column.label()));
  }

  /** The function of a call of {@code date_trunc} or {@code trunc}. */
  private static Optional<DateTrunc> truncation(Expression part) {
    return part instanceof GeneralScalarExpression call
            && call.name().equals("TRUNC")
            && call.children()[1] instanceof Literal<?> unit
        ? DateTrunc.ofDates(String.valueOf(unit.value()))
        : DateTrunc.calledBy(part);
  }

  private Optional<DateField> fieldOf(Expression part) {
    return part instanceof Extract field
            && isTime(field.source())
            && typeOf(field.source()).equals(DataTypes.DateType)
        ? DateField.named(field.field())
        : Optional.empty();
  }

  private DataType typeOf(Expression time) {
    if (time instanceof Cast cast) {
      return cast.dataType();
    }
    if (time instanceof Extract) {
      return DataTypes.IntegerType;
    }
    return time instanceof NamedReference ? column.dataType() : typeOf(time.children()[0]);
  }

  private TimeRanges fieldAtLeast(Extract field, long bound) {
    List<Instant> edges = fieldOf(field).orElseThrow().edgesOfReaching(bound, within);
    return between(edges, field.source());
  }

  /** The stored times at which an expression is from the first edge to the second, and so on. */
  private TimeRanges between(List<Instant> edges, Expression time) {
    List<TimeRanges> parts = new ArrayList<>();
    for (int i = 0; i < edges.size(); i += 2) {
      TimeRanges from = atLeast(time, edges.get(i));
      parts.add(i + 1 < edges.size() ? from.minus(atLeast(time, edges.get(i + 1))) : from);
    }
    return TimeRanges.union(parts);
  }

  private static boolean isLocal(DataType type) {
    return type.equals(DataTypes.DateType) || TimeType.isWallClock(type);
  }

  /** The stored times at which an expression is at least {@code bound}. */
  private TimeRanges atLeast(Expression time, Instant bound) {
    DataType type = typeOf(time);
    Instant first = roundedUp(bound, Math.max(1, TimeType.step(type)));
    Optional<DateTrunc> truncation = truncation(time);
    if (truncation.isPresent()) {
      long micros = first.getEpochSecond() * 1_000_000 + first.getNano() / TimeType.MICRO;
      List<Instant> edges =
          truncation.get().edgesOfReaching(micros).stream()
              .map(edge -> Instant.EPOCH.plus(edge, ChronoUnit.MICROS))
              .toList();
      return between(edges, time.children()[0]);
    }
    if (!(time instanceof Cast cast)) {
      return showingAtLeast(
          first, column.zone(), stored -> TimeRanges.of(roundedUp(stored, unit()), null));
    }
    Function<Instant, TimeRanges> input = least -> atLeast(cast.expression(), least);
    if (isLocal(type) == isLocal(typeOf(cast.expression()))) {
      return input.apply(first);
    }
    return isLocal(type) ? showingAtLeast(first, session, input) : meaningAtLeast(first, input);
  }

  /**
   * The instants at which a zone's wall clock shows at least {@code local}.
   *
   * @param from gives the stored times from an instant on
   */
  private static TimeRanges showingAtLeast(
      Instant local, ZoneId zone, Function<Instant, TimeRanges> from) {
    Function<ZoneOffset, TimeRanges> at =
        offset -> from.apply(local.minusSeconds(offset.getTotalSeconds()));
    return changeNear(local, zone)
        .map(change -> spliced(change, from.apply(change.getInstant()), at))
        .orElseGet(() -> at.apply(zone.getRules().getOffset(local)));
  }

  /**
   * The local times that the session takes for at least {@code instant}. Spark gives the earlier
   * offset to the times that a clock change skips or repeats.
   *
   * @param from gives the stored times from a local time on
   */
  private TimeRanges meaningAtLeast(Instant instant, Function<Instant, TimeRanges> from) {
    Function<ZoneOffset, TimeRanges> at =
        offset -> from.apply(instant.plusSeconds(offset.getTotalSeconds()));
    return changeNear(instant, session)
        .map(change -> {
          var end = change.isGap() ? change.getDateTimeAfter() : change.getDateTimeBefore();
          return spliced(change, from.apply(end.toInstant(ZoneOffset.UTC)), at);
        })
        .orElseGet(() -> at.apply(session.getRules().getOffset(instant)));
  }

  /** Takes the result for the new offset within {@code later}, and that for the old one before. */
  private static TimeRanges spliced(
      ZoneOffsetTransition change, TimeRanges later, Function<ZoneOffset, TimeRanges> at) {
    TimeRanges before = at.apply(change.getOffsetBefore()).minus(later);
    return before.or(at.apply(change.getOffsetAfter()).and(later));
  }

  private static Optional<ZoneOffsetTransition> changeNear(Instant time, ZoneId zone) {
    return Optional.ofNullable(zone.getRules().nextTransition(time.minus(REACH)))
        .filter(change -> change.getInstant().isBefore(time.plus(REACH)));
  }

  private long unit() {
    return ServerColumn.unitNanos(column.requireReadable().type());
  }

  private static Instant roundedUp(Instant time, long stepNanos) {
    BigInteger nanos =
        BigInteger.valueOf(time.getEpochSecond())
            .multiply(BigInteger.valueOf(SECOND_NANOS))
            .add(BigInteger.valueOf(time.getNano()));
    return time.plusNanos(nanos.negate().mod(BigInteger.valueOf(stepNanos)).longValue());
  }

  private static Instant instant(BigInteger nanos) {
    BigInteger[] parts = nanos.divideAndRemainder(BigInteger.valueOf(SECOND_NANOS));
    BigInteger far = BigInteger.valueOf(FAR_SECONDS);
    long seconds = parts[0].min(far).max(far.negate()).longValueExact();
    return Instant.ofEpochSecond(seconds, parts[1].longValue());
  }
}
