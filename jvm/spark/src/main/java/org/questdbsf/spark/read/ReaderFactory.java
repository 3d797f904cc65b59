package org.questdbsf.spark.read;

import org.apache.spark.TaskContext;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.vectorized.ColumnarBatch;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.read.CursorSettings;
import org.questdbsf.read.ReadSource;

/**
 * Opens the reader of a {@link ReadPartition} on an executor.
 *
 * @param columns the columns that Spark gets
 * @param ungrouped the same for {@link ReadPartition#ungrouped}
 * @param waitsForWal whether a task must see all acknowledged rows. Spark plans a DataFrame once,
 *     but may run it again after more rows were acknowledged
 * @param execution the id of the SQL execution in which the driver has waited; null outside of one
 */
record ReaderFactory(
    ReadSource source,
    CursorSettings settings,
    Projection columns,
    Projection ungrouped,
    boolean waitsForWal,
    String execution)
    implements PartitionReaderFactory {
  static final String EXECUTION_ID = "spark.sql.execution.id";

  @Override
  public boolean supportColumnarReads(InputPartition partition) {
    return true;
  }

  @Override
  public PartitionReader<ColumnarBatch> createColumnarReader(InputPartition partition) {
    TaskContext task = TaskContext.get();
    OwnReads.refuseRecomputation(task, source);
    if (waitsForWal
        && (execution == null || !execution.equals(task.getLocalProperty(EXECUTION_ID)))) {
      new ServerTables(settings.connection().connectSettings())
          .run(
              (sql, host) -> {
                source.awaitApplied(sql, host);
                return host;
              });
    }
    return new BatchReader(settings, (ReadPartition) partition, columns, ungrouped);
  }

  @Override
  public PartitionReader<InternalRow> createReader(InputPartition partition) {
    throw new UnsupportedOperationException("reads are columnar");
  }
}
