package org.questdbsf.spark.state;

import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;

/**
 * Estimates what share of the rows that a query has lately written to one target were dropped.
 * Callers pass each executor's report to {@link #count}, and then call {@link #settle}. The latest
 * rows are those of the last report, but at least {@link #MIN_ROWS}. So the share follows a change
 * of the feed at once, and one bad row is no alarm.
 *
 * <p>Rows are dropped in two places, and each has an average of its own. A task drops a row at
 * once, so the tasks' share is exact. A lane, which buffers the tasks' rows and sends them in the
 * background, may drop a row much later, and does not say which task wrote it. So the lanes' rows
 * stay "unjudged", outside the average, until it is certain whether over half of them were dropped.
 * An expired row is one that was dropped as too old for the table's TTL.
 */
final class DropShare {
  private static final int MIN_ROWS = 20;

  /** A moving average of the dropped share, in which a large report outweighs all earlier rows. */
  private static final class Average {
    /** From 0 to 1. */
    double share;

    /** All rows so far. */
    long seen;

    /** The rows of the last report that had drops. */
    DropTotals lastDrops = DropTotals.NONE;

    /** The rows since the share was last at most a half. */
    DropTotals streak = DropTotals.NONE;

    void add(long dropped, long expired, long total) {
      if (total > 0) {
        seen += total;
        // MIN_ROWS rows or more replace the share. Fewer rows move it in proportion.
        double weight = Math.min(1, (double) total / Math.min(seen, MIN_ROWS));
        share += weight * ((double) dropped / total - share);
        var rows = new DropTotals(total, dropped, expired);
        if (dropped > 0) {
          lastDrops = rows;
        }
        streak = share > 0.5 ? streak.plus(rows) : DropTotals.NONE;
        if (dropped < total) {
          streak = streak.withoutExpired(); // the feed has caught up with the TTL
        }
      }
    }
  }

  private final Average byTasks = new Average();
  private final Average byLanes = new Average();

  // What tasks have counted since the last call of settle. The expired rows are among the dropped.
  private long offered;
  private long droppedByTasks;
  private long expiredByTasks;

  // The rows that went to lanes and are not in byLanes yet, with the lanes' drops of such rows.
  private long unjudgedRows;
  private long unjudgedDrops;
  private long unjudgedExpired;

  /** The rows that earlier runs have left on disk, and that an executor is still sending. */
  long adopted;

  /** Takes what the counters have gained, and the rows that were taken over from earlier runs. */
  void count(MetricValues gain, long inherited) {
    // Tasks have dropped the rows that they were offered and did not write. Lanes have dropped the
    // rest of ROWS_DROPPED.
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

  /**
   * Moves the counted rows into the averages.
   *
   * @param waiting the rows of committed tasks that the server has not acknowledged
   * @param adopterSends whether rows of earlier runs are still being sent
   * @param tasksRun whether tasks are running, whose rows are not counted until they commit
   */
  void settle(long waiting, boolean adopterSends, boolean tasksRun) {
    byTasks.add(droppedByTasks, expiredByTasks, offered);
    expiredByTasks = 0;
    offered = 0;
    droppedByTasks = 0;
    if (!adopterSends) {
      adopted = 0;
    }
    judgeLanes(waiting, tasksRun);
  }

  /** Moves the rows that have left the backlog into the average, if their share is certain. */
  private void judgeLanes(long waiting, boolean tasksRun) {
    long settled = unjudgedRows - waiting - adopted;
    // At most half, even if all drops are among the settled rows.
    boolean surelyAtMostHalf = 2 * unjudgedDrops <= settled;
    // Over half, even if every waiting row is kept. Running tasks have rows that nobody counted.
    boolean surelyMost = !tasksRun && 2 * unjudgedDrops > unjudgedRows;
    if (settled > 0 && (surelyAtMostHalf || surelyMost)) {
      long dropped = Math.min(unjudgedDrops, settled);
      long expired = Math.min(unjudgedExpired, dropped);
      byLanes.add(dropped, expired, settled);
      unjudgedRows -= settled;
      unjudgedDrops = Math.min(unjudgedDrops - dropped, unjudgedRows);
      unjudgedExpired = Math.min(unjudgedExpired - expired, unjudgedDrops);
    }
  }

  /**
   * The latest stretch of rows in which most were dropped. Expired rows are left out once a row was
   * kept after them.
   */
  DropTotals streak() {
    return byTasks.streak.plus(byLanes.streak);
  }

  /** The last report with drops, from the tasks or the lanes, whichever drop the larger share. */
  DropTotals lastDrops() {
    return byTasks.share >= byLanes.share ? byTasks.lastDrops : byLanes.lastDrops;
  }

  /** From 0 to 100. */
  long percent() {
    double keptShare = (1 - byTasks.share) * (1 - byLanes.share);
    return Math.round(100 * (1 - keptShare));
  }

  boolean isMostlyDropped() {
    return percent() > 50;
  }
}
