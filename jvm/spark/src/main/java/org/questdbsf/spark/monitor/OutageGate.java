package org.questdbsf.spark.monitor;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import javax.annotation.Nullable;
import javax.annotation.concurrent.GuardedBy;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.check.ServerProbe;
import org.questdbsf.check.ServerProbe.Unreachable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Backoff;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.IdleJob;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.ui.QueryStatus;
import org.questdbsf.spark.monitor.state.DriverState;
import org.questdbsf.spark.monitor.state.WriteFailure;
import org.questdbsf.spark.monitor.watch.ExecutorProbe;
import org.questdbsf.spark.monitor.watch.ServerWatch;
import org.questdbsf.spark.query.PlanLookup;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.QueryLabel;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.status.OutageNote;
import org.questdbsf.status.SenderState;
import org.slf4j.Logger;

/**
 * Keeps a micro-batch or a batch write on the driver during an outage, because its tasks would hold
 * their cores while they wait. Also shows the outage in the query's status.
 *
 * <p>A micro-batch passes at once unless the executors' reports or the {@link ServerWatch} suggest
 * an outage. Only then does the driver try to connect. On a cluster its failure proves nothing, as
 * it may have no route, so a job of one short task asks an executor too. With {@code
 * commit_on=store} every micro-batch passes.
 */
public final class OutageGate implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(OutageGate.class);
  private static final long LOG_NANOS = SECONDS.toNanos(30);
  private static final long NOTE_NANOS = SECONDS.toNanos(10);
  private static final long ASK_EXECUTOR_NANOS = SECONDS.toNanos(10);
  private static final long IDLE_NANOS = MILLISECONDS.toNanos(250);
  private static final long SLOW_BATCH_NANOS = SECONDS.toNanos(2);
  private static final String DESCRIPTION = "spark.job.description";

  private final SparkContext context;
  private final WriteRun run;
  @Nullable private final String streamId;
  private final Clock clock;
  private final SenderConfig config;
  private final ServerWatch serverWatch;
  private final Watched watched = new Watched();
  private final QueryStatus status;

  @GuardedBy("this")
  private boolean inBatch = true; // a run begins within a batch

  @GuardedBy("this")
  private boolean tasksRun;

  @GuardedBy("this")
  private long phaseBegan; // when tasks last started or ended

  private volatile long waitedInVain;
  private volatile boolean lost; // the watch has no connection, and no server has answered since
  private volatile boolean hasRoute; // so a failure of the driver means an outage
  private volatile boolean routeless; // only executors reach the server

  /**
   * Creates the gate of a run.
   *
   * @param streamId the stream itself, or the one whose {@code foreachBatch} makes this write; null
   *     for any other batch write
   */
  OutageGate(SparkSession session, WriteRun run, @Nullable String streamId) {
    this.context = session.sparkContext();
    this.run = run;
    this.streamId = streamId;
    this.clock = EngineContext.shared().clock();
    this.config = run.settings().config();
    this.serverWatch = ServerWatch.of(config.connectSettings());
    this.status = new QueryStatus(session, streamId);
    this.phaseBegan = clock.nanoTime();
  }

  /** Watches the server between micro-batches, until {@link #close}. */
  public void watch() {
    if (!run.options().commitOn().onDisk()) {
      serverWatch.add(watched);
    }
  }

  private final class Watched implements ServerWatch.Stream {
    @Override
    public ConnectSettings settings() {
      return config.connectSettings();
    }

    @Override
    public void lost() {
      hasRoute = true;
      lost = true;
    }

    @Override
    public boolean needsWatch() {
      synchronized (OutageGate.this) {
        long lasted = clock.nanoTime() - phaseBegan;
        return inBatch ? remoteTasksRun() && lasted >= SLOW_BATCH_NANOS : lasted >= IDLE_NANOS;
      }
    }

    @Override
    public boolean ended() {
      return status.stopped() || context.isStopped();
    }

    @Override
    public void attempted(Health found, boolean refused) {
      lost = !found.isOk() && !refused; // or each micro-batch would try the login again
      if (found.isOk()) {
        run.post(DriverState::serverAnswered);
      } else if (needsWatch() && (remoteTasksRun() || hasRoute) && !routeless) {
        run.post((driver, write) -> driver.driverFailed(write, found, false));
      }
    }
  }

  /** Without the plugin, such tasks report nothing until they end. */
  private synchronized boolean remoteTasksRun() {
    return tasksRun && !context.isLocal();
  }

  synchronized void show(Verdict verdict) {
    if (inBatch && verdict.needsAttention()) {
      status.show("QuestDB: " + verdict.health());
    } else {
      status.restore();
    }
  }

  /**
   * Returns when the tasks of a micro-batch may start. Call it on the thread that starts them.
   *
   * @throws SfException AUTH_FAILED; OUTAGE_BUDGET_EXHAUSTED, only in a stream; see {@link
   *     #waitedInVainMillis}
   * @throws UncheckedIOException if the query is stopped
   */
  public void enter() {
    synchronized (this) {
      inBatch = true;
    }
    run.refresh();
    boolean suspect = (lost && !routeless) || run.ask(DriverState::isReconnecting);
    if (suspect
        && !run.options().commitOn().onDisk()
        && (streamId != null || !PlanLookup.writesNothing())) {
      long began = clock.nanoTime();
      try (var scope = LogContext.ofQuery(run.shownAs(), null).open();
          OutageNote note = new OutageNote()) {
        if (streamId == null) {
          awaitServerAsJob(note);
        } else {
          awaitServer(note);
        }
      } catch (SfException e) {
        if (run.stream
            != null) { // now, because Spark's event of the end may follow the program's exit
          var failure = WriteFailure.of(e.getMessage());
          run.post((driver, write) -> driver.outageErrors().writeFailed(write, failure));
        }
        if (streamId != null || e.code() == ErrorCode.AUTH_FAILED) {
          throw e;
        }
        waitedInVain = config.reconnectMaxDurationMillis();
      } catch (InterruptedException e) {
        throw new UncheckedIOException(
            SinkException.interrupted(e, "interrupted while waiting for QuestDB"));
      } finally {
        long waited = NANOSECONDS.toMillis(clock.nanoTime() - began);
        run.post((driver, write) -> driver.batchReleased(write, waited));
      }
    }
    synchronized (this) {
      tasksRun = true;
      phaseBegan = clock.nanoTime();
    }
    run.post((driver, write) -> driver.batchReleased(write, 0)); // shows the verdict in the status
  }

  /**
   * How long a batch write has waited, if its limit has run out. Its tasks then start with no time
   * left, so that it ends as it would have without the gate: with a task's error, or well if it has
   * no rows.
   */
  public long waitedInVainMillis() {
    return waitedInVain;
  }

  /**
   * Whether the executors reach the server, and the driver has never done so. The gate alone cannot
   * tell, because a server may return between its attempt and that of an executor.
   */
  public boolean isRouteless() throws InterruptedException {
    if (routeless && !hasRoute && run.wasUnreachableAtStart()) {
      hasRoute = ServerProbe.tried(config.connectSettings()).outage().isEmpty();
      return !hasRoute;
    }
    hasRoute = true;
    return false;
  }

  /** Whether the write's stream has been stopped. */
  public boolean isStopped() {
    return status.stopped();
  }

  /** Records that the tasks of the micro-batch have ended. */
  public synchronized void leave() {
    inBatch = false;
    tasksRun = false;
    hasRoute = hasRoute || context.isLocal();
    phaseBegan = clock.nanoTime();
    status.restore();
  }

  /** Without a job that Spark can cancel, a batch write leaves the waiting to its tasks. */
  private void awaitServerAsJob(OutageNote note) throws InterruptedException {
    Optional<IdleJob> job =
        IdleJob.start(context, "Waiting for QuestDB, to write to " + run.options().target());
    if (job.isPresent()) {
      try {
        awaitServer(note);
      } finally {
        job.get().end();
      }
    }
  }

  private void awaitServer(OutageNote note) throws InterruptedException {
    Backoff backoff =
        new Backoff(
            config.reconnectInitialBackoffMillis(),
            config.reconnectMaxBackoffMillis(),
            new SplittableRandom());
    Instant since = clock.now();
    long began = clock.nanoTime();
    long nextLog = began;
    long nextNote = began;
    long nextAsk = began;
    boolean inRotation = false;
    for (int attempts = 1; ; attempts++) {
      ServerProbe probe = ServerProbe.tried(config.connectSettings());
      Unreachable unreachable = probe.outage().orElse(null);
      if (inRotation) {
        failIfStillRefused(probe, began);
      }
      // A sink's open connections outlast their secret, unless the server has been away.
      boolean needsLogin = attempts > 1 || !run.settings().streaming();
      inRotation = needsLogin && probe.rotation().isPresent();
      if (inRotation) {
        unreachable = probe.rotation().get();
      }
      if (unreachable == null && probe.refusal().isPresent()) {
        passRefused(probe.refusal().get(), since, attempts);
        return;
      }
      if (unreachable == null) {
        routeless = false;
        break;
      }
      if (!context.isLocal() && clock.nanoTime() - nextAsk >= 0) {
        unreachable = askExecutor(unreachable);
        if (unreachable == null) {
          routeless = !inRotation;
          break;
        }
        nextAsk = clock.nanoTime() + ASK_EXECUTOR_NANOS;
      }
      var state =
          new SenderState(
              SenderState.Kind.RECONNECTING,
              since,
              unreachable.cause(),
              unreachable.causeKind(),
              unreachable.host(),
              attempts);
      long now = clock.nanoTime();
      if (now - nextNote >= 0) {
        nextNote = now + NOTE_NANOS;
        note.write(
            streamId == null
                ? "a batch write to " + run.options().target()
                : "a micro-batch of query " + streamId,
            OutageNote.entries(state, since, clock.now()));
      }
      if (now - nextLog >= 0) {
        nextLog = now + LOG_NANOS;
        WarningLog.status(
            LOG,
            "Query {} has waited {} s for QuestDB, on the driver: {}. Try: questdb-sf check {}",
            QueryLabel.of(status.name(), run.shownAs()),
            NANOSECONDS.toSeconds(now - began),
            unreachable.cause(),
            unreachable.host());
      }
      Health health = reconnecting(unreachable, since, attempts);
      run.post((driver, write) -> driver.driverFailed(write, health, true));
      clock.sleep(
          Math.min(
              probe.failures().pauseMillis(backoff.nextSleepMillis()),
              millisLeft(now - began, state)));
      if (status.stopped()) { // foreachBatch may write on a thread that stop() does not interrupt
        throw new InterruptedException();
      }
      if (streamId == null && context.isStopped()) {
        throw new CancellationException("the write was cancelled while it waited for QuestDB");
      }
    }
    lost = false;
    run.post(DriverState::serverAnswered);
  }

  /** Ends the wait for a rotation when its time is up, or the tasks would begin another. */
  private void failIfStillRefused(ServerProbe probe, long began) {
    long budget = config.reconnectMaxDurationMillis();
    boolean overBudget = budget > 0 && NANOSECONDS.toMillis(clock.nanoTime() - began) >= budget;
    if (probe.refusal().isPresent() && (overBudget || probe.rotation().isEmpty())) {
      throw new SfException(ErrorCode.AUTH_FAILED, probe.failures().describe());
    }
  }

  /** The tasks decide whether a refused login ends the write. Until then, it is not well. */
  private void passRefused(Unreachable refusal, Instant since, int attempts) {
    lost = false;
    Health health = reconnecting(refusal, since, attempts);
    run.post((driver, write) -> driver.driverFailed(write, health, true));
  }

  private static Health reconnecting(Unreachable why, Instant since, int attempts) {
    return new Health(
        SenderState.Kind.RECONNECTING, since, why.cause(), why.causeKind(), why.host(), attempts);
  }

  private long millisLeft(long waitedNanos, SenderState state) {
    long budget = config.reconnectMaxDurationMillis();
    long left = budget == 0 ? Long.MAX_VALUE : budget - NANOSECONDS.toMillis(waitedNanos);
    if (left <= 0) {
      throw new SfException(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          "no server was available for %s ms (reconnect_max_duration_millis), since %s, after %s attempts (%s).%s"
              .formatted(
                  budget,
                  state.since(),
                  state.attempts(),
                  state.cause(),
                  run.settings().outageCure()));
    }
    return left;
  }

  /** Returns what an executor finds. If the job fails, the micro-batch must find out for itself. */
  @Nullable
  private Unreachable askExecutor(Unreachable fromDriver) throws InterruptedException {
    String description = context.getLocalProperty(DESCRIPTION);
    context.setJobDescription("Waiting for QuestDB: " + fromDriver.cause());
    try {
      String answer = Sessions.askExecutor(context, new ExecutorProbe(run.settings()));
      return ExecutorProbe.decode(answer, fromDriver.host());
    } catch (Exception e) { // Scala throws checked exceptions without declaring them
      if (e instanceof InterruptedException || status.stopped()) {
        throw new InterruptedException();
      }
      if (streamId == null) {
        IdleJob.throwIfCancellation(e);
      }
      LOG.debug("No executor could be asked to connect.", e);
      return null;
    } finally {
      context.setLocalProperty(DESCRIPTION, description);
    }
  }

  @Override
  public void close() {
    serverWatch.remove(watched);
    leave();
  }
}
