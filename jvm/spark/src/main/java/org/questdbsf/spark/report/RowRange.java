package org.questdbsf.spark.report;

/**
 * Rows of a task.
 *
 * @param task which
 * @param table the table that they go to, or null if they are not known
 * @param fromRow number of the first one in its task, from 1; 0 where they are not known
 * @param toRow number of the last one
 */
public record RowRange(TaskRef task, String table, long fromRow, long toRow) {
  /** Nobody knows which: the frame is too old, or was written by another process. */
  public static final RowRange UNKNOWN = new RowRange(new TaskRef(null, -1, -1), null, 0, 0);
}
