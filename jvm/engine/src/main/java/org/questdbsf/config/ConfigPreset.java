package org.questdbsf.config;

/** Selects the {@link ConnectKey} defaults that apply to unset keys. */
public enum ConfigPreset {
  /** The plain {@code Sender} (docs/options.md, "Keys of the plain Sender"). */
  ENGINE,
  /** The Spark sink: waits indefinitely, forces on commit, adopts its own orphans. */
  SINK
}
