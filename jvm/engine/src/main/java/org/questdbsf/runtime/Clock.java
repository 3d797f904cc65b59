package org.questdbsf.runtime;

import java.time.Instant;

/**
 * The time source of the engine and the sink. It is injected so that tests can control pauses,
 * timeouts and ages. Thread-safe. {@link #nanoTime} and {@link #epochMillis} allocate nothing.
 */
public interface Clock {
  /** The system clock. */
  Clock SYSTEM =
      new Clock() {
        @Override
        public long nanoTime() {
          return System.nanoTime();
        }

        @Override
        public long epochMillis() {
          return System.currentTimeMillis();
        }

        @Override
        public Instant now() {
          return Instant.now();
        }
      };

  /**
   * Monotonic time in nanoseconds, for durations. Only the difference between two readings of the
   * same clock is meaningful. Unlike wall-clock time, it never goes backwards.
   */
  long nanoTime();

  /** Wall-clock time in milliseconds since 1970 UTC. */
  long epochMillis();

  /** Wall-clock time at the best available precision. */
  Instant now();

  /** Lets real time pass. A loop that polls uses {@link Wait}. */
  default void sleep(long millis) throws InterruptedException {
    Thread.sleep(millis);
  }
}
