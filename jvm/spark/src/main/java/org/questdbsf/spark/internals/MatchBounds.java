package org.questdbsf.spark.internals;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.EqualNullSafe;
import org.apache.spark.sql.catalyst.expressions.EqualTo;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.GreaterThanOrEqual;
import org.apache.spark.sql.catalyst.expressions.In;
import org.apache.spark.sql.catalyst.expressions.IsNull;
import org.apache.spark.sql.catalyst.expressions.LessThanOrEqual;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.Or;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.LeftSemi$;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.Join;
import org.apache.spark.sql.catalyst.plans.logical.JoinHint;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.IntegralType;
import scala.Option;

/**
 * Finds a filter for the target of a MERGE that keeps every row which ON can match, so that QuestDB
 * returns few others. It lists the source's values for each column that ON equates. If there are
 * too many, it takes their ranges for the timestamp and for integers.
 *
 * @param source is materialized
 * @param sourceRows how many rows that has
 */
record MatchBounds(SparkSession session, LogicalPlan source, long sourceRows) {
  /** The longest list that a read pushes down. */
  private static final int MAX_VALUES = 1_000;

  private static final int MAX_RANGES = 32;

  /** A column of the target, and the source's value that it must equal. */
  private record Equation(Attribute column, Expression value, boolean matchesNull) {}

  /** Both ends are included, and are in Spark's own form of the column's type. */
  record Range(Number first, Number last) {}

  /** The target's rows that pass the filter. */
  LogicalPlan candidates(Expression on, LogicalPlan target, Attribute time) {
    List<Equation> equations = equationsIn(on, target).toList();
    List<Optional<Expression>> lists = listed(equations);
    boolean isNarrow = !lists.isEmpty() && lists.stream().allMatch(Optional::isPresent);
    LogicalPlan rows = target;
    for (int i = 0; i < equations.size(); i++) {
      Equation equation = equations.get(i);
      boolean isTime = equation.column.semanticEquals(time);
      Optional<Expression> bound =
          lists.get(i).or(() -> isTime ? ranged(equation) : spanned(equation));
      if (bound.isPresent()) {
        rows = new Filter(bound.get(), rows);
        isNarrow |= isTime;
      }
    }
    // The semi-join keeps the outer join from shuffling the whole table.
    return isNarrow
        ? rows
        : new Join(rows, source, LeftSemi$.MODULE$, Option.apply(on), JoinHint.NONE());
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
        .filter(
            i ->
                sides.get(i) instanceof Attribute column
                    && target.outputSet().contains(column)
                    && !(column.dataType() instanceof ArrayType)
                    && !sides.get(1 - i).references().isEmpty()
                    && sides.get(1 - i).references().subsetOf(source.outputSet()))
        .mapToObj(
            i ->
                new Equation(
                    (Attribute) sides.get(i), sides.get(1 - i), part instanceof EqualNullSafe));
  }

  private Dataset<Row> valuesOf(Equation equation) {
    return Plans.rows(session, Plans.project(List.of(Plans.alias(equation.value, "k")), source));
  }

  private InternalRow[] distinctValuesOf(Equation equation) {
    return Sessions.rowsOf(valuesOf(equation).distinct().limit(MAX_VALUES + 1));
  }

  /** A list for each equation, unless it has too many values. */
  private List<Optional<Expression>> listed(List<Equation> equations) {
    if (equations.isEmpty() || sourceRows > MAX_VALUES) {
      return equations.stream().map(one -> listed(one, distinctValuesOf(one), 0)).toList();
    }
    // A few rows are not worth a job with a shuffle for each column.
    List<Alias> values = equations.stream().map(one -> Plans.alias(one.value, "k")).toList();
    InternalRow[] rows = Sessions.rowsOf(Plans.rows(session, Plans.project(values, source)));
    return IntStream.range(0, equations.size())
        .mapToObj(i -> listed(equations.get(i), rows, i))
        .toList();
  }

  private static Optional<Expression> listed(Equation equation, InternalRow[] rows, int at) {
    if (rows.length > MAX_VALUES) {
      return Optional.empty();
    }
    DataType type = equation.value.dataType();
    List<Object> values =
        Stream.of(rows).map(row -> row.isNullAt(at) ? null : row.get(at, type)).distinct().toList();
    List<Literal> literals =
        values.stream().filter(Objects::nonNull).map(value -> new Literal(value, type)).toList();
    Expression listed =
        literals.isEmpty()
            ? Plans.truth(false)
            : Plans.construct(In.class, equation.column, Scala.sequence(literals));
    boolean needsNulls = equation.matchesNull && literals.size() < values.size();
    return Optional.of(needsNulls ? new Or(listed, new IsNull(equation.column)) : listed);
  }

  /** From the least value to the greatest; empty unless they are integers. */
  private Optional<Expression> spanned(Equation equation) {
    DataType type = equation.value.dataType();
    if (!(type instanceof IntegralType)) {
      return Optional.empty();
    }
    InternalRow ends = Sessions.onlyRow(valuesOf(equation).selectExpr("min(k)", "max(k)"));
    Expression span =
        within(equation, new Range((Number) ends.get(0, type), (Number) ends.get(1, type)));
    return Optional.of(equation.matchesNull ? new Or(span, new IsNull(equation.column)) : span);
  }

  private static Expression within(Equation equation, Range range) {
    DataType type = equation.value.dataType();
    return new And(
        new GreaterThanOrEqual(equation.column, new Literal(range.first, type)),
        new LessThanOrEqual(equation.column, new Literal(range.last, type)));
  }

  /** The first and the last timestamp of each hour. A designated timestamp is never null. */
  private Optional<Expression> ranged(Equation equation) {
    DataType type = equation.value.dataType();
    String hour =
        type.equals(DataTypes.LongType)
            ? "k div 3600000000000"
            : "date_trunc('HOUR', CAST(k AS TIMESTAMP))";
    InternalRow[] hours =
        Sessions.rowsOf(
            valuesOf(equation)
                .where("k IS NOT NULL")
                .groupBy(functions.expr(hour))
                .agg(functions.expr("min(k)"), functions.expr("max(k)")));
    List<Range> ranges = new ArrayList<>();
    for (InternalRow row : hours) {
      if (!(row.get(1, type) instanceof Number first && row.get(2, type) instanceof Number last)) {
        return Optional.empty(); // as for Spark's types with nanoseconds
      }
      ranges.add(new Range(first, last));
    }
    return fewer(ranges, MAX_RANGES).stream().map(range -> within(equation, range)).reduce(Or::new);
  }

  /** Covers the ranges with at most so many, by closing the narrowest gaps. */
  static List<Range> fewer(List<Range> ranges, int most) {
    List<Range> sorted =
        ranges.stream().sorted(Comparator.comparingLong(one -> one.first.longValue())).toList();
    List<Integer> starts =
        IntStream.range(1, sorted.size())
            .boxed()
            .sorted(
                Comparator.comparingDouble(
                    i -> sorted.get(i - 1).last.doubleValue() - sorted.get(i).first.doubleValue()))
            .limit(most - 1)
            .toList();
    List<Range> joined = new ArrayList<>();
    for (int i = 0; i < sorted.size(); i++) {
      Range next = sorted.get(i);
      if (i == 0 || starts.contains(i)) {
        joined.add(next);
      } else if (next.last.longValue() > joined.get(joined.size() - 1).last.longValue()) {
        joined.add(new Range(joined.remove(joined.size() - 1).first, next.last));
      }
    }
    return joined;
  }
}
