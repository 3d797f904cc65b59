package org.questdbsf.spark.write;

import java.util.Optional;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SQLExecution;

/**
 * Finds the logical plan of the write that this thread runs, because Spark's interfaces expose only
 * its schema. Uses internals that exist in Spark 3.5 to 4.3.
 */
public record RunningWrite(SparkSession session, V2WriteCommand command) {
  /** Returns the running write; empty if Spark does not expose one. */
  public static Optional<RunningWrite> in(SparkSession session) {
    String id = session.sparkContext().getLocalProperty(SQLExecution.EXECUTION_ID_KEY());
    QueryExecution running = id == null ? null : SQLExecution.getQueryExecution(Long.parseLong(id));
    return running != null && running.analyzed() instanceof V2WriteCommand command
        ? Optional.of(new RunningWrite(session, command))
        : Optional.empty();
  }

  /** The rows to be written; empty if this Spark does not tell. */
  public Optional<Dataset<?>> rows() {
    // Spark 4 moved ofRows to another class, so find that class through a Dataset instance.
    return SparkMethod.find(session.emptyDataFrame(), "ofRows", 2)
        .map(ofRows -> (Dataset<?>) ofRows.call(session, command.query()));
  }
}
