package org.questdbsf.spark.internals;

import java.io.Serializable;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.spark.JobArtifactSet;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.scheduler.ActiveJob;
import org.apache.spark.scheduler.DAGScheduler;
import org.apache.spark.scheduler.JobListener;
import org.apache.spark.scheduler.JobSubmitted;
import scala.Function2;
import scala.collection.Iterator;

/**
 * A job that holds no core, and lets Spark cancel a thread's wait on the driver.
 *
 * <p>Spark cancels only active jobs, and tells nobody of a request that matches none. So this job
 * runs two empty tasks, and resets the scheduler's count of finished tasks after each. The job and
 * its stage then stay active, with the thread's group and tags. A cancellation is their only end,
 * also when the wait is over.
 *
 * <p>A job for no partition would stay active too, but has no running stage, and {@code
 * cancelAllJobs} finds jobs by their running stages.
 */
public final class IdleJob {
  private static final Pattern CANCELLED = Pattern.compile("\\bJob \\d+ cancelled");
  private static final String WAIT_IS_OVER = "because the wait for QuestDB is over";

  /** A scheduler that is stopping may never answer. */
  private static final long END_TIMEOUT_SECONDS = 10;

  private final SparkContext context;
  private final int id;
  private final Runnable onCancel;
  private final CompletableFuture<Exception> outcome = new CompletableFuture<>();
  private boolean waiting = true; // guarded by this
  private boolean interrupted; // guarded by this

  private IdleJob(SparkContext context, int id, Runnable onCancel) {
    this.onCancel = onCancel;
    this.context = context;
    this.id = id;
  }

  /**
   * Starts a job whose cancellation interrupts this thread, until {@link #end}.
   *
   * @return empty if this Spark cannot run such a job
   */
  public static Optional<IdleJob> start(SparkContext context, String description) {
    return watch(context, description, Thread.currentThread()::interrupt);
  }

  /**
   * Starts a job whose cancellation runs an action on the scheduler's thread, until {@link
   * #release}.
   *
   * @return empty if this Spark cannot run such a job
   */
  public static Optional<IdleJob> watch(
      SparkContext context, String description, Runnable onCancel) {
    return Hook.WAIT.attempt(
        () -> {
          var unread = context.range(0, 2, 1, 2);
          Properties properties = (Properties) context.getLocalProperties().clone();
          properties.setProperty("spark.job.description", description);
          // Spark's UI would list the statement as failed, because this job ends by cancellation.
          properties.remove("spark.sql.execution.id");
          // Nor is it the job of a write.
          properties.keySet().removeIf(key -> key.toString().startsWith("questdb-sf."));
          DAGScheduler scheduler = context.dagScheduler();
          IdleJob job = new IdleJob(context, scheduler.nextJobId().getAndIncrement(), onCancel);
          scheduler
              .eventProcessLoop()
              .post(
                  new JobSubmitted(
                      job.id,
                      unread,
                      new EmptyTask(),
                      new int[] {0, 1},
                      context.getCallSite(),
                      job.new Listener(),
                      JobArtifactSet.getActiveOrDefault(context),
                      properties));
          return job;
        });
  }

  /** Ends the job without waiting. */
  public void release() {
    synchronized (this) {
      waiting = false;
    }
    if (!outcome.isDone() && !context.isStopped()) {
      context.cancelJob(id, WAIT_IS_OVER);
    }
  }

  /** Ends the job, and throws Spark's error if somebody else has cancelled the job first. */
  public void end() {
    release();
    synchronized (this) {
      if (interrupted) {
        Thread.interrupted();
      }
    }
    // The scheduler takes requests in order, so the outcome shows any earlier cancellation.
    throwIfCancellation(
        outcome.completeOnTimeout(null, END_TIMEOUT_SECONDS, TimeUnit.SECONDS).join());
  }

  /** Throws a job's error if it reports a cancellation. As in Spark, the error is undeclared. */
  @SuppressWarnings("unchecked")
  public static <E extends Exception> void throwIfCancellation(Exception error) throws E {
    if (isCancellation(error)) {
      throw (E) error;
    }
  }

  /** Spark 3.5 has no error class for a cancellation. */
  private static boolean isCancellation(Exception error) {
    String text = String.valueOf(error);
    return CANCELLED.matcher(text).find() && !text.contains(WAIT_IS_OVER);
  }

  private static final class EmptyTask
      implements Function2<TaskContext, Iterator<?>, String>, Serializable {
    private static final long serialVersionUID = 1L;

    @Override
    public String apply(TaskContext task, Iterator<?> rows) {
      return "";
    }
  }

  /** Called on the scheduler's thread, which owns the state of jobs. */
  private final class Listener implements JobListener {
    @Override
    public void taskSucceeded(int index, Object result) {
      if (Hook.WAIT.attempt(this::keepActive).isEmpty()) {
        outcome.complete(null); // the job ends by itself
      }
    }

    private ActiveJob keepActive() throws ReflectiveOperationException {
      Object jobs = Scala.call(context.dagScheduler(), "jobIdToActiveJob");
      ActiveJob job = (ActiveJob) Scala.call(jobs, "apply", id);
      job.numFinished_$eq(0);
      return job;
    }

    @Override
    public void jobFailed(Exception error) {
      outcome.complete(error);
      synchronized (IdleJob.this) {
        if (waiting && isCancellation(error)) {
          interrupted = true;
          onCancel.run();
        }
      }
    }
  }
}
