package org.questdbsf.deliver;

import java.lang.invoke.VarHandle;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.questdbsf.deliver.core.Event;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.ServerReply;

/**
 * The send loop's queue. It holds replies, disconnects and the answers of lookups in the order of
 * their arrival, and carries wake-ups: a frame is published, the socket is writable, the loop is to
 * stop. Any thread may post and wake; only the loop's thread polls and waits.
 */
final class Mailbox {
  /** The connection number of an event that belongs to no connection. */
  static final int NO_CONNECTION = -1;

  /**
   * An event, and the number of its connection, by which those of an abandoned one are recognised.
   *
   * @param bytes the size of a reply, and otherwise 0
   */
  record Mail(Event event, int connection, int bytes) {}

  private final ConcurrentLinkedQueue<Mail> queue = new ConcurrentLinkedQueue<>();
  private volatile Thread waiter;
  private volatile boolean woken;

  /** Returns a listener that queues a connection's events in this mailbox. */
  ConnectionEvents eventsOf(int connection) {
    return new ConnectionEvents() {
      @Override
      public void onReply(ServerReply reply, int bytes) {
        put(new Mail(new Event.Replied(reply), connection, bytes));
      }

      @Override
      public void onClosed(CloseInfo info) {
        put(new Mail(new Event.Closed(info), connection, 0));
      }

      @Override
      public void onWritable() {
        wake();
      }
    };
  }

  void post(Event event) {
    put(new Mail(event, NO_CONNECTION, 0));
  }

  private void put(Mail mail) {
    queue.add(mail);
    wake();
  }

  /** Wakes the loop if it waits. No lock, no allocation; a system call only when it waits. */
  void wake() {
    // Orders the caller's writes before the reads below; pairs with forgetWakeUps and await.
    VarHandle.fullFence();
    if (!woken) {
      woken = true;
    }
    Thread thread = waiter;
    if (thread != null) {
      LockSupport.unpark(thread);
    }
  }

  /** Removes and returns the oldest mail, or null if there is none. */
  Mail poll() {
    return queue.poll();
  }

  /** Call this before looking for work, so that only later wake-ups end the next {@link #sleep}. */
  void forgetWakeUps() {
    woken = false;
    VarHandle.fullFence();
  }

  /** Waits for mail or a wake-up, at most {@code nanos}. May return early. */
  void sleep(long nanos) {
    await(nanos, () -> woken || !queue.isEmpty());
  }

  /**
   * Waits for a condition, at most {@code nanos}. May return early.
   *
   * @param done checked after this thread registers as the waiter, so no wake-up is lost
   */
  void await(long nanos, BooleanSupplier done) {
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
