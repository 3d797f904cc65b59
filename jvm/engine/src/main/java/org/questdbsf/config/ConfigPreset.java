package org.questdbsf.config;

/** Which column of defaults in {@link ConnectKey} applies to keys that were not set. */
public enum ConfigPreset {
  /** The plain {@code Sender} (docs/options.md, "Keys of the plain Sender"). */
  ENGINE,
  /** The Spark sink: waits indefinitely, forces on commit, adopts its own orphans. */
  SINK
}
