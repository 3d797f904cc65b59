package org.questdbsf.spark.monitor.watch;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskKilled;
import org.apache.spark.scheduler.JobFailed;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobEnd;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.apache.spark.scheduler.SparkListenerStageSubmitted;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.scheduler.SparkListenerTaskStart;
import org.apache.spark.scheduler.TaskInfo;
import org.apache.spark.util.CollectionAccumulator;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.internals.Stages;
import org.questdbsf.spark.monitor.watch.Duplicates.Attempt;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.Parcel;
import org.questdbsf.spark.report.SentRows;

/**
 * Follows the Spark job that writes one batch: why it fails, which attempts its tasks make, and
 * when the last one ends. Spark tells a sink none of this. Thread-safe.
 */
public final class JobWatch extends SparkListener {
  /** The job property that holds the id of the watch. */
  private static final String PROPERTY = "questdb-sf.job";

  /** Completes when the job has ended, with the cause in case the write fails. */
  public final CompletableFuture<String> cause = new CompletableFuture<>();

  /** Completes when the job has ended and none of its tasks runs. */
  public final CompletableFuture<Void> tasksEnded = new CompletableFuture<>();

  private final String id = UUID.randomUUID().toString();
  private final SparkContext context;
  private final CollectionAccumulator<Object> sent;
  private final Set<Integer> stages = new HashSet<>();
  private final Set<Long> running = new HashSet<>();
  private final Map<Long, Attempt> attempts = new HashMap<>();
  private int job = -1; // none yet
  private boolean jobFailed;

  private JobWatch(SparkContext context, CollectionAccumulator<Object> sent) {
    this.context = context;
    this.sent = sent;
  }

  /**
   * Watches the next job of this thread.
   *
   * @param sent gets a parcel with the {@link SentRows} of each attempt that has any
   */
  public static JobWatch begin(SparkContext context, CollectionAccumulator<Object> sent) {
    JobWatch watch = new JobWatch(context, sent);
    context.setLocalProperty(PROPERTY, watch.id);
    context.addSparkListener(watch);
    return watch;
  }

  /** Call this on the job's thread when the job has returned. */
  public void jobReturned() {
    context.setLocalProperty(PROPERTY, null);
  }

  /** Do not call this on the listener bus, whose thread cannot do it while Spark stops. */
  public void close() {
    context.removeSparkListener(this);
  }

  /** Returns false after the timeout or an interrupt, which stays set. */
  public static boolean await(CompletableFuture<?> event, long seconds) {
    try {
      event.get(seconds, TimeUnit.SECONDS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
  }

  /** The bound as of now. It is lowest when all tasks have ended. */
  public Duplicates duplicates(Set<Long> committed) {
    List<SentRows> reports = Parcel.open(sent.value(), SentRows.class);
    synchronized (this) {
      return Duplicates.of(committed, reports, attempts.values());
    }
  }

  /** Whether the job has ended, and Spark's events have shown exactly these attempts. */
  public synchronized boolean ranOnly(Set<Long> committed) {
    return tasksEnded.isDone() && attempts.keySet().equals(committed);
  }

  private boolean isOwn(Properties ofJob) {
    return ofJob != null && id.equals(ofJob.get(PROPERTY));
  }

  @Override
  public synchronized void onJobStart(SparkListenerJobStart start) {
    if (isOwn(start.properties())) {
      job = start.jobId();
    }
  }

  @Override
  public synchronized void onStageSubmitted(SparkListenerStageSubmitted stage) {
    if (isOwn(stage.properties()) && !Stages.writesShuffle(stage.stageInfo())) {
      stages.add(stage.stageInfo().stageId());
    }
  }

  @Override
  public synchronized void onTaskStart(SparkListenerTaskStart start) {
    if (stages.contains(start.stageId())) {
      running.add(start.taskInfo().taskId());
      record(start.taskInfo(), /* told= */ null);
    }
  }

  @Override
  public synchronized void onTaskEnd(SparkListenerTaskEnd end) {
    if (stages.contains(end.stageId())) {
      running.remove(end.taskInfo().taskId());
      record(end.taskInfo(), toldBy(end));
      checkTasks();
    }
  }

  /**
   * Returns null if the event does not tell. A task that is killed before it starts has no
   * accumulators, but nor has a speculated one that finishes just too late.
   */
  private List<SentRows> toldBy(SparkListenerTaskEnd end) {
    boolean wasCancelled = end.reason() instanceof TaskKilled && jobFailed;
    return Accumulators.leftIn(sent, end)
        .map(parcels -> Parcel.open(parcels, SentRows.class))
        .orElse(wasCancelled ? List.of() : null);
  }

  private void record(TaskInfo task, List<SentRows> told) {
    attempts.put(task.taskId(), new Attempt(task.taskId(), task.partitionId(), told));
  }

  @Override
  public synchronized void onJobEnd(SparkListenerJobEnd end) {
    if (end.jobId() != job) {
      return;
    }
    if (end.jobResult() instanceof JobFailed failed) {
      jobFailed = true;
      cause.complete(FailureCause.of(failed.exception().toString()));
    } else {
      cause.complete("all tasks committed, but the driver's commit failed");
    }
    checkTasks();
  }

  private void checkTasks() {
    if (cause.isDone() && running.isEmpty()) {
      tasksEnded.complete(null);
    }
  }
}
