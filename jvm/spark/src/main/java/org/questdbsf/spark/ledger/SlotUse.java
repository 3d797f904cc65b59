package org.questdbsf.spark.ledger;

import javax.annotation.Nullable;

/**
 * A slot that a stream writes to.
 *
 * @param disk identifies its {@code sf_dir} across hosts
 * @param rows its unacknowledged rows as of the last report
 */
public record SlotUse(String host, @Nullable String disk, String slot, long rows) {
  /** Whether this is that slot, whose disk another host may have by now. */
  public boolean isSameOrMoved(SlotUse other) {
    boolean sameDisk = disk != null && disk.equals(other.disk);
    return isSame(other) || sameDisk && slot.equals(other.slot);
  }

  boolean isSame(SlotUse other) {
    return host.equals(other.host) && slot.equals(other.slot);
  }
}
