package org.questdbsf.spark.driver;

import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.JobFailed;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobEnd;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.apache.spark.scheduler.SparkListenerStageSubmitted;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.scheduler.SparkListenerTaskStart;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.EnclosingBatch;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.WriteSummary;
import org.questdbsf.spark.state.QuerySnapshot;
import org.questdbsf.spark.state.WriteSpec;
import org.questdbsf.staged.Committed;
import org.questdbsf.staged.StagedWrite;
import org.slf4j.Logger;

/**
 * Tracks the job of a batch write and reports its outcome to the log and to handlers. Used by the
 * thread that runs the job.
 */
public final class BatchJob {
  private static final Logger LOG = EscapingLogger.of(BatchJob.class);

  /** A local property that Spark sets on the thread of a stream. */
  private static final String MICRO_BATCH = "streaming.sql.batchId";

  /** The job property that holds the id of the write. */
  private static final String WRITE_ID = "questdb-sf.write";

  /** How long to wait for the job's end event, which may be lost or never come. */
  private static final long CAUSE_TIMEOUT_SECONDS = 30;

  /** How long a staged write waits for killed tasks, which may be stuck in the user's code. */
  private static final long TASKS_TIMEOUT_SECONDS = 10;

  private final SparkContext context;
  private final QueryRegistry registry;
  private final String queryId;
  private final WriteRun run;
  @Nullable private final String streamId;
  private final long batch;
  private final long began;
  private final JobListener listener = new JobListener();
  @Nullable private final StagedWrite staged;
  @Nullable private String commitFailure;

  private BatchJob(SparkContext context, QueryRegistry registry, WriteRun run, StagedWrite staged) {
    this.staged = staged;
    this.context = context;
    this.registry = registry;
    this.queryId = run.queryId();
    this.began = registry.clock().nanoTime();
    this.run = run;
    EnclosingBatch enclosing = run.settings().enclosing();
    this.streamId = enclosing == null ? null : enclosing.streamId();
    this.batch = enclosing == null ? -1 : enclosing.number();
  }

  /** Begins tracking a write. Call it on the thread that will start the job. */
  public static BatchJob begin(
      SparkSession session, QueryRegistry registry, WriteRun run, StagedWrite staged) {
    SparkContext context = session.sparkContext();
    BatchJob begun = new BatchJob(context, registry, run, staged);
    run.enclosing = owningBatch();
    if (begun.streamId == null) {
      run.caller = registry.callers.current(SparkSession.active());
    }
    registry.register(session, run);
    run.batchBegins(context);
    context.setLocalProperty(WRITE_ID, run.queryId());
    context.addSparkListener(begun.listener);
    run.begin();
    return begun;
  }

  /** The micro-batch that this thread runs; {@link WriteSpec#NO_BATCH} outside one. */
  static long microBatch(SparkContext context) {
    String batch = context.getLocalProperty(MICRO_BATCH);
    return batch == null ? WriteSpec.NO_BATCH : Long.parseLong(batch);
  }

  /** The micro-batch in whose {@code foreachBatch} this thread runs. The JVM may lack a session. */
  @Nullable
  static EnclosingBatch enclosingBatch() {
    if (!Streams.isOnThisThread()) {
      return null;
    }
    long batch = microBatch(SparkSession.active().sparkContext());
    if (batch == WriteSpec.NO_BATCH) {
      return null;
    }
    String stream = Streams.current();
    UUID runId =
        Streams.find(SparkSession.active(), stream).map(StreamingQuery::runId).orElse(null);
    return new EnclosingBatch(stream, batch, runId);
  }

  /** The micro-batch that answers for this thread's write: that of its rows, or of the thread. */
  @Nullable
  static EnclosingBatch owningBatch() {
    EnclosingBatch ofThread = enclosingBatch();
    return Streams.batchOfStatement(SparkSession.active())
        .map(
            batch ->
                new EnclosingBatch(
                    batch.stream().id().toString(), batch.number(), batch.stream().runId()))
        .orElse(ofThread);
  }

  /** Empty if the stream has moved on: a pool's thread keeps the batch in which it was created. */
  static Optional<StreamingQuery> streamAt(@Nullable EnclosingBatch batch) {
    return Optional.ofNullable(batch)
        .flatMap(known -> Streams.find(SparkSession.active(), known.streamId()))
        .filter(stream -> Streams.isAtBatch(stream, batch.number()));
  }

  /**
   * Refuses a write with {@code exactly_once} whose ids another write may have.
   *
   * @return the writes that this one retries, as the names of dead letters spell them
   */
  public Set<String> claimRowIds() {
    if (!run.options().on(SfOption.EXACTLY_ONCE)) {
      return Set.of();
    }
    DeadLetterDir letters = run.settings().letters();
    try {
      return Optional.ofNullable(run.claims)
          .orElseThrow(() -> SparkRules.unknownStream(run.options()))
          .claim(run.stated, letters == null ? null : letters.origin());
    } catch (RuntimeException e) {
      throw failedBeforeJob(forSpark(e));
    }
  }

  /** Reports success, after all tasks have committed. */
  public void committed(List<TaskReport> reports) {
    run.commit(context, reports);
    ended(false);
    context.removeSparkListener(listener);
    WriteSummary summary = summary();
    LOG.info("{} wrote {}.", this, summary.describe());
    String message = "committed: " + summary.describe();
    announce(SfEvent.Kind.ENDED, message + notes(". "), summary);
  }

  /** Reports the job's failure once Spark has given the reason. Never throws. */
  public void aborted(List<TaskReport> reports) {
    run.commit(context, reports);
    ended(true);
    WriteSummary summary = summary();
    if (staged != null) {
      listener.awaitTasks();
      staged.close();
      LOG.warn("{} failed. {}", this, commitFailure == null ? untouched() : commitFailure);
    } else {
      LOG.warn(
          "{} failed. {} rows of finished tasks are {}, and possibly rows of unfinished tasks. A"
              + " rerun duplicates them unless the table has DEDUP UPSERT KEYS.",
          this,
          summary.rows(),
          run.options().commitOn().onDisk() ? "in slots or in the table" : "in the table");
    }
    listener.cause.completeOnTimeout(
        "failed for an unknown reason; see Spark's error", CAUSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    // Run off the listener bus: its thread cannot remove a listener while Spark stops.
    listener.cause.thenAcceptAsync(
        cause -> failed(commitFailure == null ? cause : commitFailure, summary));
  }

  /** Waits out an outage before the job takes any core. Blocking. */
  public void awaitServer(SparkSession session) {
    if (streamId == null && staged != null) {
      return; // it has waited on the driver for its table, and will for its staging table
    }
    context.setLocalProperty(WRITE_ID, null); // the gate's jobs are not this write's
    try {
      run.openGate(session).enter();
    } catch (RuntimeException e) {
      throw failedBeforeJob(forSpark(e));
    } catch (Exception cancelled) { // Spark's own error, which is checked and undeclared
      failedBeforeJob(cancelled);
      throw cancelled;
    }
    context.setLocalProperty(WRITE_ID, queryId);
  }

  /** Creates the staging table before the job begins. Blocking. */
  public void stage() {
    try {
      staged.warnThrough(warning -> registry.warn(run, warning));
      staged.open();
    } catch (InterruptedException | RuntimeException e) {
      staged.close();
      throw failedBeforeJob(forSpark(e));
    }
  }

  /** Moves the staged rows to the table. If it throws, Spark aborts the write. */
  public void commitStaged(Committed sent) {
    try {
      run.settings().staged().checkSize(sent.bytes());
      if (sent.hadRetries()) {
        listener.awaitTasks(); // a speculative copy may still be sending
      }
      staged.commit(sent);
      staged.close();
    } catch (InterruptedException | RuntimeException e) {
      commitFailure = FailureCause.of(e.toString());
      throw forSpark(e);
    }
  }

  private static RuntimeException forSpark(Exception e) {
    if (e instanceof InterruptedException stop) {
      return new UncheckedIOException(SinkException.interrupted(stop, "staged write interrupted"));
    }
    return e instanceof SfException known ? SinkException.of(known) : (RuntimeException) e;
  }

  private <E extends Exception> E failedBeforeJob(E error) {
    ended(true);
    failed(FailureCause.of(error.toString()), summary());
    return error;
  }

  private void failed(String cause, WriteSummary summary) {
    context.removeSparkListener(listener);
    String text = cause.endsWith(".") ? cause : cause + ".";
    String outcome =
        staged == null
            ? " Written before the failure: " + summary.describe()
            : commitFailure == null ? " " + untouched() : "";
    announce(SfEvent.Kind.FAILED, text + outcome + notes(" "), summary);
  }

  private void announce(SfEvent.Kind kind, String message, WriteSummary summary) {
    registry.loop.await(state -> state.writeEnded(run.state, kind, message, summary));
  }

  private String untouched() {
    return staged.isCreation() ? "The table was not created." : "The table is unchanged.";
  }

  /** The warnings of a staged write, after a separator; empty if there are none. */
  private String notes(String separator) {
    List<String> notes = staged == null ? List.of() : staged.notes();
    return notes.isEmpty() ? "" : separator + String.join(" ", notes);
  }

  private void ended(boolean failed) {
    if (run.claims != null) {
      run.claims.writeEnds(failed);
    }
    run.among(null, null); // the driver remembers the run, and must not keep the plans
    run.closeGate();
    context.setLocalProperty(WRITE_ID, null);
  }

  private WriteSummary summary() {
    QuerySnapshot write = run.snapshot();
    return new WriteSummary(
        run.options().target(),
        streamId,
        batch,
        write.get(SfMetric.ROWS_WRITTEN),
        write.get(SfMetric.BYTES_WRITTEN),
        write.get(SfMetric.ROWS_DROPPED),
        TimeUnit.NANOSECONDS.toMillis(registry.clock().nanoTime() - began),
        write.metrics());
  }

  @Override
  public String toString() {
    return "Batch write %s to %s".formatted(queryId, run.options().target())
        + (streamId == null ? "" : " (micro-batch " + batch + " of query " + streamId + ")");
  }

  /** Finds out why the job failed, and when its last task ends. Spark tells the sink neither. */
  private final class JobListener extends SparkListener {
    final CompletableFuture<String> cause = new CompletableFuture<>();
    private final CountDownLatch tasksEnded = new CountDownLatch(1);
    private final Set<Integer> stages = new HashSet<>();
    private final Set<Long> running = new HashSet<>();
    private int job = -1; // none yet; the bus calls from one thread

    /** Waits, for a bounded time, until the job has ended and none of its tasks runs. */
    void awaitTasks() {
      try {
        if (!tasksEnded.await(TASKS_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
          LOG.info("{} goes on without waiting for its killed tasks.", BatchJob.this);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public void onStageSubmitted(SparkListenerStageSubmitted stage) {
      if (stage.properties() != null && queryId.equals(stage.properties().get(WRITE_ID))) {
        stages.add(stage.stageInfo().stageId());
      }
    }

    @Override
    public void onTaskStart(SparkListenerTaskStart start) {
      if (stages.contains(start.stageId())) {
        running.add(start.taskInfo().taskId());
      }
    }

    @Override
    public void onTaskEnd(SparkListenerTaskEnd end) {
      running.remove(end.taskInfo().taskId());
      checkTasks();
    }

    private void checkTasks() {
      if (cause.isDone() && running.isEmpty()) {
        tasksEnded.countDown();
      }
    }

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
      checkTasks();
    }
  }
}
