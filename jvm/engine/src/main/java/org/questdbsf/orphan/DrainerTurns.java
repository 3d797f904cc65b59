package org.questdbsf.orphan;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Runs the turns of a {@link DrainerPool} sequentially, each on a thread that may block. If no
 * thread is available, the turn is retried shortly. Thread-safe.
 */
final class DrainerTurns implements AutoCloseable {
  private static final long NO_THREAD_MILLIS = 1000;

  private final Executor workers;
  private final Runnable work;
  private final LongSupplier untilNextMillis;
  private final Consumer<Throwable> complain;
  private final DrainerThreads threads;
  private final ScheduledFuture<?> kept;
  private ScheduledFuture<?> next;
  private boolean closed;

  /**
   * @param threads provides the timer
   * @param workers runs the turns
   * @param work one turn; must not throw
   * @param untilNextMillis supplies the delay after each turn
   * @param complain receives the reason if no thread is available
   */
  DrainerTurns(
      DrainerThreads threads,
      Executor workers,
      Runnable work,
      LongSupplier untilNextMillis,
      Consumer<Throwable> complain) {
    this.threads = threads;
    this.kept = threads.keepTimer();
    this.workers = workers;
    this.work = work;
    this.untilNextMillis = untilNextMillis;
    this.complain = complain;
  }

  /** Schedules a turn after a delay. */
  synchronized void next(long millis) {
    if (!closed) {
      next = threads.schedule(this::begin, millis);
    }
  }

  private void begin() {
    try {
      workers.execute(this::turn);
    } catch (RejectedExecutionException | OutOfMemoryError e) { // no thread available
      complain.accept(e);
      next(NO_THREAD_MILLIS);
    }
  }

  private void turn() {
    work.run();
    next(untilNextMillis.getAsLong());
  }

  /** Stops scheduling turns. */
  @Override
  public synchronized void close() {
    closed = true;
    kept.cancel(false);
    if (next != null) {
      next.cancel(false);
    }
  }
}
