package org.questdbsf.spark.read.catalyst;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.ExprId;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationDef;
import org.apache.spark.sql.catalyst.plans.logical.CTERelationRef;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.questdbsf.spark.internals.Trees;

/**
 * Follows the Long of a TIMESTAMP_NS column through the functions that keep its unit, such as
 * {@code max}. Spark drops the column's metadata there.
 */
final class NanosColumns {
  /** The expressions whose result has the unit of their first argument. */
  private static final Set<String> OF_FIRST =
      Set.of(
          "AggregateExpression",
          "AnyValue",
          "ApproximatePercentile",
          "Average",
          "First",
          "Lag",
          "Last",
          "Lead",
          "Max",
          "MaxBy",
          "Median",
          "Min",
          "MinBy",
          "Mode",
          "NthValue",
          "Percentile",
          "WindowExpression");

  /** The expressions that return any of their arguments. */
  private static final Set<String> OF_ANY = Set.of("Coalesce", "Greatest", "Least", "Nvl");

  private final LogicalPlan plan;
  private Map<ExprId, String> computed; // null until a query needs it, which few do

  NanosColumns(LogicalPlan plan) {
    this.plan = plan;
  }

  /** The name of the column whose nanoseconds a resolved value holds, or null. */
  String behind(Expression value) {
    if (value instanceof Attribute column) {
      return NanosAsTimes.isNanos(column) ? column.name() : computed().get(column.exprId());
    } else if (value instanceof SubqueryExpression subquery) {
      List<Attribute> columns = Trees.output(subquery.plan());
      return columns.size() == 1 ? behind(columns.get(0)) : null;
    }
    String kind = value.getClass().getSimpleName();
    return Trees.children(value).stream()
        .limit(OF_ANY.contains(kind) ? Long.MAX_VALUE : OF_FIRST.contains(kind) ? 1 : 0)
        .map(this::behind)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private Map<ExprId, String> computed() {
    if (computed == null) {
      computed = new HashMap<>();
      Map<Long, LogicalPlan> definitions = new HashMap<>();
      Trees.nodes(plan).stream().filter(LogicalPlan::resolved).forEach(n -> add(n, definitions));
    }
    return computed;
  }

  private void add(LogicalPlan node, Map<Long, LogicalPlan> definitions) {
    if (node instanceof CTERelationDef definition) {
      definitions.put(definition.id(), node);
    } else if (node instanceof CTERelationRef use && definitions.containsKey(use.cteId())) {
      List<Attribute> defined = Trees.output(definitions.get(use.cteId()));
      List<Attribute> used = Trees.output(node);
      for (int i = 0; i < Math.min(defined.size(), used.size()); i++) {
        computed.put(used.get(i).exprId(), behind(defined.get(i)));
      }
    }
    for (Expression expression : Trees.expressions(node)) {
      if (expression instanceof Alias alias) {
        computed.put(alias.exprId(), behind(alias.child()));
      }
    }
  }
}
