package org.questdbsf.spark.merge.catalyst;

import java.time.ZoneId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.spark.sql.catalyst.expressions.Add;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.BinaryComparison;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.Cast$;
import org.apache.spark.sql.catalyst.expressions.EqualNullSafe;
import org.apache.spark.sql.catalyst.expressions.EqualTo;
import org.apache.spark.sql.catalyst.expressions.ExprId;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.MicrosToTimestamp;
import org.apache.spark.sql.catalyst.expressions.Or;
import org.apache.spark.sql.catalyst.expressions.UnixMicros;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.options.LocalZones;

/**
 * Makes a MERGE or an UPDATE convert dates and local times for a TIMESTAMP column as an append
 * does, or rejects it. Spark's implicit casts use the session's zone, so the statement would miss
 * the rows that an append has stored, or overwrite those of another hour.
 *
 * <p>This covers the values that a column is assigned or equated with, and then that column's other
 * comparisons with the source. An explicit cast keeps its meaning, and so does a comparison with a
 * constant, which selects the same rows as in a query.
 */
final class MergeTimes {
  /** The expressions that return one of their arguments. */
  private static final Set<String> CHOICES =
      Set.of("Coalesce", "Nvl", "Greatest", "Least", "If", "CaseWhen");

  private final LocalZones zones;
  private final MergeRejections rejections;
  private final List<Attribute> columns;

  /** The columns that are assigned, or equated with, a date or a local time. */
  private final Set<ExprId> local = new HashSet<>();

  private final List<Clause> clauses;
  private final Expression on;

  MergeTimes(
      LocalZones zones,
      MergeRejections rejections,
      List<Attribute> columns,
      List<Clause> clauses,
      Expression on) {
    this.zones = zones;
    this.rejections = rejections;
    this.columns = columns;
    // The first pass finds the local columns, which a comparison may precede.
    converted(on);
    clauses.forEach(this::converted);
    this.on = converted(on);
    this.clauses = clauses.stream().map(this::converted).toList();
  }

  Expression on() {
    return on;
  }

  /** A value that is itself a date or a local time is left for a cast in its {@link #zoneOf}. */
  List<Clause> clauses() {
    return clauses;
  }

  /** The zone in which a value is cast for a column. */
  ZoneId zoneOf(Expression value, Attribute column) {
    if (!isLocal(value.dataType()) || !column.dataType().equals(DataTypes.TimestampType)) {
      return Sessions.zoneOfPlan();
    }
    boolean isDate = value.dataType().equals(DataTypes.DateType);
    if (!zones.isChosen(column.name(), isDate)) {
      throw rejections.of(
          zones.problem(column.name(), isDate), zones.howToChoose(column.name(), isDate));
    }
    local.add(column.exprId());
    return zones.zone(isDate);
  }

  /** Whether a clock change repeats a designated timestamp; empty if that needs no check. */
  Optional<Expression> isRepeated(Expression value, Attribute time) {
    ZoneId zone = zoneOf(value, time);
    if (!value.dataType().equals(DataTypes.TimestampNTZType)
        || !time.dataType().equals(DataTypes.TimestampType)
        || zone.getRules().isFixedOffset()
        || !LocalZones.rejectsRepeats(zones.options(), rejections.table().keys())) {
      return Optional.empty();
    }
    // The cast gives the first occurrence, and clocks are set back by one of these amounts.
    Expression first = new UnixMicros(Plans.tryCast(value, time.dataType(), zone));
    return LongStream.of(30, 60, 120)
        .mapToObj(minutes -> new Literal(TimeUnit.MINUTES.toMicros(minutes), DataTypes.LongType))
        .map(shift -> new MicrosToTimestamp(new Add(first, shift)))
        .<Expression>map(later -> new EqualTo(Plans.tryCast(later, value.dataType(), zone), value))
        .reduce(Or::new);
  }

  private Clause converted(Clause clause) {
    Map<Integer, Expression> values = new HashMap<>();
    clause
        .values()
        .forEach((at, value) -> {
          zoneOf(value, columns.get(at));
          values.put(at, converted(converted(value), columns.get(at)));
        });
    return clause.with(converted(clause.condition()), values);
  }

  private Expression converted(Expression expression) {
    return Trees.mapUp(
        expression, part -> part instanceof BinaryComparison both ? compared(both) : part);
  }

  private Expression compared(BinaryComparison comparison) {
    boolean equates = comparison instanceof EqualTo || comparison instanceof EqualNullSafe;
    for (Expression side : Trees.children((Expression) comparison)) {
      if (side instanceof Attribute column
          && isOfTarget(column)
          && (equates || local.contains(column.exprId()))) {
        return Trees.mapChildren(
            (Expression) comparison,
            other -> readsSource(other) ? converted(other, column) : other);
      }
    }
    return comparison;
  }

  private boolean isOfTarget(Attribute column) {
    return columns.stream().anyMatch(one -> one.exprId().equals(column.exprId()));
  }

  private boolean readsSource(Expression value) {
    return Trees.exists(value, part -> part instanceof Attribute column && !isOfTarget(column));
  }

  /** Changes the zone of the implicit casts whose results become, or meet, the column's value. */
  private Expression converted(Expression value, Attribute column) {
    if (!value.dataType().equals(DataTypes.TimestampType)) {
      return value;
    }
    if (value instanceof Cast cast
        && isLocal(cast.child().dataType())
        && cast.getTagValue(Cast$.MODULE$.USER_SPECIFIED_CAST()).isEmpty()) {
      return Plans.tryCast(cast.child(), cast.dataType(), zoneOf(cast.child(), column));
    }
    return CHOICES.contains(value.getClass().getSimpleName())
        ? Trees.mapChildren(value, choice -> converted(choice, column))
        : value;
  }

  private static boolean isLocal(DataType type) {
    return type.equals(DataTypes.DateType) || type.typeName().startsWith("timestamp_ntz");
  }
}
