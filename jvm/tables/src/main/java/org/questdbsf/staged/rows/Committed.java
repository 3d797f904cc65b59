package org.questdbsf.staged.rows;

import java.util.List;

/**
 * What the successful Spark tasks of a write have sent to its staging table, where the rows wait
 * until they are moved to the user's table. The driver checks the staging table against these
 * totals.
 *
 * @param tasks Spark's ids of the task attempts that were committed, in the order of their
 *     partitions
 * @param dropped how many of the {@code rows} their senders have dropped, as into dead letters
 * @param hadRetries whether a task was retried or a batch of rows was resent, so that duplicates
 *     may be staged or still arrive
 * @param skipped the input that is not among the {@code rows}
 */
public record Committed(
    List<Long> tasks, long rows, long bytes, long dropped, boolean hadRetries, Skipped skipped) {
  /**
   * The input of which the tasks have sent nothing.
   *
   * @param invalid the rows that went to the dead-letter queue
   * @param expired the rows that were older than the table's TTL
   * @param wasBlank whether the tasks got blank messages and no others, as from a failed export
   */
  public record Skipped(long invalid, long expired, boolean wasBlank) {
    public static final Skipped NONE = new Skipped(0, 0, false);
  }

  /** No task has run. */
  public static final Committed NONE = new Committed(List.of(), 0, 0, 0, false);

  /** For tasks that have sent all of their input. */
  public Committed(List<Long> tasks, long rows, long bytes, long dropped, boolean hadRetries) {
    this(tasks, rows, bytes, dropped, hadRetries, Skipped.NONE);
  }

  /** The same totals, if another attempt of a task may have sent rows too. */
  public Committed withRetries() {
    return new Committed(tasks, rows, bytes, dropped, /* hadRetries= */ true, skipped);
  }
}
