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
 * <p>The data comes from pools of {@linkplain org.questdbsf.spark lanes}.
 *
 * <p>A report has one {@link Snapshot} over all pools of a query, because a stream that restarts
 * with other settings gets a new pool while the old pool may still be sending.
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
  private record Link(Channel channel, SparkEnv application) {
    boolean isLive() {
      return application == SparkEnv.get();
    }
  }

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
  private final Map<String, Series> seriesByQuery = new HashMap<>();

  /** The counts of closed pools and committed tasks. */
  private final MetricValues finishedTotals = new MetricValues();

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
    return to != null && to.isLive();
  }

  synchronized void add(MeteredPool pool) {
    pools.add(pool);
  }

  synchronized void remove(MeteredPool pool) {
    if (pools.remove(pool)) {
      finishedTotals.add(pool.collectTotals());
    }
  }

  /** Forgets idle runs that have no pool. */
  synchronized void evict() {
    long now = engine.clock().nanoTime();
    Set<String> used =
        pools.stream().map(pool -> pool.lastRun().queryId()).collect(Collectors.toSet());
    seriesByQuery
        .values()
        .removeIf(
            series -> !used.contains(series.run.queryId()) && now - series.lastUsed > KEEP_NANOS);
  }

  /** Returns a metric aggregated over all pools. */
  public synchronized long value(SfMetric metric) {
    if (metric.kind() == SfMetric.Kind.GAUGE) {
      return gauges(pools).get(metric);
    }
    return finishedTotals.get(metric)
        + pools.stream().mapToLong(pool -> pool.collectTotals().get(metric)).sum();
  }

  /**
   * Builds a run's report. Call this once for each output, because it adds the output to the
   * executor's totals, and takes the queued events.
   *
   * @param runPool the pool that the run used. {@link #poolsOfQuery} misses it once another batch
   *     write has reused it
   */
  TaskReport report(RunId run, MeteredPool runPool, TaskReport.Output output) {
    return report(run, runPool, output, /* allSlotDirectories= */ null);
  }

  /**
   * As above, with a listing of {@code sf_dir}.
   *
   * @param allSlotDirectories all slot directories, with or without rows; null if they were not
   *     listed
   */
  synchronized TaskReport report(
      RunId run,
      MeteredPool runPool,
      TaskReport.Output output,
      @Nullable List<SlotStatus> allSlotDirectories) {
    output.addTo(finishedTotals);
    Set<MeteredPool> queryPools = poolsOfQuery(run);
    queryPools.add(runPool);
    Series series = touchSeries(run);
    Snapshot snapshot = takeSnapshot(series, runPool, queryPools, allSlotDirectories);
    OrderReport undelivered = undeliveredBatches(runPool);
    var events = collect(queryPools, MeteredPool::takeEvents);
    return new TaskReport(output, snapshot, events, undelivered);
  }

  /** The caller must hold this reporter's monitor. */
  private Snapshot takeSnapshot(
      Series series,
      MeteredPool runPool,
      Set<MeteredPool> queryPools,
      @Nullable List<SlotStatus> allSlotDirectories) {
    // Read the slots first. Rows that have left a slot are then sure to be in the counters and in
    // the receipts (the acknowledged transactions), which are read later.
    List<SlotStatus> scannedSlotsWithRows = lastScanOf(runPool, queryPools);
    List<SlotStatus> laneSlots = collect(queryPools, MeteredPool::laneSlots);
    AdoptedSlotsAndGauges reading = moveNewCountsToSeries(queryPools, series);
    // This number rises even across JVMs, whose executor ids may repeat.
    long snapshotNumber = Lane.nextRisingId(engine);
    ExecutorId executor = ExecutorId.here();
    MetricValues metrics = reading.gauges.add(series.counters);
    Health health = worst(collect(queryPools, MeteredPool::health));
    String diskId = runPool.diskId();
    List<SlotStatus> slots =
        unionOfNonNull(
            Stream.of(laneSlots, reading.adopted, scannedSlotsWithRows, allSlotDirectories));
    boolean wasScanned = scannedSlotsWithRows != null;
    boolean hasAllDirectories = allSlotDirectories != null;
    var receipts = collect(queryPools, MeteredPool::receipts).stream().distinct().toList();
    return new Snapshot(
        executor,
        series.run,
        series.id,
        snapshotNumber,
        metrics,
        health,
        diskId,
        slots,
        wasScanned,
        hasAllDirectories,
        receipts,
        engine.clock().nanoTime());
  }

  private static List<SlotStatus> unionOfNonNull(Stream<List<SlotStatus>> lists) {
    return lists.filter(Objects::nonNull).flatMap(List::stream).distinct().toList();
  }

  /**
   * The batches that other executors must wait for. Null in local mode, or without {@code sf_dir}.
   */
  @Nullable
  private static OrderReport undeliveredBatches(MeteredPool pool) {
    if (pool.order() == null || TaskSlots.isLocal()) {
      return null;
    }
    return pool.order().report();
  }

  /** The slots that were taken over from earlier senders, and the gauges of the same moment. */
  private record AdoptedSlotsAndGauges(List<SlotStatus> adopted, MetricValues gauges) {}

  /**
   * Returns the adopted slots and the gauges that match the moved counts. Reads again if such a
   * slot has changed meanwhile, or the report could count a slot as drained before listing it.
   */
  private synchronized AdoptedSlotsAndGauges moveNewCountsToSeries(
      Set<MeteredPool> queryPools, Series series) {
    while (true) {
      List<SlotStatus> adopted = collect(queryPools, MeteredPool::adopted);
      MetricValues gauges = gauges(queryPools);
      // Each count is handed out once, so a repeat counts nothing twice.
      queryPools.forEach(pool -> series.counters.add(pool.takeNewCounts()));
      if (adopted.equals(collect(queryPools, MeteredPool::adopted))) {
        return new AdoptedSlotsAndGauges(adopted, gauges);
      }
    }
  }

  /**
   * The slots outside lanes in which the last scan of {@code sf_dir} found rows. Null before any
   * scan. Falls back on another pool with the same directory, because a stream's first micro-batch
   * may open a second pool that has not scanned yet.
   */
  @Nullable
  private static List<SlotStatus> lastScanOf(MeteredPool runPool, Set<MeteredPool> queryPools) {
    Optional<String> sfDir = runPool.options().text(SfOption.SF_DIR);
    return Stream.concat(Stream.of(runPool), queryPools.stream())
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
    Series series = seriesByQuery.get(run.queryId());
    if (series == null || series.run.number() < run.number()) {
      series = new Series(run, Lane.nextRisingId(engine));
      seriesByQuery.put(run.queryId(), series);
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
          (pool, gauges) -> {
            String sfDir = pool.options().text(SfOption.SF_DIR).orElse("");
            sum.add(sfDir, gauges.get(metric));
          });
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
  void publish(RunId run, MeteredPool runPool) {
    Link to = link;
    if (to == null || !to.isLive()) {
      return; // everything waits for the next commit
    }
    Series series = touchSeries(run);
    TaskReport report = report(run, runPool, TaskReport.Output.NONE);
    boolean idle = collect(poolsOfQuery(run), MeteredPool::openLanes).isEmpty();
    if (idle && hasNothingNew(report, series)) {
      return;
    }
    try {
      to.channel().send(report);
      series.published = report.snapshot();
    } catch (IOException | RuntimeException e) {
      runPool.events().putBack(report.events());
      LOG.warn("Cannot reach the driver; the next report will include {}.", report, e);
    }
  }

  private static boolean hasNothingNew(TaskReport report, Series series) {
    return report.events().isEmpty() && report.snapshot().repeats(series.published);
  }
}
