package org.questdbsf.spark.losses;

import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;

/**
 * An executor's listing of the {@linkplain org.questdbsf.spark slots} in one directory, which shows
 * whether the slots of a stream's earlier run still exist.
 *
 * @param sfDir the directory that was listed
 * @param by the executor's report, with its host, its disk's id and the slots that it found
 */
public record SeenSlots(String sfDir, Snapshot by) {
  /** Whether a slot's path is in the listed directory, on the same disk or host. */
  boolean covers(SlotUse slot) {
    boolean sameDisk = slot.disk() != null && slot.disk().equals(by.disk());
    boolean isInDirectory = slot.slot().startsWith(sfDir + "/");
    return isInDirectory && (sameDisk || slot.host().equals(by.executor().host()));
  }

  /**
   * Whether a slot of an earlier run should be in this listing, and is not. A slot's directory
   * stays after its rows are sent, so its absence means that it was deleted. A directory that was
   * created since this run began is a new slot of the same name, and does not count.
   */
  public boolean misses(SlotUse slot, long runBeganMillis) {
    return covers(slot)
        && by.slots(SlotStatus.State.LISTED).stream()
            .noneMatch(
                seen -> seen.slot().equals(slot.slot()) && seen.createdMillis() < runBeganMillis);
  }
}
