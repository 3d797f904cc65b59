package org.questdbsf.spark.merge.catalyst;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.EqualNullSafe;
import org.apache.spark.sql.catalyst.expressions.EqualTo;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.GreaterThanOrEqual;
import org.apache.spark.sql.catalyst.expressions.InSet;
import org.apache.spark.sql.catalyst.expressions.IsNull;
import org.apache.spark.sql.catalyst.expressions.LessThanOrEqual;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.Or;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.IntegralType;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.RowFold;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.merge.catalyst.SourceValues.Range;

/**
 * Finds a filter for the target of a MERGE that keeps every row which ON can match, so that QuestDB
 * returns few others. It lists the source's values for each column that ON equates. If there are
 * too many, it takes their ranges for the timestamp and for integers.
 *
 * @param source is materialized, or will be by the first job that reads it
 */
record MatchBounds(SparkSession session, LogicalPlan source) {
  private static final int MAX_RANGES = 32;

  /** A column of the target, and the source's value that it must equal. */
  private record Equation(Attribute column, Expression value, boolean matchesNull) {}

  /**
   * The target's rows that pass the filter.
   *
   * @param areFew false if they may be most of the table
   */
  record Candidates(LogicalPlan rows, boolean areFew) {}

  /** Takes the name of the designated timestamp. Reads the whole source in one job. */
  Candidates candidates(Expression on, LogicalPlan target, String time) {
    List<Equation> equations = equationsIn(on, target).toList();
    List<SourceValues> found = valuesOf(equations, time);
    boolean areFew = !found.isEmpty() && found.stream().allMatch(one -> one.listed().isPresent());
    LogicalPlan rows = target;
    for (int i = 0; i < equations.size(); i++) {
      Optional<Expression> bound = bound(equations.get(i), found.get(i));
      if (bound.isPresent()) {
        rows = new Filter(bound.get(), rows);
        areFew |= equations.get(i).column.name().equals(time);
      }
    }
    return new Candidates(rows, areFew);
  }

  private Stream<Equation> equationsIn(Expression part, LogicalPlan target) {
    List<Expression> sides = Trees.children(part);
    if (part instanceof And) {
      return sides.stream().flatMap(side -> equationsIn(side, target));
    }
    if (!(part instanceof EqualTo || part instanceof EqualNullSafe)
        || SubqueryExpression.hasSubquery(part)) {
      return Stream.empty();
    }
    return IntStream.of(0, 1)
        .filter(i ->
            sides.get(i) instanceof Attribute column
                && target.outputSet().contains(column)
                && !(column.dataType() instanceof ArrayType)
                && !sides.get(1 - i).references().isEmpty()
                && sides.get(1 - i).references().subsetOf(source.outputSet()))
        .mapToObj(i ->
            new Equation(
                (Attribute) sides.get(i), sides.get(1 - i), part instanceof EqualNullSafe));
  }

  private List<SourceValues> valuesOf(List<Equation> equations, String time) {
    List<Alias> values = equations.stream().map(one -> Plans.alias(one.value, "k")).toList();
    SourceValues[] none =
        equations.stream()
            .map(one -> new SourceValues(one.value.dataType(), bucketWidth(one.column, time)))
            .toArray(SourceValues[]::new);
    return List.of(
        RowFold.of(
            Plans.rows(session, Plans.project(values, source)).queryExecution().toRdd(),
            none,
            (all, row) -> IntStream.range(0, all.length).forEach(i -> all[i].add(row, i)),
            (all, more) -> IntStream.range(0, all.length).forEach(i -> all[i].add(more[i]))));
  }

  /** An hour of the timestamp, or all of an integer's values. */
  private static long bucketWidth(Attribute column, String time) {
    DataType type = column.dataType();
    if (!column.name().equals(time)) {
      return type instanceof IntegralType ? Long.MAX_VALUE : 0;
    } else if (type.equals(DataTypes.TimestampType) || type.equals(DataTypes.TimestampNTZType)) {
      return TimeUnit.HOURS.toMicros(1);
    } else if (type.equals(DataTypes.LongType)) {
      return TimeUnit.HOURS.toNanos(1);
    }
    return type.equals(DataTypes.DateType) ? 1 : 0; // as for Spark's types with nanoseconds
  }

  private static Optional<Expression> bound(Equation equation, SourceValues values) {
    Optional<Expression> bound =
        values
            .listed()
            .map(listed -> among(equation.column, listed))
            .or(() ->
                fewer(values.ranges(), MAX_RANGES).stream()
                    .map(range -> within(equation.column, range))
                    .reduce(Or::new));
    boolean needsNulls = equation.matchesNull && values.hasNull();
    return needsNulls ? bound.map(own -> new Or(own, new IsNull(equation.column))) : bound;
  }

  /** A set has no child for each value, which each of Spark's rules would visit. */
  private static Expression among(Attribute column, List<Object> values) {
    return values.isEmpty()
        ? Plans.truth(false)
        : Plans.construct(InSet.class, column, Plans.call(Scala.sequence(values), "toSet"));
  }

  private static Expression within(Attribute column, Range range) {
    return new And(
        new GreaterThanOrEqual(column, new Literal(range.first(), column.dataType())),
        new LessThanOrEqual(column, new Literal(range.last(), column.dataType())));
  }

  /** Covers the ranges with at most so many, by closing the narrowest gaps. */
  static List<Range> fewer(List<Range> ranges, int most) {
    List<Range> sorted =
        ranges.stream().sorted(Comparator.comparingLong(one -> one.first().longValue())).toList();
    List<Integer> starts =
        IntStream.range(1, sorted.size())
            .boxed()
            .sorted(
                Comparator.comparingDouble(i ->
                    sorted.get(i - 1).last().doubleValue() - sorted.get(i).first().doubleValue()))
            .limit(most - 1)
            .toList();
    List<Range> joined = new ArrayList<>();
    for (int i = 0; i < sorted.size(); i++) {
      Range next = sorted.get(i);
      if (i == 0 || starts.contains(i)) {
        joined.add(next);
      } else if (next.last().longValue() > joined.get(joined.size() - 1).last().longValue()) {
        joined.add(new Range(joined.remove(joined.size() - 1).first(), next.last()));
      }
    }
    return joined;
  }
}
