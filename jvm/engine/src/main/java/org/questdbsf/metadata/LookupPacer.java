package org.questdbsf.metadata;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/**
 * Spaces the senders' listings of a server's tables: at most fifty a second after a short burst,
 * and at most a quarter of the time if the server is slow. The distance does not count, because it
 * costs the server nothing. Times are nanoseconds. Thread-safe.
 */
final class LookupPacer {
  private static final long INTERVAL = MILLISECONDS.toNanos(20);
  private static final int COST_FACTOR = 4;
  private static final long MAX_DISTANCE = MILLISECONDS.toNanos(500);
  private static final long MAX_PAUSE = MILLISECONDS.toNanos(1000);

  /** Unused time that later listings may spend, so that those of a small batch need not wait. */
  private static final long BURST = MILLISECONDS.toNanos(100);

  private volatile long nextAt;
  private volatile long lastNanos;
  private volatile long fastest = MAX_DISTANCE;

  LookupPacer(long now) {
    nextAt = now - BURST;
  }

  long untilNext(long now) {
    return nextAt - now;
  }

  long lastNanos() {
    return lastNanos;
  }

  long serverNanos() {
    return lastNanos - Math.min(fastest, lastNanos);
  }

  synchronized void record(long began, long ended, boolean paced) {
    lastNanos = ended - began;
    // The estimate of the distance rises again by halves, because the route may change.
    fastest = Math.min(Math.min(lastNanos, MAX_DISTANCE), (fastest + lastNanos) / 2);
    if (paced) {
      long interval = Math.min(COST_FACTOR * serverNanos(), lastNanos + MAX_PAUSE);
      nextAt = began - Math.min(BURST, began - nextAt) + Math.max(INTERVAL, interval);
    }
  }
}
