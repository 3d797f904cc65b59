package org.questdbsf.deliver;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Tracks which hosts have a batch cap below the size of the head frame, and since when. A host may
 * be in the middle of a reconfiguration, so the sender fails only if all hosts stay that way for a
 * long time. Loop's thread only; times are nanoseconds.
 */
final class BatchLimitTracker {
  private static final long NEVER = Long.MIN_VALUE;

  private final long[] tooSmallSince;
  private final long windowNanos;

  BatchLimitTracker(int hosts, long windowMillis) {
    this.tooSmallSince = new long[hosts];
    this.windowNanos = TimeUnit.MILLISECONDS.toNanos(windowMillis);
    Arrays.fill(tooSmallSince, NEVER);
  }

  /** Records that the head frame exceeds a host's cap. */
  void tooSmall(int host, long now) {
    if (tooSmallSince[host] == NEVER) {
      tooSmallSince[host] = now;
    }
  }

  /** Clears a host's record because its cap is no longer known to be too small. */
  void forget(int host) {
    tooSmallSince[host] = NEVER;
  }

  /** Resets the tracker because the head frame has changed. */
  void forgetAll() {
    Arrays.fill(tooSmallSince, NEVER);
  }

  /** Whether every host's cap has been too small for the whole window. */
  boolean allTooSmall(long now) {
    for (long since : tooSmallSince) {
      if (since == NEVER || now - since < windowNanos) {
        return false;
      }
    }
    return true;
  }
}
