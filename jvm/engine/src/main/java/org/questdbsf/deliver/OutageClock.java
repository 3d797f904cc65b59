package org.questdbsf.deliver;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.questdbsf.runtime.Clock;

/**
 * Tracks the start of an outage across successive senders, so that a retried task continues the
 * outage that failed its previous attempt. Thread-safe.
 */
public final class OutageClock {
  /** After this long without an attempt, the outage is not assumed to have continued. */
  private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The beginning of an outage. */
  record Start(long nanos, Instant at) {}

  private Start running; // null if there is no outage
  private long lastTried;

  /**
   * Records a new sender's first attempt. Returns the start of the outage that earlier senders saw.
   */
  synchronized Start begin(Clock clock) {
    long now = clock.nanoTime();
    if (running == null || now - lastTried > FORGET_NANOS) {
      running = new Start(now, clock.now());
    }
    lastTried = now;
    return running;
  }

  /** Records that somebody else has just waited so long for a server, in vain. */
  public synchronized void waitedInVain(long millis, Clock clock) {
    lastTried = clock.nanoTime();
    running =
        new Start(
            lastTried - TimeUnit.MILLISECONDS.toNanos(millis), clock.now().minusMillis(millis));
  }

  /** Records a connection attempt. */
  synchronized void tried(long now) {
    lastTried = now;
  }

  /** Records a successful connection. */
  synchronized void over() {
    running = null;
  }
}
