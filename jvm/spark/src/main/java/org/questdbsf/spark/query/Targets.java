package org.questdbsf.spark.query;

import java.util.Optional;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;

/** Finds the connector's tables in a plan. */
public final class Targets {
  private Targets() {}

  /** The connector's table that a node writes to as a batch, if there is one. */
  public static Optional<WriteTarget> targetOf(LogicalPlan node) {
    return node instanceof V2WriteCommand command ? tableOf(command.table()) : Optional.empty();
  }

  /** The connector's table, if the node is its relation. */
  public static Optional<WriteTarget> tableOf(Object node) {
    return node instanceof DataSourceV2Relation relation
            && relation.table() instanceof WriteTarget table
        ? Optional.of(table)
        : Optional.empty();
  }
}
