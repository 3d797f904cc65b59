package org.questdbsf.deliver;

import java.lang.invoke.VarHandle;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.ServerReply;

/**
 * The send loop's event queue. Holds replies and disconnects in arrival order, and carries wake-ups
 * (frame published, socket writable, stop). Any thread may put and wake; only the loop's thread
 * polls and waits.
 */
final class Mailbox {
  /** An event on a connection. */
  sealed interface Event {
    /** The connection number, used to recognise events from an abandoned connection. */
    int connection();
  }

  record Reply(int connection, ServerReply reply, int bytes) implements Event {}

  record Closed(int connection, CloseInfo info) implements Event {}

  private final ConcurrentLinkedQueue<Event> events = new ConcurrentLinkedQueue<>();
  private volatile Thread waiter;

  /** Returns a listener that queues a connection's events in this mailbox. */
  ConnectionEvents eventsOf(int connection) {
    return new ConnectionEvents() {
      @Override
      public void onReply(ServerReply reply, int bytes) {
        put(new Reply(connection, reply, bytes));
      }

      @Override
      public void onClosed(CloseInfo info) {
        put(new Closed(connection, info));
      }

      @Override
      public void onWritable() {
        wake();
      }
    };
  }

  private void put(Event event) {
    events.add(event);
    wake();
  }

  /** Wakes the loop if it waits. No lock, no allocation; a system call only when it waits. */
  void wake() {
    // Orders the caller's writes before the read of the waiter; pairs with await.
    VarHandle.fullFence();
    Thread thread = waiter;
    if (thread != null) {
      LockSupport.unpark(thread);
    }
  }

  /** Removes and returns the oldest event, or null if there is none. */
  Event poll() {
    return events.poll();
  }

  /**
   * Waits until there is an event or something to do, at most {@code nanos}. May return early.
   *
   * @param somethingToDo checked after this thread registers as the waiter, so no wake-up is lost
   */
  void await(long nanos, BooleanSupplier somethingToDo) {
    awaitWake(nanos, () -> !events.isEmpty() || somethingToDo.getAsBoolean());
  }

  /** As {@link #await}, but queued events do not end the wait. */
  void awaitWake(long nanos, BooleanSupplier done) {
    waiter = Thread.currentThread();
    VarHandle.fullFence();
    if (!done.getAsBoolean()) {
      LockSupport.parkNanos(this, nanos);
      // A stray interrupt must not turn waiting into spinning.
      Thread.interrupted();
    }
    waiter = null;
  }
}
