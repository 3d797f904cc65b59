package org.questdbsf.spark.write;

import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.deadletter.DeadLetterDir;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.state.WriteFailure;
import org.questdbsf.spark.monitor.watch.JobWatch;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.QueryLabel;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.WriteSummary;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.spark.write.plan.EnclosingBatch;
import org.questdbsf.spark.write.plan.Route;
import org.questdbsf.spark.write.start.MicroBatches;
import org.questdbsf.spark.write.start.SparkRules;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.Numbering;
import org.slf4j.Logger;

/**
 * Tracks the job of a batch write and reports its outcome to the log and to handlers. Used by the
 * thread that runs the job.
 */
public final class BatchJob {
  private static final Logger LOG = EscapingLogger.of(BatchJob.class);

  /** The job property that holds the id of the write. */
  private static final String WRITE_ID = "questdb-sf.write";

  /** How long to wait for the job's end event, which may be lost or never come. */
  private static final long CAUSE_TIMEOUT_SECONDS = 30;

  /** How long a write that fails in an outage waits for that event, before it returns. */
  private static final long OUTAGE_CAUSE_TIMEOUT_SECONDS = 2;

  /** How long a staged write waits for killed tasks, which may be stuck in the user's code. */
  private static final long TASKS_TIMEOUT_SECONDS = 10;

  private static final String UNCHANGED = "The table is unchanged.";
  private static final String UNCHANGED_WITHOUT_KEYS =
      "Only a table with deduplication keys may have some of its rows, which a rerun replaces.";

  private final SparkContext context;
  private final QueryRegistry registry;
  private final String queryId;
  private final WriteRun run;
  @Nullable private final String streamId;
  @Nullable private final String streamLabel;
  private final long batch;
  private final long began;
  @Nullable private final StagedRun staged;
  @Nullable private Throwable stagedError; // of the driver's own steps, and not of a task
  private JobWatch watch; // null until the tasks are about to start

  private BatchJob(SparkContext context, QueryRegistry registry, WriteRun run, StagedRun staged) {
    this.staged = staged;
    this.context = context;
    this.registry = registry;
    this.queryId = run.queryId();
    this.began = registry.clock().nanoTime();
    this.run = run;
    EnclosingBatch enclosing = run.settings().enclosing();
    this.streamId = enclosing == null ? null : enclosing.streamId();
    this.streamLabel = streamId == null ? null : QueryLabel.of(Streams.name(streamId), streamId);
    this.batch = enclosing == null ? -1 : enclosing.number();
  }

  /** Begins tracking a write. Call it on the thread that will start the job. */
  public static BatchJob begin(
      SparkSession session, QueryRegistry registry, WriteRun run, StagedRun staged) {
    SparkContext context = session.sparkContext();
    BatchJob begun = new BatchJob(context, registry, run, staged);
    run.enclosing = MicroBatches.owningBatch();
    run.replacesRows =
        staged != null && !(staged.write().request().replaced() instanceof Replaced.None);
    if (begun.streamId == null) {
      run.caller = registry.callers.current(SparkSession.active());
    }
    registry.register(session, run);
    run.batchBegins(context);
    if (staged != null && staged.write().request().isCreation()) {
      run.writesUnmarked();
    }
    context.setLocalProperty(WRITE_ID, run.queryId());
    run.begin();
    return begun;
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

  /** Takes the watch of the job, which starts next. */
  public void starts(JobWatch job) {
    watch = job;
  }

  /** Reports success, after all tasks have committed and the observer has seen them. */
  public void committed(List<TaskReport> reports) {
    run.commit(context, reports);
    ended(false);
    succeeded(summary());
  }

  private void succeeded(WriteSummary summary) {
    LOG.info("{} wrote {}.", this, summary.describe());
    String message = "committed: " + summary.describe();
    String text = message + notes(". ");
    registry.loop.await(state -> state.writeEnded(run.state, SfEvent.Kind.ENDED, text, summary));
  }

  /** Reports the job's failure once Spark has given the reason. Never throws. */
  public void aborted(List<TaskReport> reports, WriteObserver observer) {
    run.commit(context, reports);
    ended(true);
    if (staged != null) {
      if (staged.whenEndedLate(this::endedLate)) {
        observer.aborted(run, watch, watch.cause);
        return;
      }
      awaitTasks();
    }
    watch.cause.completeOnTimeout(
        "failed for an unknown reason; see Spark's error", CAUSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    observer.aborted(run, watch, watch.cause);
    WriteSummary summary = summary();
    if (staged != null) {
      staged.close();
    }
    String outcome = stagedError != null ? causeOf(stagedError) : afterFailedTask(summary);
    WarningLog.warn(LOG, WarningCode.WRITE_FAILED, "{} failed. {}", this, outcome);
    if (stagedError != null) {
      failed(causeOf(stagedError), summary); // now, so that health shows it when a stop() returns
    } else if ((staged != null && watch.cause.isDone()) || awaitCauseInOutage()) {
      failed(watch.cause.join(), summary); // now, so that its stream's failure gets its advice
    } else {
      // The listener bus must not wait for the driver's state.
      watch.cause.thenAcceptAsync(cause -> failed(cause, summary));
    }
  }

  private String afterFailedTask(WriteSummary summary) {
    if (staged != null) {
      return tableState();
    } else if (run.settings().route() instanceof Route.Held) {
      return run.settings().route().holdsAllRows() ? UNCHANGED : UNCHANGED_WITHOUT_KEYS;
    }
    return "%s rows of finished tasks are %s, and possibly rows of unfinished tasks. A rerun duplicates them unless the table has DEDUP UPSERT KEYS."
        .formatted(
            summary.rows(),
            run.options().commitOn().onDisk() ? "in slots or in the table" : "in the table");
  }

  /**
   * Handlers hear of an outage only with the write's failure. That must be reported before the
   * write returns, because the program may then exit. Returns whether the cause is known.
   */
  private boolean awaitCauseInOutage() {
    return run.ask((driver, write) -> driver.outageErrors().isInOutage(write))
        && JobWatch.await(watch.cause, OUTAGE_CAUSE_TIMEOUT_SECONDS);
  }

  /** Reports a commit that has outlasted its statement. */
  private void endedLate(@Nullable Throwable error) {
    stagedError = error;
    if (error == null) {
      succeeded(summary());
    } else {
      failed(causeOf(error), summary());
    }
  }

  /** Waits, for a bounded time, until the job has ended and none of its tasks runs. */
  private void awaitTasks() {
    if (!JobWatch.await(watch.tasksEnded, TASKS_TIMEOUT_SECONDS)) {
      LOG.info("{} continues without waiting for its killed tasks.", this);
    }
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
      staged.write().warnThrough(warning -> registry.warn(run, warning));
      staged.open();
    } catch (InterruptedException | RuntimeException e) {
      stagedError = e;
      staged.close();
      throw failedBeforeJob(forSpark(e));
    }
  }

  /** Runs the commit of held rows. If it throws, Spark aborts the write. */
  public void commitHeld(Runnable commit) {
    try {
      commit.run();
    } catch (Exception e) { // Spark's cancellation is checked and undeclared
      stagedError = e;
      throw e;
    }
  }

  /** Moves the staged rows to the table. If it throws, Spark aborts the write. */
  public void commitStaged(Committed sent) {
    try {
      run.settings().staged().checkSize(sent.bytes());
      boolean speculates = context.conf().getBoolean("spark.speculation", false);
      if (speculates || sent.hadRetries()) {
        awaitTasks(); // a speculative copy may still be sending
      }
      staged.commit(speculates && mayHaveCopies(sent) ? sent.withRetries() : sent);
    } catch (InterruptedException | RuntimeException e) {
      stagedError = e;
      throw forSpark(e);
    }
  }

  /**
   * Numbered rows are always filtered by their attempt, which costs little and does not depend on
   * Spark's events. Rows without numbers cannot be, and a suspicion would fail their write.
   */
  private boolean mayHaveCopies(Committed sent) {
    return run.settings().staged().numbering() != Numbering.NONE
        || !watch.ranOnly(Set.copyOf(sent.tasks()));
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

  private String causeOf(Throwable error) {
    return error instanceof InterruptedException
        ? "The write was interrupted. " + tableState()
        : FailureCause.of(error.toString());
  }

  private void failed(String cause, WriteSummary summary) {
    String text = cause.endsWith(".") ? cause : cause + ".";
    WriteFailure failure;
    if (run.settings().route().holdsAllRows()) {
      failure = WriteFailure.of(stagedError == null ? text + " " + UNCHANGED : text);
    } else if (staged == null) {
      failure = WriteFailure.of(text + " Written before the failure: " + summary.describe());
    } else {
      // From its commit on, and in a StagedFailure, the write's own error says what it has done.
      boolean isSaid =
          stagedError instanceof StagedFailure || (stagedError != null && watch != null);
      String outcome = isSaid ? "" : " " + tableState();
      failure =
          WriteFailure.ofStaged(
              text + outcome + notes(" "), stagedError, staged.write().targetState());
    }
    registry.loop.await(state -> state.writeFailed(run.state, failure, summary));
  }

  private String tableState() {
    if (staged.write().targetState() != TargetState.UNCHANGED) {
      return "The table may have the new rows.";
    }
    return staged.write().request().isCreation() ? "The table was not created." : UNCHANGED;
  }

  /** The warnings of a staged write, after a separator; empty if there are none. */
  private String notes(String separator) {
    List<Warning> notes = staged == null ? List.of() : staged.write().notes();
    return notes.isEmpty()
        ? ""
        : separator + String.join(" ", notes.stream().map(Warning::message).toList());
  }

  private void ended(boolean failed) {
    if (run.claims != null) {
      run.claims.writeEnds(failed);
    }
    run.endTargetWatch();
    run.among(null, null); // the driver remembers the run, and must not keep the plans
    run.closeGate();
    if (staged == null) {
      run.endCommits();
    }
    context.setLocalProperty(WRITE_ID, null);
  }

  private WriteSummary summary() {
    QuerySnapshot write = run.snapshot();
    return new WriteSummary(
        run.options().actualTarget(),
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
        + (streamId == null ? "" : " (micro-batch " + batch + " of query " + streamLabel + ")");
  }
}
