package org.questdbsf.spark.driver;

import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.JobFailed;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobEnd;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.WriteSummary;
import org.questdbsf.table.TableTruncation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the job of a batch write and reports its outcome to the log and to handlers. Used by the
 * thread that runs the job.
 */
public final class BatchJob {
  private static final Logger LOG = LoggerFactory.getLogger(BatchJob.class);

  /** Local properties that Spark sets on the thread of a {@code foreachBatch}. */
  private static final String STREAM_ID = "sql.streaming.queryId";

  private static final String MICRO_BATCH = "streaming.sql.batchId";

  /** The job property that holds the id of the write. */
  private static final String WRITE_ID = "questdb-sf.write";

  /** How long to wait for the job's end event, which may be lost or never come. */
  private static final long CAUSE_TIMEOUT_SECONDS = 30;

  private final SparkContext context;
  private final QueryRegistry registry;
  private final String queryId;
  private final WriteRun run;
  private final String streamId;
  private final long batch;
  private final long began;
  private final JobListener listener = new JobListener();

  private BatchJob(SparkContext context, QueryRegistry registry, WriteRun run) {
    this.context = context;
    this.registry = registry;
    this.queryId = run.queryId();
    this.began = registry.clock().nanoTime();
    this.run = run;
    String microBatch = context.getLocalProperty(MICRO_BATCH);
    this.streamId = microBatch == null ? null : context.getLocalProperty(STREAM_ID);
    this.batch = microBatch == null ? -1 : Long.parseLong(microBatch);
  }

  /** Begins tracking a write. Call it on the thread that will start the job. */
  public static BatchJob begin(SparkContext context, QueryRegistry registry, WriteRun run) {
    BatchJob begun = new BatchJob(context, registry, run);
    run.setEnclosingStream(begun.streamId);
    context.setLocalProperty(WRITE_ID, run.queryId());
    context.addSparkListener(begun.listener);
    registry.begin(run);
    return begun;
  }

  /** Reports success after all tasks have committed. */
  public void committed(List<TaskReport> reports) {
    run.ledger().commit(reports);
    ended();
    context.removeSparkListener(listener);
    WriteSummary summary = summary();
    LOG.info("{} wrote {}.", this, summary.describe());
    String message = "committed: " + summary.describe();
    registry.end(run, SfEvent.Kind.ENDED, message, summary);
  }

  /** Reports the job's failure once Spark has given the reason. Never throws. */
  public void aborted(List<TaskReport> reports) {
    run.ledger().commit(reports);
    ended();
    WriteSummary summary = summary();
    LOG.warn(
        "{} failed. {} rows of finished tasks are {}, and possibly rows of unfinished tasks. A"
            + " rerun duplicates them unless the table has DEDUP UPSERT KEYS.",
        this,
        summary.rows(),
        run.options().commitOn().onDisk() ? "in slots or in the table" : "in the table");
    listener.cause.completeOnTimeout(
        "failed for an unknown reason; see Spark's error", CAUSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    // Run off the listener bus: its thread cannot remove a listener while Spark stops.
    listener.cause.thenAcceptAsync(cause -> failed(cause, summary));
  }

  /**
   * Empties the table for {@code mode("overwrite")} before the job begins. Blocking. If the server
   * refuses, the table is unchanged and the write fails.
   */
  public void truncate() {
    LaneSettings settings = run.settings();
    try {
      SenderConfig config = settings.config();
      TableTruncation.run(
          new SqlOverHttp(config.connectSettings()), config.endpoints(), settings.plan().table());
    } catch (InterruptedException e) {
      throw failedBeforeJob(
          new UncheckedIOException(SinkException.interrupted(e, "interrupted during TRUNCATE")));
    } catch (RuntimeException e) {
      throw failedBeforeJob(e instanceof SfException known ? SinkException.of(known) : e);
    }
  }

  private RuntimeException failedBeforeJob(RuntimeException error) {
    ended();
    failed(FailureCause.of(error.toString()), summary());
    return error;
  }

  private void failed(String cause, WriteSummary summary) {
    context.removeSparkListener(listener);
    String text = cause.endsWith(".") ? cause : cause + ".";
    String message = text + " Written before the failure: " + summary.describe();
    registry.end(run, SfEvent.Kind.FAILED, message, summary);
  }

  private void ended() {
    context.setLocalProperty(WRITE_ID, null);
  }

  private WriteSummary summary() {
    DriverLedger ledger = run.ledger();
    return new WriteSummary(
        run.options().target(),
        streamId,
        batch,
        ledger.value(SfMetric.ROWS_WRITTEN),
        ledger.value(SfMetric.BYTES_WRITTEN),
        ledger.value(SfMetric.ROWS_DROPPED),
        TimeUnit.NANOSECONDS.toMillis(registry.clock().nanoTime() - began),
        run.metrics());
  }

  @Override
  public String toString() {
    return "Batch write %s to %s".formatted(queryId, run.options().target())
        + (streamId == null ? "" : " (micro-batch " + batch + " of query " + streamId + ")");
  }

  /** Finds out why the job failed. Spark does not pass the reason to the sink. */
  private final class JobListener extends SparkListener {
    final CompletableFuture<String> cause = new CompletableFuture<>();
    private int job = -1; // none yet; the bus calls from one thread

    @Override
    public void onJobStart(SparkListenerJobStart start) {
      if (start.properties() != null && queryId.equals(start.properties().get(WRITE_ID))) {
        job = start.jobId();
      }
    }

    @Override
    public void onJobEnd(SparkListenerJobEnd end) {
      if (end.jobId() != job) {
        return;
      }
      if (end.jobResult() instanceof JobFailed failed) {
        cause.complete(FailureCause.of(failed.exception().toString()));
      } else {
        cause.complete("all tasks committed, but the driver's commit failed");
      }
    }
  }
}
