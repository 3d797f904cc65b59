package org.questdbsf.deliver;

import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Keeps a sender from hammering its servers, even if each upgrade succeeds and the connection then
 * dies. By default, allows at most 20 attempts in any second. After 10 s without an
 * acknowledgement, allows at most one round over the hosts per second. Send loop's thread only;
 * times are nanoseconds.
 */
public final class ReconnectPacer {
  public static final int MAX_PER_SECOND = 20;

  private static final long SECOND = SECONDS.toNanos(1);
  private static final long SLOW_DOWN_AFTER = SECONDS.toNanos(10);

  private final int limit;
  private final long[] attempts;
  private int made;
  private boolean noProgress;
  private long noProgressSince;
  private long lastRound;

  public ReconnectPacer(int maxPerSecond) {
    this.limit = maxPerSecond;
    this.attempts = new long[maxPerSecond];
  }

  /** Nanoseconds to wait before the next attempt; 0 when it may start now. */
  long waitNanos(boolean firstOfRound, long now) {
    long wait = 0;
    if (made >= limit) {
      wait = attempts[made % limit] + SECOND - now;
    }
    if (firstOfRound && noProgress && now - noProgressSince >= SLOW_DOWN_AFTER) {
      wait = Math.max(wait, lastRound + SECOND - now);
    }
    return Math.max(0, wait);
  }

  /** Records the start of an attempt. */
  void attempt(boolean firstOfRound, long now) {
    attempts[made % limit] = now;
    // Wrap to avoid overflow, but keep made >= limit once the array is full.
    made = made + 1 == 2 * limit ? limit : made + 1;
    if (firstOfRound) {
      lastRound = now;
    }
    if (!noProgress) {
      noProgress = true;
      noProgressSince = now;
    }
  }

  /** Records that frames were acknowledged. */
  void progressed() {
    noProgress = false;
  }
}
