package org.questdbsf.spark.write;

import java.io.Serializable;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.spark.encode.RowRun;
import org.questdbsf.spark.lane.TaskRows;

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
