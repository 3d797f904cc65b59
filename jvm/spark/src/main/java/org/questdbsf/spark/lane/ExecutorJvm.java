package org.questdbsf.spark.lane;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import org.apache.spark.api.plugin.PluginContext;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TelemetryMessage;

/**
 * State shared by all queries of an executor JVM, since Spark gives a task nothing that outlives
 * it. The class named above each field documents it and is its only user.
 */
final class ExecutorJvm {
  /** The engine of this JVM. */
  static final EngineContext ENGINE = EngineContext.shared();

  private static final PerContext<ExecutorJvm> HERE = PerContext.of(ExecutorJvm::new);

  // LanePools. Keys, in order: settings; destination and size; SfMetric ordinal; adopter settings.
  final Map<String, LanePool> pools = new ConcurrentHashMap<>();
  final Map<String, SegmentBudget> budgets = new ConcurrentHashMap<>();
  final AtomicLongArray countedByClosedPools = new AtomicLongArray(SfMetric.values().length);
  final Map<String, Adopter> adopters = new ConcurrentHashMap<>();
  final AtomicBoolean housekeepingStarted = new AtomicBoolean();
  volatile long drainMillis;

  // Lane
  final AtomicLong incarnations = new AtomicLong();

  // LaneOpener
  final AtomicInteger lanesInMemory = new AtomicInteger();
  final AtomicLong lastBudgetWarningNanos =
      new AtomicLong(ENGINE.clock().nanoTime() - LaneOpener.WARN_NANOS);

  // Housekeeper
  final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, task -> daemon(task, "questdb-sf-lanes-clock"));
  final ThreadPoolExecutor workers =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE, // as many as there are lanes being opened or closed
          10,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          task -> daemon(task, "questdb-sf-lanes"));

  // TelemetryPublisher; null if not connected
  volatile PluginContext plugin;
  volatile Consumer<TelemetryMessage> ownDriver;

  private ExecutorJvm() {}

  /** Returns this JVM's instance. */
  static ExecutorJvm here() {
    return HERE.in(ENGINE);
  }

  private static Thread daemon(Runnable task, String name) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }
}
