package org.questdbsf.spark.monitor.executor;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;

/**
 * The pools of {@linkplain org.questdbsf.spark lanes} that an executor reports on, and the totals
 * of their metrics over all queries. A pool that closes stays here until its last report.
 *
 * <p>Thread-safe. The {@code Reporter} holds this object's monitor while it builds a report.
 */
public final class ReportedPools {
  private final Set<MeteredPool> pools = new LinkedHashSet<>();

  /** The counts of closed pools and committed tasks. */
  private final MetricValues finishedTotals = new MetricValues();

  public ReportedPools() {}

  public synchronized void add(MeteredPool pool) {
    pools.add(pool);
  }

  public synchronized void remove(MeteredPool pool) {
    if (pools.remove(pool)) {
      finishedTotals.add(pool.collectTotals());
    }
  }

  /** Adds a task's output to the totals. Call this once for each output. */
  synchronized void count(TaskReport.Output output) {
    output.addTo(finishedTotals);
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
   * Combines the pools' gauges. Pools with one {@code sf_dir} see the same slots, which count only
   * once.
   */
  static MetricValues gauges(Set<MeteredPool> pools) {
    Map<MeteredPool, MetricValues> byPool = new HashMap<>();
    pools.forEach(pool -> byPool.put(pool, pool.gauges()));
    MetricValues all = new MetricValues();
    for (SfMetric metric : SfMetric.values()) {
      MetricSum sum = new MetricSum(metric);
      byPool.forEach((pool, gauges) -> {
        String sfDir = pool.options().text(SfOption.SF_DIR).orElse("");
        sum.add(sfDir, gauges.get(metric));
      });
      all.add(metric, sum.value());
    }
    return all;
  }

  /** The newest pool that a run has used, if any. */
  public synchronized Optional<MeteredPool> poolOf(RunId run) {
    return pools.stream()
        .filter(pool -> pool.lastRun().equals(run))
        .reduce((older, newer) -> newer);
  }

  /** A new set of the pools that were last used by any run of this run's query. */
  synchronized Set<MeteredPool> poolsOfQuery(RunId run) {
    return pools.stream()
        .filter(pool -> pool.lastRun().queryId().equals(run.queryId()))
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  synchronized Set<String> queryIds() {
    return pools.stream().map(pool -> pool.lastRun().queryId()).collect(Collectors.toSet());
  }

  synchronized List<MeteredPool> newestOfEachQuery() {
    Map<String, MeteredPool> onePerQuery = new LinkedHashMap<>();
    pools.forEach(pool -> onePerQuery.put(pool.lastRun().queryId(), pool));
    return List.copyOf(onePerQuery.values());
  }
}
