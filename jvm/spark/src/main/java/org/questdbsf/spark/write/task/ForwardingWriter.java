package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.util.function.UnaryOperator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;

/** Passes every call on to another writer. A subclass overrides the calls that it changes. */
public abstract class ForwardingWriter implements DataWriter<InternalRow> {
  protected final DataWriter<InternalRow> writer;

  protected ForwardingWriter(DataWriter<InternalRow> writer) {
    this.writer = writer;
  }

  /** Returns a writer that passes each row through a function first. */
  public static DataWriter<InternalRow> mapping(
      DataWriter<InternalRow> next, UnaryOperator<InternalRow> change) {
    return new ForwardingWriter(next) {
      @Override
      public void write(InternalRow row) throws IOException {
        writer.write(change.apply(row));
      }
    };
  }

  @Override
  public void write(InternalRow row) throws IOException {
    writer.write(row);
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    return writer.commit();
  }

  @Override
  public void abort() throws IOException {
    writer.abort();
  }

  @Override
  public void close() throws IOException {
    writer.close();
  }

  @Override
  public CustomTaskMetric[] currentMetricsValues() {
    return writer.currentMetricsValues();
  }
}
