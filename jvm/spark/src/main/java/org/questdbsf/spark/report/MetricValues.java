package org.questdbsf.spark.report;

import java.io.Serializable;
import java.util.Arrays;

/** One value for each {@link SfMetric}, at first 0. Not thread-safe. */
public final class MetricValues implements Serializable {
  private static final long serialVersionUID = 1L;

  /** The index of {@link #expiredRows}, which travels with the counters but is no metric. */
  private static final int EXPIRED = SfMetric.values().length;

  private final long[] values = new long[EXPIRED + 1];

  /** How many of the dropped rows were too old for their table's TTL. */
  public long expiredRows() {
    return values[EXPIRED];
  }

  public MetricValues addExpiredRows(long rows) {
    values[EXPIRED] += rows;
    return this;
  }

  public long get(SfMetric metric) {
    return values[metric.ordinal()];
  }

  public MetricValues add(SfMetric metric, long value) {
    values[metric.ordinal()] += value;
    return this;
  }

  public MetricValues add(MetricValues other) {
    Arrays.setAll(values, i -> values[i] + other.values[i]);
    return this;
  }

  /** Raises a metric to this value, unless it is higher already. */
  public MetricValues raise(SfMetric metric, long value) {
    values[metric.ordinal()] = Math.max(get(metric), value);
    return this;
  }

  /** Returns by how much each value exceeds the earlier one; never less than 0. */
  public MetricValues since(MetricValues earlier) {
    MetricValues growth = new MetricValues();
    Arrays.setAll(growth.values, i -> Math.max(0, values[i] - earlier.values[i]));
    return growth;
  }

  /** Returns a copy without the gauges. */
  public MetricValues counters() {
    MetricValues counters = new MetricValues();
    for (SfMetric metric : SfMetric.values()) {
      counters.add(metric, metric.kind() == SfMetric.Kind.COUNTER ? get(metric) : 0);
    }
    return counters.addExpiredRows(expiredRows());
  }

  public MetricValues copy() {
    return new MetricValues().add(this);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof MetricValues that && Arrays.equals(values, that.values);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(values);
  }
}
