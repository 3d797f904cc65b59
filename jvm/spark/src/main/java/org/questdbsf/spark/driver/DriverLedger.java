package org.questdbsf.spark.driver;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.JsonObject;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.status.SenderState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The driver's view of one query run, built from task reports: counters, health, and the {@link
 * Backlog} of its lanes. Thread-safe.
 */
public final class DriverLedger {
  private static final Logger LOG = LoggerFactory.getLogger(DriverLedger.class);

  /** The last known state of one executor. */
  private final class ExecutorState {
    final long[] counters = new long[SfMetric.values().length];
    String health = healthAtStart;
    long newestSequence;
    String newestHealth; // may be an "ok" that is not believed yet
  }

  private static final String OK = "ok";

  private final boolean onDisk;
  private final Clock clock;
  private final Map<ExecutorId, ExecutorState> executors =
      new TreeMap<>(Comparator.comparing(ExecutorId::host).thenComparing(ExecutorId::id));

  /** Ids of removed executors. Spark never reuses an id. */
  private final Set<String> removedExecutors = new HashSet<>();

  private final LongAdder notificationsDelivered = new LongAdder();
  private final LongAdder notificationsDropped = new LongAdder();

  private Backlog backlog;
  private String queryId;
  private String healthAtStart = OK;

  public DriverLedger(boolean onDisk) {
    this(onDisk, DriverJvm.ENGINE.clock());
  }

  /**
   * Creates an empty ledger.
   *
   * @param clock timestamps events and expires reports
   */
  public DriverLedger(boolean onDisk, Clock clock) {
    this.backlog = new Backlog(clock);
    this.onDisk = onDisk;
    this.clock = clock;
  }

  /** Sets the query id. Call it before the first commit. */
  public synchronized void setQueryId(String query) {
    this.queryId = query;
  }

  /** Records that no server was reached at the start. Applies until executors report. */
  public synchronized void unreachableAtStart(String cause) {
    healthAtStart = "reconnecting since " + clock.now() + ": " + cause;
    emitHealth(null, null, healthAtStart);
  }

  /** Merges the task reports of one batch. */
  public synchronized void commit(List<TaskReport> reports) {
    reports.forEach(this::merge);
  }

  /** Merges a report from a task or an executor. */
  public synchronized void merge(TaskReport report) {
    ExecutorId executor = report.executor();
    ExecutorState state = executors.computeIfAbsent(executor, key -> new ExecutorState());
    Arrays.setAll(state.counters, i -> state.counters[i] + report.counted()[i]);
    report.output().addTo(state.counters);
    if (!removedExecutors.contains(executor.id())) {
      backlog.setGauges(report);
      if (report.sequence() >= state.newestSequence) {
        state.newestSequence = report.sequence();
        state.newestHealth = report.health();
      }
      if (!isUntried(state, state.newestHealth)) {
        changeHealth(executor, state, state.newestHealth);
      }
    }
    backlog.trackRows(report, onDisk);
    report.events().forEach(this::emit);
  }

  /** Whether to ignore an "ok" from an executor that has not sent a frame yet. */
  private boolean isUntried(ExecutorState state, String health) {
    return health.equals(OK)
        && state.health.equals(healthAtStart)
        && state.counters[SfMetric.FRAMES_SENT.ordinal()] == 0;
  }

  private void changeHealth(ExecutorId executor, ExecutorState state, String health) {
    boolean changed = !health.split(" ", 2)[0].equals(state.health.split(" ", 2)[0]);
    state.health = health;
    if (changed) {
      logHealth(executor, health);
      emitHealth(executor.id(), executor.host(), health);
    }
  }

  /** Logs recoveries at WARN too, because many logs drop lower levels. */
  private void logHealth(ExecutorId executor, String health) {
    try (var scope = LogContext.ofQuery(queryId, null).open()) {
      LOG.warn(
          "Query {}, executor {} on {}: health is {}",
          queryId,
          executor.id(),
          executor.host(),
          health);
    }
  }

  private void emitHealth(String executor, String host, String health) {
    SfHandlers.fire(
        new SfEvent(SfEvent.Kind.HEALTH, clock.now(), queryId, executor, host, health, null, null));
  }

  private void emit(SfEvent event) {
    if (event.error() == null) {
      SfHandlers.fire(event);
      return;
    }
    log(event.error());
    if (SfHandlers.fire(event, this::notified) == 0) {
      notified(1, 0);
    }
  }

  /** Writes an executor's error to the driver's log. */
  static void log(SfErrorEvent error) {
    try (var scope =
        new LogContext(error.queryId(), error.table(), error.slot(), error.category()).open()) {
      LOG.warn("Executor {} on {}: {}", error.executorId(), error.host(), error.describe());
    }
  }

  /** Takes no lock, because the caller may hold the lock of any ledger. */
  private void notified(int delivered, int dropped) {
    notificationsDelivered.add(delivered);
    notificationsDropped.add(dropped);
  }

  synchronized Backlog backlog() {
    return backlog;
  }

  /** Uses the backlog of an earlier run on the same lanes. Call it before the first report. */
  synchronized void share(Backlog earlier) {
    backlog = earlier;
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
      long onDriver =
          switch (metric) {
            case ERROR_NOTIFICATIONS_DELIVERED -> notificationsDelivered.sum();
            case ERROR_NOTIFICATIONS_DROPPED -> notificationsDropped.sum();
            default -> 0;
          };
      return onDriver
          + executors.values().stream().mapToLong(state -> state.counters[metric.ordinal()]).sum();
    }
    return backlog.gauge(metric);
  }

  /**
   * Returns {@code ok}, or the worst executor state. Before the first report, reflects whether the
   * driver reached a server.
   */
  public synchronized String health() {
    if (executors.isEmpty()) {
      return healthAtStart;
    }
    return executors.entrySet().stream()
        .filter(entry -> !entry.getValue().health.equals(OK))
        .max(Comparator.comparing(entry -> kind(entry.getValue().health)))
        .map(entry -> entry.getValue().health + " (executor " + entry.getKey().id() + ")")
        .orElse(OK);
  }

  /** Parses the state from the first word of a health text. */
  private static SenderState.Kind kind(String health) {
    return SenderState.Kind.valueOf(health.split(" ", 2)[0].toUpperCase(Locale.ROOT));
  }

  /**
   * Keeps a removed executor's counters and drops its gauges, even if one of its tasks is committed
   * later.
   */
  synchronized void executorRemoved(String executorId) {
    removedExecutors.add(executorId);
    backlog.removeGauges(executorId);
    executors.forEach(
        (executor, state) -> {
          if (executor.id().equals(executorId)) {
            state.health = OK;
          }
        });
  }

  /** At the end of a query, reports the undelivered rows and their location. */
  void logEnd(String queryId) {
    Map<String, Long> bySlot = undeliveredBySlot();
    if (!bySlot.isEmpty()) {
      LOG.warn(
          "Query {} ended with {} rows in slots, unacknowledged at the last report: {}. Running"
              + " executors keep sending them. To send the rest, start a query with the same sf_dir"
              + " and target, or run questdb-sf slots drain.",
          queryId,
          undeliveredRows(),
          bySlot);
    }
  }

  /**
   * Returns all metrics, in total and by executor.
   *
   * @param earlier counters to be added to the total, by ordinal of {@link SfMetric}
   */
  synchronized JsonObject json(long[] earlier) {
    JsonObject total = new JsonObject();
    for (SfMetric metric : SfMetric.values()) {
      total.put(metric.key(), value(metric) + earlier[metric.ordinal()]);
    }
    JsonObject each = new JsonObject();
    executors.forEach(
        (executor, state) -> {
          JsonObject one = new JsonObject().put("host", executor.host());
          one.put("health", state.health);
          for (SfMetric metric : SfMetric.values()) {
            if (metric.kind() == SfMetric.Kind.COUNTER) {
              one.put(metric.key(), state.counters[metric.ordinal()]);
            } else if (metric != SfMetric.UNDELIVERED_ROWS) {
              one.put(metric.key(), backlog.gauge(metric, executor));
            }
          }
          each.put(executor.id(), one);
        });
    JsonObject bySlot = new JsonObject();
    undeliveredBySlot().forEach(bySlot::put);
    JsonObject json = new JsonObject().put("total", total).put("executors", each);
    return json.put("health", health()).put("undelivered_rows_by_slot", bySlot);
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
    metrics.put("health", health());
    Map<String, Long> bySlot = undeliveredBySlot();
    if (!bySlot.isEmpty()) {
      metrics.put("undelivered_rows_by_slot", bySlot.toString());
    }
    return metrics;
  }
}
