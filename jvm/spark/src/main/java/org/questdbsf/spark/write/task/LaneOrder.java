package org.questdbsf.spark.write.task;

import javax.annotation.Nullable;
import org.questdbsf.order.Stamp;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.TaskRows;

/**
 * Gives each lane of a task its place in the order of the writer's batches. Does nothing if that
 * order does not matter. Not thread-safe.
 */
final class LaneOrder {
  private Stamp stamp; // of the current or next lane; null if the order does not matter

  LaneOrder(@Nullable Stamp first) {
    this.stamp = first;
  }

  void enter(Lane lane) {
    lane.begin(stamp);
  }

  /** Keeps the task's next rows from overtaking those in the slot that the task leaves. */
  void leave(TaskRows rows) throws InterruptedException {
    if (stamp == null) {
      return;
    }
    Stamp ofOldSlot = rows.lane().stamp().orElse(stamp);
    stamp = ofOldSlot.next();
    if (stamp.equals(ofOldSlot)) {
      rows.awaitAcked(); // the batch has no later place
    }
  }
}
