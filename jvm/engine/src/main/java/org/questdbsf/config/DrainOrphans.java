package org.questdbsf.config;

/** The values of {@code drain_orphans}, which selects the slots to adopt. */
public enum DrainOrphans {
  /** Adopts no slots. */
  OFF,
  /** Slots named after this sender_id, either exactly or followed by a hyphen. */
  OWN,
  /** All slots in sf_dir. */
  ALL
}
