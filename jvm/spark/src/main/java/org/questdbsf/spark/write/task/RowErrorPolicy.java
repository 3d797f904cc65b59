package org.questdbsf.spark.write.task;

import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.spark.json.MessageLetters;
import org.questdbsf.spark.write.encode.RowFault;

/**
 * What a task does with a row that cannot be written, by {@code on_row_error}. A good row never
 * gets here. The defaults suit a policy that keeps no rows.
 */
public interface RowErrorPolicy {
  /** Takes the current input row, of which nothing was written. */
  default void reject(InternalRow row, RowFault fault) {
    reject(row, null, fault);
  }

  /**
   * Takes the current input row.
   *
   * @param part the bad rows of a JSON message; null if the whole input row is bad
   */
  void reject(InternalRow row, @Nullable MessageLetters.Part part, RowFault fault);

  /** Whether {@link #reject} always throws. */
  boolean failsTask();

  /** Says that the next rows are those of another task. */
  default void beginSource(int partition) {}

  /** Tells the driver of the first rejected row, once there is one, and only once. */
  default void announceFirst() {}

  default void commit() {}

  default void abort() {}

  /** How many table rows the task has gone on without. */
  default long dropped() {
    return 0;
  }

  /** How many of the dropped rows were too old for their table's TTL. */
  default long expired() {
    return 0;
  }
}
