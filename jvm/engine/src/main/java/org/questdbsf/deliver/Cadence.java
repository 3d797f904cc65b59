package org.questdbsf.deliver;

import java.util.concurrent.TimeUnit;

/**
 * Predicts the next frame of a stream that sends at a steady interval, so that its tables can be
 * looked up just before it. One lookup at most is wasted when the stream changes its pace. Loop's
 * thread only; times are clock nanoseconds.
 */
final class Cadence {
  /** How far a frame may be from its predicted time. Shorter gaps are within one batch. */
  static final long TOLERANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  private long lastFrame;
  private long lastBatch;
  private long interval;
  private long expected;
  private boolean steady;

  Cadence(long now) {
    lastFrame = now;
    lastBatch = now;
  }

  /** Records that a frame is ready to be sent. */
  void frame(long now) {
    if (now - lastFrame >= TOLERANCE_NANOS) {
      long latest = now - lastBatch;
      steady = Math.abs(latest - interval) < TOLERANCE_NANOS;
      expected = now + Math.min(latest, interval);
      interval = latest;
      lastBatch = now;
    }
    lastFrame = now;
  }

  /** The time left until the next batch may come; {@code Long.MAX_VALUE} if none is expected. */
  long untilNextBatch(long now) {
    return steady ? expected - TOLERANCE_NANOS - now : Long.MAX_VALUE;
  }

  /** Returns the latest time at which the next batch is expected, and expects it no longer. */
  long takeNextBatch() {
    steady = false;
    return expected + TOLERANCE_NANOS;
  }
}
