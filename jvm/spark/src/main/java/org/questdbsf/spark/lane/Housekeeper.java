package org.questdbsf.spark.lane;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sink's background threads in an executor JVM. One runs periodic work and never blocks.
 * Opening a slot (which task threads must not do) and closing a lane may block on a disk or a
 * server. Each gets its own thread, so no lane waits for another.
 */
final class Housekeeper {
  private static final Logger LOG = LoggerFactory.getLogger(Housekeeper.class);
  private static final long RETRY_MILLIS = 500;

  private Housekeeper() {}

  /** Runs non-blocking work periodically for the life of the JVM. Logs failures. */
  static void every(long millis, Runnable work) {
    ExecutorJvm.here()
        .timer
        .scheduleWithFixedDelay(() -> guarded(work), millis, millis, TimeUnit.MILLISECONDS);
  }

  /** Runs non-blocking work once on the timer thread. Logs a failure. */
  static void soon(Runnable work) {
    ExecutorJvm.here().timer.execute(() -> guarded(work));
  }

  /** Runs blocking work as soon as a thread is available. Logs a failure. */
  static void runAsync(Runnable work) {
    runAsync(ExecutorJvm.here().workers, work);
  }

  static void runAsync(Executor workers, Runnable work) {
    try {
      workers.execute(() -> guarded(work));
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      LOG.warn("Cannot start a lane worker thread; retrying in {} ms", RETRY_MILLIS, e);
      ExecutorJvm.here()
          .timer
          .schedule(() -> runAsync(workers, work), RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** Runs blocking work after a delay. Logs a failure. */
  static void runLater(long millis, Runnable work) {
    ExecutorJvm.here().timer.schedule(() -> runAsync(work), millis, TimeUnit.MILLISECONDS);
  }

  /** Runs blocking work on a worker thread and returns its future result. */
  static <T> CompletableFuture<T> call(Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    ExecutorJvm.here()
        .workers
        .execute(
            () -> {
              try {
                result.complete(work.call());
              } catch (Throwable e) { // the waiting thread must see every failure
                result.completeExceptionally(new CompletionException(e));
              }
            });
    return result;
  }

  private static void guarded(Runnable work) {
    try {
      work.run();
    } catch (RuntimeException | Error e) { // rethrowing would stop the periodic work
      LOG.error("Lane housekeeping failed; it will be retried.", e);
    }
  }
}
