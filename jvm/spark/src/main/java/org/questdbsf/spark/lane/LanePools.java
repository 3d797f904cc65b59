package org.questdbsf.spark.lane;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.plan.TaskSlots;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.SfMetric;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The lane pools of this executor JVM, keyed by settings, and their shared resources. */
public final class LanePools {
  private static final Logger LOG = LoggerFactory.getLogger(LanePools.class);
  private static final long EVICT_MILLIS = 1000;
  private static final long PUBLISH_MILLIS = 3000;
  private static final long DRAIN_STEP_MILLIS = 20;

  private static final LanePools SHARED = new LanePools();

  private LanePools() {}

  /** The pools of this JVM. */
  public static LanePools shared() {
    return SHARED;
  }

  /**
   * Closes every pool and adopter without draining, and returns when their connections and slot
   * locks are released. Frames in slots stay there. Later tasks get new pools.
   */
  public void closeLanes() {
    Map<String, Adopter> adopters = ExecutorJvm.here().adopters;
    List.copyOf(adopters.keySet()).forEach(key -> adopters.remove(key).close());
    Map<String, LanePool> open = Map.copyOf(pools());
    open.values().forEach(LanePool::beginClose);
    open.forEach(
        (key, pool) -> {
          pool.awaitClosed();
          TelemetryPublisher.publish(pool);
          forget(key, pool);
        });
  }

  /** Starts with the first pool, not on class load, when the JVM may already be shutting down. */
  private static void startHousekeeping() {
    if (ExecutorJvm.here().housekeepingStarted.compareAndSet(false, true)) {
      Housekeeper.every(EVICT_MILLIS, LanePools::evict);
      Housekeeper.every(PUBLISH_MILLIS, LanePools::publishAll);
      Runtime.getRuntime()
          .addShutdownHook(new Thread(LanePools::drainAtExit, "questdb-sf-drain-at-exit"));
    }
  }

  private static Map<String, LanePool> pools() {
    return ExecutorJvm.here().pools;
  }

  /**
   * Creates the slot directory as the first task would. If tasks run in this JVM, an unusable
   * directory is then reported before any task starts.
   *
   * @throws SfException DISK_FULL, DISK_FAILED, SLOT_FILESYSTEM
   */
  public static void prepareDisk(SfOptions options) throws InterruptedException {
    if (!options.commitOn().onDisk()) {
      return;
    }
    Path dir = Path.of(options.get(SfOption.SF_DIR));
    EngineContext engine = ExecutorJvm.ENGINE;
    try {
      Housekeeper.call(
              () -> {
                SlotDirectory.prepare(dir, engine.disk(), engine.warnOnce());
                return null;
              })
          .get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SfException refused) {
        throw refused;
      }
      throw new SfException(
          ErrorCode.DISK_FAILED, "sf_dir=" + dir + " cannot be used: " + e.getCause(), e);
    }
  }

  /** Returns the pool for these settings, creating it on first use. */
  public static LanePool of(LaneSettings settings) {
    return pools().computeIfAbsent(settings.identity(), key -> create(settings));
  }

  /** Returns the pool for these settings, or null if this JVM has none. */
  public static LanePool present(LaneSettings settings) {
    return pools().get(settings.identity());
  }

  /** The pools that report to this query. */
  static List<LanePool> ofQuery(String queryId) {
    return pools().values().stream()
        .filter(pool -> pool.telemetry().queryId().equals(queryId))
        .toList();
  }

  /** Borrows a lane of the pool for these settings; see {@link LanePool#borrow}. */
  public static Loan borrow(LaneSettings settings) throws InterruptedException {
    while (true) {
      LanePool pool = of(settings);
      Lane lane = pool.borrow();
      if (lane != null) {
        pool.telemetry().usedBy(settings.queryId());
        return new Loan(pool, lane);
      }
      pools().remove(settings.identity(), pool);
    }
  }

  /** A borrowed lane and its pool. */
  public record Loan(LanePool pool, Lane lane) {}

  /** Creates a pool. Only {@link #of} registers it for periodic reports and clean-up. */
  static LanePool create(LaneSettings settings) {
    startHousekeeping();
    SfOptions options = settings.options();
    int lanes = TaskSlots.lanes(options);
    SenderConfig config = settings.senderConfig(lanes);
    ExecutorJvm here = ExecutorJvm.here();
    here.drainMillis = options.number(SfOption.DRAIN_ON_STOP_MILLIS).orElseThrow();
    // Shared by all pools with the same sf_dir, servers and size limit.
    SegmentBudget budget =
        here.budgets.computeIfAbsent(
            config.sfDir() + "|" + config.endpoints() + "|" + config.totalBytes(),
            key -> new SegmentBudget(config.totalBytes()));
    DeadLetterSink deadLetters =
        options
            .text(SfOption.DEAD_LETTER_DIR)
            .map(dir -> DeadLetterFile.frameSink(dir, settings.queryId()))
            .orElse(null);
    Adopter adopter = options.isSet(SfOption.SF_DIR) ? adopter(settings, lanes, deadLetters) : null;
    LOG.info("At most {} lanes to {}: {}", lanes, options.target(), config);
    return new LanePool(settings, config, lanes, budget, adopter, deadLetters);
  }

  /** Started once for each configuration, and never stopped. */
  private static Adopter adopter(LaneSettings settings, int lanes, DeadLetterSink deadLetters) {
    if (settings.options().is(SfOption.DRAIN_ORPHANS, "off")) {
      return null;
    }
    SenderConfig config = SenderSettings.ofAdopter(settings, lanes);
    return ExecutorJvm.here()
        .adopters
        .computeIfAbsent(config.asMap().toString(), key -> new Adopter(config, deadLetters));
  }

  /** Closes one idle lane of any pool to free budget. Returns false if there is none. */
  static boolean closeIdleLane(LaneOpener requester) throws InterruptedException {
    for (LanePool pool : pools().values()) {
      Lane lane = pool.removeIdle(requester);
      if (lane != null) {
        CountDownLatch ended = new CountDownLatch(1);
        Housekeeper.runAsync(
            () -> {
              try {
                lane.end();
              } finally {
                ended.countDown();
              }
            });
        ended.await();
        return true;
      }
    }
    return false;
  }

  private static void evict() {
    long now = ExecutorJvm.ENGINE.clock().nanoTime();
    for (Map.Entry<String, LanePool> entry : pools().entrySet()) {
      LanePool pool = entry.getValue();
      pool.evict();
      if (pool.closeIfUnused(now)) {
        forget(entry.getKey(), pool);
      }
    }
  }

  private static void forget(String key, LanePool pool) {
    if (pools().remove(key, pool)) {
      for (SfMetric metric : SfMetric.values()) {
        ExecutorJvm.here().countedByClosedPools.addAndGet(metric.ordinal(), count(pool, metric));
      }
    }
  }

  /** Reports the state of all pools to the driver, if there is a channel to it. */
  static void publishAll() {
    for (LanePool pool : pools().values()) {
      if (!pool.quiet()) {
        TelemetryPublisher.publish(pool);
      }
    }
  }

  /** Returns a metric aggregated over all pools of this JVM. */
  public static long value(SfMetric metric) {
    if (metric.kind() == SfMetric.Kind.GAUGE) {
      return gauges(pools().values())[metric.ordinal()];
    }
    long past = ExecutorJvm.here().countedByClosedPools.get(metric.ordinal());
    return past + pools().values().stream().mapToLong(pool -> count(pool, metric)).sum();
  }

  /** The gauges aggregated over these pools, by ordinal of {@link SfMetric}. */
  static long[] gauges(Collection<LanePool> pools) {
    List<MetricSum> sums = Stream.of(SfMetric.values()).map(MetricSum::new).toList();
    for (LanePool pool : pools) {
      long[] gauges = pool.gauges();
      for (int i = 0; i < gauges.length; i++) {
        sums.get(i).add(pool.sfDir(), gauges[i]);
      }
    }
    return sums.stream().mapToLong(MetricSum::value).toArray();
  }

  private static long count(LanePool pool, SfMetric metric) {
    return pool.totals()[metric.ordinal()] + pool.telemetry().committed(metric);
  }

  /** Waits for unborrowed lanes under one deadline. Unsent frames stay in their slots. */
  private static void drainAtExit() {
    List<Lane> lanes = new ArrayList<>();
    pools().values().forEach(pool -> lanes.addAll(pool.unborrowed()));
    Clock clock = ExecutorJvm.ENGINE.clock();
    long deadline = clock.nanoTime() + ExecutorJvm.here().drainMillis * 1_000_000;
    try {
      while (!lanes.stream().allMatch(Lane::drained) && clock.nanoTime() < deadline) {
        Thread.sleep(DRAIN_STEP_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
