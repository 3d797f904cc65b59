package org.questdbsf.config;

/** The values of {@code initial_connect_retry}. */
public enum InitialConnect {
  /** Fail after one round over all servers. */
  OFF,
  /** Block and retry within the outage budget. */
  ON,
  /** Return at once and connect in the background. */
  ASYNC
}
