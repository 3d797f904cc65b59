package org.questdbsf.spark;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.util.TaskCompletionListener;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.driver.SparkRules;
import org.questdbsf.spark.lane.Lane;
import org.questdbsf.spark.lane.LanePool;
import org.questdbsf.spark.lane.LanePools;
import org.questdbsf.spark.lane.RowDeadLetters;
import org.questdbsf.spark.lane.TaskMetrics;
import org.questdbsf.spark.lane.TaskRows;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.report.TaskReport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the rows of one task. Borrows a lane at the first row and returns it however the task
 * ends. Not thread-safe.
 */
final class SfDataWriter implements DataWriter<InternalRow> {
  private static final Logger LOG = LoggerFactory.getLogger(SfDataWriter.class);
  private static final String BATCH_ID = "streaming.sql.batchId";

  private final LaneSettings settings;
  private final TaskRef task;
  private final TaskContext context;
  private final LanePool pool;
  private final TaskMetrics metrics;
  private final RowDeadLetters deadLetters;
  private final List<TaskReport.Part> parts = new ArrayList<>();
  private TaskRows rows;
  private LaneLease lease;
  private long bytesBefore;
  private long seen;
  private long written;
  private long rowsInParts;

  SfDataWriter(LaneSettings settings, StructType schema, int partition, long taskId, long epoch) {
    this.settings = settings;
    this.task = new TaskRef(settings.queryId(), epoch, partition);
    this.context = TaskContext.get();
    if (epoch != SfWriterFactory.NO_EPOCH
        && context != null
        && context.getLocalProperty(BATCH_ID) == null) {
      throw SparkRules.continuous();
    }
    this.pool = LanePools.of(settings);
    this.metrics = new TaskMetrics(pool);
    this.deadLetters = deadLetters(schema, taskId);
  }

  private RowDeadLetters deadLetters(StructType schema, long taskId) {
    if (!settings.options().is(SfOption.ON_ROW_ERROR, "dead_letter")) {
      return null;
    }
    String attempt = taskId + "-" + Long.toHexString(EngineContext.shared().clock().epochMillis());
    return new RowDeadLetters(settings.options(), task, attempt, schema);
  }

  @Override
  public void write(InternalRow row) throws IOException {
    seen++;
    boolean appended = false;
    try {
      if (rows == null) {
        borrow();
      }
      rows.append(row, seen);
      appended = true;
      written++;
      rows.publishDue();
      if (rows.wantsNewLane()) {
        changeLane();
      }
    } catch (InterruptedException e) {
      throw SinkException.interrupted(e, "the task was interrupted while waiting");
    } catch (SfException e) {
      if (appended || !isRowError(e)) {
        throw withContext(e);
      }
      if (deadLetters == null) {
        throw withRowNumber(e);
      }
      deadLetters.add(row, seen, e);
    }
  }

  private void borrow() throws InterruptedException {
    LanePools.Loan loan = LanePools.borrow(settings);
    lease = new LaneLease(loan, settings.options().commitOn().onDisk(), new AtomicBoolean());
    if (context != null) {
      context.addTaskCompletionListener(lease);
    }
    rows = new TaskRows(settings, loan.lane(), task);
  }

  /** Commits and returns a lane that has too many symbols. The next row borrows another. */
  private void changeLane() throws InterruptedException {
    commitRows();
    bytesBefore += rows.bytes();
    lease.release(true);
    rows = null;
  }

  private void commitRows() throws InterruptedException {
    rows.commit();
    pool.telemetry().waited(rows.ackWaitNanos());
    if (rows.lastFsn() >= 0) {
      Lane lane = rows.lane();
      parts.add(
          new TaskReport.Part(
              lane.slot(), lane.incarnation(), rows.lastFsn(), written - rowsInParts));
      rowsInParts = written;
    }
  }

  /** Returns a lane exactly once. Registered with Spark, so it runs however the task ends. */
  private record LaneLease(LanePools.Loan loan, boolean onDisk, AtomicBoolean done)
      implements TaskCompletionListener {

    @Override
    public void onTaskCompletion(TaskContext context) {
      release(false);
    }

    void release(boolean committed) {
      if (!done.compareAndSet(false, true)) {
        return;
      }
      if (committed || onDisk) {
        loan.lane().clearBlocks();
        loan.pool().giveBack(loan.lane());
      } else {
        loan.pool().discard(loan.lane());
      }
    }
  }

  /** Whether a failed append was caused by the current row. */
  private static boolean isRowError(SfException e) {
    return switch (e.code()) {
      case VALUE_INVALID, NAME_INVALID, FRAME_TOO_LARGE -> true;
      default -> false;
    };
  }

  private SfException withRowNumber(SfException e) {
    pool.reportError(SfErrorEvent.of(e, task, settings.plan().table(), seen));
    String batch = task.batch() == SfWriterFactory.NO_EPOCH ? "" : ", batch " + task.batch() + ",";
    String row = "row %s of partition %s%s".formatted(seen, task.partition(), batch);
    return new SfException(e.code(), row + " cannot be written: " + e.detail(), e);
  }

  private SfException withContext(SfException e) {
    if (rows == null) {
      return e;
    }
    String where = rows.failedRows() + rows.lane().failedSlotHint();
    if (!settings.streaming() && rows.partlyAcknowledged()) {
      where += " Some rows of this task are in the table already.";
    }
    return where.isEmpty() ? e : new SfException(e.code(), sentence(e.detail()) + where, e);
  }

  /** Adds a final period, which server messages may lack. */
  private static String sentence(String text) {
    return text.endsWith(".") ? text : text + ".";
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    try {
      if (rows != null) {
        commitRows();
      }
      if (deadLetters != null) {
        deadLetters.commit(); // last, because a retry of a failed task writes all rows again
        deadLetters.event().ifPresent(pool.telemetry()::enqueue);
      }
    } catch (InterruptedException e) {
      throw SinkException.interrupted(e, "the task was interrupted while waiting");
    } catch (SfException e) {
      throw withContext(e);
    }
    updateSparkMetrics();
    var output = new TaskReport.Output(List.copyOf(parts), written, bytes(), dropped());
    pool.telemetry().committed(output);
    TaskReport report = pool.report(output);
    if (lease != null) {
      lease.release(true);
    }
    return new SfCommitMessage(report);
  }

  /** Updates Spark's output metrics and the SQL tab with the final counts. */
  private void updateSparkMetrics() {
    if (context != null) {
      TaskMetrics.show(context, currentMetricsValues());
      context.taskMetrics().outputMetrics().setRecordsWritten(written);
      context.taskMetrics().outputMetrics().setBytesWritten(bytes());
    }
  }

  private long bytes() {
    return bytesBefore + (rows == null ? 0 : rows.bytes());
  }

  private long dropped() {
    return deadLetters == null ? 0 : deadLetters.rows();
  }

  /** Never throws, so the cause of the abort is not hidden. */
  @Override
  public void abort() {
    quietly(metrics::abort);
    if (deadLetters != null) {
      quietly(deadLetters::abort);
    }
    quietly(this::close);
  }

  private void quietly(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      LOG.warn("{}: cleanup of the aborted task failed: {}", this, e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    if (lease != null) {
      lease.release(false);
    }
  }

  /** Called by Spark before the first row, every 100 rows, and after the last; and by commit. */
  @Override
  public CustomTaskMetric[] currentMetricsValues() {
    return metrics.values(written, bytes(), dropped());
  }

  @Override
  public String toString() {
    String executor = SparkEnv.get() == null ? "" : ", executor " + SparkEnv.get().executorId();
    return "SfDataWriter[%s, partition %s%s]"
        .formatted(settings.options().target(), task.partition(), executor);
  }
}
