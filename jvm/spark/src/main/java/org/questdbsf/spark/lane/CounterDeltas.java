package org.questdbsf.spark.lane;

import org.questdbsf.spark.report.SfMetric;

/**
 * Hands out each counter increment to exactly one caller. Lanes count between tasks, and Spark
 * discards the metrics of failed tasks, so the next task claims the unreported increments.
 * Thread-safe.
 */
final class CounterDeltas {
  private final long[] claimed = new long[SfMetric.values().length];

  /** Returns the increments since the last claim, by ordinal of {@link SfMetric}. */
  synchronized long[] claim(long[] totals) {
    long[] growth = new long[claimed.length];
    for (int i = 0; i < claimed.length; i++) {
      growth[i] = Math.max(0, totals[i] - claimed[i]);
      claimed[i] += growth[i];
    }
    return growth;
  }

  /** Returns a claim that was not reported. */
  synchronized void giveBack(long[] growth) {
    for (int i = 0; i < claimed.length; i++) {
      claimed[i] -= growth[i];
    }
  }
}
