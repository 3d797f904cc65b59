package org.questdbsf.spark.query;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.expressions.Alias;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Nondeterministic;
import org.apache.spark.sql.catalyst.expressions.SubqueryExpression;
import org.apache.spark.sql.catalyst.expressions.UserDefinedExpression;
import org.apache.spark.sql.catalyst.expressions.WindowExpression;
import org.apache.spark.sql.catalyst.expressions.aggregate.AggregateFunction;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;

/**
 * Proves that a query returns the same rows with the same keys whenever it reads the same input, in
 * any order. Its other columns may vary. {@link Randomness} finds what is known to vary; here a
 * wrong answer could lose rows, so whatever is unknown counts as varying, such as the user's code.
 */
final class StableKeys {
  private static final Set<String> ORDERLESS_AGGREGATES = Set.of("Min", "Max", "Count");

  /** The columns that may vary, by their ids. */
  private final Set<Long> varying = new HashSet<>();

  private StableKeys() {}

  /**
   * Examines an analyzed query.
   *
   * @param stream the plan of the stream whose {@code foreachBatch} may have made the query
   * @param keys positions among the query's columns
   */
  static boolean in(LogicalPlan query, @Nullable LogicalPlan stream, List<Integer> keys)
      throws ReflectiveOperationException {
    StableKeys columns = new StableKeys();
    List<Attribute> output = Trees.output(query);
    return columns.trace(query, stream)
        && keys.stream().map(output::get).noneMatch(columns::varies);
  }

  /** Notes the varying columns of a plan. Returns false if it may return other rows. */
  private boolean trace(LogicalPlan plan, @Nullable LogicalPlan stream)
      throws ReflectiveOperationException {
    for (LogicalPlan node : Trees.nodes(plan)) {
      boolean isBatch = stream != null && !node.isStreaming() && Randomness.isBatchOf(stream, node);
      if (!(isBatch ? trace(stream, null) && inherit(node, List.of(stream)) : keepsRows(node))) {
        return false;
      }
    }
    return true;
  }

  private boolean keepsRows(LogicalPlan node) throws ReflectiveOperationException {
    return switch (node.nodeName()) {
      case "Project", "Window" -> compute(node);
      case "Aggregate" -> compute(node) && areStable(parts(node, "groupingExpressions"));
      case "Deduplicate", "DeduplicateWithinWatermark" -> pickFirst(node, parts(node, "keys"));
      case "Union" -> inherit(node, Trees.children(node));
      case "Filter",
          "Join",
          "Generate",
          "Sort",
          "Repartition",
          "RepartitionByExpression",
          "EventTimeWatermark" ->
          areStable(Trees.expressions(node));
      case "SubqueryAlias", "View", "ResolvedHint", "CollectMetrics" -> true;
      case "LogicalRDD", "ExternalRDD", "CTERelationRef" -> node.isStreaming(); // hides a query
      case "LocalRelation", "OneRowRelation", "Range" -> true;
      case "LogicalRelation" ->
          node.isStreaming() || Scala.call(node, "relation") instanceof HadoopFsRelation;
      // A recomputed task queries a database again, and may find other rows.
      default -> Trees.children(node).isEmpty() && node.isStreaming();
    };
  }

  private static List<Expression> parts(LogicalPlan node, String name)
      throws ReflectiveOperationException {
    return Scala.list(Scala.call(node, name), Expression.class);
  }

  private boolean compute(LogicalPlan node) {
    for (Expression column : Trees.expressions(node)) {
      if (column instanceof Alias alias && varies(alias)) {
        varying.add(alias.exprId().id());
      }
    }
    return true;
  }

  /** The row that arrives first gives the values of all columns but the keys. */
  private boolean pickFirst(LogicalPlan node, List<Expression> keys) {
    Trees.output(node).stream()
        .filter(column -> keys.stream().noneMatch(column::semanticEquals))
        .forEach(column -> varying.add(column.exprId().id()));
    return areStable(keys);
  }

  /** A column varies if an input's column at its position does. */
  private boolean inherit(LogicalPlan node, List<LogicalPlan> inputs) {
    List<Attribute> columns = Trees.output(node);
    for (LogicalPlan input : inputs) {
      List<Attribute> sources = Trees.output(input);
      for (int i = 0; i < columns.size(); i++) {
        if (varies(sources.get(i))) {
          varying.add(columns.get(i).exprId().id());
        }
      }
    }
    return true;
  }

  private boolean areStable(List<Expression> values) {
    return values.stream().noneMatch(this::varies);
  }

  private boolean varies(Expression value) {
    if (value instanceof Attribute column) {
      return varying.contains(column.exprId().id());
    }
    String name = value.nodeName();
    if (name.startsWith("InputFile") || name.equals("CurrentBatchTimestamp")) {
      return false; // although Spark calls them nondeterministic
    }
    List<Expression> parts = Trees.children(value);
    return value instanceof Nondeterministic
        || value instanceof UserDefinedExpression
        || value instanceof WindowExpression
        || value instanceof SubqueryExpression
        || (value instanceof AggregateFunction && !ORDERLESS_AGGREGATES.contains(name))
        || (!value.deterministic() && parts.stream().allMatch(Expression::deterministic))
        || !areStable(parts);
  }
}
