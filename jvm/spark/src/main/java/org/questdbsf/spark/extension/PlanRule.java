package org.questdbsf.spark.extension;

import java.util.function.Supplier;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.DeleteFromTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.streaming.sources.WriteToMicroBatchDataSource;
import org.apache.spark.sql.streaming.OutputMode;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.overwrite.catalyst.CachedDeletes;
import org.questdbsf.spark.overwrite.catalyst.Removals;
import org.questdbsf.spark.query.MultiInsert;
import org.questdbsf.spark.query.StreamPlan;
import org.questdbsf.spark.query.Targets;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.query.WriteTarget;
import org.questdbsf.spark.query.WriteTarget.PlannedTable;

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
        && Trees.nodes(delete.table()).stream()
            .anyMatch(part -> Targets.tableOf(part).isPresent())) {
      return CachedDeletes.hide(Trees.mapExpressions(Removals.unpadded(node), Trees::inlined));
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
    return Targets.tableOf(first).isPresent()
        ? Trees.replacing(node, first, planned((LogicalPlan) first, plan))
        : node;
  }
}
