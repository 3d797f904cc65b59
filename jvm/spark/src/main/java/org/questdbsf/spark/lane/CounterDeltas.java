package org.questdbsf.spark.lane;

import org.questdbsf.spark.report.MetricValues;

/** Hands out each increment of cumulative counters to exactly one caller. Thread-safe. */
final class CounterDeltas {
  private final MetricValues claimed = new MetricValues();

  /** Returns the increments since the last claim. */
  synchronized MetricValues claim(MetricValues totals) {
    MetricValues growth = totals.since(claimed);
    claimed.add(growth);
    return growth;
  }

  /** Returns a claim that was not used. */
  synchronized void giveBack(MetricValues growth) {
    claimed.subtract(growth);
  }
}
