package org.questdbsf.spark.staged;

import java.util.Optional;
import javax.annotation.Nullable;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.spark.internals.IdleJob;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.write.start.MicroBatches;

/** Watches for the ways in which Spark stops a statement that runs on the driver. */
final class RunningStatement implements StoppableCommit.Statement, AutoCloseable {
  private static final String STOP_TIMEOUT = "spark.sql.streaming.stopTimeout";

  private final SparkContext context = SparkSession.active().sparkContext();
  @Nullable private final StreamingQuery stream;
  private final Optional<IdleJob> job;

  /**
   * Begins to watch this thread's statement.
   *
   * @param onCancel runs on the scheduler's thread if the statement's jobs are cancelled; null to
   *     start no job for that
   */
  RunningStatement(StagedRuns runs, String description, @Nullable Runnable onCancel) {
    if (context.isStopped()) {
      stream = null;
      job = Optional.empty();
    } else {
      runs.listen.accept(context); // also for the end of the application
      stream = MicroBatches.streamAt(MicroBatches.owningBatch()).orElse(null);
      job = onCancel == null ? Optional.empty() : IdleJob.watch(context, description, onCancel);
    }
  }

  @Override
  public boolean isApplicationStopped() {
    return context.isStopped();
  }

  /** Spark interrupts only the stream's own thread, and Python may write on another. */
  @Override
  public boolean isStreamStopping() {
    return stream != null && !stream.isActive() && Streams.isInBatch(stream);
  }

  /** Spark reads it from the session that has started the stream, and only when that stops. */
  @Override
  public long stopTimeoutMillis() {
    String timeout = stream.sparkSession().conf().get(STOP_TIMEOUT, "0");
    return new SparkConf(false).getTimeAsMs(STOP_TIMEOUT, timeout);
  }

  @Override
  public void close() {
    job.ifPresent(IdleJob::release);
  }
}
