package org.questdbsf.orphan;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.questdbsf.net.Backoff;
import org.questdbsf.runtime.Clock;

/** Schedules retries, with back-off, for slots that could not be drained. Thread-safe. */
final class DrainerRetries {
  private static final long MAX_DELAY_MILLIS = 600_000;

  private record Retry(long notBefore, long failures) {}

  private final long firstMillis;
  private final Clock clock;
  private final Map<String, Retry> retries = new HashMap<>();

  /**
   * @param firstMillis the pause after a first failure
   */
  DrainerRetries(long firstMillis, Clock clock) {
    this.firstMillis = firstMillis;
    this.clock = clock;
  }

  /** Whether the slot may be tried now. */
  synchronized boolean isDue(String slot) {
    Retry retry = retries.get(slot);
    return retry == null || clock.nanoTime() - retry.notBefore >= 0;
  }

  /**
   * Records a failure.
   *
   * @return milliseconds until the slot may be retried
   */
  synchronized long failed(String slot) {
    Retry before = retries.get(slot);
    long earlier = before == null ? 0 : before.failures;
    long delay = Backoff.doubled(firstMillis, MAX_DELAY_MILLIS, earlier);
    long notBefore = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delay);
    retries.put(slot, new Retry(notBefore, earlier + 1));
    return delay;
  }

  /** Clears the back-off of a drained slot. */
  synchronized void forget(String slot) {
    retries.remove(slot);
  }

  synchronized void forgetAll() {
    retries.clear();
  }
}
