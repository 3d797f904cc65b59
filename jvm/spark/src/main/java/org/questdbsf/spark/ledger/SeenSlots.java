package org.questdbsf.spark.ledger;

import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;

/** The slots that an executor has seen in a directory that it could read. */
public record SeenSlots(String sfDir, Snapshot by) {
  /** Whether a slot belongs in that directory. */
  boolean covers(SlotUse slot) {

    boolean sameDisk = slot.disk() != null && slot.disk().equals(by.disk());
    boolean isInDirectory = slot.slot().startsWith(sfDir + "/");
    return isInDirectory && (sameDisk || slot.host().equals(by.executor().host()));
  }

  /**
   * Whether a slot of an earlier run should be there, and is not. A drained slot stays as an empty
   * directory. A directory that is newer than this run does not count: a lane of this run has made
   * it.
   */
  public boolean misses(SlotUse slot, long runBeganMillis) {
    return covers(slot)
        && by.slots(SlotStatus.State.LISTED).stream()
            .noneMatch(
                seen -> seen.slot().equals(slot.slot()) && seen.createdMillis() < runBeganMillis);
  }
}
