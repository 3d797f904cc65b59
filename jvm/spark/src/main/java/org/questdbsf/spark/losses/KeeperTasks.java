package org.questdbsf.spark.losses;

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
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.IgnoredWarnings;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.WarningLog;
import org.slf4j.Logger;

/**
 * The task queue of one {@link StreamChecks}, which saves a stream's {@linkplain
 * org.questdbsf.spark ledger} and checks it against QuestDB. Tasks run in order and one at a time,
 * so the checks' state needs no other lock.
 *
 * <p>Tasks normally run on a background thread. Some storage gives credentials only to the stream's
 * own thread, so that thread can also run work itself, through {@link #runHere}.
 */
final class KeeperTasks {
  private static final Logger LOG = EscapingLogger.of(KeeperTasks.class);

  /** The pause after a task is this multiple of its duration, to spare a slow server or disk. */
  private static final int COST_FACTOR = 20;

  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A longer queue is taken to mean that the file system hangs, and all work stops for good. */
  private static final int MAX_QUEUED = 100_000;

  /** How long {@link #runHere} waits for the queue to empty, and again for the lock. */
  private static final long RUN_HERE_TIMEOUT_MILLIS = 2000;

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

  /** Held while any work runs, on the scheduler's thread or on a caller's. */
  private final ReentrantLock workLock = new ReentrantLock();

  /** Once set, stays set, and no further work begins. */
  private volatile boolean stopped;

  /** Before this time, {@link #runHere} does nothing. */
  private volatile long nextRunHereNanos;

  private final IgnoredWarnings ignored = LogContext.current().ignored(); // of the stream
  private boolean hasLoggedWarning;

  KeeperTasks(Scheduler scheduler, Clock clock, Consumer<Exception> onFailure, Runnable afterEach) {
    this.clock = clock;
    this.nextRunHereNanos = clock.nanoTime();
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
          return runLocked(work);
        },
        task -> scheduler.schedule(task, 0));
  }

  /** As {@link #submit}, without a result. */
  void run(Work work) {
    submit(work);
  }

  /** Queues the last work. Any thread. */
  CompletableFuture<?> stop(Work last) {
    return submit(() -> {
      try {
        last.run();
      } finally {
        stopped = true;
      }
    });
  }

  /**
   * Runs work on the calling thread, after the queued tasks. After a failure or a timeout, calls do
   * nothing for a while, so that broken storage takes only a small share of the stream's time.
   *
   * @param work returns whether it has succeeded
   */
  void runHere(BooleanSupplier work) throws InterruptedException {
    long began = clock.nanoTime();
    if (began - nextRunHereNanos < 0) {
      return;
    }
    if (tryRunHere(work)) {
      nextRunHereNanos = began;
    } else {
      long tookNanos = clock.nanoTime() - began;
      nextRunHereNanos = began + COST_FACTOR * tookNanos;
    }
  }

  /** Returns whether the work has run and succeeded. */
  private boolean tryRunHere(BooleanSupplier work) throws InterruptedException {
    if (!awaitQueuedTasks() || !workLock.tryLock(RUN_HERE_TIMEOUT_MILLIS, MILLISECONDS)) {
      return false;
    }
    try {
      boolean succeeded = !stopped && work.getAsBoolean();
      afterEach.run();
      return succeeded;
    } finally {
      workLock.unlock();
    }
  }

  private boolean awaitQueuedTasks() throws InterruptedException {
    try {
      // An empty task completes once all tasks before it have run.
      return submit(() -> {}).get(RUN_HERE_TIMEOUT_MILLIS, MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("The ledger's thread is busy.", e);
      return false;
    }
  }

  /** Runs work under the lock. Returns false if the queue has stopped or the work has thrown. */
  private boolean runLocked(Work work) {
    workLock.lock();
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
      LOG.debug("Updating the ledger for data-loss detection failed.", e);
      onFailure.accept(e);
      return false;
    } finally {
      workLock.unlock();
    }
  }

  /** Logs the first warning that it is given, and ignores all later ones. */
  void logOnce(String warning) {
    if (!hasLoggedWarning && !ignored.hides(WarningCode.LOSS_DETECTION_OFF)) {
      hasLoggedWarning = true;
      WarningLog.warn(LOG, WarningCode.LOSS_DETECTION_OFF, "{}", warning);
    }
  }

  DebouncedTask debounced(Work work) {
    return new DebouncedTask(work);
  }

  /**
   * Work for which many requests result in one run, at the earliest requested time. Not
   * thread-safe: call its methods only from a task of this queue.
   */
  final class DebouncedTask {
    private final Work work;
    @Nullable private Future<?> nextRun; // null if none is scheduled
    private long dueNanos; // when nextRun is due
    @Nullable private Long lastEndNanos; // null before the first run
    private long lastDurationNanos;
    private boolean schedulingStopped;

    private DebouncedTask(Work work) {
      this.work = work;
    }

    /** Schedules a run after this time at the latest. */
    void runWithin(long millis) {
      if (!schedulingStopped && !isDueWithin(millis)) {
        cancel();
        nextRun = scheduler.schedule(() -> runLocked(this::runNow), millis);
        dueNanos = clock.nanoTime() + MILLISECONDS.toNanos(millis);
      }
    }

    /**
     * Schedules a run {@code pauseMillis} after the end of the last run, or later if that run was
     * slow. A pause of 0 means at once, however slow the last run was.
     */
    void runAfterPause(long pauseMillis) {
      long pauseNanos = 0;
      if (pauseMillis != 0) {
        long pauseForCost = Math.min(COST_FACTOR * lastDurationNanos, MAX_PAUSE_NANOS);
        pauseNanos = Math.max(MILLISECONDS.toNanos(pauseMillis), pauseForCost);
      }
      long leftNanos = lastEndNanos == null ? 0 : pauseNanos - (clock.nanoTime() - lastEndNanos);
      runWithin(Math.max(0, NANOSECONDS.toMillis(leftNanos)));
    }

    boolean isDueWithin(long millis) {
      return nextRun != null && NANOSECONDS.toMillis(dueNanos - clock.nanoTime()) <= millis;
    }

    void runNow() throws InterruptedException {
      cancel();
      long began = clock.nanoTime();
      try {
        work.run();
      } finally {
        lastEndNanos = clock.nanoTime();
        lastDurationNanos = lastEndNanos - began;
      }
    }

    /** From now on, the work runs only by {@link #runNow}. */
    void stopScheduling() {
      schedulingStopped = true;
      cancel();
    }

    private void cancel() {
      if (nextRun != null) {
        nextRun.cancel(false);
        nextRun = null;
      }
    }
  }
}
