package org.questdbsf.spark.driver;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkContext;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.WriteSummary;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks one batch write and reports its outcome to the log and to handlers. Used by the thread
 * that runs the job.
 */
public final class BatchRun {
  private static final Logger LOG = LoggerFactory.getLogger(BatchRun.class);

  /** Local properties that Spark sets on the thread of a {@code foreachBatch}. */
  private static final String STREAM_ID = "sql.streaming.queryId";

  private static final String MICRO_BATCH = "streaming.sql.batchId";

  private final SparkContext context;
  private final String queryId;
  private final QueryRun run;
  private final String streamId;
  private final long batch;
  private final long began = DriverJvm.ENGINE.clock().nanoTime();
  private final JobFailure failure;

  private BatchRun(SparkContext context, String queryId, QueryRun run) {
    this.context = context;
    this.queryId = queryId;
    this.run = run;
    String microBatch = context.getLocalProperty(MICRO_BATCH);
    this.streamId = microBatch == null ? null : context.getLocalProperty(STREAM_ID);
    this.batch = microBatch == null ? -1 : Long.parseLong(microBatch);
    this.failure = new JobFailure(queryId);
  }

  /** Begins tracking a write. Call it on the thread that will start the job. */
  public static BatchRun begin(SparkContext context, String queryId, QueryRun run) {
    BatchRun begun = new BatchRun(context, queryId, run);
    run.isOf(begun.streamId);
    context.setLocalProperty(JobFailure.PROPERTY, queryId);
    context.addSparkListener(begun.failure);
    QueryRegistry.begin(queryId, run);
    return begun;
  }

  /** Reports success after all tasks have committed. */
  public void committed(List<TaskReport> reports) {
    run.ledger().commit(reports);
    ended();
    context.removeSparkListener(failure);
    WriteSummary summary = summary();
    LOG.info("{} wrote {}.", this, summary.describe());
    String message = "committed: " + summary.describe();
    QueryRegistry.end(queryId, run.ledger(), SfEvent.Kind.ENDED, message, summary);
  }

  /** Reports the job's failure once Spark has given the reason. Never throws. */
  public void aborted(List<TaskReport> reports) {
    run.ledger().commit(reports);
    ended();
    WriteSummary summary = summary();
    LOG.warn(
        "{} failed. {} rows of tasks that finished are {}, and perhaps some of those that did not;"
            + " a second run writes them again, which only DEDUP UPSERT KEYS undo.",
        this,
        summary.rows(),
        run.isOnDisk() ? "in slots or in the table" : "in the table");
    // Run off the listener bus: its thread cannot remove a listener while Spark stops.
    failure.cause().thenAcceptAsync(cause -> failed(cause, summary));
  }

  /** Reports, on this thread, a failure that occurred before the job began. */
  public void failed(RuntimeException error) {
    ended();
    failed(FailureCause.of(error.toString()), summary());
  }

  private void failed(String cause, WriteSummary summary) {
    context.removeSparkListener(failure);
    String text = cause.endsWith(".") ? cause : cause + ".";
    String message = text + " Of this write: " + summary.describe();
    QueryRegistry.end(queryId, run.ledger(), SfEvent.Kind.FAILED, message, summary);
  }

  private void ended() {
    context.setLocalProperty(JobFailure.PROPERTY, null);
  }

  private WriteSummary summary() {
    DriverLedger ledger = run.ledger();
    return new WriteSummary(
        run.target(),
        streamId,
        batch,
        ledger.value(SfMetric.ROWS_WRITTEN),
        ledger.value(SfMetric.BYTES_WRITTEN),
        ledger.value(SfMetric.ROWS_DROPPED),
        TimeUnit.NANOSECONDS.toMillis(DriverJvm.ENGINE.clock().nanoTime() - began),
        run.metrics());
  }

  @Override
  public String toString() {
    return "Batch write "
        + queryId
        + " to "
        + run.target()
        + (streamId == null ? "" : " (micro-batch " + batch + " of query " + streamId + ")");
  }
}
