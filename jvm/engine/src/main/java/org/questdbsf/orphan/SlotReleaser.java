package org.questdbsf.orphan;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.questdbsf.runtime.Clock;

/**
 * Releases the slots of a {@link DrainerPool}, each on its own thread, because the server or the
 * disk may be slow. Thread-safe.
 */
final class SlotReleaser {
  private final Executor workers;
  private final Clock clock;
  private final Set<String> slots = new HashSet<>();

  SlotReleaser(Executor workers, Clock clock) {
    this.workers = workers;
    this.clock = clock;
  }

  synchronized void add(String slot) {
    slots.add(slot);
  }

  synchronized boolean contains(String slot) {
    return slots.contains(slot);
  }

  synchronized boolean isEmpty() {
    return slots.isEmpty();
  }

  synchronized void remove(String slot) {
    slots.remove(slot);
    notifyAll();
  }

  /** Releases a slot, on the calling thread if no other is available. */
  void run(Runnable task) {
    try {
      workers.execute(task);
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      task.run();
    }
  }

  /**
   * Waits until all slots are released. Keeps waiting if interrupted, and restores the interrupt
   * flag.
   *
   * @return false on timeout
   */
  synchronized boolean await(long millis) {
    long deadline = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    boolean interrupted = false;
    long left = millis;
    while (!slots.isEmpty() && left > 0) {
      try {
        wait(left);
      } catch (InterruptedException e) {
        interrupted = true;
      }
      left = TimeUnit.NANOSECONDS.toMillis(deadline - clock.nanoTime());
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return slots.isEmpty();
  }
}
