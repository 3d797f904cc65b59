package org.questdbsf.spark.report;

import java.util.HashMap;
import java.util.Map;

/**
 * Aggregates a metric: the sum, the maximum, or one value per location if all its reporters count
 * the same slots. Not thread-safe.
 */
public final class MetricSum {
  private final SfMetric metric;
  private final Map<String, Long> byPlace = new HashMap<>();
  private long value;

  public MetricSum(SfMetric metric) {
    this.metric = metric;
  }

  /**
   * Adds one value.
   *
   * @param place a host, or the {@code sf_dir} on this host
   */
  public MetricSum add(String place, long one) {
    if (metric.isPerHost()) {
      byPlace.merge(place, one, Math::max);
    } else {
      value = metric.aggregatesByMax() ? Math.max(value, one) : value + one;
    }
    return this;
  }

  public long value() {
    return value + byPlace.values().stream().mapToLong(Long::longValue).sum();
  }
}
