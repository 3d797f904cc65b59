package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.util.List;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.util.CollectionAccumulator;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.PlainErrors;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.monitor.watch.JobWatch;
import org.questdbsf.spark.report.Parcel;
import org.questdbsf.spark.report.SentRows;
import org.questdbsf.spark.write.lane.HeldOutput;

/**
 * Brings the reports of one batch's tasks to the driver, in accumulators. Spark counts one attempt
 * of each task there. A commit message would need its class to be registered with Kryo, and on the
 * driver's first class path.
 */
public final class TaskResults implements Serializable {
  private static final long serialVersionUID = 1L;

  private final CollectionAccumulator<Object> ofCommitted;
  private final CollectionAccumulator<Object> ofFailed;
  private final CollectionAccumulator<Object> sent;
  private final CollectionAccumulator<Object> held;
  private final boolean jarIsLate = Sessions.isJarLate();
  private transient JobWatch job; // only on the driver

  public TaskResults(SparkContext context) {
    ofCommitted = context.collectionAccumulator();
    ofFailed = Accumulators.ofFailedTasks(context);
    sent = Accumulators.ofFailedTasks(context);
    held = context.collectionAccumulator();
  }

  /** On the driver: begins to watch the job of these tasks, which this thread starts next. */
  public JobWatch watchJob(SparkContext context) {
    job = JobWatch.begin(context, sent);
    return job;
  }

  public JobWatch job() {
    return job;
  }

  /** On an executor: returns a writer that reports here. */
  public DataWriter<InternalRow> collecting(DataWriter<InternalRow> next, SfDataWriter innermost) {
    return new ForwardingWriter(next) {

      @Override
      public WriterCommitMessage commit() throws IOException {
        ofCommitted.add(Parcel.of(writer.commit()));
        innermost.held().ifPresent(rows -> held.add(Parcel.of(rows)));
        tellSentRows();
        return null;
      }

      @Override
      public void abort() throws IOException {
        writer.abort();
        tellSentRows();
        innermost.reportOfFailure().ifPresent(report -> ofFailed.add(Parcel.of(report)));
      }

      private void tellSentRows() {
        SentRows rows = innermost.sentRows();
        if (!rows.isEmpty()) {
          sent.add(Parcel.of(rows));
        }
      }
    };
  }

  /**
   * On the driver: the messages of the tasks that have committed. The registry listens for the
   * others.
   */
  public List<SfCommitMessage> receive() {
    return Parcel.open(ofCommitted.value(), SfCommitMessage.class);
  }

  /**
   * As {@link #receive}, when all tasks have committed. A staged write would leave out the rows of
   * a missing one.
   */
  public List<SfCommitMessage> receiveAll(int tasks) {
    List<SfCommitMessage> messages = receive();
    if (messages.size() != tasks) {
      throw new SfException(
          ErrorCode.INTERNAL_FAULT,
          "Spark gave %s reports for %s tasks. Run the write again."
              .formatted(messages.size(), tasks));
    }
    return messages;
  }

  /** On the driver: removes the rows that the tasks have held, since Spark keeps this object. */
  public List<HeldOutput.Result> takeHeld() {
    try {
      return Parcel.open(held.value(), HeldOutput.Result.class);
    } finally {
      forgetHeld();
    }
  }

  /** On the driver, while the job runs: the held rows that Spark has accepted after so many. */
  public List<HeldOutput.Result> heldAfter(int seen) {
    List<Object> all = held.value();
    return Parcel.open(
        all.subList(Math.min(seen, all.size()), all.size()), HeldOutput.Result.class);
  }

  public void forgetHeld() {
    held.reset();
  }

  private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
    in.defaultReadObject();
    if (jarIsLate) {
      PlainErrors.enable();
    }
  }
}
