package org.questdbsf.spark.driver;

/**
 * The share of a write's latest rows that were dropped. The latest rows are those of the last
 * report, and at least a few, so the share follows a change of the feed at once but one bad row is
 * no alarm. Time does not change it. Not thread-safe.
 *
 * <p>A task drops a row when it gets it. A lane drops a frame much later with {@code store}, so
 * those rows are compared with the rows that have left the backlog meanwhile.
 */
final class DropShare {
  private static final int LEAST_ROWS = 20;

  private static final class Average {
    double share;
    long seen;

    void add(long dropped, long of) {
      if (of > 0) {
        seen += of;
        double weight = Math.min(1, (double) of / Math.min(seen, LEAST_ROWS));
        share += weight * ((double) dropped / of - share);
      }
    }
  }

  private final Average byTasks = new Average();
  private final Average byLanes = new Average();
  private long unsettled; // written rows that are in the backlog
  private long droppedOfThose;

  /** Takes what the counters have gained, and the rows of tasks that are undelivered now. */
  void add(long offered, long written, long dropped, long undelivered) {
    byTasks.add(offered - written, offered);
    unsettled += written;
    droppedOfThose += dropped - (offered - written);
    long settled = Math.max(0, unsettled - undelivered);
    if (settled > 0) {
      long lost = Math.min(droppedOfThose, settled);
      byLanes.add(lost, settled);
      unsettled -= settled;
      droppedOfThose = Math.min(droppedOfThose - lost, unsettled);
    }
  }

  /** From 0 to 100. */
  long percent() {
    return Math.round(100 * (1 - (1 - byTasks.share) * (1 - byLanes.share)));
  }

  boolean isMost() {
    return percent() > 50;
  }
}
