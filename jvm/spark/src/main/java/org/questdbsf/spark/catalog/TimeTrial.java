package org.questdbsf.spark.catalog;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.util.LongAccumulator;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.start.TimeChoice.Bounds;
import org.questdbsf.spark.write.task.ForwardingWriter;

/**
 * Writes rows whose only timestamp was designated without a look at them, so that their source is
 * computed once. A task that meets a value which QuestDB would refuse passes over the rest of its
 * rows, and says so in its commit. The statement must then discard what was written, and choose by
 * the values.
 */
final class TimeTrial implements BatchWrite {

  private final BatchWrite write;
  private final Bounds bounds;
  private final LongAccumulator unfit = SparkSession.active().sparkContext().longAccumulator();
  private final Runnable onFailure;
  private boolean failed;

  /** Takes what follows the abort of a failed trial. */
  TimeTrial(BatchWrite write, Bounds bounds, Runnable onFailure) {
    this.onFailure = onFailure;
    this.write = write;
    this.bounds = bounds;
  }

  /** Whether the write has ended without some of its rows. It has then changed nothing. */
  boolean failed() {
    return failed;
  }

  @Override
  public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
    return new Factory(write.createBatchWriterFactory(info), bounds, unfit);
  }

  @Override
  public boolean useCommitCoordinator() {
    return write.useCommitCoordinator();
  }

  @Override
  public void commit(WriterCommitMessage[] messages) {
    failed = !unfit.isZero();
    if (failed) {
      write.abort(messages);
      onFailure.run();
    } else {
      write.commit(messages);
    }
  }

  @Override
  public void abort(WriterCommitMessage[] messages) {
    if (!failed) { // Spark also aborts a commit that has thrown
      write.abort(messages);
    }
  }

  @Override
  public String toString() {
    return write.toString();
  }

  private record Factory(DataWriterFactory factory, Bounds bounds, LongAccumulator unfit)
      implements DataWriterFactory {
    @Override
    public DataWriter<InternalRow> createWriter(int partitionId, long taskId) {
      return new TrialWriter(factory.createWriter(partitionId, taskId), bounds, unfit);
    }
  }

  private static final class TrialWriter extends ForwardingWriter {
    private final Bounds bounds;
    private final UnaryOperator<InternalRow> flatten;
    private final LongAccumulator unfit;
    private boolean fitted = true;

    TrialWriter(DataWriter<InternalRow> writer, Bounds bounds, LongAccumulator unfit) {
      super(writer);
      this.unfit = unfit;
      this.bounds = bounds;
      this.flatten = new FlatSchema(bounds.options(), bounds.frame()).rows();
    }

    @Override
    public void write(InternalRow row) throws IOException {
      fitted = fitted && fits(flatten.apply(row));
      if (fitted) {
        writer.write(row);
      }
    }

    private boolean fits(InternalRow row) {
      int at = bounds.ordinal();
      if (row.isNullAt(at)) {
        return false;
      }
      long micros = bounds.isDate() ? TimeUnit.DAYS.toMicros(row.getInt(at)) : row.getLong(at);
      return micros >= bounds.first() && micros <= bounds.last();
    }

    @Override
    public WriterCommitMessage commit() throws IOException {
      if (!fitted) {
        unfit.add(1);
      }
      return writer.commit();
    }
  }
}
