package org.questdbsf.config;

/** How to handle a refused frame. */
public enum Policy {
  /** The sender stops for good; the frame and what follows it stay where they are. */
  HALT,
  /** The frame is kept as a dead letter, then given up, and the next one is sent. */
  DROP,
  /** The frame is resent on a new connection, with pacing, as long as it may still succeed. */
  RETRY,
  /** As {@link #RETRY}, but at another host: it is the host that refuses. */
  RETRY_OTHER
}
