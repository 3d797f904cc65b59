package org.questdbsf.spark.read.catalyst;

import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.connector.catalog.SupportsMetadataColumns;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Plans;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.query.QuestDbRead;

/** Shows and hides the metadata column {@code sf_row_id} in the read of a table. */
public final class HiddenIds {
  private HiddenIds() {}

  /** Takes rows that were just loaded, and adds their IDs if those are hidden. */
  public static Dataset<Row> shown(Dataset<Row> rows) {
    return areIn(rows.queryExecution().analyzed()) ? rows.selectExpr("*", Names.ROW_ID) : rows;
  }

  /** The error for an overwrite that reads this source, and would give its rows new IDs. */
  public static SfException lost(String source) {
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        ("This overwrite reads %s, but its rows lack the metadata column sf_row_id, so the"
                + " stored rows would lose their IDs. To keep the IDs, add selectExpr(\"*\","
                + " \"sf_row_id\") right after the read, or SELECT *, sf_row_id in SQL. If the"
                + " rows are new ones, add a column NULL AS sf_row_id, and each gets a new ID.")
            .formatted(source));
  }

  /** Whether a node reads a table that has the metadata column. */
  public static boolean areIn(LogicalPlan node) {
    return node instanceof DataSourceV2Relation relation
        && relation.table() instanceof QuestDbRead
        && relation.table() instanceof SupportsMetadataColumns table
        && table.metadataColumns().length > 0;
  }

  /** Makes the IDs the last column of each such read in a plan. */
  public static LogicalPlan shown(LogicalPlan plan) {
    return areIn(plan)
        ? (LogicalPlan) Plans.call(plan, "withMetadataColumns")
        : Trees.mapChildren(plan, HiddenIds::shown);
  }

  /** Undoes {@link #shown(LogicalPlan)} for one read. */
  public static LogicalPlan hidden(LogicalPlan read) {
    if (!areIn(read)) {
      return read;
    }
    List<Attribute> others = Trees.output(read).stream().filter(one -> !isId(one)).toList();
    return Trees.replacing(read, Plans.call(read, "output"), Scala.sequence(others));
  }

  public static boolean isId(Attribute column) {
    return column.name().equalsIgnoreCase(Names.ROW_ID);
  }
}
