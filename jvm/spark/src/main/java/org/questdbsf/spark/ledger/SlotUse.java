package org.questdbsf.spark.ledger;

/**
 * A slot that a stream writes to.
 *
 * @param disk identifies its {@code sf_dir} across hosts; null if it is not known
 * @param rows its unacknowledged rows as of the last report
 */
public record SlotUse(String host, String disk, String slot, long rows) {
  boolean isSame(SlotUse other) {
    return host.equals(other.host) && slot.equals(other.slot);
  }
}
