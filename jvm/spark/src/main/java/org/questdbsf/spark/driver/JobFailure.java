package org.questdbsf.spark.driver;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.spark.scheduler.JobFailed;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobEnd;
import org.apache.spark.scheduler.SparkListenerJobStart;

/** Finds out why the job of a batch write failed. Spark does not pass the reason to the sink. */
final class JobFailure extends SparkListener {
  /** The job property that holds the id of the write. */
  static final String PROPERTY = "questdb-sf.write";

  private static final int NONE = -1;
  private static final long PATIENCE_SECONDS = 30;

  private final String queryId;
  private final CompletableFuture<String> cause = new CompletableFuture<>();
  private int job = NONE; // the bus calls from one thread

  JobFailure(String queryId) {
    this.queryId = queryId;
  }

  /**
   * Completes with a one-sentence reason when Spark reports the failure, possibly after the write's
   * abort. Times out with a fallback text if the job never began or the event was lost.
   */
  CompletableFuture<String> cause() {
    return cause.completeOnTimeout(
        "failed for a reason that Spark did not tell; its own error has it",
        PATIENCE_SECONDS,
        TimeUnit.SECONDS);
  }

  @Override
  public void onJobStart(SparkListenerJobStart start) {
    if (start.properties() != null && queryId.equals(start.properties().get(PROPERTY))) {
      job = start.jobId();
    }
  }

  @Override
  public void onJobEnd(SparkListenerJobEnd end) {
    if (job == NONE || end.jobId() != job) {
      return;
    }
    if (end.jobResult() instanceof JobFailed failed) {
      cause.complete(FailureCause.of(failed.exception().toString()));
    } else {
      cause.complete("all tasks committed, and the commit of the write failed on the driver");
    }
  }
}
