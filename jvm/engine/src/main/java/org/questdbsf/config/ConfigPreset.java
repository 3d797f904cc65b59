package org.questdbsf.config;

/** Selects the defaults of unset keys and policies. Both presets retry transient refusals. */
public enum ConfigPreset {
  /**
   * The plain {@code Sender} (docs/options.md, "Keys of the plain Sender"). Frames that do not fit
   * their table become dead letters if a dead-letter sink exists. Other permanent or unknown
   * refusals, a refused credential and six WebSocket close codes fail the sender immediately.
   */
  ENGINE,
  /**
   * The Spark sink: waits indefinitely, forces on commit, adopts its own orphans. Permanent
   * refusals fail the query, and unknown ones are retried. A refused credential is terminal after
   * three rounds. No close code is terminal by itself.
   */
  SINK
}
