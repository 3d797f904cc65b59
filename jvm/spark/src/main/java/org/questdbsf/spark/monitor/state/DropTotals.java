package org.questdbsf.spark.monitor.state;

import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;

/**
 * A number of rows, such as those of a run, and how many of these rows were dropped.
 *
 * @param expired how many of the dropped rows were too old for their table's TTL
 */
record DropTotals(long rows, long dropped, long expired) {
  static final DropTotals NONE = new DropTotals(0, 0, 0);

  /** The rows and drops in some counters, or in an increase of counters. */
  static DropTotals of(MetricValues counters) {
    return new DropTotals(
        counters.get(SfMetric.ROWS_OFFERED),
        counters.get(SfMetric.ROWS_DROPPED),
        counters.expiredRows());
  }

  DropTotals plusRows(long more) {
    return new DropTotals(rows + more, dropped, expired);
  }

  DropTotals plus(DropTotals more) {
    return new DropTotals(rows + more.rows, dropped + more.dropped, expired + more.expired);
  }

  /** The rows that were dropped for another reason than their age. */
  long bad() {
    return Math.max(0, dropped - expired);
  }

  long kept() {
    return rows - dropped;
  }

  /** Returns these totals as if up to {@code count} of the {@link #bad} rows had never existed. */
  DropTotals withoutBad(long count) {
    long gone = Math.min(count, bad());
    return new DropTotals(rows - gone, dropped - gone, expired);
  }

  /** Returns these totals as if the expired rows had never existed. */
  DropTotals withoutExpired() {
    return new DropTotals(kept() + bad(), bad(), 0);
  }

  /** Whether more than half of the rows were dropped. */
  boolean isMostlyDropped() {
    return rows > 0 && 2 * dropped > rows;
  }

  String describe() {
    return "%s of the run's %s rows".formatted(dropped, rows);
  }
}
