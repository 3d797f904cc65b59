package org.questdbsf.spark.internals;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.plans.logical.DeleteFromTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.execution.streaming.sources.WriteToMicroBatchDataSource;
import org.apache.spark.sql.streaming.OutputMode;
import org.questdbsf.spark.internals.WriteTarget.PlannedTable;

/**
 * Gives each write its {@link WritePlan}. Runs when Spark normalizes a plan: the plan is resolved
 * by then, and neither the cache nor the optimizer has hidden a read.
 */
final class PlanRule {
  private PlanRule() {}

  static LogicalPlan apply(SparkSession session, LogicalPlan node) {
    if (node instanceof V2WriteCommand command) {
      return planned(node, () -> WritePlan.of(session, command));
    }
    if (node instanceof DeleteFromTable delete
        && Trees.nodes(delete.table()).stream().anyMatch(part -> tableOf(part).isPresent())) {
      return CachedDeletes.hide(Trees.mapExpressions(Removals.unpadded(node), PlanRule::inlined));
    }
    if (node instanceof WriteToMicroBatchDataSource batch) {
      return planned(
          node,
          () ->
              WritePlan.of(
                  batch.query(),
                  StreamPlan.of(
                          Answer.of(OutputMode.Update().equals(batch.outputMode())),
                          Streams.isRealTime(session, batch.queryId()))
                      .with(batch.query())));
    }
    return MultiInsert.is(node) ? Trees.mapChildren(node, child -> apply(session, child)) : node;
  }

  /**
   * Spark 4 computes the value of a BETWEEN once, in a projection that it cannot plan below a
   * DELETE. This puts that value back where it is used.
   */
  static Expression inlined(Expression part) {
    List<Expression> children = Trees.children(part);
    if (isA(part, "Between")) {
      return children.get(0);
    }
    if (!isA(part, "With") || children.size() != 2) {
      return part;
    }
    Expression value = Trees.children(children.get(1)).get(0);
    return Trees.mapUp(children.get(0), use -> isA(use, "CommonExpressionRef") ? value : use);
  }

  private static boolean isA(Expression part, String name) {
    return part.nodeName().equals(name); // Spark 3.5 lacks the classes
  }

  /** A write has its table before its query: in a relation, or in older micro-batches by itself. */
  private static LogicalPlan planned(LogicalPlan node, Supplier<WritePlan> plan) {
    Object first =
        Scala.arguments(node)
            .filter(it -> it instanceof Table || it instanceof LogicalPlan)
            .findFirst()
            .orElse(null);
    if (first instanceof WriteTarget table) {
      return Trees.replacing(node, table, new PlannedTable(table, plan.get()));
    }
    return tableOf(first).isPresent()
        ? Trees.replacing(node, first, planned((LogicalPlan) first, plan))
        : node;
  }

  /** The connector's table that a node writes to as a batch, if there is one. */
  static Optional<WriteTarget> targetOf(LogicalPlan node) {
    return node instanceof V2WriteCommand command ? tableOf(command.table()) : Optional.empty();
  }

  static Optional<WriteTarget> tableOf(Object node) {
    return node instanceof DataSourceV2Relation relation
            && relation.table() instanceof WriteTarget table
        ? Optional.of(table)
        : Optional.empty();
  }
}
