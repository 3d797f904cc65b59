package org.questdbsf.spark.monitor.state;

import org.questdbsf.spark.report.MetricValues;

/**
 * Counts the rows that one {@linkplain org.questdbsf.spark.monitor.state query} has written to one
 * place, and how many were dropped. Each row enters both the totals and the dropped share of the
 * latest rows. A restarted stream begins anew.
 *
 * <p>{@link org.questdbsf.spark await_visible} throws if most rows were dropped.
 */
final class DestinationDrops {

  /** Excusing does not change this share. */
  final DropShare recentShare = new DropShare();

  private DropTotals totals = DropTotals.NONE;

  /** The bad rows when {@code await_visible} last threw; 0 once they are excused. */
  private long badRowsAtFailedWait;

  DropTotals totals() {
    return totals;
  }

  /** Takes an increase of a write's counters. */
  void count(MetricValues increase) {
    recentShare.count(increase);
    totals = totals.plus(DropTotals.of(increase));
  }

  /** Adds unsent rows that tasks of earlier queries have committed. */
  void addCommittedBacklog(long rows) {
    recentShare.addBacklog(rows);
    totals = totals.plusRows(rows);
  }

  /** Adds unsent rows that an executor has found on disk. */
  void addAdoptedBacklog(long rows) {
    recentShare.addAdoptedBacklog(rows);
    totals = totals.plusRows(rows);
  }

  /** Records that {@code await_visible} has thrown for the drops so far. */
  void recordFailedWait() {
    badRowsAtFailedWait = totals.bad();
  }

  /** Excuses the bad rows up to the last {@link #recordFailedWait}, and all expired rows. */
  void excuseDropsOfFailedWait() {
    totals = totals.withoutBad(badRowsAtFailedWait).withoutExpired();
    badRowsAtFailedWait = 0;
  }

  void excuseBadRows(long count) {
    totals = totals.withoutBad(count);
  }
}
