package org.questdbsf.spark.write.lane;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.Threads;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * The background threads that maintain an executor's senders (lanes). One timer thread runs
 * periodic work and never blocks. Work that may block on a disk or a server, such as opening or
 * closing a lane, gets a worker thread of its own, so that no lane waits for another.
 *
 * <p>Tasks also hand their work on a lane's files to these workers, because Spark interrupts task
 * threads, and an interrupt closes the file in use.
 */
public final class Housekeeper implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(Housekeeper.class);
  private static final long RETRY_MILLIS = 500;

  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1,
          task -> Threads.daemon("questdb-sf-lanes-clock", task),
          new ThreadPoolExecutor.DiscardPolicy()); // only after close
  private final ThreadPoolExecutor workers =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE, // as many as there are lanes being opened or closed
          10,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          task -> Threads.daemon("questdb-sf-lanes", task));

  public Housekeeper() {
    timer.setRemoveOnCancelPolicy(true); // or the queue would keep the writers of ended tasks
  }

  /** Runs non-blocking work periodically until it is cancelled or {@link #close}. Logs failures. */
  public Future<?> every(long millis, Runnable work) {
    return timer.scheduleWithFixedDelay(
        () -> runLoggingFailure(work), millis, millis, TimeUnit.MILLISECONDS);
  }

  /** Runs non-blocking work once on the timer thread. Logs a failure. */
  public void soon(Runnable work) {
    timer.execute(() -> runLoggingFailure(work));
  }

  /** Runs blocking work as soon as a thread is available. Logs a failure. */
  public void runAsync(Runnable work) {
    runAsync(workers, work);
  }

  /** Retries until a thread starts. The JVM throws OutOfMemoryError if it cannot create one. */
  void runAsync(Executor threads, Runnable work) {
    try {
      threads.execute(() -> runLoggingFailure(work));
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      WarningLog.status(
          LOG,
          "Cannot start a worker thread for the pooled writers; retrying in {} ms",
          RETRY_MILLIS,
          e);
      timer.schedule(() -> runAsync(threads, work), RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** Runs blocking work on a worker thread and returns its future result. */
  public <T> CompletableFuture<T> call(Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    workers.execute(() -> {
      try {
        result.complete(work.call());
      } catch (Throwable e) { // the waiting thread must see every failure
        result.completeExceptionally(new CompletionException(e));
      }
    });
    return result;
  }

  private static void runLoggingFailure(Runnable work) {
    try {
      work.run();
    } catch (RuntimeException | Error e) { // rethrowing would stop the periodic work
      LOG.error("Maintenance of the pooled writers failed.", e);
    }
  }

  /** Lets running work finish and starts no more. */
  @Override
  public void close() {
    timer.shutdown();
    workers.shutdown();
  }
}
