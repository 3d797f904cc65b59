package org.questdbsf.spark.monitor;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Threads;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.monitor.state.Visibility;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.slf4j.Logger;

/**
 * Has each executor look at a stream's {@code sf_dir}, without waiting for input. The executor then
 * sends what it may send, and reports the rest.
 *
 * <p>In local mode a look is one call. On a cluster it is a job of one short task for each
 * executor, which is repeated until each executor has had a task. Without the plugin, nothing else
 * reports while the stream is idle, so the job is also repeated while rows wait. Thread-safe.
 */
final class SlotLookout {
  private static final Logger LOG = EscapingLogger.of(SlotLookout.class);
  private static final long STEP_MILLIS = 100;
  private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final QueryRegistry registry;
  private final SparkContext context;
  private final QueryState query;
  private final Thread thread;
  private final AtomicBoolean started = new AtomicBoolean();
  private final AtomicBoolean requested = new AtomicBoolean();
  private final AtomicBoolean tasksReported = new AtomicBoolean();
  private final AtomicBoolean warned = new AtomicBoolean();
  private volatile boolean looksAtClose;
  private volatile boolean closed;

  /** Call this on the stream's thread. Spark cancels the jobs of the run's group at its end. */
  SlotLookout(
      QueryRegistry registry, SparkContext context, QueryState query, @Nullable UUID runId) {
    this.registry = registry;
    this.context = context;
    this.query = query;
    String pool = context.getLocalProperty("spark.scheduler.pool");
    this.thread =
        Threads.detached("questdb-sf-lookout", () -> run(Objects.toString(runId, null), pool));
  }

  /** Looks at a write's {@code sf_dir} unless that is done. In local mode, blocks briefly. */
  void lookFor(WriteSpec write) {
    if (registry.loop.ask(state -> state.snapshot(query)).visibility().surveyed()) {
      return;
    } else if (context.isLocal()) {
      look(registry, write, this::warn);
    } else if (started.compareAndSet(false, true)) {
      thread.start();
    }
    lookSoon();
  }

  /** Looks at once on a cluster: an executor has come, or somebody waits for the answer. */
  void lookSoon() {
    requested.set(true);
  }

  void tasksReported() {
    tasksReported.set(true);
  }

  /** Asks for a last look, because the stream's tasks may have kept the cores from earlier ones. */
  void lookAtClose() {
    looksAtClose = true;
  }

  void close() {
    closed = true;
  }

  private void run(@Nullable String jobGroup, @Nullable String pool) {
    context.setLocalProperty("spark.jobGroup.id", jobGroup);
    context.setLocalProperty("spark.scheduler.pool", pool);
    boolean hasPlugin = context.getConf().get("spark.plugins", "").contains(".SfPlugin");
    Clock clock = registry.clock();
    Set<String> asked = new HashSet<>();
    long pause = 0;
    long lastTurn = clock.nanoTime();
    boolean unfinished = true;
    try {
      for (; !closed && !context.isStopped(); clock.sleep(STEP_MILLIS)) {
        if (tasksReported.getAndSet(false) && !unfinished && !hasPlugin) {
          lastTurn = clock.nanoTime(); // tasks have just brought what a job would
          pause = 2 * MIN_PAUSE_NANOS;
        }
        boolean urgent = requested.getAndSet(false);
        if (urgent || clock.nanoTime() - lastTurn >= pause) {
          Set<String> executors = context.isLocal() ? Set.of() : Sessions.executors().keySet();
          asked.retainAll(executors);
          Visibility known = registry.loop.ask(state -> state.snapshot(query)).visibility();
          unfinished = !known.surveyed() || !asked.containsAll(executors);
          // With no executor left, a job would make Spark start one. That is the user's choice.
          if (urgent
              || unfinished
              || !hasPlugin && !executors.isEmpty() && !known.slots().isEmpty()) {
            asked.addAll(lookForAll());
          }
          pause =
              urgent
                  ? MIN_PAUSE_NANOS
                  : Math.min(Math.max(2 * pause, MIN_PAUSE_NANOS), MAX_PAUSE_NANOS);
          lastTurn = clock.nanoTime();
        }
      }
      if (looksAtClose && !context.isStopped() && !Sessions.executors().isEmpty()) {
        context.setLocalProperty("spark.jobGroup.id", null); // Spark has cancelled the run's group
        lookForAll();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the ids of the executors that have listed one of the stream's directories. */
  private List<String> lookForAll() {
    return registry.reporters(List.of(query)).stream()
        .filter(WriteSpec::hasSlots)
        .flatMap(write -> look(registry, write, this::warn).stream())
        .toList();
  }

  private void warn(RuntimeException failure) {
    if (!closed && !context.isStopped() && warned.compareAndSet(false, true)) {
      String label = registry.loop.ask(state -> state.queries().label(state.snapshot(query).id()));
      WarningLog.status(
          LOG,
          "Query {} cannot scan sf_dir, and will retry: {}",
          label,
          FailureCause.of(failure.toString()));
    }
  }

  /** Looks once, and returns the ids of the executors that could list the directory. Blocking. */
  static List<String> look(
      QueryRegistry registry, WriteSpec write, Consumer<RuntimeException> onFailure) {
    try {
      registry.expectExecutors(write.settings());
      List<TaskReport> reports = write.lanes().look(write.settings());
      reports.forEach(registry::receive);
      Collection<String> hosts = TaskSlots.isLocal() ? List.of() : Sessions.executors().values();
      registry.loop.post(state -> state.lookEnded(write, hosts));
      return reports.stream()
          .map(TaskReport::snapshot)
          .filter(Snapshot::listed)
          .map(snapshot -> snapshot.executor().id())
          .toList();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the stream
    } catch (RuntimeException e) {
      onFailure.accept(e);
    }
    return List.of();
  }
}
