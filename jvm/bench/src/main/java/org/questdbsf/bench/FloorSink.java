package org.questdbsf.bench;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/** A Spark format whose tasks run {@link FloorWriter}: the least that a columnar sink must do. */
public final class FloorSink implements TableProvider {
  private static final AtomicLong COMMITTED = new AtomicLong();

  /** Returns the number of rows committed since the last call. */
  public static long takeRows() {
    return COMMITTED.getAndSet(0);
  }

  @Override
  public boolean supportsExternalMetadata() {
    return true;
  }

  @Override
  public StructType inferSchema(CaseInsensitiveStringMap options) {
    return new StructType();
  }

  @Override
  public Table getTable(StructType schema, Transform[] partitioning, Map<String, String> options) {
    return new FloorTable(schema);
  }

  @SuppressWarnings("deprecation") // Spark 3.5 still requires schema()
  private record FloorTable(StructType schema) implements SupportsWrite {
    @Override
    public String name() {
      return "floor";
    }

    @Override
    public Set<TableCapability> capabilities() {
      return Set.of(TableCapability.BATCH_WRITE);
    }

    @Override
    public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
      return new FloorWrite(info.schema());
    }
  }

  private record FloorWrite(StructType schema) implements WriteBuilder, Write, BatchWrite {
    @Override
    public Write build() {
      return this;
    }

    @Override
    public BatchWrite toBatch() {
      return this;
    }

    @Override
    public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
      StructType columns = schema;
      return (partition, task) -> new FloorWriter(columns);
    }

    @Override
    public void commit(WriterCommitMessage[] messages) {
      for (WriterCommitMessage message : messages) {
        COMMITTED.addAndGet(((FloorWriter.Copied) message).rows());
      }
    }

    @Override
    public void abort(WriterCommitMessage[] messages) {}
  }
}
