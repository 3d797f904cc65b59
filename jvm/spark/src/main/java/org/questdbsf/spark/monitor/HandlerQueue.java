package org.questdbsf.spark.monitor;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.Threads;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.report.SfEvent;
import org.slf4j.Logger;

/**
 * One handler with its queue and daemon thread. A full queue drops its oldest event, since counters
 * only grow and newer events supersede it. Thread-safe.
 */
public final class HandlerQueue implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(HandlerQueue.class);

  /** Receives the outcome of an event, in addition to this queue's own counters. */
  interface OutcomeCounter {
    OutcomeCounter NONE = (delivered, dropped) -> {};

    void add(int delivered, int dropped);
  }

  private record Queued(SfEvent event, OutcomeCounter outcome) {}

  private final Consumer<SfEvent> handler;
  private final boolean errorsOnly;
  private final String application;
  private final int capacity;
  private final Consumer<HandlerQueue> onRemove;
  private final ArrayDeque<Queued> queue = new ArrayDeque<>();
  private boolean removed;
  private long delivered;
  private long failed;
  private long dropped;
  private String lastFailure;

  HandlerQueue(
      Consumer<SfEvent> handler,
      boolean errorsOnly,
      String application,
      int capacity,
      Consumer<HandlerQueue> onRemove) {
    this.onRemove = onRemove;
    this.handler = handler;
    this.errorsOnly = errorsOnly;
    this.application = application;
    this.capacity = capacity;
  }

  void start(long number) {
    Threads.daemon("questdb-sf-handler-" + number, this::run).start();
  }

  /** Whether this belongs to the given Spark application. A JVM may run several in sequence. */
  boolean belongsTo(String other) {
    return application.equals(other);
  }

  boolean wants(SfEvent event) {
    return !errorsOnly || event.kind() == SfEvent.Kind.ERROR;
  }

  /** Puts an event into the queue; never waits. */
  void offer(SfEvent event, OutcomeCounter outcome) {
    Queued lost = null;
    synchronized (this) {
      if (removed) {
        return;
      }
      if (queue.size() >= capacity) {
        lost = queue.removeFirst();
        dropped++;
      }
      queue.addLast(new Queued(event, outcome));
      notifyAll();
    }
    if (lost != null) {
      lost.outcome().add(0, 1);
    }
  }

  private void run() {
    for (Queued next = next(); next != null; next = next()) {
      try {
        handler.accept(next.event());
        count(null);
        next.outcome().add(1, 0);
      } catch (Throwable thrown) {
        // Whatever a handler does, the next event must still be delivered.
        count(thrown);
      }
    }
  }

  private synchronized Queued next() {
    while (queue.isEmpty() && !removed) {
      try {
        wait();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return null;
      }
    }
    return removed ? null : queue.removeFirst();
  }

  private synchronized void count(Throwable thrown) {
    if (thrown == null) {
      delivered++;
      return;
    }
    if (failed++ == 0) {
      WarningLog.warn(
          LOG,
          WarningCode.HANDLER_FAILED,
          "An event handler threw an exception; it will still receive later events.",
          thrown);
    }
    lastFailure = thrown.toString();
  }

  public synchronized long delivered() {
    return delivered;
  }

  public synchronized long failed() {
    return failed;
  }

  public synchronized long dropped() {
    return dropped;
  }

  public synchronized int waiting() {
    return queue.size();
  }

  public synchronized String lastFailure() {
    return lastFailure;
  }

  /** Unregisters the handler and drops queued events. Does not wait for a call in progress. */
  public void remove() {
    onRemove.accept(this);
    synchronized (this) {
      removed = true;
      queue.clear();
      notifyAll();
    }
  }

  @Override
  public void close() {
    remove();
  }
}
