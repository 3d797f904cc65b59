package org.questdbsf.slot.log;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.runtime.Threads;

/**
 * Runs the slow work that must not block producers and senders: creates hot spares, trims
 * acknowledged segments, writes watermarks, and forces, unmaps and deletes files. One daemon thread
 * ({@code questdb-sf-keeper}) serves all rings of a context. Opening or closing a slot may read
 * gigabytes or hang on the disk, so each gets its own thread ({@code questdb-sf-slots}). These
 * threads are never interrupted, because an interrupt closes the file for all its users.
 */
public final class SegmentKeeper implements AutoCloseable {

  /** The maintenance of one ring. */
  @FunctionalInterface
  interface Task {
    /**
     * Runs the work that is due.
     *
     * @return nanoseconds until more work is due, or {@link Long#MAX_VALUE} if none is scheduled
     */
    long service(long nowNanos);
  }

  /** A registered task. */
  final class Registration {
    private final Task task;
    private final AtomicBoolean woken = new AtomicBoolean();
    private long dueNanos;
    private boolean waiting;
    private boolean removed;

    private Registration(Task task) {
      this.task = task;
    }

    /** Schedules the task to run soon. Cheap; any thread. */
    void wake() {
      if (!woken.getAndSet(true)) {
        LockSupport.unpark(thread);
      }
    }

    /** Unregisters the task. On return it is not running and never runs again. */
    void remove() {
      registrations.remove(this);
      synchronized (this) {
        removed = true;
      }
    }

    private synchronized void serviceIfDue(long now) {
      boolean due = woken.getAndSet(false) || (waiting && dueNanos - now <= 0);
      if (due && !removed) {
        long pause = task.service(now);
        waiting = pause != Long.MAX_VALUE;
        dueNanos = now + Math.max(0, pause);
      }
    }
  }

  private static final long CLOSE_SECONDS = 5;
  private static final PerContext<SegmentKeeper> SHARED = PerContext.with(SegmentKeeper::new);

  private final EngineContext context;
  private final List<Registration> registrations = new CopyOnWriteArrayList<>();
  private final Thread thread;
  private final ExecutorService slotThreads;
  private volatile boolean closed;

  /** Creates a separate keeper for tests and tools. Other code uses {@link #of}. */
  public SegmentKeeper(EngineContext context) {
    this.context = context;
    slotThreads =
        new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE, // one for each slot that is being opened, changed or closed
            1,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            r -> Threads.daemon("questdb-sf-slots", r));
    thread = Threads.daemon("questdb-sf-keeper", this::run);
    thread.start();
  }

  /** Returns the context's shared keeper. */
  public static SegmentKeeper of(EngineContext context) {
    return SHARED.in(context);
  }

  /** The context that supplies the keeper's clock. */
  public EngineContext context() {
    return context;
  }

  /** Registers a task. It first runs when it is woken. */
  Registration add(Task task) {
    if (closed) {
      throw new IllegalStateException("the keeper is closed");
    }
    Registration registration = new Registration(task);
    registrations.add(registration);
    return registration;
  }

  /** The number of registered rings. */
  public int registered() {
    return registrations.size();
  }

  /** Runs potentially slow disk work on another thread. */
  public <T> CompletableFuture<T> submit(Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    slotThreads.execute(() -> {
      try {
        result.complete(work.call());
      } catch (Throwable t) { // the waiting caller receives every failure
        result.completeExceptionally(t);
      }
    });
    return result;
  }

  private void run() {
    Clock clock = context.clock();
    while (!closed) {
      long now = clock.nanoTime();
      for (Registration t : registrations) {
        t.serviceIfDue(now);
      }
      long pause = nanosUntilDue(clock);
      if (pause == Long.MAX_VALUE) {
        LockSupport.park(this);
      } else if (pause > 0) {
        LockSupport.parkNanos(this, pause);
      }
    }
  }

  /** Rereads the flags, because a task that waited for a lock may have consumed their unpark. */
  private long nanosUntilDue(Clock clock) {
    long pause = closed ? 0 : Long.MAX_VALUE;
    for (Registration t : registrations) {
      synchronized (t) {
        if (t.woken.get()) {
          return 0;
        }
        if (t.waiting) {
          pause = Math.min(pause, t.dueNanos - clock.nanoTime());
        }
      }
    }
    return pause;
  }

  /**
   * Stops the threads. Call only after all rings are closed. A slot whose opening was abandoned may
   * still be changing its files, so this waits a few seconds for such work.
   */
  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
    slotThreads.shutdown();
    try {
      slotThreads.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
