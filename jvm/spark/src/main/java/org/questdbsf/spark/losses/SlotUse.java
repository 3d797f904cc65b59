package org.questdbsf.spark.losses;

import javax.annotation.Nullable;

/**
 * A {@linkplain org.questdbsf.spark slot} that a stream writes to, recorded so that the next run
 * can check that it still exists.
 *
 * @param disk identifies the slot's {@code sf_dir} across hosts
 * @param slot the slot's path
 * @param rows the slot's unacknowledged rows as of the last report
 */
public record SlotUse(String host, @Nullable String disk, String slot, long rows) {
  /** Whether both are the same slot, even if another host has the slot's disk by now. */
  public boolean isSameOrMoved(SlotUse other) {
    boolean sameDisk = disk != null && disk.equals(other.disk);
    boolean isMoved = sameDisk && slot.equals(other.slot);
    return isSame(other) || isMoved;
  }

  boolean isSame(SlotUse other) {
    return host.equals(other.host) && slot.equals(other.slot);
  }
}
