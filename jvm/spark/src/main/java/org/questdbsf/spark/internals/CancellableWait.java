package org.questdbsf.spark.internals;

import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Reason;
import org.questdbsf.error.SfException;

/**
 * Lets Spark cancel a step of a statement that asks QuestDB on the driver. Otherwise the statement
 * would miss the cancellation, and run when the server answers.
 *
 * <p>A step that takes longer than a second gets an {@link IdleJob}, whose cancellation interrupts
 * the step. So a healthy step has no job. A timer starts the job, because the step may hang in a
 * request. Tasks and streams need none: Spark stops them by itself.
 */
public final class CancellableWait {
  private static final long DELAY_MILLIS = 1000;

  /** A step, which ends soon after an interrupt. */
  public interface Step<T, E extends Exception> {
    /** Runs it. */
    T run() throws E;
  }

  private final Thread thread = Thread.currentThread();

  /** Completes after {@link #DELAY_MILLIS}, or when the step ends. */
  private final CompletableFuture<Void> delay = new CompletableFuture<>();

  private Optional<IdleJob> job = Optional.empty(); // guarded by this
  private boolean hasEnded; // guarded by this
  private volatile boolean hasInterrupted;

  private CancellableWait() {}

  /**
   * Runs a step that changes no table.
   *
   * @throws SfException CONNECT_FAILED after a cancellation, whatever the step's own outcome
   */
  public static <T, E extends Exception> T beforeChange(Step<T, E> step) throws E {
    CancellableWait wait = begin();
    T result;
    try {
      result = step.run();
    } catch (Exception | Error e) {
      wait.endOrFail();
      throw e;
    }
    wait.endOrFail();
    return result;
  }

  /** Runs a step that may change a table. Its own outcome stands, because it tells what it did. */
  public static <T> T ofChange(Supplier<T> step) {
    CancellableWait wait = begin();
    try {
      return step.get();
    } finally {
      wait.end();
    }
  }

  private static CancellableWait begin() {
    CancellableWait wait = new CancellableWait();
    var session = SparkSession.getActiveSession().orElse(SparkSession::getDefaultSession);
    if (TaskContext.get() == null && session.isDefined() && !Streams.isOnThisThread()) {
      SparkContext context = session.get().sparkContext();
      IdleJob.localProperties(context).ifPresent(own -> wait.startLater(context, own));
    }
    return wait;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the hook reports a job that cannot start
  private void startLater(SparkContext context, Properties properties) {
    delay.thenRun(() -> start(context, properties));
    delay.completeOnTimeout(null, DELAY_MILLIS, TimeUnit.MILLISECONDS);
  }

  private synchronized void start(SparkContext context, Properties properties) {
    if (!hasEnded && !context.isStopped()) {
      job = IdleJob.watch(context, properties, "Waiting for QuestDB", this::interrupt);
    }
  }

  private void interrupt() {
    hasInterrupted = true;
    thread.interrupt();
  }

  private void endOrFail() {
    if (end()) {
      throw new SfException(
              ErrorCode.CONNECT_FAILED, "the statement was cancelled while it waited for QuestDB.")
          .with(Reason.CANCELLED);
    }
  }

  /** Returns whether the step was cancelled. */
  private boolean end() {
    Optional<IdleJob> started;
    synchronized (this) {
      hasEnded = true;
      started = job;
    }
    delay.complete(null); // cancels the timer
    started.ifPresent(IdleJob::release);
    if (hasInterrupted) {
      boolean unused = Thread.interrupted(); // the thread may serve another statement
    }
    return started.filter(IdleJob::wasCancelled).isPresent();
  }
}
