package org.questdbsf.staged.ending;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.Threads;

/**
 * Delays an interrupt that arrives while a write is changing its table. Stopping a stream between
 * the drop of a partition and the insert would otherwise leave the partition empty.
 *
 * <p>Every request to a server is interruptible, so the work runs on a thread of its own. Until the
 * work calls {@link #begin}, an interrupt of the caller is passed on at once. After that, it is
 * passed on only when a grace period has ended. Either way the caller returns with its interrupt
 * status set.
 */
public final class InterruptHold {
  private final long graceMillis;

  private boolean isHolding; // guarded by this
  private boolean wasInterrupted; // guarded by this

  public InterruptHold(long graceMillis) {
    this.graceMillis = graceMillis;
  }

  /** Runs the work, and returns when it has ended. */
  public <T> T run(Supplier<T> work) {
    LogContext context = LogContext.current();
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable task =
        () -> {
          try (var scope = context.open()) {
            result.complete(work.get());
          } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
          }
        };
    Thread worker = Threads.daemon("questdb-sf-commit", task);
    worker.start();
    try {
      worker.join();
    } catch (InterruptedException e) {
      if (holdsBack(worker)) { // join() ignores further interrupts
        result.copy().completeOnTimeout(null, graceMillis, TimeUnit.MILLISECONDS).join();
        worker.interrupt();
      }
      Thread.currentThread().interrupt();
    }
    return result.join();
  }

  /** Notes an interrupt, and passes it on unless a change has begun. */
  private synchronized boolean holdsBack(Thread worker) {
    wasInterrupted = true;
    if (!isHolding) {
      worker.interrupt();
    }
    return isHolding;
  }

  /** Call this just before a change. Throws if the write should stop instead. */
  public synchronized void begin() throws InterruptedException {
    if (wasInterrupted) {
      Thread.interrupted();
      throw new InterruptedException();
    }
    isHolding = true;
  }

  /** Call this if the change is known to have had no effect, and the write goes on. */
  public synchronized void end() throws InterruptedException {
    isHolding = false;
    if (wasInterrupted) {
      throw new InterruptedException();
    }
  }

  public synchronized boolean hasBegun() {
    return isHolding;
  }
}
