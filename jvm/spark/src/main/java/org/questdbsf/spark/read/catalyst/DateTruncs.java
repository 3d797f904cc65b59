package org.questdbsf.spark.read.catalyst;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.apache.spark.sql.catalyst.expressions.And;
import org.apache.spark.sql.catalyst.expressions.AttributeReference;
import org.apache.spark.sql.catalyst.expressions.BinaryComparison;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.GreaterThanOrEqual;
import org.apache.spark.sql.catalyst.expressions.In;
import org.apache.spark.sql.catalyst.expressions.IsNotNull;
import org.apache.spark.sql.catalyst.expressions.LessThan;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.expressions.Or;
import org.apache.spark.sql.catalyst.expressions.TruncTimestamp;
import org.apache.spark.sql.types.DataTypes;
import org.questdbsf.spark.internals.Trees;

/**
 * Rewrites {@code date_trunc} of a designated timestamp into forms that Spark can push down to a
 * scan. Each method returns any other expression as it is.
 *
 * @param designated tells the designated timestamp from other columns
 */
record DateTruncs(Predicate<AttributeReference> designated) {
  /** Replaces a {@code date_trunc} call with the connector's own function. */
  Expression marked(Expression expression) {
    return function(expression)
        .map(function -> Trees.apply(function, time(expression)))
        .orElse(expression);
  }

  /** Rewrites a comparison of {@code date_trunc} with constants as ranges of the timestamp. */
  Expression asRange(Expression expression) {
    Optional<Expression> range = Optional.empty();
    if (expression instanceof BinaryComparison comparison) {
      String operator = comparison.symbol();
      String mirrored = operator.replace('<', '_').replace('>', '<').replace('_', '>');
      range =
          range(comparison.left(), operator, comparison.right())
              .or(() -> range(comparison.right(), mirrored, comparison.left()));
    } else if (expression instanceof In in && function(in.value()).isPresent()) {
      List<Optional<Expression>> ranges =
          Trees.children(expression).stream().skip(1).map(v -> range(in.value(), "=", v)).toList();
      if (!ranges.contains(Optional.empty())) {
        range = ranges.stream().map(Optional::orElseThrow).reduce(Or::new);
      }
    } else if (expression instanceof IsNotNull known && function(known.child()).isPresent()) {
      range = Optional.of(new IsNotNull(time(known.child())));
    }
    return range.orElse(expression);
  }

  private Optional<Expression> range(Expression call, String operator, Expression constant) {
    DateTrunc function = function(call).orElse(null);
    if (function == null
        || !(constant instanceof Literal literal && literal.value() instanceof Long micros)) {
      return Optional.empty();
    }
    OptionalLong reaches = function.firstReaching(micros);
    OptionalLong passes = function.firstReaching(micros + 1);
    if (reaches.isEmpty() || passes.isEmpty()) {
      return Optional.empty();
    }
    Expression time = time(call);
    Literal first = new Literal(reaches.getAsLong(), DataTypes.TimestampType);
    Literal end = new Literal(passes.getAsLong(), DataTypes.TimestampType);
    return Optional.ofNullable(
        switch (operator) {
          case "=" -> new And(new GreaterThanOrEqual(time, first), new LessThan(time, end));
          case ">=" -> new GreaterThanOrEqual(time, first);
          case ">" -> new GreaterThanOrEqual(time, end);
          case "<" -> new LessThan(time, first);
          case "<=" -> new LessThan(time, end);
          default -> null;
        });
  }

  private Optional<DateTrunc> function(Expression expression) {
    if (expression instanceof TruncTimestamp call
        && call.format() instanceof Literal unit
        && call.timestamp() instanceof AttributeReference column
        && column.dataType().equals(DataTypes.TimestampType)
        && designated.test(column)) {
      return DateTrunc.of(String.valueOf(unit.value()), call.zoneId());
    }
    return Optional.empty();
  }

  private static Expression time(Expression call) {
    return ((TruncTimestamp) call).timestamp();
  }
}
