package org.questdbsf.metadata;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/**
 * Spaces the senders' listings of a server's tables: at most fifty a second after a short burst,
 * and at most a quarter of the time if the server is slow. Times are nanoseconds. Thread-safe.
 */
final class LookupPacer {
  private static final long INTERVAL = MILLISECONDS.toNanos(20);
  private static final int COST_FACTOR = 4;
  private static final long MAX_PAUSE = MILLISECONDS.toNanos(1000);

  /** Unused time that later listings may spend, so that those of a small batch need not wait. */
  private static final long BURST = MILLISECONDS.toNanos(100);

  private volatile long nextAt;
  private volatile long lastNanos;

  LookupPacer(long now) {
    nextAt = now - BURST;
  }

  long untilNext(long now) {
    return nextAt - now;
  }

  long lastNanos() {
    return lastNanos;
  }

  synchronized void record(long began, long ended) {
    lastNanos = ended - began;
    long interval = Math.min(COST_FACTOR * lastNanos, lastNanos + MAX_PAUSE);
    nextAt = began - Math.min(BURST, began - nextAt) + Math.max(INTERVAL, interval);
  }
}
