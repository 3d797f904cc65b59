package org.questdbsf.orphan;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Threads;
import org.questdbsf.status.DrainerEvent;
import org.questdbsf.status.DrainerEvent.Kind;
import org.questdbsf.status.DrainerListener;
import org.slf4j.Logger;

/**
 * Passes a pool's events to a user's listener, in order and on a thread that ends when idle. So the
 * user's code never holds up the pool. Thread-safe.
 */
final class DrainerEvents implements DrainerPool.DrainListener {
  private static final Logger LOG = EscapingLogger.of(DrainerEvents.class);

  /** How far a slot is sent, and how far the listener has been told that it is. */
  private static final class Position {
    long acked = -1;
    long published = -1;
    long told = -1;
    CountDownLatch handled = new CountDownLatch(0); // for the slot's last event
  }

  private final DrainerListener listener;
  private final Map<String, Position> positions = new HashMap<>();
  private final Executor thread =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          task -> Threads.daemon("questdb-sf-drainer-events", task));
  private volatile CountDownLatch newestHandled = new CountDownLatch(0);

  /** Takes null if nobody listens. */
  DrainerEvents(DrainerListener listener) {
    this.listener = listener;
  }

  @Override
  public synchronized void started(String slot, long ackedFsn, long publishedFsn) {
    position(slot).acked = ackedFsn;
    position(slot).published = publishedFsn;
    tell(Kind.STARTED, slot, null);
  }

  @Override
  public synchronized void polled(String slot, long ackedFsn) {
    position(slot).acked = ackedFsn;
    boolean listenerKeepsUp = position(slot).handled.getCount() == 0;
    if (ackedFsn > position(slot).told && listenerKeepsUp) {
      tell(Kind.PROGRESS, slot, null);
    }
  }

  @Override
  public synchronized void drained(String slot, long publishedFsn) {
    position(slot).acked = publishedFsn;
    tell(Kind.DRAINED, slot, null);
    positions.remove(slot);
  }

  @Override
  public synchronized void failed(String slot, SfException error, boolean givenUp) {
    tell(givenUp ? Kind.FAILED : Kind.RETRYING, slot, error);
    positions.remove(slot);
  }

  /** Returns whether the listener has handled all events so far within this time. */
  boolean awaitHandled(long millis) throws InterruptedException {
    return newestHandled.await(millis, TimeUnit.MILLISECONDS);
  }

  private Position position(String slot) {
    return positions.computeIfAbsent(slot, name -> new Position());
  }

  private void tell(Kind kind, String slot, SfException error) {
    if (listener == null) {
      return;
    }
    Position position = position(slot);
    position.told = position.acked;
    var event = new DrainerEvent(kind, slot, position.acked, position.published, error);
    var handled = new CountDownLatch(1);
    thread.execute(() -> deliver(event, handled));
    position.handled = handled;
    newestHandled = handled;
  }

  private void deliver(DrainerEvent event, CountDownLatch handled) {
    try {
      listener.onEvent(event);
    } catch (Throwable thrown) { // the next event must still be delivered
      LOG.error("The drainer listener threw at {} of slot {}", event.kind(), event.slot(), thrown);
    } finally {
      handled.countDown();
    }
  }
}
