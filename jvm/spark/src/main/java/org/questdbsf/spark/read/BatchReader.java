package org.questdbsf.spark.read;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskKilledException;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.vectorized.ColumnarBatch;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.read.Select;
import org.questdbsf.read.SelectCursor;
import org.questdbsf.runtime.EngineContext;

/** Gives the batches of one cursor to Spark, which closes the reader however the task ends. */
final class BatchReader implements PartitionReader<ColumnarBatch> {
  private final SelectCursor cursor;
  private final ReadVector[] vectors;
  private final ColumnarBatch batch;

  BatchReader(SenderConfig config, Select select, List<ReadColumn> columns) {
    TaskContext task = TaskContext.get();
    cursor =
        new SelectCursor(
            config,
            select,
            columns.stream().map(ReadColumn::requireReadable).toList(),
            () -> stopIfKilled(task),
            EngineContext.shared());
    vectors = columns.stream().map(ReadVector::of).toArray(ReadVector[]::new);
    batch = new ColumnarBatch(vectors);
  }

  /** By default, cancelling a job does not interrupt its threads. */
  private static void stopIfKilled(TaskContext task) {
    if (task != null && task.isInterrupted()) {
      throw new TaskKilledException("the task was killed while it read from QuestDB");
    }
  }

  @Override
  public boolean next() throws IOException {
    ResultBatch rows;
    try {
      rows = cursor.next();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while reading from QuestDB");
    }
    if (rows == null) {
      return false;
    }
    for (int i = 0; i < vectors.length; i++) {
      vectors[i].load(rows.columns().get(i), rows.rows());
    }
    batch.setNumRows(rows.rows());
    return true;
  }

  @Override
  public ColumnarBatch get() {
    return batch;
  }

  @Override
  public CustomTaskMetric[] currentMetricsValues() {
    return ReadMetrics.of(cursor.rowsRead(), cursor.bytesRead(), cursor.resumes());
  }

  @Override
  public void close() {
    cursor.close();
  }
}
