package org.questdbsf.spark.lane;

import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.apache.spark.SparkEnv;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.TaskSlots;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.slf4j.Logger;

/**
 * Builds the reports by which the driver learns an executor's metrics, health, events and unsent
 * rows. Tasks carry reports in their commit messages. Between commits, reports are published
 * through a {@link Channel}, if one is connected. Thread-safe.
 *
 * <p>The data comes from pools of lanes. A lane is a sender with its log of unacknowledged rows,
 * which one task uses at a time. The log is in memory or in a slot, a directory below {@code
 * sf_dir}. An adopter sends the rows that ended processes or closed senders have left in slots.
 *
 * <p>A run is one start of a stream, or one batch write; later runs have higher numbers. A report
 * has one {@link Snapshot} over all pools of a query, because a stream that restarts with other
 * settings gets a new pool while the old pool may still be sending.
 *
 * <p>A query is reported on while it has a pool. {@code PoolUpkeep} decides when an idle pool
 * closes.
 */
public final class Reporter {
  private static final Logger LOG = EscapingLogger.of(Reporter.class);

  /** How long the counters of a run without a pool are kept. */
  private static final long KEEP_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** A way to the driver: a call in local mode, otherwise the plugin's messages. */
  @FunctionalInterface
  public interface Channel {
    /** Sends a report without waiting for a reply. */
    void send(TaskReport report) throws IOException;
  }

  /** A channel ends with its Spark application, which a JVM may outlive. */
  private record Link(Channel channel, SparkEnv application) {}

  /** The cumulative counters of one run on this executor. */
  private static final class Series {
    final RunId run;

    /**
     * Differs each time that counting starts from zero, so that the driver can tell the series
     * apart.
     */
    final long id;

    final MetricValues counters = new MetricValues();
    long lastUsed;

    /** The last snapshot that was sent through the channel; null before the first. */
    volatile Snapshot published;

    Series(RunId run, long id) {
      this.run = run;
      this.id = id;
    }
  }

  private final EngineContext engine;
  private final Set<MeteredPool> pools = new LinkedHashSet<>();

  /** The series of each query's newest run. Guarded by this reporter, as are the pools. */
  private final Map<String, Series> byQuery = new HashMap<>();

  private final MetricValues past = new MetricValues(); // of closed pools and committed tasks
  private volatile Link link;

  Reporter(EngineContext engine) {
    this.engine = engine;
  }

  /** Sends reports between commits through this channel from now on. */
  public void connect(Channel channel) {
    link = new Link(channel, SparkEnv.get());
  }

  /** Sends the remaining reports when the executor shuts down. */
  public void disconnect() {
    publishAll();
    link = null;
  }

  boolean isConnected() {
    Link to = link;
    return to != null && to.application() == SparkEnv.get();
  }

  synchronized void add(MeteredPool pool) {
    pools.add(pool);
  }

  synchronized void remove(MeteredPool pool) {
    if (pools.remove(pool)) {
      past.add(pool.collectTotals());
    }
  }

  /** Forgets idle runs that have no pool. */
  synchronized void evict() {
    long now = engine.clock().nanoTime();
    Set<String> used =
        pools.stream().map(pool -> pool.lastRun().queryId()).collect(Collectors.toSet());
    byQuery
        .values()
        .removeIf(
            series -> !used.contains(series.run.queryId()) && now - series.lastUsed > KEEP_NANOS);
  }

  /** Returns a metric aggregated over all pools. */
  public synchronized long value(SfMetric metric) {
    if (metric.kind() == SfMetric.Kind.GAUGE) {
      return gauges(pools).get(metric);
    }
    return past.get(metric)
        + pools.stream().mapToLong(pool -> pool.collectTotals().get(metric)).sum();
  }

  /**
   * Builds a run's report. Call this once for each output, because it adds the output to the
   * executor's totals, and takes the queued events.
   *
   * @param own the run's pool, even if another batch write has used it since
   */
  TaskReport report(RunId run, MeteredPool own, TaskReport.Output output) {
    return report(run, own, output, /* listed= */ null);
  }

  /**
   * As above, with a listing of {@code sf_dir}.
   *
   * @param listed all slot directories, with or without rows; null if they were not listed
   */
  synchronized TaskReport report(
      RunId run, MeteredPool own, TaskReport.Output output, @Nullable List<SlotStatus> listed) {
    output.addTo(past);
    Set<MeteredPool> sources = poolsOfQuery(run);
    sources.add(own);
    Series series = touchSeries(run);
    // Read the slots first. Rows that have left a slot are then sure to be in the counters and in
    // the receipts (the acknowledged transactions), which are read later.
    List<SlotStatus> foundByLastScan = surveyOf(own, sources);
    List<SlotStatus> inLanes = collect(sources, MeteredPool::progress);
    Reading reading = readUntilAdoptedSlotsAreStable(sources, series);
    // This number rises even across JVMs, whose executor ids may repeat.
    long snapshotNumber = Lane.nextIncarnation(engine);
    boolean hasSurvey = foundByLastScan != null;
    boolean hasListing = listed != null;
    Snapshot snapshot =
        new Snapshot(
            ExecutorId.here(),
            series.run,
            series.id,
            snapshotNumber,
            reading.gauges.add(series.counters),
            worst(collect(sources, MeteredPool::health)),
            own.disk(),
            Stream.of(inLanes, reading.adopted, foundByLastScan, listed)
                .filter(Objects::nonNull)
                .flatMap(List::stream)
                .distinct()
                .toList(),
            hasSurvey,
            hasListing,
            collect(sources, MeteredPool::receipts).stream().distinct().toList(),
            engine.clock().nanoTime());
    // On a cluster, other executors must learn which batches are undelivered here, to wait for
    // them.
    boolean sharesOrder = own.order() != null && !TaskSlots.isLocal();
    OrderReport order = sharesOrder ? own.order().report() : null;
    return new TaskReport(output, snapshot, collect(sources, MeteredPool::takeEvents), order);
  }

  /** The slots that were taken over from earlier senders, and the gauges of the same moment. */
  private record Reading(List<SlotStatus> adopted, MetricValues gauges) {}

  /**
   * Moves the pools' new counts to the series. Reads again if an adopted slot has changed
   * meanwhile, or the report could count a slot as drained before listing it.
   */
  private synchronized Reading readUntilAdoptedSlotsAreStable(
      Set<MeteredPool> sources, Series series) {
    while (true) {
      List<SlotStatus> adopted = collect(sources, MeteredPool::adopted);
      MetricValues gauges = gauges(sources);
      sources.forEach(pool -> series.counters.add(pool.takeNewCounts()));
      if (adopted.equals(collect(sources, MeteredPool::adopted))) {
        return new Reading(adopted, gauges);
      }
    }
  }

  /**
   * The survey of {@code sf_dir}: the slots outside lanes in which the last scan found rows. Null
   * before any scan. Falls back on another pool with the same directory, because a stream's first
   * micro-batch may open a second pool that has not scanned yet.
   */
  private static List<SlotStatus> surveyOf(MeteredPool own, Set<MeteredPool> all) {
    Optional<String> sfDir = own.options().text(SfOption.SF_DIR);
    return Stream.concat(Stream.of(own), all.stream())
        .filter(pool -> pool.options().text(SfOption.SF_DIR).equals(sfDir))
        .map(pool -> pool.slots().survey())
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /** The newest pool that a run has used, if any. */
  synchronized Optional<MeteredPool> poolOf(RunId run) {
    return pools.stream()
        .filter(pool -> pool.lastRun().equals(run))
        .reduce((older, newer) -> newer);
  }

  private synchronized Set<MeteredPool> poolsOfQuery(RunId run) {
    return pools.stream()
        .filter(pool -> pool.lastRun().queryId().equals(run.queryId()))
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /**
   * Returns the series of the query's newest run, and marks it as used. A newer run starts a new
   * one.
   */
  private synchronized Series touchSeries(RunId run) {
    Series series = byQuery.get(run.queryId());
    if (series == null || series.run.number() < run.number()) {
      series = new Series(run, Lane.nextIncarnation(engine));
      byQuery.put(run.queryId(), series);
    }
    series.lastUsed = engine.clock().nanoTime();
    return series;
  }

  private static <T> List<T> collect(Set<MeteredPool> pools, Function<MeteredPool, List<T>> read) {
    return pools.stream().flatMap(pool -> read.apply(pool).stream()).toList();
  }

  /**
   * Combines the pools' gauges. Pools with one {@code sf_dir} see the same slots, which count only
   * once.
   */
  private static MetricValues gauges(Set<MeteredPool> pools) {
    Map<MeteredPool, MetricValues> byPool = new HashMap<>();
    pools.forEach(pool -> byPool.put(pool, pool.gauges()));
    MetricValues all = new MetricValues();
    for (SfMetric metric : SfMetric.values()) {
      MetricSum sum = new MetricSum(metric);
      byPool.forEach(
          (pool, gauges) ->
              sum.add(pool.options().text(SfOption.SF_DIR).orElse(""), gauges.get(metric)));
      all.add(metric, sum.value());
    }
    return all;
  }

  private static Health worst(List<Health> states) {
    return states.stream().max(Health::compareGravity).orElse(Health.OK);
  }

  /** Reports on every query that has open lanes or something new. Never waits. */
  void publishAll() {
    Map<String, MeteredPool> onePerQuery = new LinkedHashMap<>();
    synchronized (this) {
      pools.forEach(pool -> onePerQuery.put(pool.lastRun().queryId(), pool));
    }
    onePerQuery.values().forEach(pool -> publish(pool.lastRun(), pool));
  }

  /** As {@link #publishAll}, for one run. The events of a lost report go into the next report. */
  void publish(RunId run, MeteredPool own) {
    Link to = link;
    if (to == null || to.application() != SparkEnv.get()) {
      return; // everything waits for the next commit
    }
    Series series = touchSeries(run);
    TaskReport report = report(run, own, TaskReport.Output.NONE);
    boolean idle = collect(poolsOfQuery(run), MeteredPool::openLanes).isEmpty();
    if (idle && report.events().isEmpty() && report.snapshot().repeats(series.published)) {
      return;
    }
    try {
      to.channel().send(report);
      series.published = report.snapshot();
    } catch (IOException | RuntimeException e) {
      own.events().putBack(report.events());
      LOG.warn("Cannot reach the driver; the next report will include {}.", report, e);
    }
  }
}
