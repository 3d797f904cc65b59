package org.questdbsf.spark.catalog.catalyst;

import java.util.regex.Pattern;
import org.apache.spark.sql.catalyst.analysis.ResolvedIdentifier;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.questdbsf.spark.internals.Scala;
import org.questdbsf.spark.internals.Trees;
import org.questdbsf.spark.read.catalyst.StreamedReads;

/** Rejects the views and dbt's snapshots in our catalog, which would fail later without advice. */
public final class UnsupportedCreations {
  private static final String CATALOG = "org.questdbsf.spark.QuestDbCatalog";

  /** The comment with which dbt marks its statements. */
  private static final Pattern SNAPSHOT =
      Pattern.compile("/\\* \\{\"app\": \"dbt\"[^}]*\"node_id\": \"snapshot\\.");

  private UnsupportedCreations() {}

  /** Returns the plan as it is, or fails if it creates something unsupported. */
  public static LogicalPlan checked(LogicalPlan plan) {
    boolean isView = plan.nodeName().equals("CreateView");
    if ((isView || plan.nodeName().endsWith("TableAsSelect"))
        && Scala.arguments(plan).findFirst().orElse(null) instanceof ResolvedIdentifier name
        && name.catalog().getClass().getName().equals(CATALOG)) {
      String shown = name.identifier().name();
      if (Trees.nodes(plan).stream().anyMatch(UnsupportedCreations::isOfSnapshot)) {
        StreamedReads.refuseOperation(
            "SPARK_UNSUPPORTED: Cannot keep the dbt snapshot '%s' in QuestDB: its later runs need a view and a table of Delta, Iceberg or Hudi. Keep the snapshot in such a catalog, and copy it with a model that has materialized='table'."
                .formatted(shown),
            shown,
            "a dbt snapshot");
      } else if (isView) {
        StreamedReads.refuseOperation(
            "SPARK_UNSUPPORTED: Cannot create the view '%s': the QuestDB catalog stores no Spark views. Use CREATE TEMPORARY VIEW with a name of one part, or CREATE TABLE ... AS SELECT. In dbt, set materialized='table' or 'ephemeral'. For a view in QuestDB's own SQL, see `questdb-sf manual views`."
                .formatted(shown),
            shown,
            "CREATE VIEW");
      }
    }
    return plan;
  }

  /** Only some nodes keep the statement's text. */
  private static boolean isOfSnapshot(LogicalPlan node) {
    return node.origin().sqlText().isDefined()
        && SNAPSHOT.matcher(node.origin().sqlText().get()).find();
  }
}
