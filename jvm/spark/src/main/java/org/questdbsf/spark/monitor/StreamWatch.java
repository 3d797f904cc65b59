package org.questdbsf.spark.monitor;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.SourceProgress;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryProgress;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.checks.views.TargetWatch;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.internals.ui.QueryStatus;
import org.questdbsf.spark.losses.BatchStart;
import org.questdbsf.spark.losses.Findings;
import org.questdbsf.spark.losses.LedgerFiles;
import org.questdbsf.spark.losses.RemovalCheck;
import org.questdbsf.spark.losses.Scheduler;
import org.questdbsf.spark.losses.ServerAudits;
import org.questdbsf.spark.losses.StreamChecks;
import org.questdbsf.spark.monitor.state.Advice;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.monitor.watch.ServerWatch;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.report.QueryLabel;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.write.history.CommitHistory;
import org.questdbsf.spark.write.plan.Route;
import org.slf4j.Logger;

/**
 * Connects one run of a stream to Spark and to the stream's ledger, and turns what they show into
 * events. A stream with {@code foreachBatch} has one watch for all its writes. Thread-safe.
 */
final class StreamWatch {
  private static final Logger LOG = EscapingLogger.of(StreamWatch.class);
  private static final int MAX_SERVERS = 16;
  private static final int MAX_LOGINS = 2;

  final long beganNanos;
  final SlotLookout lookout;
  final QueryState query;
  final CommitHistory commits;
  volatile WriteRun newest;

  /** Whether Spark has announced the end. */
  volatile boolean ended;

  private final String id;
  @Nullable private final UUID runId;
  private final QueryRegistry registry;
  private final SparkContext context;
  private final QueryStatus status;
  @Nullable private final StreamChecks checks;
  @Nullable private final RemovalCheck removals;
  private final Map<ServerWatch, Reconnects> servers = new ConcurrentHashMap<>();
  private final Map<List<Endpoint>, TargetWatch> tables = new ConcurrentHashMap<>();
  private volatile boolean batchRan;

  /** Registers the stream and its first write, on the stream's thread. */
  StreamWatch(QueryRegistry registry, SparkSession session, WriteRun first, @Nullable UUID runId) {
    this.registry = registry;
    this.id = first.shownAs();
    this.runId = runId;
    this.context = session.sparkContext();
    this.status = new QueryStatus(session, id);
    this.beganNanos = registry.clock().nanoTime();
    this.newest = first;
    Optional<LedgerFiles> files =
        status.query().flatMap(Streams::checkpoint).map(path -> ledgerFiles(session, path));
    this.checks = files.map(this::newChecks).orElse(null);
    this.removals = files.map(this::newRemovalCheck).orElse(null);
    this.commits =
        new CommitHistory(files.orElse(null), () -> status.query().flatMap(Streams::triggerBegan));
    if (checks != null) {
      openLedger();
    }
    this.query =
        registry.loop.ask(state -> {
          Findings found = checks == null ? Findings.NO_LEDGER : checks.findings();
          QueryState stream =
              state.streamBegan(first.spec(), status.name(), checks, found, this::show);
          first.register(state, stream);
          return stream;
        });
    this.lookout = new SlotLookout(registry, context, query, runId);
    postFindings();
    if (checks == null) {
      String warning =
          "Query %s keeps no ledger, because Spark does not expose its checkpoint location or the sink cannot open the checkpoint. Data loss on the server will not be detected; see questdb-sf manual losses."
              .formatted(QueryLabel.of(status.name(), id));
      warn(new Warning(WarningCode.LOSS_DETECTION_OFF, warning));
    }
  }

  @Nullable
  private LedgerFiles ledgerFiles(SparkSession session, String checkpoint) {
    try {
      return new LedgerFiles(checkpoint, Sessions.hadoop(session));
    } catch (IOException | RuntimeException e) {
      WarningLog.warn(
          LOG,
          WarningCode.LOSS_DETECTION_OFF,
          "The checkpoint of query {} cannot be opened.",
          QueryLabel.of(status.name(), id),
          e);
      return null;
    }
  }

  private StreamChecks newChecks(LedgerFiles files) {
    return new StreamChecks(
        id,
        files,
        new ServerAudits(),
        Scheduler.background("questdb-sf-ledger"),
        registry.clock(),
        this::warn,
        this::postFindings);
  }

  private RemovalCheck newRemovalCheck(LedgerFiles files) {
    return new RemovalCheck(
        files, registry.clock(), () -> status.query().flatMap(Streams::triggerBegan), this::warn);
  }

  private void warn(Warning warning) {
    registry.loop.post(state -> state.warn(id, warning));
  }

  private void postFindings() {
    registry.loop.post(state -> {
      if (checks != null
          && query != null) { // the ledger may be read before the stream is registered
        state.ledgerFound(query, checks.findings());
      }
    });
  }

  /** Reads the ledger, once the checks of earlier runs have let go of its files. */
  private void openLedger() {
    CompletableFuture<?>[] closing =
        registry.watches.stream()
            .flatMap(other -> other.checks().stream())
            .filter(checks::sharesFilesWith)
            .map(StreamChecks::close)
            .toArray(CompletableFuture[]::new);
    StreamingQueryProgress[] past =
        status.query().map(StreamingQuery::recentProgress).orElse(new StreamingQueryProgress[0]);
    // A foreachBatch may have skipped its first batches, which is no sign of a missing ledger.
    boolean isNew = past.length > 0 && past[0].batchId() == 0;
    if (newest.options().on(SfOption.EXACTLY_ONCE)) {
      checks.checkRowIds();
    }
    checks.open(CompletableFuture.allOf(closing), newest.microBatch(context), isNew);
  }

  /** Whether this is that run of the stream, as far as both are known. */
  boolean isOf(String streamId, @Nullable UUID run) {
    return id.equals(streamId) && (runId == null || run == null || runId.equals(run));
  }

  /** A run whose id is not known cannot be told from the next run, except by its end. */
  boolean takesWrites() {
    return runId != null || !ended;
  }

  Optional<StreamChecks> checks() {
    return Optional.ofNullable(checks);
  }

  QuerySnapshot snapshot() {
    return registry.snapshots(List.of(query)).get(0);
  }

  /** Follows a registered write's server and {@code sf_dir}, on the stream's thread. */
  void follow(WriteRun run) {
    newest = run;
    run.watch = this;
    if (checks != null && !run.settings().isStaged()) {
      ConnectSettings settings = run.settings().config().connectSettings();
      checks.writesTo(settings, run.stream != null);
      Reconnects reconnects = new Reconnects(settings);
      if (hasRoomFor(settings) && servers.putIfAbsent(reconnects.watch, reconnects) == null) {
        reconnects.watch.add(reconnects);
      }
    }
    if (run.spec().hasSlots()) {
      lookout.lookFor(run.spec());
    }
  }

  /** The watch of the tables that it writes on a server. */
  TargetWatch tablesOn(List<Endpoint> server) {
    return tables.computeIfAbsent(
        server, unused -> TargetWatch.of(registry.clock(), registry.laterWarningsOf(id)));
  }

  /** Each watch holds a connection, and a job may get a new token for each write. */
  private boolean hasRoomFor(ConnectSettings settings) {
    long logins =
        servers.values().stream()
            .filter(known -> known.settings.endpoints().equals(settings.endpoints()))
            .count();
    return servers.size() < MAX_SERVERS && logins < MAX_LOGINS;
  }

  /** Call this on the stream's thread, before the tasks of a write. */
  void batchBegins(WriteRun run) {
    batchRan = true;
    takeProgress();
    recordAttempt(run, null, null);
  }

  /** See {@link RemovalCheck}. */
  void checkRemovals(WriteRun run, List<String> written) {
    try {
      boolean hasMarkers = run.settings().route() == Route.Held.EXACT;
      if (removals != null && !run.replacesRows && !hasMarkers && !written.isEmpty()) {
        ConnectSettings settings = run.settings().config().connectSettings();
        removals.check(run.microBatch(context), settings, run.options().target(), written);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the stream
    }
  }

  /** Call this on the stream's thread, with the write's rows if all its tasks have finished. */
  void recordAttempt(WriteRun run, @Nullable Long rows, @Nullable IdDigest ids) {
    long batch = run.microBatch(context);
    SfOptions options = run.options();
    if (checks != null && run.stream != null) {
      checks.attempted(batch, rows, ids);
    } else if (checks != null && options.on(SfOption.EXACTLY_ONCE)) {
      String table = options.text(SfOption.TABLE).map(Names::fold).orElse("");
      checks.checkRowIds();
      checks.attempted(batch, table, options.text(SfOption.SENDER_ID).orElse(""), rows, ids);
    }
    lendThread();
  }

  /** Lets a ledger whose files fail use this thread's credentials. Returns whether they fail. */
  boolean lendThread() {
    if (checks == null || !checks.needsThread()) {
      return false;
    }
    try {
      snapshot(); // passes the pending events on to the ledger
      checks.lendThread();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the stream
    }
    return true;
  }

  void takeProgress() {
    status.query().map(StreamingQuery::lastProgress).ifPresent(this::progress);
  }

  void progress(StreamingQueryProgress progress) {
    if (progress.durationMs().containsKey("addBatch")) {
      var batch =
          new BatchStart(
              progress.batchId(),
              progress.timestamp(),
              offsets(progress, SourceProgress::startOffset));
      var next =
          new BatchStart(batch.batch() + 1, null, offsets(progress, SourceProgress::endOffset));
      registry.loop.post(state -> state.batchCommitted(query, batch, next));
    }
  }

  private static List<String> offsets(
      StreamingQueryProgress progress, Function<SourceProgress, String> which) {
    return Stream.of(progress.sources()).map(which).map(Objects::toString).toList();
  }

  /** Call this on the stream's thread. Returns whether the trigger was the last. */
  boolean triggerEnds() {
    final boolean ran = batchRan;
    batchRan = false;
    registry.loop.post(state -> state.triggerEnded(query));
    takeProgress();
    lendThread();
    return status
        .query()
        .filter(stream -> ran ? Streams.runsOnce(stream) : Streams.endsByItself(stream))
        .isPresent();
  }

  static Optional<Verdict> failureOf(StreamingQuery stream) {
    return QueryStatus.deathOf(stream)
        .map(death -> Advice.failed(death.at(), FailureCause.of(death.trace()), true));
  }

  /**
   * Reports a running batch, an end or a restart. The user's program learns of them before Spark's
   * listeners do.
   */
  void poll() {
    boolean stopped = status.stopped(); // before the failure, which Spark sets first
    if (!ended) {
      boolean inBatch = status.query().filter(Streams::isInBatch).isPresent();
      registry.loop.post(state -> state.streamIsInBatch(query, inBatch));
      Optional<Verdict> failure = status.query().flatMap(StreamWatch::failureOf);
      if (stopped || failure.isPresent()) {
        registry.loop.post(state -> state.streamStopped(query, failure.orElse(Verdict.OK)));
      }
    }
    if (status.isRestarted()) {
      registry.loop.post(state -> state.streamRestarted(query));
    }
  }

  /** Takes Spark's announcement of the end, with the stack trace of a failure. */
  void end(String trace) {
    takeProgress();
    poll();
    ended = true;
    if (checks != null && checks.findings().awaitsLook() && !status.isRestarted()) {
      lookout.lookAtClose();
    }
    close();
    newest.closeGate();
    newest.endCommits();
    String failure = trace.isEmpty() ? null : FailureCause.of(trace);
    registry.loop.await(state -> state.streamEnded(query, failure));
    checks().ifPresent(StreamChecks::end);
  }

  void close() {
    lookout.close();
    tables.values().forEach(TargetWatch::close);
    servers.values().forEach(reconnects -> reconnects.watch.remove(reconnects));
  }

  /** Puts a verdict into the status and the last progress report, which Spark Connect can see. */
  private void show(Verdict verdict) {
    WriteRun run = newest;
    Optional.ofNullable(run.gate()).ifPresent(gate -> gate.show(verdict));
    if (run.stream != null) {
      status.showInLastProgress(verdict.asMetrics());
    }
  }

  /** Notices that a server has been away, even while the stream has no rows and no connection. */
  private final class Reconnects implements ServerWatch.Stream {
    final ServerWatch watch;
    private final ConnectSettings settings;
    private volatile boolean wasAway;
    private volatile boolean hasRoute = context.isLocal();

    Reconnects(ConnectSettings settings) {
      this.settings = settings;
      this.watch = ServerWatch.of(settings);
    }

    @Override
    public ConnectSettings settings() {
      return settings;
    }

    @Override
    public boolean needsWatch() {
      return !checks.findings().tables().isEmpty();
    }

    @Override
    public boolean ended() {
      return status.stopped() || context.isStopped();
    }

    @Override
    public void lost() {
      wasAway = true;
      hasRoute = true;
    }

    @Override
    public void attempted(Health found, boolean refused) {
      if (found.isOk() && wasAway) {
        checks.reconnected();
      }
      wasAway = !found.isOk();
      if (found.isOk() || refused || hasRoute) {
        poll();
        registry.loop.post(state -> state.serverTried(settings, found));
      }
    }
  }
}
