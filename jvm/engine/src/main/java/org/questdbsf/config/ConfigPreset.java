package org.questdbsf.config;

import java.util.Set;

/** Selects the defaults of unset keys, and the {@link Behavior}s that are on. */
public enum ConfigPreset {
  /** The plain {@code Sender} (docs/options.md, "Keys of the plain Sender"). */
  ENGINE(
      Behavior.APPEND_DEADLINE,
      Behavior.DROP_BAD_ROWS,
      Behavior.LARGE_ROWS_AWAIT_CAP,
      Behavior.HALT_ON_FIRST_AUTH_FAILURE,
      Behavior.HALT_ON_WRONG_PORT,
      Behavior.HALT_ON_PROTOCOL_CLOSE,
      Behavior.POISON_ON_UNCLEAR_REFUSALS,
      Behavior.GIVE_UP_ON_ORPHANS,
      Behavior.ADOPT_WITHOUT_TARGET,
      Behavior.RESERVE_OWN_SLOT),
  /** The Spark sink: waits indefinitely, forces on commit, and drops nothing unless asked to. */
  SINK;

  private final Set<Behavior> behaviors;

  ConfigPreset(Behavior... behaviors) {
    this.behaviors = Set.of(behaviors);
  }

  public boolean has(Behavior behavior) {
    return behaviors.contains(behavior);
  }
}
