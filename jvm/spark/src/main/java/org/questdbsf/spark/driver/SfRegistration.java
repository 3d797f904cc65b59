package org.questdbsf.spark.driver;

import org.questdbsf.Stable;
import org.questdbsf.spark.monitor.HandlerQueue;

/**
 * One handler with its queue and daemon thread. A full queue drops its oldest event, since counters
 * only grow and newer events supersede it. Thread-safe.
 */
@Stable
public final class SfRegistration implements AutoCloseable {
  private final HandlerQueue queue;

  SfRegistration(HandlerQueue queue) {
    this.queue = queue;
  }

  /** The number of events handled successfully. */
  public long delivered() {
    return queue.delivered();
  }

  /** The number of events for which the handler threw or was unreachable. */
  public long failed() {
    return queue.failed();
  }

  /** The number of events dropped because the queue was full. */
  public long dropped() {
    return queue.dropped();
  }

  /** The number of queued events. */
  public int waiting() {
    return queue.waiting();
  }

  /** The handler's last exception as text, or null. */
  public String lastFailure() {
    return queue.lastFailure();
  }

  /** Unregisters the handler and drops queued events. Does not wait for a call in progress. */
  public void remove() {
    queue.remove();
  }

  @Override
  public void close() {
    remove();
  }
}
