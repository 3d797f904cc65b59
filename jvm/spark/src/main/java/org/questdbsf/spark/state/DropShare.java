package org.questdbsf.spark.state;

import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;

/**
 * Estimates what share of the rows that a query has lately written to one target were dropped. A
 * share of over half makes the query unhealthy. Callers pass each executor's report to {@link
 * #count}, and then call {@link #updateAverages}. The latest rows are those of the last report, but
 * at least {@link #MIN_ROWS}. So the share follows a change of the feed at once, and one bad row is
 * no alarm.
 *
 * <p>Rows are dropped in two places, and each has an average of its own. A task drops a row at
 * once, so the tasks' share is exact. A lane, which buffers the tasks' rows and sends them in the
 * background, may drop a row much later, and does not say which task wrote it. So the lanes' rows
 * stay "unjudged", outside the average, until it is certain whether over half of them were dropped.
 * With 60 of 100 rows unsent, 30 drops decide nothing: they may be 30 of 40, or 30 of 100. An
 * expired row is one that was dropped as too old for the table's TTL.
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

  /**
   * The rows that went to lanes and are in no average yet, with the lanes' drops. The drops can
   * exceed the rows for a while: a lane reports drops at any time, but a task's rows are counted
   * only when it commits.
   */
  private static final class Unjudged {
    long rows;
    long dropped;
    long expired;

    /**
     * Moves the finished rows into an average, if it is certain whether most were dropped.
     *
     * @param unfinished how many of the rows are still to be sent
     */
    void moveIfCertain(Average average, long unfinished, boolean tasksRun) {
      long finished = rows - unfinished;
      // At most half, even if all drops are among the finished rows.
      boolean surelyAtMostHalf = 2 * dropped <= finished;
      // Over half, even if every unfinished row is kept. Running tasks have uncounted rows.
      boolean surelyMost = !tasksRun && 2 * dropped > rows;
      if (finished > 0 && (surelyAtMostHalf || surelyMost)) {
        move(average, finished);
      }
    }

    /**
     * Moves so many rows, with as many of the drops as fit. The minimums keep {@code expired <=
     * dropped <= rows}, both in what moves and in what stays.
     */
    private void move(Average average, long movedRows) {
      long movedDrops = Math.min(dropped, movedRows);
      long movedExpired = Math.min(expired, movedDrops);
      average.add(movedDrops, movedExpired, movedRows);
      rows -= movedRows;
      dropped = Math.min(dropped - movedDrops, rows);
      expired = Math.min(expired - movedExpired, dropped);
    }
  }

  private final Average byTasks = new Average();
  private final Average byLanes = new Average();
  private final Unjudged unjudged = new Unjudged();

  /** What tasks have counted since the last {@link #updateAverages}. */
  private DropTotals newInTasks = DropTotals.NONE;

  /** The rows from {@link #addFoundBacklog} that are taken to be unsent. */
  private long unsentFoundRows;

  /** Takes the increase of the counters that one report has brought. */
  void count(MetricValues gain) {
    // Tasks have dropped the rows that they were offered and did not write. Lanes have dropped the
    // rest of ROWS_DROPPED. Expired rows are put down to the tasks first.
    long offered = gain.get(SfMetric.ROWS_OFFERED);
    long written = gain.get(SfMetric.ROWS_WRITTEN);
    long droppedByTasks = offered - written;
    long expiredInTasks = Math.min(droppedByTasks, gain.expiredRows());
    newInTasks = newInTasks.plus(new DropTotals(offered, droppedByTasks, expiredInTasks));
    unjudged.rows += written;
    unjudged.dropped += gain.get(SfMetric.ROWS_DROPPED) - droppedByTasks;
    unjudged.expired += gain.expiredRows() - expiredInTasks;
  }

  /** Adds unsent rows that earlier queries have left, since the lanes may drop those too. */
  void addBacklog(long rows) {
    unjudged.rows += rows;
  }

  /**
   * As {@link #addBacklog}, for rows that an executor has found on disk. No commit tracks their
   * progress, so they all count as unsent until no found rows are being sent.
   */
  void addFoundBacklog(long rows) {
    unsentFoundRows += rows;
    addBacklog(rows);
  }

  /**
   * Takes back the drops of a report that has arrived after a newer report. Those drops are not of
   * the latest rows. The same increase must just have gone to {@link #count}, and must include no
   * task's rows.
   */
  void takeBackDrops(MetricValues gain) {
    unjudged.dropped -= gain.get(SfMetric.ROWS_DROPPED);
  }

  /**
   * Moves the counted rows into the averages.
   *
   * @param waiting the rows of committed tasks that the server has not acknowledged
   * @param sendsFoundRows whether rows that were found on disk are still being sent
   * @param tasksRun whether tasks are running, whose rows are not counted until they commit
   */
  void updateAverages(long waiting, boolean sendsFoundRows, boolean tasksRun) {
    byTasks.add(newInTasks.dropped(), newInTasks.expired(), newInTasks.rows());
    newInTasks = DropTotals.NONE;
    if (!sendsFoundRows) {
      unsentFoundRows = 0;
    }
    unjudged.moveIfCertain(byLanes, waiting + unsentFoundRows, tasksRun);
  }

  /**
   * The current stretch of mostly dropped rows; empty once the share is at most half. Expired rows
   * are left out once a row was kept after them.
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
