package org.questdbsf.reject;

/** Default handling of refusals that no key configures. Both presets retry transient refusals. */
public enum PolicyDefaults {
  /**
   * The plain sender. Frames that do not fit their table become dead letters if a dead-letter sink
   * exists. Other permanent or unknown refusals, a refused credential and six WebSocket close codes
   * fail the sender immediately.
   */
  ENGINE,
  /**
   * The Spark sink. Permanent refusals fail the query, and unknown ones are retried. A refused
   * credential is terminal after three rounds. No close code is terminal by itself.
   */
  SINK
}
