package org.questdbsf.spark.catalog;

import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;

/** Wraps writes to run an action after their commit, because Spark does not notify a catalog. */
public final class AfterCommit {
  private AfterCommit() {}

  /** A batch write. */
  public record Batch(BatchWrite write, Runnable action) implements BatchWrite {
    @Override
    public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
      return write.createBatchWriterFactory(info);
    }

    @Override
    public boolean useCommitCoordinator() {
      return write.useCommitCoordinator();
    }

    @Override
    public void commit(WriterCommitMessage[] messages) {
      write.commit(messages);
      action.run();
    }

    @Override
    public void abort(WriterCommitMessage[] messages) {
      write.abort(messages);
    }

    @Override
    public String toString() {
      return write.toString();
    }
  }

  /** A micro-batch. */
  public record Streaming(StreamingWrite write, Runnable action) implements StreamingWrite {
    @Override
    public StreamingDataWriterFactory createStreamingWriterFactory(PhysicalWriteInfo info) {
      return write.createStreamingWriterFactory(info);
    }

    @Override
    public boolean useCommitCoordinator() {
      return write.useCommitCoordinator();
    }

    @Override
    public void commit(long epochId, WriterCommitMessage[] messages) {
      write.commit(epochId, messages);
      action.run();
    }

    @Override
    public void abort(long epochId, WriterCommitMessage[] messages) {
      write.abort(epochId, messages);
    }

    @Override
    public String toString() {
      return write.toString();
    }
  }
}
