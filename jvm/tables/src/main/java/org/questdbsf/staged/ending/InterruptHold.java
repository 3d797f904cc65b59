package org.questdbsf.staged.ending;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.Threads;

/**
 * Delays a stop that arrives while a write is changing its table. Stopping between the drop of a
 * partition and the insert would otherwise leave the partition empty. A stop is an interrupt of the
 * caller, or a call of {@link #stop}.
 *
 * <p>Every request to a server is interruptible, so the work runs on a thread of its own. Until the
 * work calls {@link #begin}, a stop interrupts that thread at once. After that, it does so only
 * when a grace period has ended, and the next {@code begin} throws. An interrupted caller returns
 * with its interrupt status set.
 */
public final class InterruptHold {
  private final long graceMillis;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private Thread worker; // guarded by this; null until the work runs
  private boolean isHolding; // guarded by this
  private boolean isStopped; // guarded by this

  public InterruptHold(long graceMillis) {
    this.graceMillis = graceMillis;
  }

  /** Runs the work, and returns when it has ended. Call this once. */
  public <T> T run(Supplier<T> work) {
    LogContext context = LogContext.current();
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable task =
        () -> {
          try (var scope = context.open()) {
            result.complete(work.get());
          } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
          } finally {
            ended.complete(null);
          }
        };
    try {
      start(task).join();
    } catch (InterruptedException e) {
      stop();
      ended.join(); // ignores further interrupts
      Thread.currentThread().interrupt();
    }
    return result.join();
  }

  private synchronized Thread start(Runnable task) {
    worker = Threads.daemon("questdb-sf-commit", task);
    worker.start();
    if (isStopped) {
      worker.interrupt();
    }
    return worker;
  }

  /**
   * Stops the work, also if it has yet to run. Works on any thread, and does not wait. The grace
   * period counts from the first call.
   *
   * @return the longest that a change may go on, in milliseconds; 0 if none has begun
   */
  public synchronized long stop() {
    if (!isStopped && worker != null) {
      Thread running = worker;
      if (isHolding) {
        ended
            .copy()
            .orTimeout(graceMillis, TimeUnit.MILLISECONDS)
            .exceptionally(timeout -> {
              running.interrupt();
              return null;
            });
      } else {
        running.interrupt();
      }
    }
    isStopped = true;
    return isHolding ? graceMillis : 0;
  }

  public synchronized boolean isStopped() {
    return isStopped;
  }

  /** Call this just before each change or batch. Throws if the write should stop instead. */
  public synchronized void begin() throws InterruptedException {
    if (isStopped) {
      Thread.interrupted();
      throw new InterruptedException();
    }
    isHolding = true;
  }

  /** Call this if the change is known to have had no effect, and the write goes on. */
  public synchronized void end() throws InterruptedException {
    isHolding = false;
    if (isStopped) {
      throw new InterruptedException();
    }
  }

  public synchronized boolean hasBegun() {
    return isHolding;
  }
}
