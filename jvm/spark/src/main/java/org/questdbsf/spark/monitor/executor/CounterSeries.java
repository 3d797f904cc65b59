package org.questdbsf.spark.monitor.executor;

import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.Snapshot;

/** The cumulative counters of one run on this executor. */
final class CounterSeries {
  final RunId run;

  /**
   * Differs each time that counting starts from zero, so that the driver can tell the series apart.
   */
  final long id;

  // Guarded by the monitor of the executor's ReportedPools.
  final MetricValues counters = new MetricValues();
  long lastUsed;

  /** The last snapshot that was published between commits; null before the first. */
  volatile Snapshot published;

  CounterSeries(RunId run, long id) {
    this.run = run;
    this.id = id;
  }
}
