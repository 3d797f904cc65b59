package org.questdbsf.status;

import java.util.ArrayDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.questdbsf.config.Policy;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.Threads;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * A bounded queue of errors for the handler. On overflow it drops the oldest, since watermarks only
 * grow and the newest error is the most informative. Without a user handler, each error is logged.
 *
 * <p>Handlers run on threads that all inboxes of a context share and that exist only while there is
 * something to deliver. An inbox uses at most one thread at a time, so a slow handler delays no
 * other sender.
 */
public final class ErrorInbox implements ErrorReceiver {
  private static final Logger LOG = EscapingLogger.of(ErrorInbox.class);
  private static final long CLOSE_MILLIS = 100;
  private static final PerContext<ThreadPoolExecutor> DISPATCHERS =
      PerContext.of(ErrorInbox::dispatchers);

  private record Queued(SenderError error, boolean ofExpiredRows) {}

  private final String sender;
  private final int capacity;
  private final SenderErrorHandler handler;
  private final Consumer<SenderError> delivered;
  private final SenderCounters counters;
  private final EngineContext context;
  private final ArrayDeque<Queued> waiting = new ArrayDeque<>();
  private Thread dispatcher;
  private boolean dispatching;

  /**
   * @param handler the user's handler, or null
   * @param delivered called for each error after the user's handler
   * @param context provides the threads and clock
   */
  public ErrorInbox(
      String sender,
      int capacity,
      SenderErrorHandler handler,
      Consumer<SenderError> delivered,
      SenderCounters counters,
      EngineContext context) {
    this.sender = sender;
    this.capacity = capacity;
    this.handler = handler;
    this.delivered = delivered;
    this.counters = counters;
    this.context = context;
  }

  private static ThreadPoolExecutor dispatchers() {
    AtomicInteger numbers = new AtomicInteger();
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        1,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        task -> Threads.daemon("questdb-sf-errors-" + numbers.incrementAndGet(), task));
  }

  /** Whether errors are logged because there is no user handler. */
  public boolean logs() {
    return handler == null;
  }

  /** Queues an error. Any thread; never blocks. */
  public void offer(SenderError error) {
    enqueue(new Queued(error, false));
  }

  @Override
  public void onError(SenderError error) {
    offer(error);
  }

  @Override
  public void onExpiredRows(SenderError error) {
    enqueue(new Queued(error, true));
  }

  /** This is no error, so a user's handler does not get it. */
  @Override
  public void onPossibleDuplicates(String table, long rows) {
    if (handler instanceof ErrorReceiver receiver) {
      receiver.onPossibleDuplicates(table, rows);
    } else {
      WarningLog.warn(
          LOG,
          WarningCode.POSSIBLE_DUPLICATES,
          "sender '{}': rows were sent again after a lost connection, so table '{}' may have up to"
              + " {} duplicates. If the rows have their own timestamps, use a table whose"
              + " deduplication keys identify each row. See `questdb-sf manual exactly-once`.",
          sender,
          StandIns.shownUnlessStaging(table),
          rows);
    }
  }

  private void enqueue(Queued queued) {
    counters.errorNotificationsOffered.increment();
    synchronized (waiting) {
      if (waiting.size() == capacity) {
        waiting.removeFirst();
        counters.errorNotificationsDropped.increment();
      }
      waiting.addLast(queued);
    }
    startDispatcher();
  }

  /** If no thread is available, errors stay queued until the next offer or {@link #close}. */
  private void startDispatcher() {
    Queued newest;
    synchronized (waiting) {
      newest = waiting.peekLast();
      if (dispatching || newest == null) {
        return;
      }
      dispatching = true;
    }
    try {
      DISPATCHERS.in(context).execute(this::dispatch);
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      synchronized (waiting) {
        dispatching = false;
        waiting.notifyAll();
      }
      LOG.error(
          "sender '{}': no thread for the error handler; {}", sender, newest.error.describe(), e);
    }
  }

  private void dispatch() {
    synchronized (waiting) {
      dispatcher = Thread.currentThread();
    }
    for (Queued queued = next(); queued != null; queued = next()) {
      deliver(queued);
    }
  }

  private Queued next() {
    synchronized (waiting) {
      Queued queued = waiting.pollFirst();
      if (queued == null) {
        dispatching = false;
        dispatcher = null;
        waiting.notifyAll();
      }
      return queued;
    }
  }

  private void deliver(Queued queued) {
    SenderError error = queued.error;
    if (handler == null) {
      log(error);
      counters.errorNotificationsDelivered.increment();
      return;
    }
    try {
      if (queued.ofExpiredRows && handler instanceof ErrorReceiver receiver) {
        receiver.onExpiredRows(error);
      } else {
        handler.onError(error);
      }
    } catch (Throwable thrown) {
      // Whatever a handler does, the next error must still be delivered.
      LOG.error("sender '{}': the error handler threw; error {}", sender, error.describe(), thrown);
    }
    counters.errorNotificationsDelivered.increment();
    delivered.accept(error);
  }

  private void log(SenderError error) {
    if (error.policy() == Policy.HALT) {
      LOG.error("sender '{}': {}", sender, error.describe());
    } else {
      WarningLog.status(LOG, "sender '{}': {}", sender, error.describe());
    }
  }

  /**
   * Waits briefly for the handler to finish, unless called from the handler itself. If interrupted,
   * restores the interrupt flag and returns.
   */
  public void close() {
    startDispatcher();
    long end = context.clock().nanoTime() + TimeUnit.MILLISECONDS.toNanos(CLOSE_MILLIS);
    synchronized (waiting) {
      while (dispatching && dispatcher != Thread.currentThread()) {
        long left = TimeUnit.NANOSECONDS.toMillis(end - context.clock().nanoTime());
        if (left <= 0) {
          WarningLog.warn(
              LOG,
              WarningCode.HANDLER_FAILED,
              "sender '{}': closed while its error handler is still busy",
              sender);
          return;
        }
        try {
          waiting.wait(left);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return;
        }
      }
    }
  }
}
