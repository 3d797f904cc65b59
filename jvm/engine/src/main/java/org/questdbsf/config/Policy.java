package org.questdbsf.config;

import org.questdbsf.Stable;

/** How to handle a refused frame. */
@Stable
public enum Policy {
  /** The sender fails. The frame and all later frames stay in the ring. */
  HALT,
  /** The frame is saved to the dead-letter sink, if any, and dropped. Sending continues. */
  DROP,
  /** The frame is resent on a new connection, with pacing, as long as it may still succeed. */
  RETRY,
  /** As {@link #RETRY}, but on another host, because the refusal is specific to this one. */
  RETRY_OTHER
}
