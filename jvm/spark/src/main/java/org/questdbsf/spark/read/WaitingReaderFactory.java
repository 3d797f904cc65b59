package org.questdbsf.spark.read;

import org.apache.spark.TaskContext;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.vectorized.ColumnarBatch;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.read.ReadSource;

/**
 * Makes a task wait for the WAL unless the driver has done so for it. Spark plans a DataFrame once,
 * but may run it again after more rows were acknowledged.
 *
 * @param execution the id of the SQL execution in which the driver waited; null outside of one
 */
record WaitingReaderFactory(ReaderFactory readers, ReadSource source, String execution)
    implements PartitionReaderFactory {
  static final String EXECUTION_ID = "spark.sql.execution.id";

  @Override
  public boolean supportColumnarReads(InputPartition partition) {
    return readers.supportColumnarReads(partition);
  }

  @Override
  public PartitionReader<InternalRow> createReader(InputPartition partition) {
    return readers.createReader(partition);
  }

  @Override
  public PartitionReader<ColumnarBatch> createColumnarReader(InputPartition partition) {
    if (execution == null || !execution.equals(TaskContext.get().getLocalProperty(EXECUTION_ID))) {
      new ServerTables(readers.config().connectSettings())
          .run(
              (sql, host) -> {
                source.awaitApplied(sql, host);
                return host;
              });
    }
    return readers.createColumnarReader(partition);
  }
}
