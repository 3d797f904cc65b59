package org.questdbsf.spark.report;

import java.util.ArrayDeque;
import java.util.List;

/**
 * Holds events, such as errors and warnings, until the executor's next report takes them to the
 * driver. If there are too many, the oldest are dropped. Thread-safe.
 */
public final class EventQueue<T> {
  private static final int CAPACITY = 256;

  private final ArrayDeque<T> events = new ArrayDeque<>();
  private long dropped;

  public synchronized void add(T event) {
    events.addLast(event);
    dropOldest();
  }

  /** Removes all events, oldest first. */
  public synchronized List<T> take() {
    List<T> taken = List.copyOf(events);
    events.clear();
    return taken;
  }

  /** Takes back the events of a report that did not reach the driver. */
  public synchronized void putBack(List<T> taken) {
    for (int i = taken.size() - 1; i >= 0; i--) {
      events.addFirst(taken.get(i));
    }
    dropOldest();
  }

  /** Returns the number of events dropped since the last call. */
  public synchronized long takeDropped() {
    long count = dropped;
    dropped = 0;
    return count;
  }

  private void dropOldest() {
    while (events.size() > CAPACITY) {
      events.removeFirst();
      dropped++;
    }
  }
}
