package org.questdbsf.sim;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/**
 * The simulated time, and what happens in it. Times are nanoseconds since the start.
 *
 * <p>Code that blocks, such as a table lookup, lets the time pass with {@link #runUntil}, so other
 * events run inside its call. That needs no second thread, and the order stays fixed.
 */
final class Scheduler {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1000 * MILLI;

  private record Task(long at, long order, Runnable work) {}

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::at).thenComparingLong(Task::order));
  private long now;
  private long added;

  long now() {
    return now;
  }

  /** Reads the time as the product does, which never sees the same time twice. */
  long tick() {
    return ++now;
  }

  void after(long nanos, Runnable work) {
    at(now + nanos, work);
  }

  /** Tasks of equal times run in the order in which they were added. */
  void at(long time, Runnable work) {
    tasks.add(new Task(time, added++, work));
  }

  /** Runs all that is due by this time. A task that blocks may take it further. */
  void runUntil(long time) {
    runUntil(time, () -> false);
  }

  /** As {@link #runUntil(long)}, but ends early when the condition holds. */
  void runUntil(long time, BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      if (tasks.isEmpty() || tasks.peek().at > time) {
        now = Math.max(now, time);
        return;
      }
      Task next = tasks.poll();
      now = Math.max(now, next.at);
      next.work.run();
    }
  }
}
