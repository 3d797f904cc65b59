package org.questdbsf.spark.internals;

import java.io.Serializable;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import javax.annotation.Nullable;
import org.apache.spark.JobArtifactSet;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.python.PairwiseRDD;
import org.apache.spark.scheduler.ActiveJob;
import org.apache.spark.scheduler.DAGScheduler;
import org.apache.spark.scheduler.JobListener;
import org.apache.spark.scheduler.JobSubmitted;
import org.apache.spark.scheduler.JobSucceeded$;
import org.apache.spark.scheduler.SparkListenerJobEnd;
import org.apache.spark.storage.StorageLevel;
import org.apache.spark.util.CallSite;
import org.questdbsf.runtime.Clock;
import scala.Function2;
import scala.Option;
import scala.collection.Iterator;

/**
 * A job without tasks, which lets Spark cancel a thread's wait on the driver.
 *
 * <p>Spark cancels only active jobs, and tells nobody of a request that matches none. So this job
 * stays active during the wait, with the thread's group and tags. It has no partition, and so needs
 * no core and no executor. Spark ends a job only after its last task, so this class ends it, and
 * reports its success.
 *
 * <p>{@code cancelAllJobs} finds jobs by their running stages, but Spark would skip a stage without
 * partitions. So the submission stops once Spark has registered the job, and this class counts the
 * stage as running. Listeners never hear of that stage, because the console's progress bar divides
 * by its number of tasks. Both steps happen in one {@link SchedulerAction}, so that no cancellation
 * comes between them.
 */
public final class IdleJob {
  private static final Pattern CANCELLED = Pattern.compile("\\bJob \\d+ cancelled");
  private static final String WAIT_IS_OVER = "because the wait for QuestDB is over";

  /** A scheduler that is stopping may never answer. */
  private static final long END_TIMEOUT_SECONDS = 10;

  private final SparkContext context;
  private final DAGScheduler scheduler;
  private final Method removeJob;
  private final int id;
  private final Runnable onCancel;
  private final CompletableFuture<Exception> outcome = new CompletableFuture<>();
  private boolean waiting = true; // guarded by this
  private boolean interrupted; // guarded by this

  private IdleJob(SparkContext context, Runnable onCancel) throws NoSuchMethodException {
    this.onCancel = onCancel;
    this.context = context;
    scheduler = context.dagScheduler();
    // Looked up first, so that no job starts which could not succeed.
    removeJob =
        Scala.privateMethod(
            DAGScheduler.class, "cleanupStateForJobAndIndependentStages", ActiveJob.class);
    id = scheduler.nextJobId().getAndIncrement();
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
    return localProperties(context).flatMap(own -> watch(context, own, description, onCancel));
  }

  /** A copy of this thread's local properties, which include its job group and tags. */
  static Optional<Properties> localProperties(SparkContext context) {
    return Hook.WAIT.attempt(() -> (Properties) context.getLocalProperties().clone());
  }

  /** Starts the job for another thread, and takes over its {@link #localProperties}. */
  static Optional<IdleJob> watch(
      SparkContext context, Properties properties, String description, Runnable onCancel) {
    return Hook.WAIT.attempt(() -> {
      properties.setProperty("spark.job.description", description);
      // The job computes no part of a query, and is not the job of a write.
      properties.remove("spark.sql.execution.id");
      properties.keySet().removeIf(key -> key.toString().startsWith("questdb-sf."));
      IdleJob job = new IdleJob(context, onCancel);
      var submission =
          new JobSubmitted(
              job.id,
              new NoRows(context, job),
              new NoTask(),
              new int[0],
              new CallSite(description, context.getCallSite().longForm()),
              job.new Listener(),
              JobArtifactSet.getActiveOrDefault(context),
              properties);
      job.onScheduler(() -> job.submit(submission));
      return job;
    });
  }

  /**
   * Ends the job as succeeded, unless it was cancelled. Waits for the scheduler's thread, because a
   * {@code spark.stop()} that came first would fail the job.
   */
  public void release() {
    synchronized (this) {
      waiting = false;
    }
    if (outcome.isDone() || context.isStopped()) {
      outcome.complete(null);
    } else {
      onScheduler(this::succeed);
      outcome.completeOnTimeout(null, END_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }
  }

  /** After {@link #release}: whether a cancellation has come before the job's end. */
  boolean wasCancelled() {
    return isCancellation(outcome.join());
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
    throwIfCancellation(outcome.join());
  }

  /** If the step fails in this Spark, the job is cancelled, and the statement goes on. */
  private void onScheduler(Hook.Use<Boolean> step) {
    SchedulerAction.post(
        scheduler,
        WAIT_IS_OVER,
        () -> {
          if (Hook.WAIT.attempt(step).isPresent()) {
            return OptionalInt.empty();
          }
          outcome.complete(null);
          return OptionalInt.of(id);
        });
  }

  /** Returns false if Spark has rejected the job, as for a group that stays cancelled. */
  private boolean submit(JobSubmitted submission) throws ReflectiveOperationException {
    activeJob(); // fails before the submission, if this Spark hides its jobs
    ((NoRows) submission.finalRDD()).register(submission);
    ActiveJob job = activeJob();
    if (job == null) {
      return false;
    }
    Scala.call(Scala.call(scheduler, "runningStages"), "add", job.finalStage());
    return true;
  }

  /** Returns false if a cancellation has come first. */
  private boolean succeed() throws ReflectiveOperationException {
    ActiveJob job = activeJob();
    if (job != null) {
      removeJob.invoke(scheduler, job);
      // At the log level INFO, the submission stops only after Spark has told its coordinator.
      context.env().outputCommitCoordinator().stageEnd(job.finalStage().id());
      long now = Clock.SYSTEM.now().toEpochMilli();
      context.listenerBus().post(new SparkListenerJobEnd(id, now, JobSucceeded$.MODULE$));
    }
    outcome.complete(null);
    return job != null;
  }

  @Nullable
  private ActiveJob activeJob() throws ReflectiveOperationException {
    var job = (Option<?>) Scala.call(Scala.call(scheduler, "jobIdToActiveJob"), "get", id);
    return job.isDefined() ? (ActiveJob) job.get() : null;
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

  /**
   * Stops the submission of its job when Spark looks for cached partitions to skip. The superclass
   * only wraps an empty RDD; unlike most, its constructor names no type of Scala.
   */
  private static final class NoRows extends PairwiseRDD {
    private static final long serialVersionUID = 1L;

    private final transient IdleJob job;
    private transient boolean isSubmitting;

    NoRows(SparkContext context, IdleJob job) {
      super(new JavaSparkContext(context).<byte[]>emptyRDD().rdd());
      this.job = job;
    }

    /** Makes Spark register and announce the job, and leaves its stage pending. */
    void register(JobSubmitted submission) {
      isSubmitting = true;
      try {
        job.scheduler.eventProcessLoop().onReceive(submission);
      } catch (Registered expected) {
        // Only the stage was left to submit.
      } finally {
        isSubmitting = false;
      }
    }

    @Override
    public StorageLevel getStorageLevel() {
      if (isSubmitting && Hook.WAIT.attempt(job::activeJob).isPresent()) {
        throw new Registered();
      }
      return super.getStorageLevel();
    }
  }

  private static final class Registered extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private static final class NoTask
      implements Function2<TaskContext, Iterator<?>, String>, Serializable {
    private static final long serialVersionUID = 1L;

    @Override
    public String apply(TaskContext task, Iterator<?> rows) {
      return "";
    }
  }

  /** Called on the scheduler's thread. */
  private final class Listener implements JobListener {
    @Override
    public void taskSucceeded(int index, Object result) {
      // The job has no task.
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
