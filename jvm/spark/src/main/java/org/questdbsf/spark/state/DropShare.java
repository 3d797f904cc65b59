package org.questdbsf.spark.state;

import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;

/**
 * The share of a destination's latest rows that were dropped. The latest rows are those of the last
 * report, and at least a few, so the share follows a change of the feed at once but one bad row is
 * no alarm.
 *
 * <p>A task drops a row at once. A lane drops a frame much later with {@code store}, and does not
 * say which task wrote the frame. So a lane's drops are compared with the rows that have left the
 * backlog, and count as most only if neither the rest of the backlog nor a running task can account
 * for them.
 */
final class DropShare {
  private static final int MIN_ROWS = 20;

  private static final class Average {
    double share;
    long seen;

    /** The rows of the last report that had drops. */
    DropTotals lastDrops = DropTotals.NONE;

    /** The rows since the share was last at most a half. */
    DropTotals streak = DropTotals.NONE;

    void add(long dropped, long expired, long of) {
      if (of > 0) {
        seen += of;
        double weight = Math.min(1, (double) of / Math.min(seen, MIN_ROWS));
        share += weight * ((double) dropped / of - share);
        var rows = new DropTotals(of, dropped, expired);
        lastDrops = dropped > 0 ? rows : lastDrops;
        streak = share > 0.5 ? streak.plus(rows) : DropTotals.NONE;
        if (dropped < of) {
          streak = streak.withoutExpired(); // the feed has caught up with the TTL
        }
      }
    }
  }

  private final Average byTasks = new Average();
  private final Average byLanes = new Average();
  private long offered; // since the last call of settle
  private long droppedByTasks;
  private long unjudgedRows;
  private long unjudgedDrops;
  private long expiredByTasks;
  private long unjudgedExpired;

  /** The rows of adopted slots that are still being sent. */
  long adopted;

  /** Takes what the counters have gained, and the rows that were taken over from earlier runs. */
  void count(MetricValues gain, long inherited) {
    long unwritten = gain.get(SfMetric.ROWS_OFFERED) - gain.get(SfMetric.ROWS_WRITTEN);
    offered += gain.get(SfMetric.ROWS_OFFERED);
    droppedByTasks += unwritten;
    long expired = Math.min(unwritten, gain.expiredRows());
    expiredByTasks += expired;
    unjudgedExpired += gain.expiredRows() - expired;
    unjudgedRows += gain.get(SfMetric.ROWS_WRITTEN) + inherited;
    unjudgedDrops += gain.get(SfMetric.ROWS_DROPPED) - unwritten;
  }

  /** Takes back the drops of an overtaken report, whose rows are no longer the latest. */
  void ignoreLate(MetricValues gain) {
    unjudgedDrops -= gain.get(SfMetric.ROWS_DROPPED);
  }

  /** Updates the share. Takes the committed rows that still wait. */
  void settle(long waiting, boolean adopterSends, boolean tasksRun) {
    byTasks.add(droppedByTasks, expiredByTasks, offered);
    expiredByTasks = 0;
    offered = 0;
    droppedByTasks = 0;
    adopted = adopterSends ? adopted : 0;
    long settled = unjudgedRows - waiting - adopted;
    if (settled > 0
        && (2 * unjudgedDrops <= settled || !tasksRun && 2 * unjudgedDrops > unjudgedRows)) {
      long dropped = Math.min(unjudgedDrops, settled);
      long expired = Math.min(unjudgedExpired, dropped);
      byLanes.add(dropped, expired, settled);
      unjudgedRows -= settled;
      unjudgedDrops = Math.min(unjudgedDrops - dropped, unjudgedRows);
      unjudgedExpired = Math.min(unjudgedExpired - expired, unjudgedDrops);
    }
  }

  /** The latest rows, as far back as most were dropped. The rows of a catch-up are left out. */
  DropTotals streak() {
    return byTasks.streak.plus(byLanes.streak);
  }

  /** Shows whether the latest drops were for their age. */
  DropTotals lastDrops() {
    return byTasks.share >= byLanes.share ? byTasks.lastDrops : byLanes.lastDrops;
  }

  /** From 0 to 100. */
  long percent() {
    return Math.round(100 * (1 - (1 - byTasks.share) * (1 - byLanes.share)));
  }

  boolean isMost() {
    return percent() > 50;
  }
}
