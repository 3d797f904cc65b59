package org.questdbsf.spark.driver;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.JsonObject;
import org.questdbsf.spark.report.LaneReport;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.status.SenderState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The driver's view of one query run, built from task reports: counters, gauges, and the rows that
 * are committed but not yet acknowledged, by slot and FSN. Thread-safe.
 */
public final class DriverLedger {
  private static final Logger LOG = LoggerFactory.getLogger(DriverLedger.class);

  /** A lane: a slot on a host, and the number of its use. */
  private record LaneKey(String host, String slot, long incarnation) {}

  /** Rows of one task, in frames up to this FSN. */
  private record Committed(long fsn, long rows) {}

  /** The last known state of one executor. */
  private static final class ExecutorState {
    final long[] counters = new long[SfMetric.values().length];
    long[] gauges = new long[SfMetric.values().length];
    String health;
    long at;

    ExecutorState(String health) {
      this.health = health;
    }

    long value(SfMetric metric, long now) {
      if (metric == SfMetric.SUSPENDED_TABLES && now - at > SEEN_NANOS) {
        return 0; // a removed executor's value would never clear
      }
      return metric.kind() == SfMetric.Kind.COUNTER
          ? counters[metric.ordinal()]
          : gauges[metric.ordinal()];
    }
  }

  private static final String OK = "ok";

  /** For how long an executor's word on suspended tables holds. */
  private static final long SEEN_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Lanes whose acknowledgements are remembered: a report may be quicker than the commit. */
  private static final int MAX_LANES = 4096;

  private final boolean onDisk;
  private final Clock clock;
  private final long[] counters = new long[SfMetric.values().length];
  private final Map<ExecutorId, ExecutorState> executors =
      new TreeMap<>(Comparator.comparing(ExecutorId::host).thenComparing(ExecutorId::id));

  /** Ids of executors that are gone; Spark gives none of them twice. */
  private final Set<String> gone = new HashSet<>();

  private final Map<LaneKey, ArrayDeque<Committed>> waiting = new LinkedHashMap<>();
  private final Map<LaneKey, Long> acked =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<LaneKey, Long> eldest) {
          return size() > MAX_LANES;
        }
      };

  private final LongAdder notificationsDelivered = new LongAdder();
  private final LongAdder notificationsDropped = new LongAdder();

  private String queryId;
  private String healthAtStart = OK;

  public DriverLedger(boolean onDisk) {
    this(onDisk, DriverJvm.ENGINE.clock());
  }

  /**
   * A ledger of nothing yet.
   *
   * @param clock by which reports grow old
   */
  public DriverLedger(boolean onDisk, Clock clock) {
    this.onDisk = onDisk;
    this.clock = clock;
  }

  /** Says which query it is of; before anything is committed. */
  public synchronized void isOf(String query) {
    this.queryId = query;
  }

  /** Records that no server was reached at the start. Applies until executors report. */
  public synchronized void waitsFor(String cause) {
    SenderState.Kind kind = SenderState.Kind.RECONNECTING;
    healthAtStart = kind.name().toLowerCase(Locale.ROOT) + " since " + clock.now() + ": " + cause;
    emitHealth(null, null, healthAtStart);
  }

  /** Merges the task reports of one batch. */
  public synchronized void commit(List<TaskReport> reports) {
    reports.forEach(this::take);
  }

  /** Merges a report from a task or an executor. */
  public synchronized void take(TaskReport report) {
    ExecutorId executor = new ExecutorId(report.host(), report.executorId());
    ExecutorState state =
        executors.computeIfAbsent(executor, key -> new ExecutorState(healthAtStart));
    count(counters, report);
    count(state.counters, report);
    if (!gone.contains(executor.id())) {
      state.gauges = report.gauges();
      state.at = clock.nanoTime();
      if (!isUntried(state, report.health())) {
        changeHealth(executor, state, report.health());
      }
    }
    if (onDisk) {
      report.parts().forEach(part -> await(report.host(), part));
    }
    for (LaneReport lane : report.lanes()) {
      acknowledged(new LaneKey(report.host(), lane.slot(), lane.incarnation()), lane.ackedFsn());
    }
    for (LaneReport slot : report.adopted()) {
      waiting
          .keySet()
          .removeIf(
              lane ->
                  lane.host().equals(report.host())
                      && lane.slot().equals(slot.slot())
                      && lane.incarnation() < slot.incarnation());
    }
    report.events().forEach(this::emit);
  }

  private void await(String host, TaskReport.Part part) {
    LaneKey lane = new LaneKey(host, part.slot(), part.incarnation());
    if (part.lastFsn() > acked.getOrDefault(lane, -1L)) {
      waiting
          .computeIfAbsent(lane, key -> new ArrayDeque<>())
          .addLast(new Committed(part.lastFsn(), part.rows()));
    }
  }

  private static void count(long[] counters, TaskReport report) {
    for (int i = 0; i < counters.length; i++) {
      counters[i] += report.counted()[i];
    }
    counters[SfMetric.ROWS_WRITTEN.ordinal()] += report.rows();
    counters[SfMetric.BYTES_WRITTEN.ordinal()] += report.bytes();
    counters[SfMetric.ROWS_DROPPED.ordinal()] += report.rowsDropped();
  }

  /** An executor that has sent nothing yet knows less than the driver, which reached no server. */
  private boolean isUntried(ExecutorState state, String health) {
    return health.equals(OK)
        && state.health.equals(healthAtStart)
        && state.counters[SfMetric.FRAMES_SENT.ordinal()] == 0;
  }

  private void changeHealth(ExecutorId executor, ExecutorState state, String health) {
    boolean other = !health.split(" ", 2)[0].equals(state.health.split(" ", 2)[0]);
    state.health = health;
    if (other) {
      emitHealth(executor.id(), executor.host(), health);
    }
  }

  private void emitHealth(String executor, String host, String health) {
    SfHandlers.fire(
        new SfEvent(SfEvent.Kind.HEALTH, clock.now(), queryId, executor, host, health, null, null),
        SfRegistration.OutcomeCounter.NONE);
  }

  private void emit(SfEvent event) {
    if (event.error() == null) {
      SfHandlers.fire(event, SfRegistration.OutcomeCounter.NONE);
      return;
    }
    LOG.warn("Executor {} on {}: {}", event.executorId(), event.host(), event.message());
    if (SfHandlers.fire(event, this::notified) == 0) {
      notified(1, 0);
    }
  }

  /** Called with the lock of any ledger held, so it takes none. */
  private void notified(int delivered, int dropped) {
    notificationsDelivered.add(delivered);
    notificationsDropped.add(dropped);
  }

  private void acknowledged(LaneKey lane, long fsn) {
    if (onDisk) {
      acked.merge(lane, fsn, Math::max);
    }
    ArrayDeque<Committed> rows = waiting.get(lane);
    if (rows == null) {
      return;
    }
    while (!rows.isEmpty() && rows.peekFirst().fsn() <= fsn) {
      rows.removeFirst();
    }
    if (rows.isEmpty()) {
      waiting.remove(lane);
    }
  }

  /** Rows that are committed and not known to be acknowledged. */
  public synchronized long undeliveredRows() {
    long rows = 0;
    for (ArrayDeque<Committed> committed : waiting.values()) {
      rows += committed.stream().mapToLong(Committed::rows).sum();
    }
    return rows;
  }

  /** Such rows by host and slot, for people; empty without. */
  synchronized Map<String, Long> undeliveredBySlot() {
    Map<String, Long> bySlot = new TreeMap<>();
    waiting.forEach(
        (lane, committed) ->
            bySlot.merge(
                lane.host() + ":" + lane.slot(),
                committed.stream().mapToLong(Committed::rows).sum(),
                Long::sum));
    return bySlot;
  }

  /** One value of the table of metrics. */
  public synchronized long value(SfMetric metric) {
    if (metric == SfMetric.UNDELIVERED_ROWS) {
      return undeliveredRows();
    }
    if (metric.kind() == SfMetric.Kind.COUNTER) {
      long onDriver =
          switch (metric) {
            case ERROR_NOTIFICATIONS_DELIVERED -> notificationsDelivered.sum();
            case ERROR_NOTIFICATIONS_DROPPED -> notificationsDropped.sum();
            default -> 0;
          };
      return counters[metric.ordinal()] + onDriver;
    }
    long now = clock.nanoTime();
    MetricSum sum = new MetricSum(metric);
    executors.forEach((executor, state) -> sum.add(executor.host(), state.value(metric, now)));
    return sum.value();
  }

  /**
   * {@code ok}, or the state of the executor that is worst off; before any has reported, whether
   * the driver reached a server.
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

  /** The state that a health begins with. */
  private static SenderState.Kind kind(String health) {
    return SenderState.Kind.valueOf(health.split(" ", 2)[0].toUpperCase(Locale.ROOT));
  }

  /**
   * Keeps a removed executor's counters and drops its gauges, even if one of its tasks is committed
   * later.
   */
  synchronized void gone(String executorId) {
    gone.add(executorId);
    executors.forEach(
        (executor, state) -> {
          if (executor.id().equals(executorId)) {
            state.gauges = new long[state.gauges.length];
            state.health = OK;
          }
        });
  }

  /** At the end of a query, reports the undelivered rows and their location. */
  void logEnd(String queryId) {
    Map<String, Long> bySlot = undeliveredBySlot();
    if (!bySlot.isEmpty()) {
      LOG.warn(
          "Query {} ended with {} rows in slots, not yet acknowledged as far as its tasks said: {}."
              + " Executors send them while they run; afterwards any run with the same sf_dir and"
              + " target does, or questdb-sf slots drain.",
          queryId,
          undeliveredRows(),
          bySlot);
    }
  }

  /**
   * Everything, in total and by executor.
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
            if (metric != SfMetric.UNDELIVERED_ROWS) {
              one.put(metric.key(), state.value(metric, clock.nanoTime()));
            }
          }
          each.put(executor.id(), one);
        });
    JsonObject bySlot = new JsonObject();
    undeliveredBySlot().forEach(bySlot::put);
    JsonObject json = new JsonObject().put("total", total).put("executors", each);
    return json.put("health", health()).put("undelivered_rows_by_slot", bySlot);
  }

  /** Everything, as the query's progress shows it. */
  synchronized Map<String, String> metrics() {
    Map<String, String> shown = new LinkedHashMap<>();
    for (SfMetric metric : SfMetric.values()) {
      shown.put(metric.key(), Long.toString(value(metric)));
    }
    shown.put("health", health());
    Map<String, Long> bySlot = undeliveredBySlot();
    if (!bySlot.isEmpty()) {
      shown.put("undelivered_rows_by_slot", bySlot.toString());
    }
    return shown;
  }
}
