package org.questdbsf.staged;

import java.util.function.LongSupplier;

/**
 * What tasks put into the hidden column of a staging table. The upper half of a value is the task's
 * attempt, so that only committed attempts count. The lower half is the row's number. The column is
 * a deduplication key, so that a resent row replaces itself.
 *
 * <p>The key costs the server most where millions of rows have the same time. A table of 2,048
 * columns has no room for the column, so there a surplus of rows fails the write.
 */
public enum Numbering {
  /** The lower half counts the attempt's rows. */
  ROWS,
  /**
   * The lower half is 0. The table's own keys tell an attempt's rows apart, and the attempt's last
   * row of each key stays.
   */
  ATTEMPTS,
  /** The table has no room for the column. */
  NONE;

  public static final String COLUMN = "_staged_row";

  /** The attempt of a row, in SQL. */
  static final String ATTEMPT = COLUMN + " / " + (1L << Integer.SIZE);

  /** The column's values for the task attempt with this id of Spark's. */
  public LongSupplier of(long taskId) {
    long first = attempt(taskId) << Integer.SIZE;
    if (this != ROWS) {
      return () -> first;
    }
    long[] next = {first};
    return () -> next[0]++;
  }

  static long attempt(long taskId) {
    return taskId & Integer.MAX_VALUE;
  }
}
