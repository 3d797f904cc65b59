package org.questdbsf.spark.read.catalyst;

import java.util.Set;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.execution.QueryExecution;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.Cures;

/** Refuses an INSERT into a temporary view of a read, with Spark's exception and our advice. */
public final class ViewInserts {
  private ViewInserts() {}

  /** Whether this thread runs CREATE TEMPORARY VIEW. Only an error's wording may depend on it. */
  public static boolean isDefiningView() {
    return Hook.STATEMENT
        .attempt(() -> {
          QueryExecution running = Sessions.running(SparkSession.active());
          return running != null && running.logical().nodeName().equals("CreateTempViewUsing");
        })
        .orElse(false);
  }

  /** The capabilities of a table that was loaded for a read. */
  public static Set<TableCapability> refusedBy(Set<TableCapability> capabilities, String table) {
    String message =
        "Table %s does not support append or overwrite, because a temporary view only reads. Use INSERT INTO questdb.TABLE. %s"
            .formatted(table, Cures.ADD_CATALOG);
    return StreamedReads.refusing(
        capabilities,
        TableCapability.BATCH_WRITE,
        () -> StreamedReads.refuseOperation(message, table, "append in batch mode"));
  }
}
