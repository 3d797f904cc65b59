package org.questdbsf.spark.write.task;

import java.io.Serializable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.spark.write.encode.RowRun;
import org.questdbsf.spark.write.lane.TaskRows;

/** Sees the rows that one task has encoded. Called for each row, on the task's thread. */
public interface TaskObserver {
  /** Follows {@link TaskRows#append}. */
  void add(TaskRows rows, InternalRow row);

  /** Follows {@link TaskRows#appendRun}, which has taken so many rows. */
  void addRun(TaskRows rows, RowRun run, int count);

  /** The task has returned its lane, and may borrow another. */
  void leaveLane();

  /** What the task's commit message takes to the driver's observer. */
  Serializable findings();
}
