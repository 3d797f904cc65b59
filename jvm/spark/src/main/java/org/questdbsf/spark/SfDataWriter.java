package org.questdbsf.spark;

import java.io.IOException;
import java.io.InterruptedIOException;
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
import org.questdbsf.spark.driver.StreamRules;
import org.questdbsf.spark.lane.Lane;
import org.questdbsf.spark.lane.LanePool;
import org.questdbsf.spark.lane.LanePools;
import org.questdbsf.spark.lane.RowDeadLetters;
import org.questdbsf.spark.lane.TaskMetrics;
import org.questdbsf.spark.lane.TaskRows;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SqlTab;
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
  private final int partition;
  private final long epoch;
  private final TaskRef task;
  private final TaskContext context;
  private final LanePool pool;
  private final TaskMetrics metrics;
  private final RowDeadLetters deadLetters;
  private final List<TaskReport.Part> parts = new ArrayList<>();
  private TaskRows rows;
  private Return giveBack;
  private long bytesBefore;
  private long seen;
  private long written;
  private long booked; // rows in parts

  SfDataWriter(LaneSettings settings, StructType schema, int partition, long taskId, long epoch) {
    this.settings = settings;
    this.partition = partition;
    this.epoch = epoch;
    this.task = new TaskRef(settings.queryId(), epoch, partition);
    this.context = TaskContext.get();
    if (epoch != SfWriterFactory.NO_EPOCH
        && context != null
        && context.getLocalProperty(BATCH_ID) == null) {
      throw StreamRules.continuous();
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
    boolean taken = false;
    try {
      if (rows == null) {
        borrow();
      }
      rows.append(row, seen);
      taken = true;
      written++;
      rows.publishDue();
      if (rows.wantsNewLane()) {
        changeLane();
      }
    } catch (InterruptedException e) {
      throw interrupted(e);
    } catch (SfException e) {
      if (taken || !isAboutRow(e)) {
        throw explained(e);
      }
      if (deadLetters == null) {
        throw located(e);
      }
      deadLetters.add(row, seen, e);
    }
  }

  private void borrow() throws InterruptedException {
    LanePools.Loan loan = LanePools.borrow(settings);
    giveBack = new Return(loan, settings.options().commitOn().onDisk());
    if (context != null) {
      context.addTaskCompletionListener((TaskCompletionListener) giveBack);
    }
    rows = new TaskRows(settings, loan.lane(), task);
  }

  /** Commits and returns a lane that has too many symbols. The next row borrows another. */
  private void changeLane() throws InterruptedException {
    commitRows();
    bytesBefore += rows.bytes();
    giveBack.now(true);
    rows = null;
  }

  private void commitRows() throws InterruptedException {
    rows.commit();
    pool.telemetry().waited(rows.ackWaitNanos());
    if (rows.lastFsn() >= 0) {
      Lane lane = rows.lane();
      parts.add(
          new TaskReport.Part(lane.slot(), lane.incarnation(), rows.lastFsn(), written - booked));
      booked = written;
    }
  }

  /** Returns a lane exactly once. Registered with Spark, so it runs however the task ends. */
  private static final class Return implements TaskCompletionListener {
    private final LanePools.Loan loan;
    private final boolean onDisk;
    private final AtomicBoolean done = new AtomicBoolean();

    Return(LanePools.Loan loan, boolean onDisk) {
      this.loan = loan;
      this.onDisk = onDisk;
    }

    @Override
    public void onTaskCompletion(TaskContext context) {
      now(false);
    }

    void now(boolean committed) {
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
  private static boolean isAboutRow(SfException e) {
    return switch (e.code()) {
      case VALUE_INVALID, NAME_INVALID, FRAME_TOO_LARGE -> true;
      default -> false;
    };
  }

  private SfException located(SfException e) {
    pool.tell(SfErrorEvent.of(e, task, settings.plan().table(), seen));
    return new SfException(
        e.code(),
        "row "
            + seen
            + " of partition "
            + partition
            + where()
            + " cannot be written: "
            + e.detail(),
        e);
  }

  private String where() {
    return epoch == SfWriterFactory.NO_EPOCH ? "" : ", batch " + epoch + ",";
  }

  private SfException explained(SfException e) {
    String range = rows == null ? "" : rows.rangeOf(e);
    String inTable =
        !settings.streaming() && rows != null && rows.partlyAcknowledged()
            ? " Some rows of this task are in the table already."
            : "";
    return range.isEmpty() && inTable.isEmpty()
        ? e
        : new SfException(e.code(), sentence(e.detail()) + range + inTable, e);
  }

  /** Adds a final period, which server messages may lack. */
  private static String sentence(String text) {
    return text.endsWith(".") ? text : text + ".";
  }

  private static IOException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    IOException wrapped = new InterruptedIOException("the task was interrupted while it waited");
    wrapped.initCause(e);
    return wrapped;
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    try {
      if (rows != null) {
        commitRows();
      }
      if (deadLetters != null) {
        deadLetters.commit(); // last, because a retry of a failed task writes all rows again
        deadLetters.event().ifPresent(pool.telemetry()::note);
      }
    } catch (InterruptedException e) {
      throw interrupted(e);
    } catch (SfException e) {
      throw explained(e);
    }
    report();
    pool.telemetry().committed(written, bytes());
    TaskReport report = metrics.report(parts, written, bytes(), dropped());
    if (giveBack != null) {
      giveBack.now(true);
    }
    return new SfCommitMessage(report);
  }

  /** Updates Spark's output metrics and the SQL tab with the final counts. */
  private void report() {
    if (context != null) {
      SqlTab.show(context, currentMetricsValues());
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
    if (giveBack != null) {
      quietly(() -> giveBack.now(false));
    }
  }

  private void quietly(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      LOG.warn("{}: a step of giving the task up failed: {}", this, e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    if (giveBack != null) {
      giveBack.now(false);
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
    return "SfDataWriter["
        + settings.options().target()
        + ", partition "
        + partition
        + executor
        + "]";
  }
}
