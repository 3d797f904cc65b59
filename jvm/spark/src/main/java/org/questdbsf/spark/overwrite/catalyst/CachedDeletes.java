package org.questdbsf.spark.overwrite.catalyst;

import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.plans.logical.DeleteFromTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.query.Targets;
import scala.Option;

/**
 * Lets a DELETE name a cached table. Spark would replace the table by its cached rows, and then
 * fail to plan the statement. So the table has another identifier while Spark searches its cache.
 * It gets its own back afterwards, by which Spark refreshes the cache after the DELETE.
 */
public final class CachedDeletes {
  private CachedDeletes() {}

  /** The same name, which equals no other identifier. */
  private record Disguised(Identifier real) implements Identifier {
    @Override
    public String[] namespace() {
      return real.namespace();
    }

    @Override
    public String name() {
      return real.name();
    }
  }

  public static LogicalPlan hide(LogicalPlan delete) {
    return renamed(delete, name -> name instanceof Disguised ? name : new Disguised(name));
  }

  public static LogicalPlan reveal(LogicalPlan plan) {
    return plan instanceof DeleteFromTable
        ? renamed(plan, name -> name instanceof Disguised disguised ? disguised.real() : name)
        : plan;
  }

  private static LogicalPlan renamed(LogicalPlan node, UnaryOperator<Identifier> change) {
    if (node instanceof DataSourceV2Relation relation
        && Targets.tableOf(node).isPresent()
        && relation.identifier().isDefined()) {
      Option<Identifier> name = relation.identifier();
      return Trees.replacing(node, name, Option.apply(change.apply(name.get())));
    }
    return Trees.mapChildren(node, child -> renamed(child, change));
  }
}
