package org.questdbsf.slot.log;

/** When frames of a disk ring are forced to stable storage (option {@code sf_durability}). */
public enum Durability {
  /** Never: frames survive a process crash, but not a host crash. */
  MEMORY,
  /** By the keeper, every {@code sf_sync_interval_millis}. */
  PERIODIC,
  /** Whenever the producer calls {@link SegmentRing#force()}. */
  FLUSH
}
