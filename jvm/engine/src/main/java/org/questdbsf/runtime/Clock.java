package org.questdbsf.runtime;

import java.time.Instant;

/**
 * The time source of the engine and the sink. It is injected so that tests can control pauses,
 * timeouts and ages. Thread-safe. {@link #nanoTime} and {@link #epochMillis} allocate nothing.
 */
public interface Clock {
  /** The system's. */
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
   * Nanoseconds since some moment, for durations: only the difference of two says something, and
   * only on the same clock. Never goes back; unlike the time of day, which people may set.
   */
  long nanoTime();

  /** The time of day, in milliseconds since 1970 in UTC. */
  long epochMillis();

  /** The time of day, as exact as it is to be had. */
  Instant now();
}
