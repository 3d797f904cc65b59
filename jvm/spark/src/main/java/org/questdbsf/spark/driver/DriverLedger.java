package org.questdbsf.spark.driver;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.Snapshot.LaneReport;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.status.SenderState;
import org.slf4j.Logger;

/**
 * The driver's view of one query run, from the newest snapshot of each executor and the output of
 * committed tasks: counters, the {@link Backlog} of its lanes, and the {@link Verdict}.
 * Thread-safe.
 */
public final class DriverLedger {
  private static final Logger LOG = EscapingLogger.of(DriverLedger.class);

  private static final List<SfMetric> ANSWERS =
      List.of(
          SfMetric.FRAMES_SENT,
          SfMetric.FRAMES_ACKED,
          SfMetric.RECONNECTS_SUCCEEDED,
          SfMetric.DRAINERS_SUCCEEDED);

  private static final List<SfMetric> DROP_COUNTERS =
      List.of(SfMetric.ROWS_OFFERED, SfMetric.ROWS_WRITTEN, SfMetric.ROWS_DROPPED);

  /** An executor begins a series whenever it has forgotten a query. Only the latest still grow. */
  private static final int MOST_SERIES = 16;

  /** Identifies a series of snapshots. */
  private record SeriesKey(ExecutorId executor, long series) {}

  /** The newest counters of a series, of which {@code before} belong to an earlier run. */
  private record Series(MetricValues before, MetricValues newest, long number) {}

  /** The last known state of one executor. */
  private final class ExecutorState {
    final MetricValues output = new MetricValues(); // and the counters of ended series
    final NavigableMap<SeriesKey, Series> series =
        new TreeMap<>(Comparator.comparingLong(SeriesKey::series));
    Health health = healthAtStart;
    long newestNumber;
    List<LaneReport> lanes = List.of();
    Health newestHealth; // may be an "ok" that is not believed yet
    Instant outageSince; // of the newest outage in which rows waited
    long answersBeforeOutage = -1;

    /** Grows only if a server has answered. */
    long answers() {
      return ANSWERS.stream().mapToLong(this::counter).sum();
    }

    long counter(SfMetric metric) {
      return output.get(metric)
          + series.values().stream()
              .mapToLong(one -> one.newest().get(metric) - one.before().get(metric))
              .sum();
    }
  }

  private final RunId run;
  private final SfOptions options;
  private final String servers;
  private final long patienceMillis;
  private final Clock clock;
  private final Announcer announcer;
  private final Map<ExecutorId, ExecutorState> executors =
      new TreeMap<>(Comparator.comparing(ExecutorId::host).thenComparing(ExecutorId::id));

  /** Ids of removed executors. Spark never reuses an id. */
  private final Set<String> removedExecutors = new HashSet<>();

  /** What the previous run of this stream had counted. */
  private final Map<SeriesKey, MetricValues> countedEarlier = new HashMap<>();

  private Backlog backlog;
  private Health healthAtStart = Health.OK;

  /** What the driver last found while rows waited; OK once a server has answered. */
  private Health onDriver = Health.OK;

  private Instant waitingSince; // null unless a micro-batch is held back
  private long driverAttempts;
  private long driverReconnects;
  private long driverWaitMillis;
  private final MetricValues shown = new MetricValues(); // in the SQL tab
  private final MetricValues judged = new MetricValues(); // given to the diagnosis
  private Diagnosis diagnosis;
  private long batch = Backlog.NO_BATCH;
  private volatile boolean superseded;
  private volatile Supplier<Verdict> ofRun = () -> Verdict.OK;
  private volatile Consumer<Verdict> listener = verdict -> {};

  /** Takes the engine's settings, or null for a write that has not got that far. */
  DriverLedger(
      RunId run, SfOptions options, SenderConfig config, Clock clock, HandlerList handlers) {
    this.run = run;
    this.options = options;
    this.servers = config == null ? "" : config.endpoints().get(0).toString();
    this.patienceMillis = config == null ? 0 : config.reconnectMaxDurationMillis();
    this.diagnosis = new Diagnosis(clock);
    this.clock = clock;
    this.announcer = new Announcer(run.queryId(), clock, handlers);
    this.backlog = new Backlog(clock);
  }

  /** Records that no server was reached at the start. Applies until executors report. */
  public synchronized void unreachableAtStart(String cause) {
    healthAtStart = new Health(SenderState.Kind.RECONNECTING, clock.now(), cause, null, 0);
    emitHealth(null, healthAtStart.text());
    showHealth();
  }

  /** Sets who is told the verdict whenever it may have changed. It must not block. */
  void onVerdict(Consumer<Verdict> next) {
    listener = next;
  }

  /** Adds what is known of the run beyond the reports. The supplier must take no lock. */
  void alsoJudge(Supplier<Verdict> more) {
    ofRun = more;
  }

  /** Records the micro-batch whose tasks commit next. */
  synchronized void batchBegins(long number) {
    batch = number;
  }

  /** Records a failed attempt of the driver, which holds a micro-batch back. */
  synchronized void driverWaits(Health health) {
    if (onDriver.isOk()) {
      emitHealth(null, health.text());
    }
    waitingSince = health.since();
    driverAttempts++;
    // The watch may have found the outage long before this micro-batch.
    Instant since = onDriver.isOk() ? health.since() : onDriver.since();
    onDriver = new Health(health.kind(), since, health.cause(), health.host(), health.attempts());
    showHealth();
  }

  /** Records a failed attempt of the driver while tasks run. */
  synchronized void driverFails(Health health) {
    if (onDriver.isOk()) {
      announcer.log(", driver: health is " + health.text());
      emitHealth(null, health.text());
    }
    onDriver = health;
    showHealth();
  }

  /** Records that no micro-batch is held back any more, whatever the reason. */
  synchronized void driverStoppedWaiting(long waitedMillis) {
    driverWaitMillis += waitedMillis;
    waitingSince = null;
  }

  /** Records that the driver, or an executor that it asked, has reached a server. */
  synchronized void serverAnswered() {
    boolean changed = !onDriver.isOk() || !healthAtStart.isOk();
    driverReconnects += waitingSince != null && !onDriver.isOk() && healthAtStart.isOk() ? 1 : 0;
    for (ExecutorState state : executors.values()) {
      state.health = state.health.equals(healthAtStart) ? Health.OK : state.health;
    }
    waitingSince = null;
    onDriver = Health.OK;
    healthAtStart = Health.OK;
    if (changed) {
      announcer.log(": QuestDB answers; health is " + verdict().health());
      emitHealth(null, Health.OK.text());
      showHealth();
    }
  }

  /** Whether the newest that is known of some executor, or of the start, is an outage. */
  synchronized boolean isReconnecting() {
    return executors.isEmpty()
        ? !healthAtStart.isOk()
        : executors.values().stream()
            .anyMatch(state -> state.health.kind() == SenderState.Kind.RECONNECTING);
  }

  /** Whether a server has answered a lane of this run, or rows wait for one. */
  synchronized boolean hasTriedServer() {
    return undeliveredRows() > 0
        || executors.values().stream().anyMatch(state -> state.answers() > 0);
  }

  /** Judges the write anew, and tells the listener and the handlers what has changed. */
  synchronized void showHealth() {
    countDrops();
    Verdict ofLanes = ofLanes();
    Verdict verdict = withRest(ofLanes);
    if (backlog.takeOrphansChanged()) {
      announceOrphans(verdict);
    }
    if (!superseded) {
      diagnosis.warnings(backlog.stranded()).forEach(announcer::warn);
      // A failure has its own event, which comes when the cause is known.
      boolean failed = verdict.state() == Verdict.State.FAILED;
      if (!failed && diagnosis.isNews(verdict, verdict.equals(ofLanes))) {
        announcer.verdict(verdict);
      }
    }
    listener.accept(verdict);
  }

  private void countDrops() {
    MetricValues now = new MetricValues();
    DROP_COUNTERS.forEach(metric -> now.add(metric, value(metric)));
    MetricValues gained = now.since(judged);
    judged.add(gained);
    diagnosis.count(
        gained.get(SfMetric.ROWS_OFFERED),
        gained.get(SfMetric.ROWS_WRITTEN),
        gained.get(SfMetric.ROWS_DROPPED),
        backlog.rowsOfTasks());
  }

  Announcer announcer() {
    return announcer;
  }

  private void announceOrphans(Verdict verdict) {
    Optional<Backlog.Orphans> orphans = backlog.orphans();
    String text = orphans.map(some -> Advice.orphaned(some, options)).orElse(verdict).health();
    announcer.log(
        orphans.isPresent()
            ? ": health is " + text + ". All slots: " + orphans.get().bySlot()
            : ": the orphaned slots are drained; health is " + text);
    emitHealth(null, text);
  }

  /** Merges the task reports of one batch. */
  synchronized void commit(List<TaskReport> reports) {
    reports.forEach(this::add);
    showHealth(); // once, because it looks at every executor
    if (!onDriver.isOk() && reports.stream().anyMatch(report -> report.output().rows() > 0)) {
      serverAnswered(); // or those tasks would not have ended
    }
  }

  /** Merges a report from a task or an executor. */
  public synchronized void merge(TaskReport report) {
    add(report);
    showHealth();
  }

  private void add(TaskReport report) {
    Snapshot snapshot = report.snapshot();
    ExecutorId executor = snapshot.executor();
    ExecutorState state = executors.computeIfAbsent(executor, key -> new ExecutorState());
    report.output().addTo(state.output);
    keepNewestCounters(state, snapshot);
    if (!removedExecutors.contains(executor.id())) {
      backlog.setGauges(snapshot);
      if (snapshot.number() >= state.newestNumber) {
        state.newestNumber = snapshot.number();
        state.newestHealth = snapshot.health();
        state.lanes = snapshot.lanes().stream().filter(LaneReport::isOpen).toList();
        noteOutage(state, snapshot);
      }
      if (!isUnproven(state)) {
        changeHealth(executor, state, state.newestHealth);
      }
    }
    backlog.trackRows(report, options.commitOn().onDisk(), batch);
    if (removedExecutors.contains(executor.id())) {
      backlog.executorRemoved(executor.id());
    }
    report.events().forEach(diagnosis::hear);
    report.events().forEach(announcer::pass);
  }

  /**
   * After a stream's restart, an executor continues the previous run's series until it gets a task
   * of this run. Only what that series gains from now on counts here.
   */
  private void keepNewestCounters(ExecutorState state, Snapshot snapshot) {
    SeriesKey key = new SeriesKey(snapshot.executor(), snapshot.series());
    MetricValues now = snapshot.metrics();
    Series known = state.series.get(key);
    if (known == null && state.series.size() == MOST_SERIES && !endOldest(state, key)) {
      return;
    }
    if (known == null) {
      MetricValues before =
          snapshot.run().equals(run) ? new MetricValues() : countedEarlier.getOrDefault(key, now);
      state.series.put(key, new Series(before, now, snapshot.number()));
    } else if (snapshot.number() > known.number()) {
      state.series.put(key, new Series(known.before(), now, snapshot.number()));
    }
  }

  /** Makes room for a series. Returns false for one that is older than all, and so has ended. */
  private static boolean endOldest(ExecutorState state, SeriesKey next) {
    if (state.series.lowerKey(next) == null) {
      return false;
    }
    Series oldest = state.series.pollFirstEntry().getValue();
    state.output.add(oldest.newest()).subtract(oldest.before());
    return true;
  }

  private static void noteOutage(ExecutorState state, Snapshot snapshot) {
    Health health = snapshot.health();
    if (health.kind() == SenderState.Kind.RECONNECTING
        && snapshot.metrics().get(SfMetric.UNACKED_FRAMES) > 0
        && (state.outageSince == null || health.since().isAfter(state.outageSince))) {
      state.outageSince = health.since();
      state.answersBeforeOutage = state.answers();
    }
  }

  /**
   * Whether to ignore an "ok". An executor without lanes says that too, so it counts only if a
   * server has answered since the start, and since rows last waited for one.
   */
  private boolean isUnproven(ExecutorState state) {
    long answers = state.answers();
    return state.newestHealth.isOk()
        && (answers == state.answersBeforeOutage || (answers == 0 && !healthAtStart.isOk()));
  }

  private void changeHealth(ExecutorId executor, ExecutorState state, Health health) {
    boolean changed = health.kind() != state.health.kind();
    state.health = health;
    // An executor whose idle lanes have closed says "ok", though the driver still finds no server.
    if (changed && (onDriver.isOk() || !health.isOk())) {
      announcer.log(
          ", executor %s on %s: health is %s"
              .formatted(executor.id(), executor.host(), health.text()));
      emitHealth(executor, health.text());
    }
  }

  private void emitHealth(ExecutorId executor, String text) {
    diagnosis.laneWasAnnounced();
    announcer.health(executor, text);
  }

  synchronized Backlog backlog() {
    return backlog;
  }

  private synchronized Diagnosis diagnosis() {
    return diagnosis;
  }

  /**
   * Takes over the backlog of an earlier run on the same lanes. Call it before the first report.
   *
   * @param sameStream whether both are writes of one {@code foreachBatch}
   */
  void takeOver(DriverLedger earlier, boolean sameStream, boolean isStream) {
    earlier.superseded = true;
    Backlog shared = earlier.backlog();
    Diagnosis known = earlier.diagnosis();
    synchronized (this) {
      backlog = shared;
      diagnosis = sameStream ? known : diagnosis;
      if (isStream) {
        backlog.forgetSurveys();
      } else if (!sameStream) {
        diagnosis.follow(known);
      }
    }
  }

  /** Whether a later run has taken over the lanes, which report to that one now. */
  boolean isSuperseded() {
    return superseded;
  }

  /** Continues from the stream's previous run. Call it before the first report. */
  void follow(DriverLedger previous) {
    Map<SeriesKey, MetricValues> counted = previous.newestCounters();
    synchronized (this) {
      countedEarlier.putAll(counted);
    }
  }

  private synchronized Map<SeriesKey, MetricValues> newestCounters() {
    Map<SeriesKey, MetricValues> newest = new HashMap<>();
    for (ExecutorState state : executors.values()) {
      state.series.forEach((key, series) -> newest.put(key, series.newest()));
    }
    return newest;
  }

  /** Rows that are committed and not known to be acknowledged. */
  public long undeliveredRows() {
    return backlog().undeliveredRows();
  }

  /** The undelivered rows by {@code host:slot}. */
  Map<String, Long> undeliveredBySlot() {
    return backlog().undeliveredBySlot();
  }

  /** Returns the current value of a metric. */
  public synchronized long value(SfMetric metric) {
    if (metric.kind() == SfMetric.Kind.COUNTER) {
      long own =
          switch (metric) {
            case ERROR_NOTIFICATIONS_DELIVERED -> announcer.errorsDelivered();
            case ERROR_NOTIFICATIONS_DROPPED -> announcer.errorsDropped();
            case RECONNECT_ATTEMPTS -> driverAttempts;
            case RECONNECTS_SUCCEEDED -> driverReconnects;
            case DRIVER_WAIT_MILLIS -> driverWaitMillis;
            default -> 0;
          };
      return own + executors.values().stream().mapToLong(state -> state.counter(metric)).sum();
    }
    if (metric == SfMetric.HEALTH_CODE) {
      return verdict().state().code();
    }
    if (metric == SfMetric.OLDEST_UNACKED_MILLIS && waitingSince != null) {
      long waited = Duration.between(waitingSince, clock.now()).toMillis();
      return Math.max(waited, backlog.gauge(metric));
    }
    return backlog.gauge(metric);
  }

  /** Returns all counters. */
  synchronized MetricValues counters() {
    MetricValues counters = new MetricValues();
    for (SfMetric metric : SfMetric.values()) {
      counters.add(metric, metric.kind() == SfMetric.Kind.COUNTER ? value(metric) : 0);
    }
    return counters;
  }

  /** Returns what the counters have gained since the last call. */
  synchronized MetricValues takeUnshown() {
    MetricValues gained = counters().since(shown);
    shown.add(gained);
    return gained;
  }

  /** The worst of all that is known of the write. */
  public synchronized Verdict verdict() {
    return withRest(ofLanes());
  }

  /** The verdict on its lanes and slots alone. */
  synchronized Verdict verdictOnLanes() {
    return ofLanes();
  }

  private Verdict withRest(Verdict ofLanes) {
    boolean suspended = backlog.gauge(SfMetric.SUSPENDED_TABLES) > 0;
    return ofLanes.or(ofRun.get()).or(diagnosis.judge(options, suspended, backlog.stranded()));
  }

  /**
   * The worst executor's state, or else that of orphaned slots. Before the first report, and while
   * a batch is held back, it reflects whether the driver has reached a server.
   */
  private Verdict ofLanes() {
    if (!onDriver.isOk()) {
      return judge(onDriver, " (driver)", waitingSince);
    }
    if (executors.isEmpty() && !healthAtStart.isOk()) {
      return judge(healthAtStart, "", null);
    }
    return executors.entrySet().stream()
        .filter(entry -> !entry.getValue().health.isOk())
        .max(Comparator.comparing(entry -> entry.getValue().health.kind()))
        .map(entry -> judge(entry.getKey(), entry.getValue()))
        .or(() -> backlog.orphans().map(some -> Advice.orphaned(some, options)))
        .orElse(Verdict.OK);
  }

  private Verdict judge(ExecutorId executor, ExecutorState state) {
    Health health = state.health;
    // Only a lane's own attempts count towards its limit. Adopted slots have none.
    boolean counts = health.kind() == SenderState.Kind.RECONNECTING && !state.lanes.isEmpty();
    return judge(health, " (executor " + executor.id() + ")", counts ? health.since() : null);
  }

  private Verdict judge(Health health, String where, Instant waitsSince) {
    return Advice.of(
        health, where, options, servers, new Advice.Patience(patienceMillis, waitsSince));
  }

  /**
   * Keeps a removed executor's counters and drops its gauges, even if one of its tasks is committed
   * later. The rows in its slots stay in the backlog.
   */
  synchronized void executorRemoved(String executorId) {
    removedExecutors.add(executorId);
    backlog.executorRemoved(executorId);
    executors.forEach(
        (executor, state) -> {
          if (executor.id().equals(executorId)) {
            state.health = Health.OK;
            state.lanes = List.of();
          }
        });
    showHealth();
  }

  /** At the end of a query, reports the undelivered rows and their location. */
  void logEnd() {
    Map<String, Long> bySlot = undeliveredBySlot();
    if (!bySlot.isEmpty()) {
      LOG.warn(
          "Query {} ended with {} rows in slots, unacknowledged at the last report: {}. Running"
              + " executors keep sending them, unless a slot has failed. To send the rest, run it"
              + " again with the same sf_dir and checkpoint or sender_id, or run questdb-sf slots"
              + " drain.",
          run.queryId(),
          undeliveredRows(),
          bySlot);
    }
  }

  /**
   * Returns all metrics, in total and by executor. {@link RunViews} adds the verdict.
   *
   * @param earlier counters to be added to the total
   */
  synchronized ObjectNode json(MetricValues earlier) {
    ObjectNode json = Json.object();
    ObjectNode total = json.putObject("total");
    for (SfMetric metric : SfMetric.values()) {
      total.put(metric.key(), value(metric) + earlier.get(metric));
    }
    ObjectNode each = json.putObject("executors");
    executors.forEach(
        (executor, state) -> {
          ObjectNode one = each.putObject(executor.id()).put("host", executor.host());
          one.put("health", state.health.text());
          one.put("removed", removedExecutors.contains(executor.id()));
          backlog.describe(executor, state.lanes, one.putArray("lanes"));
          for (SfMetric metric : SfMetric.values()) {
            if (metric.kind() == SfMetric.Kind.COUNTER) {
              one.put(metric.key(), state.counter(metric));
            } else if (metric != SfMetric.UNDELIVERED_ROWS) {
              one.put(metric.key(), backlog.gauge(metric, executor));
            }
          }
        });
    ObjectNode bySlot = json.putObject("undelivered_rows_by_slot");
    undeliveredBySlot().forEach(bySlot::put);
    return json.put("commit_on", options.commitOn().text());
  }

  /**
   * Returns each {@link SfMetric}, such as {@code undelivered_rows}, for the query's progress
   * report.
   */
  synchronized Map<String, String> metrics() {
    Map<String, String> metrics = new LinkedHashMap<>();
    for (SfMetric metric : SfMetric.values()) {
      metrics.put(metric.key(), Long.toString(value(metric)));
    }
    metrics.putAll(verdict().asMetrics());
    Map<String, Long> bySlot = undeliveredBySlot();
    if (!bySlot.isEmpty()) {
      metrics.put("undelivered_rows_by_slot", bySlot.toString());
    }
    metrics.put("commit_on", options.commitOn().text());
    return metrics;
  }
}
