package org.questdbsf.spark.monitor;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerApplicationEnd;
import org.apache.spark.scheduler.SparkListenerBlockManagerAdded;
import org.apache.spark.scheduler.SparkListenerEvent;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryListener;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.ui.QueryStatus;
import org.questdbsf.spark.monitor.state.DriverState;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.monitor.state.WriteFailure;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.report.Parcel;
import org.questdbsf.spark.report.ReadWait;
import org.questdbsf.spark.report.ReadWarning;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.StagedStep;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.staged.StagedRuns;
import org.questdbsf.spark.write.plan.EnclosingBatch;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.questdbsf.spark.write.start.MicroBatches;
import org.questdbsf.spark.write.start.RowIdClaims;
import org.questdbsf.status.SenderState;

/**
 * The way to a driver's state, for writes, executors, Spark's listeners and readers. Thread-safe.
 */
public final class QueryRegistry implements AutoCloseable {
  private static final PerContext<QueryRegistry> SHARED =
      PerContext.with(engine -> new QueryRegistry(engine.clock(), QueryRegistry::applicationId));
  public final DriverLoop loop;
  public final Callers callers = new Callers();

  /** Of the streams that the state keeps, and of those whose end Spark has yet to announce. */
  final List<StreamWatch> watches = new CopyOnWriteArrayList<>();

  private final Clock clock;
  private final StagedRuns stagedRuns;
  private final HandlerList handlers;
  private final AtomicLong runNumbers = new AtomicLong();
  private final Map<UUID, RowIdClaims> claimsByRun = new ConcurrentHashMap<>();
  private final Map<UUID, RunMemory> memoryByRun = new ConcurrentHashMap<>();

  private final Listener listener = new Listener();
  private final Set<SparkContext> listening =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  /**
   * Creates an empty registry.
   *
   * @param applicationId returns the id of the running Spark application, or null
   */
  public QueryRegistry(Clock clock, Supplier<String> applicationId) {
    this.clock = clock;
    this.stagedRuns = new StagedRuns(clock, this::listenToExecutors);
    this.handlers = new HandlerList(applicationId);
    this.loop =
        new DriverLoop(
            clock,
            handlers,
            query -> watches.removeIf(watch -> watch.ended && watch.query == query));
  }

  /** The registry of this JVM, for all its sessions. It is never closed. */
  public static QueryRegistry shared() {
    return SHARED.in(EngineContext.shared());
  }

  @Nullable
  private static String applicationId() {
    SparkEnv env = SparkEnv.get();
    return env == null ? null : env.conf().get("spark.app.id", null);
  }

  /** For Python: the text of {@link QuerySnapshot#counters}, if the query is known. */
  @Nullable
  public static String counters(String queryId) {
    return shared()
        .loop
        .ask(state -> state.queries().find(queryId))
        .map(query -> Json.text(shared().snapshots(List.of(query)).get(0).counters()))
        .orElse(null);
  }

  public Clock clock() {
    return clock;
  }

  public StagedRuns stagedRuns() {
    return stagedRuns;
  }

  public HandlerList handlers() {
    return handlers;
  }

  /** Returns a number above that of every earlier run. Executors tell restarts apart by it. */
  public long nextRunNumber() {
    return runNumbers.incrementAndGet();
  }

  /** Notes that this thread begins a batch write. Returns null unless its micro-batch is known. */
  @Nullable
  public RowIdClaims batchWriteBegins(SparkContext context) {
    EnclosingBatch batch = MicroBatches.enclosingBatch();
    StreamingQuery stream = MicroBatches.streamAt(batch).orElse(null);
    if (stream == null) {
      return null;
    }
    listenToExecutors(context);
    RowIdClaims claims =
        claimsByRun.merge(
            stream.runId(),
            new RowIdClaims(batch.number()),
            (known, next) -> known.batch < next.batch ? next : known);
    if (claims.batch != batch.number()) {
      return null;
    }
    claims.writeBegins();
    return claims;
  }

  /** The memory of a stream's current run, which ends with that run. */
  public RunMemory memoryOf(StreamingQuery stream, SparkContext context) {
    listenToExecutors(context);
    return memoryByRun.computeIfAbsent(stream.runId(), run -> new RunMemory(clock()));
  }

  /** Registers a write, and follows its stream if it has one. Call this on the write's thread. */
  public void register(SparkSession session, WriteRun run) {
    WriteSpec spec = run.spec();
    if (spec.kind() == WriteSpec.Kind.BATCH) {
      loop.await(state -> run.register(state, null));
      List<String> unknownStreams =
          Streams.idsInBatch(session).stream().filter(id -> watchOf(id, null).isEmpty()).toList();
      run.post((state, write) -> state.beganDuring(write, unknownStreams));
      return;
    }
    UUID runId =
        run.stream != null
            ? run.stream.sparkRunId()
            : new QueryStatus(session, spec.queryId()).runId();
    try (var scope = run.options().ignoredWarnings().open()) {
      join(session, run, runId).follow(run);
    }
  }

  /** The threads of one {@code foreachBatch} may make their first writes at once. */
  private synchronized StreamWatch join(SparkSession session, WriteRun run, @Nullable UUID runId) {
    Optional<StreamWatch> known = watchOf(run.shownAs(), runId).filter(StreamWatch::takesWrites);
    if (known.isPresent()) {
      loop.await(state -> run.register(state, known.get().query));
      return known.get();
    }
    watches.forEach(StreamWatch::poll);
    StreamWatch watch = new StreamWatch(this, session, run, runId);
    watches.add(watch);
    loop.post(state -> state.unregistered().handOver(runId, watch.query));
    return watch;
  }

  Optional<StreamWatch> watchOf(String streamId, @Nullable UUID runId) {
    return watches.stream()
        .filter(watch -> watch.isOf(streamId, runId))
        .reduce((older, newer) -> newer);
  }

  /** Returns the run that an earlier trigger of this stream has registered. */
  public Optional<WriteRun> find(String queryId, WriteRun.Stream stream) {
    return watchOf(queryId, null)
        .map(watch -> watch.newest)
        .filter(run -> stream.equals(run.stream));
  }

  /** Warns in the log and as an event. */
  public void warn(WriteRun run, Warning warning) {
    if (!run.options().ignoredWarnings().hides(warning.code())) {
      loop.await(state -> state.warn(run.queryId(), warning));
    }
  }

  /** Tells the streams that use a login that the server has refused it to another write. */
  public void refused(ConnectSettings login, SfException failure) {
    var health =
        new Health(
            SenderState.Kind.RECONNECTING,
            clock.now(),
            failure.getMessage(),
            CauseKind.LOGIN,
            null,
            0);
    loop.post(state -> state.serverTried(login, health));
  }

  /** Passes on warnings about a query's table without waiting. */
  Consumer<Warning> laterWarningsOf(String queryId) {
    return warning -> loop.post(state -> state.warn(queryId, warning));
  }

  /** As {@link #warn}, for a write that is not registered. Passes on each warning once. */
  public Consumer<Warning> warningsOf(String writeId) {
    Set<Warning> given = ConcurrentHashMap.newKeySet();
    return warning -> {
      if (given.add(warning)) {
        loop.await(state -> state.warn(writeId, warning));
      }
    };
  }

  /**
   * Shows in the tab, in the gauge and in its stream's health how a write without tasks has ended:
   * one that was rejected at its start, or a DELETE.
   *
   * @param failure null after a success
   */
  public void endedWithoutTasks(
      String queryId, boolean isStream, SfOptions options, @Nullable WriteFailure failure) {
    endWithoutTasks(queryId, isStream, options).accept(failure);
  }

  /** As {@link #endedWithoutTasks}, for this thread's write, which may end on another thread. */
  public Consumer<WriteFailure> endWithoutTasks(
      String queryId, boolean isStream, SfOptions options) {
    WriteSpec.Kind kind = isStream ? WriteSpec.Kind.SINK : WriteSpec.Kind.BATCH;
    var spec =
        new WriteSpec(
            new RunId(queryId, nextRunNumber()),
            queryId,
            kind,
            options,
            null,
            WriteSpec.Lanes.NONE);
    EnclosingBatch batch = isStream ? null : MicroBatches.owningBatch();
    Optional<StreamingQuery> owner = MicroBatches.streamAt(batch);
    return failure -> {
      loop.post(state -> state.unregistered().ended(spec, failure));
      owner.ifPresent(stream -> endedIn(stream, batch.number(), spec, failure));
    };
  }

  /** The user's function may catch the error, and the stream's health must still show it. */
  private synchronized void endedIn(
      StreamingQuery stream, long batch, WriteSpec spec, @Nullable WriteFailure failure) {
    QueryState query = stateOf(stream);
    loop.post(state -> state.unregistered().endedIn(stream.runId(), query, spec, batch, failure));
  }

  @Nullable
  private QueryState stateOf(StreamingQuery stream) {
    return watchOf(stream.id().toString(), stream.runId()).map(watch -> watch.query).orElse(null);
  }

  /** The error that has ended a stream, or has left one of its tables in doubt; else OK. */
  Verdict fatalVerdict(StreamingQuery stream) {
    Verdict death = StreamWatch.failureOf(stream).orElse(Verdict.OK);
    QueryState query = stateOf(stream);
    return loop.ask(state -> state.unregistered().fatalVerdict(stream.runId(), query, death));
  }

  /** The current step of each running staged write, the oldest write first. */
  public List<StagedStep> steps() {
    return stagedRuns.steps();
  }

  public void receive(ReadWarning read) {
    loop.await(state -> state.warn(read.queryId(), read.warning()));
  }

  public void receive(ReadWait read) {
    loop.post(state -> state.readWaited(read));
  }

  public void receive(TaskReport report) {
    loop.post(state -> state.reported(report));
  }

  public OrderView exchange(OrderReport report) {
    return loop.ask(state -> state.orders().exchange(report));
  }

  void expectExecutors(LaneSettings write) {
    if (write.needsOrder() && !TaskSlots.isLocal()) {
      Map<String, String> executors = Sessions.executors();
      loop.post(state -> state.executorsAre(write.queryId(), executors));
    }
  }

  List<WriteSpec> reporters(List<QueryState> queries) {
    return loop.ask(state -> state.queries().reporters(queries));
  }

  /** Reads what is newer than the last events: the streams' status, and the lanes of this JVM. */
  private void refresh(List<QueryState> queries) {
    watches.forEach(StreamWatch::poll);
    reporters(queries)
        .forEach(write -> write.lanes().report(write.settings()).ifPresent(this::receive));
  }

  List<QuerySnapshot> snapshots(List<QueryState> queries) {
    refresh(queries);
    return loop.ask(state -> queries.stream().map(state::snapshot).toList());
  }

  /**
   * The application's current and recently ended queries, the newest first.
   *
   * @param readsLanes whether to read the lanes of this JVM, whose last report is some seconds old
   */
  public List<QuerySnapshot> views(boolean readsLanes) {
    refresh(readsLanes ? loop.ask(state -> state.queries().active()) : List.of());
    return loop.ask(state -> state.queries().listed(true).stream().map(state::snapshot).toList());
  }

  /** Returns the metrics of the newest stream to this table; all 0 if none is registered. */
  public Map<String, String> metrics(ReportsSinkMetrics table, SfOptions options) {
    return watches.stream()
        .filter(watch -> watch.newest.stream != null && watch.newest.stream.table() == table)
        .reduce((older, newer) -> newer)
        .map(watch -> watch.snapshot().metrics())
        .orElseGet(() ->
            QuerySnapshot.metrics(Map.of(), Verdict.NO_ROWS_YET, Map.of(), options.commitOn()));
  }

  public List<SfEvent> events() {
    return loop.ask(DriverState::latestEvents);
  }

  /** Returns a metric over all queries of this driver. */
  public long value(SfMetric metric) {
    refresh(loop.ask(state -> state.queries().active()));
    return loop.ask(state -> state.queries().total(metric));
  }

  /**
   * Listens for executors that come and go, the last reports of failed tasks, and the ends of
   * streams, whose causes Spark does not pass to the sink. Once per application.
   */
  public void listenToExecutors(SparkContext context) {
    if (listening.add(context)) {
      context.addSparkListener(listener);
      ReadWait.sendThrough(this::receive);
      ReadWarning.sendThrough(this::receive);
    }
  }

  private final class Listener extends SparkListener {
    @Override
    public void onTaskEnd(SparkListenerTaskEnd end) {
      Parcel.open(Accumulators.leftBy(end.reason()), TaskReport.class)
          .forEach(QueryRegistry.this::receive);
    }

    @Override
    public void onOtherEvent(SparkListenerEvent event) {
      if (event instanceof StreamingQueryListener.QueryProgressEvent made) {
        watchOf(made.progress().id().toString(), made.progress().runId())
            .ifPresent(watch -> watch.progress(made.progress()));
      } else if (event instanceof StreamingQueryListener.QueryStartedEvent start) {
        String id = start.id().toString();
        watchOf(id, null)
            .filter(watch -> watch.ended && !watch.isOf(id, start.runId()))
            .ifPresent(watch -> loop.post(state -> state.streamRestarted(watch.query)));
      } else if (event instanceof StreamingQueryListener.QueryTerminatedEvent end) {
        claimsByRun.remove(end.runId());
        memoryByRun.remove(end.runId());
        watchOf(end.id().toString(), end.runId())
            .filter(watch -> !watch.ended)
            .ifPresent(watch -> watch.end(FailureCause.trace(end.json())));
      }
    }

    @Override
    public void onBlockManagerAdded(SparkListenerBlockManagerAdded added) {
      watches.forEach(watch -> watch.lookout.lookSoon());
    }

    @Override
    public void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
      loop.post(state -> state.executorRemoved(removed.executorId()));
    }

    /** Spark does not announce the end of the streams that still run. */
    @Override
    public void onApplicationEnd(SparkListenerApplicationEnd end) {
      stagedRuns.stopAll();
      try {
        LastRows.beforeStop(watches, TaskSlots.isLocal(), clock);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      watches.forEach(watch -> watch.ended = true);
      claimsByRun.clear();
      memoryByRun.clear();
    }
  }

  /**
   * Removes the handlers, which ends their threads, and stops listening to Spark.
   *
   * @throws IllegalStateException if this is the shared registry
   */
  @Override
  public void close() {
    if (this == shared()) {
      throw new IllegalStateException("the shared registry cannot be closed");
    }
    handlers.removeAll();
    listening.forEach(context -> context.removeSparkListener(listener));
  }
}
