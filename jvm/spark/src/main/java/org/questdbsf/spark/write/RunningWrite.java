package org.questdbsf.spark.write;

import java.util.Optional;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.execution.SQLExecution;

/**
 * The write that this thread runs, of which Spark's interfaces tell only the schema. Uses internals
 * that exist in Spark 3.5 to 4.3.
 */
public record RunningWrite(SparkSession session, V2WriteCommand command) {
  /** Empty if this Spark does not tell. */
  public static Optional<RunningWrite> in(SparkSession session) {
    String id = session.sparkContext().getLocalProperty(SQLExecution.EXECUTION_ID_KEY());
    QueryExecution running = id == null ? null : SQLExecution.getQueryExecution(Long.parseLong(id));
    return running != null && running.analyzed() instanceof V2WriteCommand command
        ? Optional.of(new RunningWrite(session, command))
        : Optional.empty();
  }

  /** The rows to be written; empty if this Spark does not tell. */
  public Optional<Dataset<?>> rows() {
    // Spark 4 has moved the class that makes a Dataset of a plan, so an instance names it.
    return SparkMethod.find(session.emptyDataFrame(), "ofRows", 2)
        .map(ofRows -> (Dataset<?>) ofRows.call(session, command.query()));
  }
}
