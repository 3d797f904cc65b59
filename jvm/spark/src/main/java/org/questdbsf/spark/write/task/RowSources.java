package org.questdbsf.spark.write.task;

import java.util.BitSet;
import org.questdbsf.spark.write.encode.RowRun;

/**
 * The tasks that would have written a writer's rows if {@code TinyTasks} had not chosen fewer. Dead
 * letters are limited for each of those tasks, so that the choice fails no stream. Not thread-safe.
 */
final class RowSources {
  /** A row is judged only after the rest of its run has been collected. */
  private static final int REMEMBERED = 2 * RowRun.MAX_ROWS;

  private final BitSet seen = new BitSet();
  private final int[] ofLastRows = new int[REMEMBERED];
  private long rows;
  private int count;

  /** Takes the source of the next row, and returns whether the source is new. */
  boolean add(int source) {
    rows++;
    ofLastRows[(int) (rows % REMEMBERED)] = source;
    if (seen.get(source)) {
      return false;
    }
    seen.set(source);
    count++;
    return true;
  }

  /** The source of a recent row, whose number counts from 1. It is 0 if no source was added. */
  int of(long rowNumber) {
    return ofLastRows[(int) (rowNumber % REMEMBERED)];
  }

  int count() {
    return count;
  }
}
