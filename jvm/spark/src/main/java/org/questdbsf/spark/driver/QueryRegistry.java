package org.questdbsf.spark.driver;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerEvent;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.apache.spark.sql.streaming.StreamingQueryListener;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.Parcel;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.WriteSummary;
import org.slf4j.Logger;

/**
 * A driver's running and recently ended queries that use the sink, and the handlers of their
 * events. Routes reports that executors send between commits to the right ledger. Thread-safe.
 */
public final class QueryRegistry implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(QueryRegistry.class);
  private static final PerContext<QueryRegistry> SHARED =
      PerContext.with(engine -> new QueryRegistry(engine.clock(), QueryRegistry::applicationId));

  /** The number of ended runs whose metrics are kept, and of streams whose older writes count. */
  private static final int MAX_ENDED = 256;

  /** The number of ended writes that the UI lists. */
  private static final int MAX_ENDED_VIEWS = 20;

  private record Refused(String application, WriteView view) {}

  private final Clock clock;
  private final HandlerList handlers;
  private final AtomicLong runNumbers = new AtomicLong();
  private final ExecutorListener executorListener = new ExecutorListener();
  private final Set<SparkContext> listening =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  // Guarded by this. Keys are query ids, oldest first.
  private final Map<String, WriteRun> runs = new LinkedHashMap<>();
  private final Set<String> ended = new LinkedHashSet<>();
  private final Deque<Refused> refused = new ArrayDeque<>(); // newest first
  private final MetricValues evicted = new MetricValues();
  private final Map<String, MetricValues> evictedByStream = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * Creates an empty registry.
   *
   * @param applicationId returns the id of the running Spark application, or null
   */
  public QueryRegistry(Clock clock, Supplier<String> applicationId) {
    this.clock = clock;
    this.handlers = new HandlerList(applicationId);
  }

  /** The registry of this JVM, for all its sessions. It is never closed. */
  public static QueryRegistry shared() {
    return SHARED.in(EngineContext.shared());
  }

  private static String applicationId() {
    SparkEnv env = SparkEnv.get();
    return env == null ? null : env.conf().get("spark.app.id", null);
  }

  /** For Python: {@link #json} of the shared registry. */
  public static String counters(String queryId) {
    return shared().json(queryId);
  }

  Clock clock() {
    return clock;
  }

  HandlerList handlers() {
    return handlers;
  }

  /** Returns a number above that of every earlier run. Executors tell restarts apart by it. */
  public long nextRunNumber() {
    return runNumbers.incrementAndGet();
  }

  /**
   * Creates a run that has not begun.
   *
   * @param stream null for a batch write
   */
  public WriteRun newRun(LaneSettings settings, WriteRun.Stream stream, WriteRun.LocalLanes local) {
    RunId id = new RunId(settings.queryId(), settings.run());
    return new WriteRun(settings, stream, ledger(id, settings.options()), local);
  }

  private DriverLedger ledger(RunId id, SfOptions options) {
    return new DriverLedger(id, options, clock, handlers);
  }

  /** Registers a run, replacing any earlier run with the same query id. */
  public void begin(WriteRun run) {
    run.began(handlers.application(), clock.now());
    synchronized (this) {
      Optional<WriteRun> previous = Optional.ofNullable(runs.get(run.queryId()));
      previous.ifPresent(earlier -> run.ledger().follow(earlier.ledger()));
      runs.values().stream()
          .filter(run::sharesLanesWith)
          .findAny()
          .or(() -> previous) // restarted with other options
          .ifPresent(earlier -> run.ledger().share(earlier.ledger().backlog()));
      refused.removeIf(earlier -> earlier.view.id().equals(run.queryId()));
      evict(run.queryId());
      runs.put(run.queryId(), run);
    }
    String message = run + ": " + run.options().commitOn().describe();
    fire(SfEvent.Kind.STARTED, run, message, null);
  }

  /** Warns of something in a run, in the log and as an event. */
  public void warn(WriteRun run, String message) {
    LOG.warn("Query {}: {}", run.queryId(), message);
    fire(SfEvent.Kind.WARNING, run, message, null);
  }

  private void fire(SfEvent.Kind kind, WriteRun run, String message, WriteSummary write) {
    SfEvent event = new SfEvent(kind, clock.now(), run.queryId(), null, null, message, null, write);
    if (kind == SfEvent.Kind.ENDED || kind == SfEvent.Kind.FAILED) {
      run.ended(event);
    }
    handlers.fire(event);
  }

  /** Returns the run that an earlier micro-batch of this stream began, if any. */
  public synchronized Optional<WriteRun> find(String queryId, WriteRun.Stream stream) {
    return Optional.ofNullable(runs.get(queryId)).filter(run -> stream.equals(run.stream()));
  }

  /**
   * Returns the metrics of the newest stream to this table; all 0 if none has begun.
   *
   * @param idle the health of the slots of a stream that has not begun
   */
  public Map<String, String> metrics(
      ReportsSinkMetrics table, SfOptions options, Supplier<Health> idle) {
    return all().stream()
        .filter(run -> run.stream() != null && run.stream().table() == table)
        .reduce((older, newer) -> newer)
        .map(WriteRun::metrics)
        .orElseGet(
            () -> {
              Map<String, String> zero = ledger(new RunId("", 0), options).metrics();
              Health slots = idle.get();
              zero.put("health", slots.isOk() ? Health.UNKNOWN : slots.text());
              return zero;
            });
  }

  private synchronized List<WriteRun> all() {
    return List.copyOf(runs.values());
  }

  private void evict(String queryId) {
    ended.remove(queryId);
    WriteRun run = runs.remove(queryId);
    if (run == null) {
      return;
    }
    add(evicted, run);
    if (run.enclosingStream() != null) {
      add(evictedByStream.computeIfAbsent(run.enclosingStream(), id -> new MetricValues()), run);
      if (evictedByStream.size() > MAX_ENDED) {
        evictedByStream.remove(evictedByStream.keySet().iterator().next()); // least recently used
      }
    }
  }

  private static void add(MetricValues counters, WriteRun run) {
    counters.add(run.ledger().counters());
  }

  /**
   * Records the end of a run. Its metrics stay available until newer runs evict it.
   *
   * @param kind ENDED or FAILED
   * @param cause why, in a few words
   * @param write the summary of a batch write; null for a stream
   */
  void end(WriteRun run, SfEvent.Kind kind, String cause, WriteSummary write) {
    DriverLedger ledger = run.ledger();
    run.closeGate();
    try (var scope = LogContext.ofQuery(run.queryId(), null).open()) {
      ledger.logEnd();
    }
    synchronized (this) {
      // Spark announces the end later, when the stream may have restarted.
      if (runs.get(run.queryId()) == run && ended.add(run.queryId()) && ended.size() > MAX_ENDED) {
        evict(ended.iterator().next());
      }
    }
    long rows = ledger.undeliveredRows();
    String backlog = "; " + rows + " rows to be delivered: " + ledger.undeliveredBySlot();
    fire(kind, run, rows == 0 ? cause : cause + backlog, write);
  }

  /** Follows a stream until its end, whose cause Spark does not pass to the sink. */
  public void listenForEnd(SparkSession session, WriteRun run) {
    UUID sparkRunId = run.stream().sparkRunId();
    run.openGate(session, run.queryId(), clock).watch();
    class QueryEndListener extends StreamingQueryListener {
      @Override
      public void onQueryStarted(QueryStartedEvent event) {}

      @Override
      public void onQueryProgress(QueryProgressEvent event) {}

      @Override
      public void onQueryTerminated(QueryTerminatedEvent event) {
        boolean sameRun = sparkRunId == null || sparkRunId.equals(event.runId());
        if (sameRun && event.id().toString().equals(run.queryId())) {
          String trace = FailureCause.trace(event.json());
          if (trace.isEmpty()) {
            end(run, SfEvent.Kind.ENDED, "stopped", null);
          } else {
            end(run, SfEvent.Kind.FAILED, FailureCause.of(trace), null);
          }
          session.streams().removeListener(this);
        }
      }
    }
    session.streams().addListener(new QueryEndListener());
  }

  /**
   * Listens for removed executors, and for the last reports of failed tasks. Once per application.
   */
  public void listenToExecutors(SparkContext context) {
    if (listening.add(context)) {
      context.addSparkListener(executorListener);
    }
  }

  private final class ExecutorListener extends SparkListener {
    @Override
    public void onTaskEnd(SparkListenerTaskEnd end) {
      Parcel.open(Accumulators.leftBy(end.reason()), TaskReport.class)
          .forEach(QueryRegistry.this::receive);
    }

    /** The writes of a {@code foreachBatch} do not tell how their stream has ended. */
    @Override
    public void onOtherEvent(SparkListenerEvent event) {
      if (event instanceof StreamingQueryListener.QueryTerminatedEvent end) {
        String id = end.id().toString();
        String trace = FailureCause.trace(end.json());
        SfEvent.Kind kind = trace.isEmpty() ? SfEvent.Kind.ENDED : SfEvent.Kind.FAILED;
        var how =
            new SfEvent(kind, clock.now(), id, null, null, FailureCause.of(trace), null, null);
        all().stream()
            .filter(run -> id.equals(run.enclosingStream()))
            .forEach(run -> run.streamEnded(how));
      }
    }

    @Override
    public void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
      List<WriteRun> known = all();
      // Notify the newest run first. If runs share a backlog, only the first one that is notified
      // reports the orphaned slots.
      for (int i = known.size() - 1; i >= 0; i--) {
        known.get(i).ledger().executorRemoved(removed.executorId());
      }
    }
  }

  /** Hands an executor's report to the ledger of its query. */
  public void receive(TaskReport report) {
    String queryId = report.snapshot().run().queryId();
    WriteRun run;
    synchronized (this) {
      run = runs.get(queryId);
    }
    if (run != null) {
      run.ledger().merge(report);
      return;
    }
    LOG.debug("Received a report for unknown query {}.", queryId);
    for (SfEvent event : report.events()) {
      if (event.error() != null) {
        DriverLedger.log(event.error());
      }
      handlers.fire(event);
    }
  }

  /**
   * Returns a query's current metrics as a JSON object with {@code total}, {@code executors} by id,
   * {@code health}, {@code undelivered_rows_by_slot} and {@code commit_on}; null for an unknown
   * query. For a query that writes in {@code foreachBatch}, the total counters cover all its
   * writes. The rest comes from the last write, and from those whose rows still wait elsewhere.
   */
  String json(String queryId) {
    ObjectNode json = tree(queryId, true);
    return json == null ? null : Json.text(json);
  }

  private ObjectNode tree(String queryId, boolean refresh) {
    WriteRun run;
    MetricValues earlier = new MetricValues();
    synchronized (this) {
      run = runs.containsKey(queryId) ? runs.get(queryId) : lastOf(queryId, earlier);
    }
    if (run == null) {
      return null;
    }
    if (refresh) {
      run.refresh();
    }
    ObjectNode json = run.ledger().json(earlier);
    for (WriteRun other : pending(queryId, run)) {
      if (refresh) {
        other.refresh();
      }
      addBacklog(json, other.ledger().json(new MetricValues()));
    }
    return json;
  }

  /** The newest run on each set of lanes, to which they report. */
  private List<WriteRun> laneOwners() {
    Map<Backlog, WriteRun> owners = new LinkedHashMap<>();
    all().forEach(run -> owners.put(run.ledger().backlog(), run));
    return List.copyOf(owners.values());
  }

  /** A stream's writes to other tables than its last write's, as far as their rows wait. */
  private List<WriteRun> pending(String streamId, WriteRun last) {
    return laneOwners().stream()
        .filter(run -> streamId.equals(run.enclosingStream()) && !run.equals(last))
        .filter(
            run ->
                Stream.of(
                        SfMetric.UNDELIVERED_ROWS,
                        SfMetric.UNACKED_FRAMES,
                        SfMetric.SUSPENDED_TABLES)
                    .anyMatch(metric -> run.ledger().value(metric) > 0))
        .toList();
  }

  private static void addBacklog(ObjectNode json, ObjectNode other) {
    ObjectNode total = (ObjectNode) json.get("total");
    for (SfMetric metric : SfMetric.values()) {
      if (metric.kind() == SfMetric.Kind.GAUGE) {
        MetricSum sum = new MetricSum(metric).add("", total.get(metric.key()).asLong());
        total.put(metric.key(), sum.add("", other.get("total").get(metric.key()).asLong()).value());
      }
    }
    ObjectNode slots = (ObjectNode) other.get("undelivered_rows_by_slot");
    ((ObjectNode) json.get("undelivered_rows_by_slot")).setAll(slots);
    if (json.get("health").asText().equals(Health.OK.text())) {
      json.set("health", other.get("health"));
    }
    ObjectNode executors = (ObjectNode) json.get("executors");
    other
        .get("executors")
        .fieldNames()
        .forEachRemaining(
            id -> {
              JsonNode more = other.get("executors").get(id);
              if (executors.putIfAbsent(id, more) instanceof ObjectNode own) {
                ((ArrayNode) own.get("lanes")).addAll((ArrayNode) more.get("lanes"));
                if (own.get("health").asText().equals(Health.OK.text())) {
                  own.set("health", more.get("health"));
                }
              }
            });
  }

  /**
   * The application's active and recently ended writes, the newest first.
   *
   * @param refresh whether to read the lanes of this JVM, whose last report is some seconds old
   */
  public List<WriteView> views(boolean refresh) {
    String application = handlers.application();
    Map<String, List<WriteRun>> writes = new LinkedHashMap<>();
    for (WriteRun run : all()) {
      if (run.belongsTo(application)) {
        List<WriteRun> ofStream =
            Objects.requireNonNullElseGet(writes.remove(run.shownAs()), ArrayList::new);
        ofStream.add(run);
        writes.put(run.shownAs(), ofStream);
      }
    }
    List<List<WriteRun>> newestFirst = new ArrayList<>(writes.values());
    Collections.reverse(newestFirst);
    Set<WriteRun> owners = Set.copyOf(laneOwners());
    List<WriteView> views = new ArrayList<>();
    synchronized (this) {
      refused.stream()
          .filter(one -> Objects.equals(application, one.application))
          .forEach(one -> views.add(one.view));
    }
    Set<String> ids = views.stream().map(WriteView::id).collect(Collectors.toSet());
    int room = MAX_ENDED_VIEWS;
    for (List<WriteRun> ofStream : newestFirst) {
      WriteRun last = ofStream.get(ofStream.size() - 1);
      boolean active =
          last.isRunning()
              || ofStream.stream()
                  .anyMatch(run -> owners.contains(run) && run.ledger().undeliveredRows() > 0);
      if (active || !ids.contains(last.shownAs()) && (last.isFailedStream() || room-- > 0)) {
        // An ended run would take the counts of the one that has its lanes now.
        ObjectNode counters = tree(last.shownAs(), refresh && active && owners.contains(last));
        if (counters != null) { // or it was just evicted
          views.removeIf(view -> view.id().equals(last.shownAs()));
          views.add(last.view(ofStream, counters, !active && !owners.contains(last)));
        }
      }
    }
    views.sort(Comparator.comparing(WriteView::began).reversed());
    return views;
  }

  /**
   * Keeps a write that was refused at its start, for the UI alone: its caller gets the error, and
   * handlers hear only of writes that have begun.
   */
  public void refused(String queryId, boolean isStream, SfOptions options, SfException error) {
    Instant now = clock.now();
    var end =
        new SfEvent(SfEvent.Kind.FAILED, now, queryId, null, null, error.getMessage(), null, null);
    ObjectNode none = ledger(new RunId(queryId, 0), options).json(new MetricValues());
    handlers.keep(end);
    synchronized (this) {
      refused.removeIf(earlier -> earlier.view.id().equals(queryId));
      refused.addFirst(
          new Refused(
              handlers.application(),
              new WriteView(
                  queryId, isStream, null, options.target(), null, now, false, end, false, none)));
      if (refused.size() > MAX_ENDED_VIEWS) {
        refused.removeLast();
      }
    }
  }

  /**
   * The application's latest errors, warnings and changes of health, the newest first. Those of a
   * write in {@code foreachBatch} have the id of its stream.
   */
  public List<SfEvent> events() {
    Map<String, String> ids = new HashMap<>();
    all().forEach(run -> ids.put(run.queryId(), run.shownAs()));
    return handlers.latest().stream()
        .map(
            e ->
                new SfEvent(
                    e.kind(),
                    e.at(),
                    ids.getOrDefault(e.queryId(), e.queryId()),
                    e.executorId(),
                    e.host(),
                    e.message(),
                    e.error(),
                    e.write()))
        .toList();
  }

  /**
   * Gives the batch that this thread ends what its query has counted since the batch before, and
   * the backlog. In {@code foreachBatch}, an earlier write's lanes may have counted some of that.
   */
  public void showInSqlTab(SparkContext context, WriteRun run) {
    MetricValues values = run.ledger().takeUnshown();
    all().stream()
        .filter(
            other ->
                run.enclosingStream() != null
                    && run.enclosingStream().equals(other.enclosingStream()))
        .forEach(other -> values.add(other.ledger().takeUnshown()));
    values.add(SfMetric.UNDELIVERED_ROWS, run.ledger().undeliveredRows());
    Accumulators.showOfDriver(context, SfCustomMetrics.byClass(values, false));
  }

  /** Returns a stream's last write, or null. Adds the other writes' counters to {@code earlier}. */
  private WriteRun lastOf(String streamId, MetricValues earlier) {
    WriteRun last = null;
    for (WriteRun run : runs.values()) {
      if (streamId.equals(run.enclosingStream())) {
        if (last != null) {
          add(earlier, last);
        }
        last = run;
      }
    }
    earlier.add(evictedByStream.getOrDefault(streamId, new MetricValues()));
    return last;
  }

  /** Returns a metric aggregated over all queries of this driver. */
  public long value(SfMetric metric) {
    running().forEach(WriteRun::refresh);
    MetricSum sum = new MetricSum(metric);
    List<WriteRun> known;
    synchronized (this) {
      known = all();
      sum.add("", evicted.get(metric));
    }
    Set<Backlog> counted = new HashSet<>();
    for (WriteRun run : known) {
      if (metric.kind() == SfMetric.Kind.COUNTER || counted.add(run.ledger().backlog())) {
        sum.add(run.options().text(SfOption.SF_DIR).orElse(""), run.ledger().value(metric));
      }
    }
    return sum.value();
  }

  private synchronized List<WriteRun> running() {
    return runs.values().stream().filter(run -> !ended.contains(run.queryId())).toList();
  }

  /**
   * Removes the handlers, which ends their threads, and stops listening for removed executors.
   *
   * @throws IllegalStateException if this is the shared registry
   */
  @Override
  public void close() {
    if (this == shared()) {
      throw new IllegalStateException("the shared registry cannot be closed");
    }
    handlers.removeAll();
    listening.forEach(context -> context.removeSparkListener(executorListener));
  }
}
