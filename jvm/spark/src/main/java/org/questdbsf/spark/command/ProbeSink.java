package org.questdbsf.spark.command;

import java.util.Map;
import java.util.Set;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.Write;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.spark.catalog.catalyst.ToTable;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.internals.Hook;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.ui.QueryStatus;
import org.questdbsf.spark.query.GatherRule;
import org.questdbsf.spark.query.OwnShuffle;
import org.questdbsf.spark.query.PlanLookup;
import org.questdbsf.spark.query.WritePlan;
import org.questdbsf.spark.query.WriteTarget;

/** The sink of {@link HookProbe}. It uses the hooks of a write, and discards the rows. */
public final class ProbeSink implements TableProvider, WriteTarget {
  @Override
  public StructType inferSchema(CaseInsensitiveStringMap options) {
    return schema();
  }

  @Override
  public Table getTable(StructType schema, Transform[] partitioning, Map<String, String> options) {
    return this;
  }

  @Override
  public String name() {
    return "probe";
  }

  @Override
  @SuppressWarnings("deprecation")
  public StructType schema() {
    return new StructType().add("id", DataTypes.LongType);
  }

  @Override
  public Set<TableCapability> capabilities() {
    return Set.of(TableCapability.BATCH_WRITE, TableCapability.STREAMING_WRITE);
  }

  @Override
  public boolean isReadBy(WritePlan plan) {
    return false;
  }

  @Override
  public RuntimeException unsupported(String message) {
    return new UnsupportedOperationException(message);
  }

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info, WritePlan plan) {
    return new ProbeWrite(plan);
  }

  private record ProbeWrite(WritePlan plan)
      implements WriteBuilder, Write, BatchWrite, StreamingWrite, GatherRule.Writers {
    @Override
    public Write build() {
      return this;
    }

    @Override
    public BatchWrite toBatch() {
      return this;
    }

    @Override
    public StreamingWrite toStreaming() {
      return this;
    }

    @Override
    public boolean useCommitCoordinator() {
      return false;
    }

    @Override
    public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
      return new Discarding();
    }

    @Override
    public StreamingDataWriterFactory createStreamingWriterFactory(PhysicalWriteInfo info) {
      OwnShuffle.allowRecomputation(null);
      return new Discarding();
    }

    @Override
    public void commit(WriterCommitMessage[] tasks) {
      plan.rows().get().ifPresent(Sessions::isRepeatable);
      PlanLookup.scans();
      PlanLookup.ignoresExisting();
      ToTable.isOutsideStatement();
      Accumulators.showOfDriver(SparkSession.active().sparkContext(), Map.of());
    }

    @Override
    public void commit(long batch, WriterCommitMessage[] tasks) {
      Hook.GATHER.attempt(() -> GatherRule.choice(GatherRule.SINK, () -> this));
      Streams.isInUpdateMode(SparkSession.active(), Streams.current());
      QueryStatus status = new QueryStatus(SparkSession.active(), Streams.current());
      status.show("Probing");
      status
          .query()
          .ifPresent(stream -> {
            Streams.checkpoint(stream);
            Streams.endsByItself(stream);
            Streams.isAtBatch(stream, batch);
            Streams.sink(stream);
          });
    }

    @Override
    public void abort(WriterCommitMessage[] tasks) {}

    @Override
    public void abort(long batch, WriterCommitMessage[] tasks) {}

    @Override
    public int next() {
      return 1;
    }

    @Override
    public void planned(int writers) {}
  }

  private static final class Discarding
      implements DataWriterFactory, StreamingDataWriterFactory, DataWriter<InternalRow> {
    private static final long serialVersionUID = 1L;

    @Override
    public DataWriter<InternalRow> createWriter(int partition, long task) {
      return this;
    }

    @Override
    public DataWriter<InternalRow> createWriter(int partition, long task, long batch) {
      return this;
    }

    @Override
    public void write(InternalRow row) {}

    @Override
    public WriterCommitMessage commit() {
      Accumulators.show(TaskContext.get(), Map.of());
      Accumulators.showOutput(TaskContext.get(), 0, 0);
      return null;
    }

    @Override
    public void abort() {}

    @Override
    public void close() {}
  }
}
