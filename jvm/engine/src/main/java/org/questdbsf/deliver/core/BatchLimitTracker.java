package org.questdbsf.deliver.core;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Tracks which hosts have a batch cap below the size of the head frame, and since when. A host may
 * be in the middle of a reconfiguration, so the sender fails only if all hosts stay that way for a
 * long time. Times are nanoseconds.
 */
final class BatchLimitTracker {
  private final Map<Integer, Long> tooSmallSince = new HashMap<>();
  private final int hosts;
  private final long windowNanos;

  BatchLimitTracker(int hosts, long windowMillis) {
    this.hosts = hosts;
    this.windowNanos = TimeUnit.MILLISECONDS.toNanos(windowMillis);
  }

  /** Records that the head frame exceeds a host's cap. */
  void tooSmall(int host, long now) {
    tooSmallSince.putIfAbsent(host, now);
  }

  /** Clears a host's record because its cap is no longer known to be too small. */
  void forget(int host) {
    tooSmallSince.remove(host);
  }

  /** Resets the tracker because the head frame has changed. */
  void forgetAll() {
    tooSmallSince.clear();
  }

  /** Whether every host's cap has been too small for the whole window. */
  boolean allTooSmall(long now) {
    return tooSmallSince.size() == hosts
        && tooSmallSince.values().stream().allMatch(since -> now - since >= windowNanos);
  }
}
