package org.questdbsf.spark.read;

import java.util.List;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.vectorized.ColumnarBatch;
import org.questdbsf.config.SenderConfig;

/**
 * Opens the reader of a {@link ReadPartition} on an executor.
 *
 * @param config the connection; its secrets are resolved on the executor
 * @param columns the columns of every partition's select, in order; may be empty
 */
public record ReaderFactory(SenderConfig config, List<ReadColumn> columns)
    implements PartitionReaderFactory {

  /** Copies the columns, and refuses one that cannot be read. */
  public ReaderFactory {
    columns = List.copyOf(columns);
    columns.forEach(ReadColumn::requireReadable);
  }

  @Override
  public boolean supportColumnarReads(InputPartition partition) {
    return true;
  }

  @Override
  public PartitionReader<ColumnarBatch> createColumnarReader(InputPartition partition) {
    return new BatchReader(config, ((ReadPartition) partition).select(), columns);
  }

  @Override
  public PartitionReader<InternalRow> createReader(InputPartition partition) {
    throw new UnsupportedOperationException("reads are columnar");
  }
}
