package org.questdbsf.spark.monitor.state;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import javax.annotation.Nullable;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * Computes a query's metrics from the executors' last reports. {@linkplain
 * org.questdbsf.spark.monitor.state Destinations} may share one {@link LaneGroup}, which counts
 * once.
 */
final class QueryMetrics {
  private QueryMetrics() {}

  /** Returns every metric: counters from {@code counters}, and all others from {@code gauge}. */
  static Map<SfMetric, Long> values(MetricValues counters, ToLongFunction<SfMetric> gauge) {
    Map<SfMetric, Long> values = new EnumMap<>(SfMetric.class);
    for (SfMetric metric : SfMetric.values()) {
      if (metric.kind() == SfMetric.Kind.COUNTER) {
        values.put(metric, counters.get(metric));
      } else {
        values.put(metric, gauge.applyAsLong(metric));
      }
    }
    return Collections.unmodifiableMap(values);
  }

  /** A gauge of one query or of several. */
  static long gauge(
      SfMetric metric,
      List<Destination> destinations,
      List<WaitingSlot> slots,
      Verdict verdict,
      Moment now) {
    if (metric == SfMetric.HEALTH_CODE) {
      return verdict.state().code();
    } else if (metric == SfMetric.UNDELIVERED_ROWS) {
      return WaitingSlot.rows(slots, WaitingSlot::isUndelivered);
    }
    MetricSum sum = sumOverDistinctGroups(metric, destinations, group -> group.gauge(metric, now));
    if (metric == SfMetric.OLDEST_UNACKED_MILLIS) {
      return Math.max(sum.value(), longestUnreportedWaitMillis(destinations, slots, now));
    }
    return sum.value();
  }

  /**
   * The longest wait that only the driver knows of: of rows in a lost executor's slot, of a batch
   * that the driver holds back, or of an unfinished batch that waits for a server.
   */
  private static long longestUnreportedWaitMillis(
      List<Destination> destinations, List<WaitingSlot> slots, Moment now) {
    long longest = 0;
    for (WaitingSlot slot : slots) {
      if (slot.isOrphaned()) {
        longest = Math.max(longest, TimeUnit.NANOSECONDS.toMillis(now.nanos() - slot.sinceNanos()));
      }
    }
    for (Destination destination : destinations) {
      long heldByDriver = millisSince(destination.batchHeldSince, now);
      long waitingForServer = millisSince(destination.query.waitingForServerSince, now);
      longest = Math.max(longest, Math.max(heldByDriver, waitingForServer));
    }
    return longest;
  }

  private static long millisSince(@Nullable Instant start, Moment now) {
    return start == null ? 0 : Duration.between(start, now.instant()).toMillis();
  }

  static MetricSum sumOverDistinctGroups(
      SfMetric metric, List<Destination> destinations, ToLongFunction<LaneGroup> value) {
    MetricSum sum = new MetricSum(metric);
    Set<LaneGroup> counted = new HashSet<>();
    for (Destination destination : destinations) {
      if (counted.add(destination.group)) {
        // Groups with one sf_dir see the same slots, which MetricSum counts once.
        String sfDir = destination.newestWrite.spec.options().text(SfOption.SF_DIR).orElse("");
        sum.add(sfDir, value.applyAsLong(destination.group));
      }
    }
    return sum;
  }
}
