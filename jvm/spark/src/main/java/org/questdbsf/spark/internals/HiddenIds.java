package org.questdbsf.spark.internals;

import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.connector.catalog.SupportsMetadataColumns;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.questdbsf.qwp.Names;

/** Shows and hides the metadata column {@code sf_row_id} in the read of a table. */
public final class HiddenIds {
  private HiddenIds() {}

  /** Takes rows that were just loaded, and adds their IDs if those are hidden. */
  public static Dataset<Row> shown(Dataset<Row> rows) {
    return areIn(rows.queryExecution().analyzed()) ? rows.selectExpr("*", Names.ROW_ID) : rows;
  }

  /** Whether a node reads a table that has the metadata column. */
  static boolean areIn(LogicalPlan node) {
    return node instanceof DataSourceV2Relation relation
        && relation.table() instanceof QuestDbRead
        && relation.table() instanceof SupportsMetadataColumns table
        && table.metadataColumns().length > 0;
  }

  /** Makes the IDs the last column of each such read in a plan. */
  static LogicalPlan shown(LogicalPlan plan) {
    return areIn(plan)
        ? (LogicalPlan) Plans.call(plan, "withMetadataColumns")
        : Trees.mapChildren(plan, HiddenIds::shown);
  }

  /** Undoes {@link #shown(LogicalPlan)} for one read. */
  static LogicalPlan hidden(LogicalPlan read) {
    if (!areIn(read)) {
      return read;
    }
    List<Attribute> others = Trees.output(read).stream().filter(one -> !isId(one)).toList();
    return Trees.replacing(read, Plans.call(read, "output"), Scala.sequence(others));
  }

  static boolean isId(Attribute column) {
    return column.name().equalsIgnoreCase(Names.ROW_ID);
  }
}
