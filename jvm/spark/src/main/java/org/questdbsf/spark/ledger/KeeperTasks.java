package org.questdbsf.spark.ledger;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.Clock;
import org.slf4j.Logger;

/** Runs the work of one {@link LedgerKeeper}, in order and one task at a time. */
final class KeeperTasks {
  private static final Logger LOG = EscapingLogger.of(KeeperTasks.class);

  /**
   * A task rests so many times as long as it took, so a slow server or disk is asked less often.
   */
  private static final int COST_FACTOR = 20;

  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** With so many tasks waiting, the file system hangs. The ledger then stays as last saved. */
  private static final int MAX_QUEUED = 100_000;

  /** Bounds each wait of a caller that lends its thread in {@link #runHere}. */
  private static final long LOAN_TIMEOUT_MILLIS = 2000;

  /** Work that may block. */
  interface Work {
    void run() throws InterruptedException;
  }

  private final Clock clock;
  private final Consumer<Exception> onFailure;
  private final Runnable afterEach;
  private final Scheduler scheduler;

  /** How many submitted tasks have not begun. */
  private final AtomicInteger queued = new AtomicInteger();

  /** Held while any work runs, on the scheduler's thread or on a lent thread. */
  private final ReentrantLock turn = new ReentrantLock();

  /** Once set, stays set, and no further work begins. */
  private volatile boolean stopped;

  /** Before this time, {@link #runHere} does nothing. */
  private volatile long nextLoanNanos;

  private boolean hasLoggedWarning;

  KeeperTasks(Scheduler scheduler, Clock clock, Consumer<Exception> onFailure, Runnable afterEach) {
    this.clock = clock;
    this.nextLoanNanos = clock.nanoTime();
    this.onFailure = onFailure;
    this.afterEach = afterEach;
    this.scheduler = scheduler;
  }

  /** Queues work. The result says whether the work has run to its end. Any thread. */
  CompletableFuture<Boolean> submit(Work work) {
    if (!stopped && queued.incrementAndGet() > MAX_QUEUED) {
      stopped = true;
      onFailure.accept(new IOException("the storage does not answer"));
    }
    if (stopped) {
      return CompletableFuture.completedFuture(false);
    }
    return CompletableFuture.supplyAsync(
        () -> {
          queued.decrementAndGet();
          return guarded(work);
        },
        task -> scheduler.schedule(task, 0));
  }

  /** As {@link #submit}, without a result. */
  void run(Work work) {
    submit(work);
  }

  /** Queues the last work. Any thread. */
  CompletableFuture<?> stop(Work last) {
    return submit(
        () -> {
          try {
            last.run();
          } finally {
            stopped = true;
          }
        });
  }

  /** Runs work on the calling thread, after the queued tasks, unless an attempt has just failed. */
  void runHere(BooleanSupplier work) throws InterruptedException {
    long began = clock.nanoTime();
    if (began - nextLoanNanos < 0) {
      return;
    }
    boolean succeeded = false;
    try {
      boolean queueHasRun = submit(() -> {}).get(LOAN_TIMEOUT_MILLIS, MILLISECONDS);
      if (queueHasRun && turn.tryLock(LOAN_TIMEOUT_MILLIS, MILLISECONDS)) {
        try {
          succeeded = !stopped && work.getAsBoolean();
          afterEach.run();
        } finally {
          turn.unlock();
        }
      }
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("The ledger's thread is busy.", e);
    }
    if (succeeded) {
      nextLoanNanos = began;
    } else {
      long tookNanos = clock.nanoTime() - began;
      nextLoanNanos = began + COST_FACTOR * tookNanos;
    }
  }

  private boolean guarded(Work work) {
    turn.lock();
    try {
      if (stopped) {
        return false;
      }
      try {
        work.run();
      } finally {
        afterEach.run();
      }
      return true;
    } catch (InterruptedException | RuntimeException e) {
      LOG.debug("Keeping the ledger has failed.", e);
      onFailure.accept(e);
      return false;
    } finally {
      turn.unlock();
    }
  }

  void logOnce(String warning) {
    if (!hasLoggedWarning) {
      hasLoggedWarning = true;
      LOG.warn("{}", warning);
    }
  }

  DebouncedTask debounced(Work work) {
    return new DebouncedTask(work);
  }

  /** Work that is asked for often, and done once for all who have asked. Use within a task. */
  final class DebouncedTask {
    private final Work work;
    private long dueNanos; // valid only while `due` is set
    @Nullable private Future<?> due; // the only scheduled run, or null
    @Nullable private Long endedAt; // when the last run ended, in nanoseconds; null before any run
    private long tookNanos; // how long the last run took
    private boolean retired; // once set, `due` stays null

    private DebouncedTask(Work work) {
      this.work = work;
    }

    /** Schedules a run after this time at the latest. */
    void within(long millis) {
      if (!retired && !isDueWithin(millis)) {
        cancel();
        due = scheduler.schedule(() -> guarded(this::now), millis);
        dueNanos = clock.nanoTime() + MILLISECONDS.toNanos(millis);
      }
    }

    /** Schedules a run this long after the last run, or later if the work is costly. */
    void soon(long restMillis) {
      long rest = 0;
      if (restMillis != 0) {
        long restForCost = Math.min(COST_FACTOR * tookNanos, MAX_PAUSE_NANOS);
        rest = Math.max(MILLISECONDS.toNanos(restMillis), restForCost);
      }
      long left = endedAt == null ? 0 : rest - (clock.nanoTime() - endedAt);
      within(Math.max(0, NANOSECONDS.toMillis(left)));
    }

    boolean isDueWithin(long millis) {
      return due != null && NANOSECONDS.toMillis(dueNanos - clock.nanoTime()) <= millis;
    }

    void now() throws InterruptedException {
      cancel();
      long began = clock.nanoTime();
      try {
        work.run();
      } finally {
        endedAt = clock.nanoTime();
        tookNanos = endedAt - began;
      }
    }

    /** From now on, the work runs only by {@link #now}. */
    void retire() {
      retired = true;
      cancel();
    }

    private void cancel() {
      if (due != null) {
        due.cancel(false);
        due = null;
      }
    }
  }
}
