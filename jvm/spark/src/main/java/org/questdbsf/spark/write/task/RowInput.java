package org.questdbsf.spark.write.task;

import javax.annotation.Nullable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.spark.json.FieldWatch;

/**
 * Turns the rows that Spark gives a task into table rows for its {@link LaneWriter}. A call that
 * writes or flushes rows first fails if Spark has killed the task.
 *
 * <p>Sealed, because a third implementation would make the call for each row megamorphic.
 */
public interface RowInput {
  /** May keep the row for a later call, which then throws the row's error. */
  void write(InternalRow row) throws InterruptedException;

  /** Writes the rows that were kept, and then this one. */
  void writeAtOnce(InternalRow row) throws InterruptedException;

  /** Writes the rows that were kept. */
  void flush() throws InterruptedException;

  /** How many messages were skipped because they are null or blank. */
  default long tombstones() {
    return 0;
  }

  /** How many of the tombstones were blank. */
  default long blanks() {
    return 0;
  }

  /** How many messages were neither null nor blank. */
  default long messages() {
    return 0;
  }

  /** What the messages have shown; null without {@code json_column}. */
  @Nullable
  default FieldWatch.Seen fieldsSeen() {
    return null;
  }
}
