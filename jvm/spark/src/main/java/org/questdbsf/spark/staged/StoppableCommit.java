package org.questdbsf.spark.staged;

import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.Threads;
import org.questdbsf.runtime.Wait;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.staged.StagedWrite;
import org.slf4j.Logger;

/**
 * Runs the commit of a staged write, or a DELETE, and then its cleanup. It passes each kind of stop
 * to {@link StagedWrite#stop}: an interrupt, the end of the statement's stream or application, and
 * the exit of the JVM, which waits for a change that has begun.
 *
 * <p>The work has a thread of its own, so that the statement can return before it has ended, as
 * {@code spark.sql.streaming.stopTimeout} demands. An instance serves one call of {@link #run}.
 */
final class StoppableCommit {
  private static final Logger LOG = EscapingLogger.of(StoppableCommit.class);
  private static final long POLL_MILLIS = 50;

  /** How long an exit waits for the cleanup, beyond any grace period. */
  private static final long CLEANUP_MILLIS = 2000;

  /** The longest that a stopped statement waits. A cleanup may wait out an outage. */
  private static final long PATIENCE_MILLIS = StagedWrite.GRACE_MILLIS + 10_000;

  /** The steps that may change the table. */
  interface Change {
    void run() throws InterruptedException;
  }

  /** What Spark shows of the statement. */
  interface Statement {
    boolean isApplicationStopped();

    /** Whether {@code stop()} was called on the stream whose micro-batch runs the statement. */
    boolean isStreamStopping();

    /** How long that {@code stop()} waits; 0 for no limit. */
    long stopTimeoutMillis();
  }

  private final StagedWrite write;
  private final Clock clock;

  /** Completes with the error of the change, or with null. */
  private final CompletableFuture<Throwable> outcome = new CompletableFuture<>();

  private final CountDownLatch cleanedUp = new CountDownLatch(1);
  private volatile boolean isLate;
  private volatile boolean isAwaitedByExit;

  StoppableCommit(StagedWrite write, Clock clock) {
    this.write = write;
    this.clock = clock;
  }

  /** Throws the change's error. An interrupt stays set, unless it is thrown. */
  void run(Statement statement, Change change, Runnable cleanup) throws InterruptedException {
    boolean wasInterrupted = Thread.interrupted();
    if (wasInterrupted || isStopping(statement)) {
      write.stop();
    }
    start(change, cleanup);
    Wait patience = null; // begins with the stop
    while (cleanedUp.getCount() > 0 && (patience == null || !patience.isOver())) {
      try {
        if (cleanedUp.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
          break;
        }
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
      if (wasInterrupted || isStopping(statement)) {
        write.stop();
        patience = patience == null ? Wait.every(clock, 0) : patience;
        patience.atMost(patienceMillis(statement));
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
    report(statement);
  }

  private static boolean isStopping(Statement statement) {
    return statement.isApplicationStopped() || statement.isStreamStopping();
  }

  /** Half of the timeout is left for the rest of the user's function, and for Spark. */
  private static long patienceMillis(Statement statement) {
    long timeout = statement.isStreamStopping() ? statement.stopTimeoutMillis() : 0;
    return timeout > 0 ? Math.min((timeout + 1) / 2, PATIENCE_MILLIS) : PATIENCE_MILLIS;
  }

  private void start(Change change, Runnable cleanup) {
    Thread atExit = Threads.detached("questdb-sf-commit-at-exit", this::stopAndAwait);
    unlessExiting(() -> Runtime.getRuntime().addShutdownHook(atExit));
    LogContext context = LogContext.current();
    Runnable work =
        () -> {
          try (var scope = context.open()) {
            Throwable error = errorOf(change);
            if (isAwaitedByExit) { // the statement may not live to report it
              log(error);
            }
            outcome.complete(error);
            cleanup.run();
          } finally {
            unlessExiting(() -> Runtime.getRuntime().removeShutdownHook(atExit));
            cleanedUp.countDown();
          }
        };
    Threads.daemon("questdb-sf-statement", work).start();
  }

  /**
   * A write may run in the user's own shutdown hook. Without a hook of its own, it still delays the
   * end of the application, which Spark's hook awaits.
   */
  private static void unlessExiting(Runnable changeOfHooks) {
    try {
      changeOfHooks.run();
    } catch (IllegalStateException e) {
      LOG.debug("The JVM is exiting.", e);
    }
  }

  private static Throwable errorOf(Change change) {
    try {
      change.run();
      return null;
    } catch (InterruptedException | RuntimeException | Error e) {
      return e;
    }
  }

  private void report(Statement statement) throws InterruptedException {
    if (!outcome.isDone()) {
      isLate = true;
      String text =
          "The write to table '%s' was stopped, and is ending in the background. The driver log will show its outcome."
              .formatted(write.table());
      WarningLog.warn(LOG, WarningCode.WRITE_STOPPED, "{}", text);
      whenEnded(this::log);
      throw asStop(text);
    }
    Throwable error = outcome.join();
    if (error instanceof InterruptedException interrupt) {
      if (Thread.interrupted()) {
        throw interrupt;
      }
      // Whoever catches an InterruptedException interrupts the thread, which nobody has asked for.
      throw statement.isStreamStopping() ? asStop("staged write interrupted") : write.cancelled();
    } else if (error instanceof RuntimeException failure) {
      throw failure;
    } else if (error != null) {
      throw (Error) error;
    }
  }

  /** Spark does not count this error as a failure of a stream that is stopping. */
  private static UncheckedIOException asStop(String text) {
    return new UncheckedIOException(new InterruptedIOException(text));
  }

  private void log(Throwable error) {
    if (error == null) {
      WarningLog.warn(
          LOG,
          WarningCode.WRITE_STOPPED,
          "The stopped write to table '{}' has completed.",
          write.table());
    } else {
      Throwable shown = error instanceof InterruptedException ? write.cancelled() : error;
      WarningLog.warn(
          LOG,
          WarningCode.WRITE_STOPPED,
          "The stopped write to table '{}' has failed. {}",
          write.table(),
          shown.getMessage());
    }
  }

  /** Whether {@link #run} has thrown before the change had ended. */
  boolean isLate() {
    return isLate;
  }

  /** Passes on the error of the change, or null after a success, on any thread. */
  void whenEnded(Consumer<Throwable> listener) {
    outcome
        .thenAccept(listener)
        .exceptionally(fault -> {
          LOG.error("The outcome of a stopped write could not be reported.", fault);
          return null;
        });
  }

  /** Stops the write before the process ends, and waits for a change that has begun. */
  void stopAndAwait() {
    isAwaitedByExit = !isLate;
    try {
      if (!cleanedUp.await(write.stop() + CLEANUP_MILLIS, TimeUnit.MILLISECONDS)) {
        WarningLog.warn(
            LOG,
            WarningCode.OVERWRITE_UNFINISHED,
            "The stopped write to table '{}' has not ended in time. The next overwrite or DELETE"
                + " on the table recovers it.",
            write.table());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
