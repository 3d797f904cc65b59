package org.questdbsf.spark.report;

import java.io.Serializable;

/**
 * A range of a task's rows.
 *
 * @param task the task that wrote them
 * @param table the target table; null if the rows are unknown
 * @param fromRow the first row's number in the task, from 1; 0 if unknown
 * @param toRow the last row's number
 */
public record RowRange(TaskRef task, String table, long fromRow, long toRow)
    implements Serializable {
  /** Unknown rows: the frame is too old, or was written by another process. */
  public static final RowRange UNKNOWN = unknown(null);

  static RowRange unknown(String queryId) {
    return new RowRange(new TaskRef(queryId, -1, -1), null, 0, 0);
  }
}
