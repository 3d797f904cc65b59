package org.questdbsf.spark.internals;

import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.LogicalRDD;

/**
 * The rows of a query, computed once and kept on the executors until {@link #close}. Each later job
 * and each retried task gets the same rows, or fails if an executor has lost them.
 */
public final class Materialized implements AutoCloseable {
  private final Dataset<Row> rows;

  /** The first job that reads all rows computes them. */
  public Materialized(Dataset<Row> query) {
    this.rows = query.localCheckpoint(/* eager= */ false);
  }

  Dataset<Row> rows() {
    return rows;
  }

  public LogicalPlan plan() {
    return rows.queryExecution().analyzed();
  }

  /** Computes the rows now, and returns their number. */
  public long compute() {
    return rdd().count();
  }

  public RDD<InternalRow> rdd() {
    return ((LogicalRDD) plan()).rdd();
  }

  /** The RDD's own method would log a warning that its rows cannot be computed again. */
  @Override
  public void close() {
    if (!rdd().context().isStopped()) {
      Hook.CACHE.run(() -> rdd().context().unpersistRDD(rdd().id(), /* blocking= */ false));
    }
  }
}
