package org.questdbsf.staged;

import java.util.function.LongSupplier;

/**
 * What tasks put into the hidden column of a staging table. Its upper half is the attempt of a
 * task, so that only committed attempts count. The column is a key, so that a resent row replaces
 * itself.
 *
 * <p>The lower half is the row's number. The key costs the server most where millions of rows have
 * the same time. A table of 2,048 columns has no room for it, so there a surplus of rows fails the
 * write.
 */
public enum Numbering {
  /** The lower half counts the attempt's rows. */
  ROWS,
  /** The table's own keys tell an attempt's rows apart, and its last row of a key stays. */
  ATTEMPTS,
  /** The table has no room for the column. */
  NONE;

  public static final String COLUMN = "_staged_row";

  /** The attempt of a row, in SQL. */
  static final String ATTEMPT = COLUMN + " / " + (1L << Integer.SIZE);

  /** The column's values for one attempt, by Spark's id of it. */
  public LongSupplier of(long taskId) {
    long[] next = {attempt(taskId) << Integer.SIZE};
    return this == ROWS ? () -> next[0]++ : () -> next[0];
  }

  static long attempt(long taskId) {
    return taskId & Integer.MAX_VALUE;
  }
}
