package org.questdbsf.spark.write.lane;

import org.questdbsf.error.SfException;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * Where the {@linkplain org.questdbsf.spark lanes} of one pool keep their rows until a server has
 * acknowledged them. The default is the {@link MemoryLog}. Thread-safe.
 */
public interface LaneLog {
  /** Whether the lanes' rows outlive their lanes. Opening a lane may then block on the disk. */
  boolean isOnDisk();

  /**
   * Gives a lane its log, and starts its sender.
   *
   * @throws SfException BACKPRESSURE_TIMEOUT or DISK_FULL if a later attempt may find room
   */
  Lane open(LaneDraft draft) throws InterruptedException;

  /**
   * Call this before a task borrows a lane.
   *
   * @throws SfException if the task must not write
   */
  void taskBegins(LaneSettings task) throws InterruptedException;

  /**
   * Takes the earlier batches that other executors have not delivered, which rows must wait for.
   */
  void follow(OrderView undelivered);

  /** Call this when a failed lane has closed. May block on the disk. */
  void laneFailed();

  /** The rows in this log that no lane holds. */
  Backlog backlog();

  /** Call this once, when the pool has closed. */
  void release();
}
