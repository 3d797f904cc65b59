package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.util.Optional;
import javax.annotation.Nullable;
import org.apache.spark.SparkEnv;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.unsafe.types.UTF8String;
import org.apache.spark.util.TaskCompletionListener;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.FileScans;
import org.questdbsf.spark.internals.HookWarnings;
import org.questdbsf.spark.report.SentRows;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.keys.KeyHashes;
import org.questdbsf.spark.write.keys.KeyPlan;
import org.questdbsf.spark.write.lane.HeldOutput;
import org.questdbsf.spark.write.pool.TaskLanes;
import org.slf4j.Logger;

/**
 * Writes the rows of one task, and commits or aborts them. Not thread-safe.
 *
 * <p>A row goes through the {@link RowInput}, normally a {@link PlainInput}, to the {@link
 * LaneWriter}. That borrows a lane at the first row, and this class returns the lane however the
 * task ends. Rows are encoded in short runs, so the error of a row may come from a later call.
 */
public final class SfDataWriter implements DataWriter<InternalRow> {
  private static final Logger LOG = EscapingLogger.of(SfDataWriter.class);

  private final WriteTask task;
  private final TaskLanes lanes;
  private final InputPosition position;
  private final RowInput input;
  private final LaneWriter output;
  private final RowErrorPolicy errors;
  private final TaskMetrics metrics;
  private final boolean keepsInputOrder;
  private boolean isGathered; // so that the rows name their files
  @Nullable private UTF8String file; // of the last row; empty without one
  private boolean committed;

  public SfDataWriter(
      WriteTask task,
      TaskLanes lanes,
      InputPosition position,
      RowInput input,
      LaneWriter output,
      RowErrorPolicy errors) {
    this.task = task;
    this.lanes = lanes;
    this.position = position;
    this.input = input;
    this.output = output;
    this.errors = errors;
    this.metrics = new TaskMetrics(task, output);
    this.keepsInputOrder = task.keys() != null && task.keys().order() == KeyPlan.Order.INPUT;
    if (task.context() != null) { // Spark calls this however the task ends
      TaskCompletionListener release = ended -> lanes.release(false);
      task.context().addTaskCompletionListener(release);
    }
  }

  @Override
  public void write(InternalRow row) throws IOException {
    followInputFile();
    try {
      input.write(row);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Writes a row outside a run, so that its error comes from this call. */
  void writeAtOnce(InternalRow row) throws IOException {
    followInputFile();
    try {
      input.writeAtOnce(row);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private void followInputFile() throws IOException {
    if (keepsInputOrder && !isGathered) {
      follow(FileScans.currentFile());
    }
  }

  /** Names the input file of the next row, which a shuffle has hidden. */
  void nextRowIsFrom(UTF8String path) throws IOException {
    isGathered = true;
    if (keepsInputOrder && !path.equals(file)) {
      follow(path.copy()); // Spark reuses the memory of its rows
    }
  }

  @SuppressWarnings(
      "ReferenceEquality") // asked for each row, and Spark keeps one object for a file
  private void follow(UTF8String path) throws IOException {
    if (path != file && !path.equals(file)) {
      try {
        input.flush();
        output.beginRun(/* isOfFile= */ path.numBytes() > 0);
      } catch (InterruptedException e) {
        throw interrupted(e);
      }
    }
    file = path;
  }

  private void flush() throws IOException {
    try {
      input.flush();
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private static IOException interrupted(InterruptedException e) {
    return SinkException.interrupted(e, "the task was interrupted while waiting");
  }

  /** Says that the next rows are those of another task, by which they are numbered. */
  void beginSource(int partition) throws IOException {
    flush();
    file = null; // begins another run
    position.beginSource(partition);
    errors.beginSource(partition);
  }

  /** Names the source of the next row. Call this for each row or for none. */
  public void nextRowIsOf(int partition) {
    position.nextRowIsOf(partition);
  }

  /** Publishes the rows of {@link #writeAtOnce}, although they fill no frame. */
  void publish() throws InterruptedException {
    task.failIfKilled();
    output.publish();
  }

  /**
   * Shows a stream's counts and its first bad row before the task commits.
   *
   * @throws SfException the error that has ended the lane
   */
  void watch() {
    // Batch writes share a pool, and would get each other's counts.
    if (task.settings().streaming()) {
      lanes.count(counts());
      errors.announceFirst();
    }
    output.checkLane();
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    flush();
    KeyHashes keys;
    try {
      output.commit();
      keys = output.keyHashes();
      errors.commit(); // last, because a retry of a failed task writes all rows again
    } catch (InterruptedException e) {
      throw interrupted(e);
    } catch (SfException e) {
      throw output.withContext(e);
    }
    committed = true;
    metrics.showFinal();
    String query = task.ref().queryId();
    HookWarnings.shared()
        .announce(warning ->
            lanes.enqueue(
                SfEvent.ofWarning(task.clock().now(), query, warning.code(), warning.message())));
    TaskReport report = lanes.report(counts());
    lanes.release(true);
    LaneTotals totals = output.totals();
    return SfCommitMessage.of(
        report,
        task.id(),
        totals.unsent(),
        totals.tables(),
        totals.destinations(),
        input.fieldsSeen(),
        keys,
        totals.textColumns(),
        new InputSummary(input.blanks(), input.messages()),
        output.written() == 0 ? 0 : Math.max(1, position.sourceCount()));
  }

  private TaskReport.Output counts() {
    long written = output.written();
    long dropped = errors.dropped();
    long expired = errors.expired();
    // Up to 0.8.0 a blank message was a dropped row, and a repeated batch must keep its total.
    long total = written + dropped + input.blanks();
    return new TaskReport.Output(
        output.totals().parts(),
        written,
        output.bytes(),
        dropped,
        expired,
        input.tombstones(),
        total);
  }

  /** Never throws, so the cause of the abort is not hidden. */
  @Override
  public void abort() {
    quietly(errors::abort);
    quietly(this::close);
    if (!committed) {
      output.countSentRows(); // a closed lane in memory sends no more
    }
  }

  private void quietly(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      WarningLog.warn(
          LOG,
          WarningCode.CLEANUP_FAILED,
          "{}: cleanup of the aborted task failed: {}",
          this,
          e.getMessage(),
          e);
    }
  }

  @Override
  public void close() {
    lanes.release(false);
  }

  @Override
  public CustomTaskMetric[] currentMetricsValues() {
    return metrics.current(committed);
  }

  public TaskLanes lanes() {
    return lanes;
  }

  public long blankMessages() {
    return input.blanks();
  }

  /** What the task may have stored, once it has committed or aborted. */
  SentRows sentRows() {
    return output.totals().sent();
  }

  Optional<HeldOutput.Result> held() {
    return output.held();
  }

  Optional<TaskReport> reportOfFailure() {
    return lanes.reportOfFailure();
  }

  @Override
  public String toString() {
    String executor = SparkEnv.get() == null ? "" : ", executor " + SparkEnv.get().executorId();
    return "SfDataWriter[%s, partition %s%s]"
        .formatted(task.settings().options().target(), task.ref().partition(), executor);
  }
}
