package org.questdbsf.spark.monitor.state;

import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;

/**
 * Estimates what share of the rows that a query has lately written to one target were dropped. A
 * share of over half makes the query unhealthy. Callers pass each executor's report to {@link
 * #count}, and then call {@link #updateAverages}. The share covers the last report. A report of
 * under {@link #MIN_ROWS} rows is blended with earlier ones, so that one bad row raises no alarm.
 *
 * <p>Rows are dropped in two places, and each has an average of its own. A task drops a row at
 * once, so the tasks' share is exact. A {@linkplain org.questdbsf.spark lane} may drop a row much
 * later, and does not say which task wrote it. So the lanes' rows stay "unjudged", outside the
 * average, until it is certain whether over half of them were dropped. Say that 40 of 100 rows are
 * finished (acknowledged or dropped), with 30 drops. The final share may then be anything from 30%
 * to 90%, so the rows stay unjudged.
 */
final class DropShare {
  private static final int MIN_ROWS = 20;

  /** A moving average of the dropped share, in which a large report outweighs all earlier rows. */
  private static final class Average {
    /** From 0 to 1. */
    double share;

    long rowsSeen;

    /** The rows of the last report that had drops. */
    DropTotals lastDrops = DropTotals.NONE;

    /** The rows since the share was last at most a half. */
    DropTotals streak = DropTotals.NONE;

    void add(DropTotals report) {
      if (report.rows() <= 0) {
        return;
      }
      updateShare(report);
      if (report.dropped() > 0) {
        lastDrops = report;
      }
      updateStreak(report);
    }

    /** A report of 20 rows replaces the share. One of 5 rows moves it a quarter of the way. */
    private void updateShare(DropTotals report) {
      rowsSeen += report.rows();
      long rowsForFullWeight = Math.min(rowsSeen, MIN_ROWS); // fewer at the query's start
      double weight = Math.min(1, (double) report.rows() / rowsForFullWeight);
      double shareInReport = (double) report.dropped() / report.rows();
      share += weight * (shareInReport - share);
    }

    private void updateStreak(DropTotals report) {
      streak = share > 0.5 ? streak.plus(report) : DropTotals.NONE;
      if (report.kept() > 0) {
        // A backfill may begin with rows that are too old for the table's TTL (expired). Once a
        // row is kept, those are no sign of a fault.
        streak = streak.withoutExpired();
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

    /** The dropped rows that were too old for the table's TTL. */
    long expired;

    /**
     * Moves the finished rows into an average, if it is certain whether most were dropped.
     *
     * @param unfinished how many of the rows are still to be sent
     */
    void moveIfCertain(Average average, long unfinished, boolean hasRunningTasks) {
      long finished = rows - unfinished;
      // This holds even if all drops are among the finished rows.
      boolean finishedAreMostlyKept = 2 * dropped <= finished;
      // This holds even if every unfinished row is kept. Running tasks have uncounted rows.
      boolean allAreMostlyDropped = !hasRunningTasks && 2 * dropped > rows;
      if (finished > 0 && (finishedAreMostlyKept || allAreMostlyDropped)) {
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
      average.add(new DropTotals(movedRows, movedDrops, movedExpired));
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

  /** The rows from {@link #addAdoptedBacklog} that are taken to be unsent. */
  private long unsentAdoptedRows;

  /** Takes the increase of the counters that one report has brought. */
  void count(MetricValues increase) {
    long offered = increase.get(SfMetric.ROWS_OFFERED);
    long written = increase.get(SfMetric.ROWS_WRITTEN);
    long droppedByTasks = offered - written;
    long droppedByLanes = increase.get(SfMetric.ROWS_DROPPED) - droppedByTasks;
    // The counters do not say where rows have expired, so the tasks get as many as fit.
    long expiredInTasks = Math.min(droppedByTasks, increase.expiredRows());
    long expiredInLanes = increase.expiredRows() - expiredInTasks;

    newInTasks = newInTasks.plus(new DropTotals(offered, droppedByTasks, expiredInTasks));
    unjudged.rows += written;
    unjudged.dropped += droppedByLanes;
    unjudged.expired += expiredInLanes;
  }

  /** Adds unsent rows that earlier queries have left, since the lanes may drop those too. */
  void addBacklog(long rows) {
    unjudged.rows += rows;
  }

  /**
   * As {@link #addBacklog}, for rows that an executor has adopted: found on disk and begun to send.
   * No commit tracks their progress, so they all count as unsent until all of them are sent.
   */
  void addAdoptedBacklog(long rows) {
    unsentAdoptedRows += rows;
    addBacklog(rows);
  }

  /**
   * Undoes {@link #count} for the drops of a report that brought no task's rows and proved to be
   * outdated, for example because its executor is gone. Such drops say nothing about recent rows.
   */
  void takeBackDrops(MetricValues increase) {
    unjudged.dropped -= increase.get(SfMetric.ROWS_DROPPED);
    unjudged.expired -= increase.expiredRows();
  }

  /**
   * Moves the counted rows into the averages.
   *
   * @param waiting the rows of committed tasks that the server has not acknowledged
   * @param sendsAdoptedRows whether adopted rows are still being sent
   * @param hasRunningTasks whether tasks are running, whose rows are not counted until they commit
   */
  void updateAverages(long waiting, boolean sendsAdoptedRows, boolean hasRunningTasks) {
    byTasks.add(newInTasks);
    newInTasks = DropTotals.NONE;
    if (!sendsAdoptedRows) {
      unsentAdoptedRows = 0;
    }
    unjudged.moveIfCertain(byLanes, waiting + unsentAdoptedRows, hasRunningTasks);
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
    // A row is kept only if it survives both the task and the lane.
    double keptShare = (1 - byTasks.share) * (1 - byLanes.share);
    return Math.round(100 * (1 - keptShare));
  }

  boolean isMostlyDropped() {
    return percent() > 50;
  }
}
