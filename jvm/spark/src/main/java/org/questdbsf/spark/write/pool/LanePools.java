package org.questdbsf.spark.write.pool;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.spark.deadletter.executor.FrameDeadLetters;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.monitor.executor.ReportPublisher;
import org.questdbsf.spark.monitor.executor.ReportedPools;
import org.questdbsf.spark.monitor.executor.Reporter;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.lane.ConnectionBudgets;
import org.questdbsf.spark.write.lane.Housekeeper;
import org.questdbsf.spark.write.lane.LaneLog;
import org.questdbsf.spark.write.lane.LaneOpener;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.slf4j.Logger;

/**
 * The root of the sink's state on an executor: creates a pool of {@linkplain org.questdbsf.spark
 * lanes} for each set of write settings, holds what the pools share, and closes what is no longer
 * used. Spark keeps no object from one task to the next, so tasks share one instance. Thread-safe.
 *
 * <p>Writes with equal options and schema share a pool, and therefore report the same gauges. Lanes
 * with the same servers and {@code sf_dir} share a {@link SegmentBudget}, which limits the bytes in
 * their logs.
 */
public final class LanePools implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(LanePools.class);
  private static final long TICK_MILLIS = 1000;
  private static final long PUBLISH_MILLIS = 3000; // between reports to the driver
  private static final long DRAIN_STEP_MILLIS = 20;

  private final EngineContext engine;
  private boolean isShared;
  private final ReportedPools reported = new ReportedPools();
  private final Reporter reporter;
  private final ReportPublisher publisher;
  private final FrameDeadLetters deadLetters; // saves the rows that senders drop
  private final ConnectionBudgets connections = new ConnectionBudgets();
  private final Housekeeper housekeeper = new Housekeeper(); // runs timers and disk work

  /** By {@link LaneSettings#identity}. A pool may close just after it was looked up. */
  private final Map<String, MeteredPool> pools = new ConcurrentHashMap<>();

  private final SegmentBudgets budgets = new SegmentBudgets();
  private final LaneOpener.Shared services;
  private final LaneLogs logs;
  private final PoolUpkeep upkeep;
  private final AtomicBoolean started = new AtomicBoolean();
  private final Thread atExit = new Thread(this::drainAtExit, "questdb-sf-drain-at-exit");

  /** Creates an instance without pools or threads. Close it before its engine. */
  public LanePools(EngineContext engine, LaneLogs.Factory logs) {
    this.engine = engine;
    this.reporter = new Reporter(engine, reported);
    this.publisher = new ReportPublisher(reported, reporter);
    this.upkeep = new PoolUpkeep(pools, reported, publisher, housekeeper);
    this.deadLetters = new FrameDeadLetters(engine.clock());
    this.services =
        new LaneOpener.Shared(engine, housekeeper, this::closeIdleLane, deadLetters, connections);
    this.logs = logs.create(services, upkeep);
  }

  /** Creates the pools of this JVM. They are never closed, but see {@link #closeLanes}. */
  public static LanePools toShare(EngineContext engine, LaneLogs.Factory logs) {
    LanePools pools = new LanePools(engine, logs);
    pools.isShared = true;
    return pools;
  }

  public ReportedPools reported() {
    return reported;
  }

  Reporter reporter() {
    return reporter;
  }

  public ReportPublisher publisher() {
    return publisher;
  }

  public LaneLogs logs() {
    return logs;
  }

  Housekeeper housekeeper() {
    return housekeeper;
  }

  public Clock clock() {
    return engine.clock();
  }

  /** Takes the budget of connections that came with a task. Call this before the task writes. */
  public void limitConnections(LaneSettings settings, ConnectionBudget budget) {
    connections.update(settings, budget);
  }

  /** As {@link #limitConnections}, with an estimate that must not replace a task's budget. */
  public void limitConnectionsUnlessKnown(LaneSettings settings, ConnectionBudget budget) {
    connections.estimate(settings, budget);
  }

  /**
   * Records which batches other executors have not delivered yet, so that later rows here wait for
   * them. The driver sends this view with a task. The settings must have an {@code sf_dir}.
   */
  public void follow(LaneSettings settings, OrderView undeliveredBatches) {
    getOrCreatePool(settings).log().follow(undeliveredBatches);
  }

  /**
   * Counts the time that the driver has already waited for a server as part of the lanes' outage.
   */
  public void driverWaited(LaneSettings settings, long millis) {
    getOrCreatePool(settings).driverWaited(settings, millis);
  }

  /**
   * Returns a report of the slots in a run's {@code sf_dir}, and starts sending abandoned ones. The
   * report lists the slot directories, and counts the rows that wait in them. Either part may be
   * missing if it takes too long.
   */
  public TaskReport look(LaneSettings settings) throws InterruptedException {
    RunId run = MeteredPool.runIdOf(settings);
    // Prefer the pool that the run has used, so that a look creates no second one.
    MeteredPool pool = reported.poolOf(run).orElseGet(() -> getOrCreatePool(settings));
    List<SlotStatus> listed = pool.look(settings);
    return reporter.report(run, pool, TaskReport.Output.NONE, listed);
  }

  /**
   * Builds a run's report now; empty if the run has had neither a task nor a {@link #look} here.
   */
  public Optional<TaskReport> report(LaneSettings settings) {
    return Optional.ofNullable(pools.get(settings.identity()))
        .or(() -> reported.poolOf(MeteredPool.runIdOf(settings)))
        .map(pool -> reporter.report(MeteredPool.runIdOf(settings), pool, TaskReport.Output.NONE));
  }

  public MeteredPool getOrCreatePool(LaneSettings settings) {
    deadLetters.registerRun(settings); // dropped rows go to the newest run's dead_letter_dir
    return pools.computeIfAbsent(settings.identity(), key -> create(settings));
  }

  /** Returns a pool to use instead of a closed pool. */
  MeteredPool replace(MeteredPool closed, LaneSettings settings) {
    upkeep.forget(settings.identity(), closed);
    return getOrCreatePool(settings);
  }

  /**
   * Not in the constructor, which may run during the JVM's shutdown, when only the publisher is
   * needed and no hook can be added.
   */
  private void startTimersOnce() {
    if (started.compareAndSet(false, true)) {
      housekeeper.every(TICK_MILLIS, this::tick);
      housekeeper.every(PUBLISH_MILLIS, publisher::publishAll);
      Runtime.getRuntime().addShutdownHook(atExit);
    }
  }

  private MeteredPool create(LaneSettings settings) {
    startTimersOnce();
    SfOptions options = settings.options();
    int maxLanes = TaskSlots.lanes(options); // by default, from Spark's task concurrency
    SenderConfig config = settings.senderConfig(maxLanes);
    SegmentBudget budget = budgets.of(config);
    LaneLog log = logs.open(settings, config, maxLanes);
    LOG.info("At most {} pooled writers (max_lanes) to {}: {}", maxLanes, options.target(), config);
    Consumer<MeteredPool> publish = pool -> publisher.publish(pool.lastRun(), pool);
    var pool = new MeteredPool(services, settings, config, budget, log, publish);
    reported.add(pool);
    return pool;
  }

  /** Closes one idle lane of any pool to free bytes of this budget; false if there is none. */
  private boolean closeIdleLane(SegmentBudget budget) throws InterruptedException {
    for (MeteredPool pool : pools.values()) {
      if (pool.lanes().closeIdle(budget)) {
        return true;
      }
    }
    return false;
  }

  /**
   * The upkeep that runs every second: closes idle lanes, pools and adopters, and triggers the
   * periodic checks of slots. Never waits.
   */
  void tick() {
    logs.deleteEmpty(upkeep.tick());
    logs.tick();
    reporter.evict();
  }

  /**
   * Waits up to {@code drain_on_stop_millis} until the adopters, and the lanes that no task is
   * using, have sent their rows. Unsent rows stay in their slots.
   */
  public void drainAtExit() {
    long stoppedAt = clock().nanoTime();
    try {
      while (isDraining(stoppedAt)) {
        clock().sleep(DRAIN_STEP_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether a pool has rows to send and is within its own {@code drain_on_stop_millis}. */
  boolean isDraining(long stoppedAtNanos) {
    long millis = TimeUnit.NANOSECONDS.toMillis(clock().nanoTime() - stoppedAtNanos);
    return pools.values().stream()
        .filter(pool -> millis < pool.options().number(SfOption.DRAIN_ON_STOP_MILLIS).orElseThrow())
        .anyMatch(MeteredPool::isSending);
  }

  /**
   * Closes every pool and adopter without draining, and returns when their connections and slot
   * locks are released. Rows in slots stay there. Later tasks get new pools.
   */
  public synchronized void closeLanes() {
    // Adopters first, or they would take over the slots of the lanes.
    logs.stopSenders();
    Map<String, MeteredPool> open = Map.copyOf(pools);
    // Begin closing all pools before waiting for any, because a lane that is being opened may need
    // another pool's budget.
    open.values().forEach(pool -> pool.lanes().beginClose());
    open.forEach((key, pool) -> {
      pool.lanes().awaitClosed();
      publisher.publish(pool.lastRun(), pool);
      upkeep.forget(key, pool);
    });
  }

  /**
   * Closes the lanes and stops the threads.
   *
   * @throws IllegalStateException if these are the shared pools
   */
  @Override
  public void close() {
    if (isShared) {
      throw new IllegalStateException("the shared pools cannot be closed; use closeLanes()");
    }
    closeLanes();
    housekeeper.close();
    Runtime.getRuntime().removeShutdownHook(atExit);
  }
}
