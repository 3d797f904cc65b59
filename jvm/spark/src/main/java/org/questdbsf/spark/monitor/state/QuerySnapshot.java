package org.questdbsf.spark.monitor.state;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import javax.annotation.Nullable;
import org.questdbsf.net.Endpoint;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * A copy of one {@linkplain org.questdbsf.spark.monitor.state query}'s metrics and health at one
 * moment, which other threads may read. Python's {@code counters}, a stream's progress, the Spark
 * UI and the gauges are all rendered from it.
 *
 * @param target the table, or the column that names the table
 * @param servers as {@code host:port}; absent for a write that was refused at its start
 * @param end absent until Spark has announced the end
 * @param isActive whether the query runs, or still has unsent rows on disk
 * @param isCurrent whether the query is active, or has ended in a trouble that users should still
 *     see
 * @param superseded whether a later write has taken over the {@linkplain org.questdbsf.spark lanes}
 *     and their backlog
 * @param visibility what {@code await_visible} needs to know to wait for the rows
 */
public record QuerySnapshot(
    String id,
    boolean isStream,
    @Nullable String name,
    String target,
    @Nullable String servers,
    CommitOn commitOn,
    Instant began,
    boolean running,
    @Nullable SfEvent end,
    boolean isActive,
    boolean isCurrent,
    boolean superseded,
    Map<SfMetric, Long> totals,
    List<ExecutorView> executors,
    Verdict verdict,
    Visibility visibility) {

  /** One executor's part of a query. */
  public record ExecutorView(
      ExecutorId id,
      Health health,
      boolean removed,
      Map<SfMetric, Long> metrics,
      List<SlotStatus> lanes) {}

  /**
   * Copies the state of a query.
   *
   * @param counters those of the whole query, or of one of its writes
   */
  static QuerySnapshot of(QueryState query, MetricValues counters, DriverState driver) {
    QueryHealth health = query.health;
    Visibility visibility = Visibility.of(query, driver.slots);
    ToLongFunction<SfMetric> gauge =
        metric ->
            QueryMetrics.gauge(
                metric,
                health.liveDestinations,
                visibility.slots(),
                health.shownVerdict,
                driver.now);
    return new QuerySnapshot(
        query.spec.queryId(),
        query.isStream(),
        query.name,
        query.target(),
        serversOf(query),
        query.spec.options().commitOn(),
        query.began.instant(),
        query.running,
        query.endEvent,
        query.running || query.hasWaitingRows(),
        query.isCurrent(),
        query.isSuperseded(),
        QueryMetrics.values(counters, gauge),
        query.byExecutor.keySet().stream().map(executor -> view(query, executor, driver)).toList(),
        health.shownVerdict,
        visibility);
  }

  @Nullable
  private static String serversOf(QueryState query) {
    boolean refusedAtStart = query.newestWrite == null;
    if (refusedAtStart) {
      return null;
    }
    return query.joinOverWrites(
        write -> write.settings().config().endpoints().stream().map(Endpoint::toString), ",");
  }

  private static ExecutorView view(QueryState query, ExecutorId executor, DriverState driver) {
    List<Destination> live = query.health.liveDestinations;
    Health worst =
        live.stream()
            .filter(destination -> destination.linkByExecutor.containsKey(executor))
            .map(destination -> destination.linkByExecutor.get(executor).health())
            .max(Comparator.comparing(Health::kind)) // kinds are ordered from best to worst
            .orElse(Health.OK);
    ToLongFunction<SfMetric> gauge =
        metric ->
            QueryMetrics.sumOverDistinctGroups(
                    metric, live, group -> group.gauge(metric, executor, driver.now))
                .value();
    Map<SfMetric, Long> metrics = QueryMetrics.values(query.byExecutor.get(executor), gauge);
    List<SlotStatus> lanes =
        live.stream()
            .flatMap(destination -> destination.group.openLanes(executor).stream())
            .toList();
    return new ExecutorView(executor, worst, driver.isRemoved(executor), metrics, lanes);
  }

  public long get(SfMetric metric) {
    return totals.getOrDefault(metric, 0L);
  }

  /** The undelivered rows by {@code host:slot}. */
  public Map<String, Long> undeliveredBySlot() {
    return WaitingSlot.byPlace(visibility.slots(), WaitingSlot::isUndelivered);
  }

  /** Whether tasks commit before the server has their rows, or rows still wait on disk. */
  public boolean stores() {
    return commitOn == CommitOn.STORE || get(SfMetric.UNDELIVERED_ROWS) > 0;
  }

  /** Whether the verdict needs attention. A lost connection matters only while rows may move. */
  public boolean isIll() {
    boolean isConnectionProblem = verdict.state().isOfConnection();
    return verdict.needsAttention() && (isActive || !isConnectionProblem);
  }

  /** When the query ended; when its verdict began if Spark has not announced the end yet. */
  public Instant endedAt() {
    return end != null ? end.at() : verdict.since();
  }

  /**
   * The metrics of a progress report. The map can be changed, because a later verdict updates it.
   */
  public Map<String, String> metrics() {
    return metrics(totals, verdict, undeliveredBySlot(), commitOn);
  }

  /** As {@link #metrics()}, also for a stream that has no state yet. */
  public static Map<String, String> metrics(
      Map<SfMetric, Long> totals, Verdict verdict, Map<String, Long> bySlot, CommitOn commitOn) {
    Map<String, String> metrics = new LinkedHashMap<>();
    for (SfMetric metric : SfMetric.values()) {
      metrics.put(metric.key(), totals.getOrDefault(metric, 0L).toString());
    }
    metrics.putAll(verdict.asMetrics());
    if (!bySlot.isEmpty()) {
      metrics.put("undelivered_rows_by_slot", bySlot.toString());
    }
    metrics.put("commit_on", commitOn.text());
    return metrics;
  }

  /** The JSON for Python's {@code counters} and for the Spark UI's tab. */
  public ObjectNode counters() {
    ObjectNode json = Json.object();
    ObjectNode total = json.putObject("total");
    totals.forEach((metric, value) -> total.put(metric.key(), value));
    ObjectNode byId = json.putObject("executors");
    for (ExecutorView executor : executors) {
      ObjectNode own = byId.putObject(executor.id.id()).put("host", executor.id.host());
      own.put("health", executor.health.text()).put("removed", executor.removed);
      own.putArray("lanes").addAll(lanes(executor));
      executor.metrics.forEach((metric, value) -> own.put(metric.key(), value));
      // The driver counts undelivered rows by slot, so an executor has no value of its own.
      own.remove(SfMetric.UNDELIVERED_ROWS.key());
    }
    ObjectNode bySlot = json.putObject("undelivered_rows_by_slot");
    undeliveredBySlot().forEach(bySlot::put);
    json.put("commit_on", commitOn.text());
    return json.put("health", verdict.health()).put("advice", verdict.advice());
  }

  /** An executor's open lanes, and the other slots in which the executor has left rows. */
  private Collection<ObjectNode> lanes(ExecutorView executor) {
    Map<String, ObjectNode> bySlot = new TreeMap<>();
    for (SlotStatus lane : executor.lanes) {
      ObjectNode json = lane(lane.slot(), lane.state().name().toLowerCase(Locale.ROOT));
      bySlot.put(lane.slot(), json.put("unacked_frames", lane.unackedFrames()));
    }
    for (WaitingSlot slot : visibility.slots()) {
      boolean leftByExecutor = slot.holdsCommittedRows() || slot.isOrphaned();
      if (slot.executor().equals(executor.id) && leftByExecutor) {
        String state = slot.isOrphaned() ? "orphaned" : "closed";
        ObjectNode json = bySlot.computeIfAbsent(slot.slot(), key -> lane(key, state));
        json.put("undelivered_rows", json.get("undelivered_rows").asLong() + slot.rows());
      }
    }
    return bySlot.values();
  }

  private static ObjectNode lane(String slot, String connection) {
    return Json.object()
        .put("slot", slot)
        .put("connection", connection)
        .put("undelivered_rows", 0L);
  }
}
