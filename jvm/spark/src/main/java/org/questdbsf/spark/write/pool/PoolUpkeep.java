package org.questdbsf.spark.write.pool;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.monitor.executor.ReportPublisher;
import org.questdbsf.spark.monitor.executor.ReportedPools;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.write.lane.Housekeeper;

/**
 * Closes the {@linkplain org.questdbsf.spark lanes} and pools that an executor no longer needs.
 *
 * <p>A pool has the lanes of writes with equal settings.
 *
 * <p>Thread-safe. A task and the timer may both find that a pool has closed. Only the one that
 * removes the pool from the map releases its log, so that happens exactly once.
 */
public final class PoolUpkeep implements LaneLogs.Pools {
  /**
   * How many resting pools (pools without lanes) are kept. Older ones close early, if they have
   * nothing to report.
   */
  public static final int MAX_RESTING = 8;

  /** Above this limit, pools close even with something to report. */
  private static final int MAX_RESTING_WITH_PENDING_REPORT = 256;

  /** A pool, and how long it has been unused; 0 if it has lanes. */
  private record PoolAge(String key, MeteredPool pool, long idleNanos) {
    boolean isResting() {
      return idleNanos > 0;
    }
  }

  /**
   * The executor's concurrent map of pools. Tasks add to it at any time; only this class removes.
   */
  private final Map<String, MeteredPool> pools;

  private final ReportedPools reported;
  private final ReportPublisher publisher;
  private final Housekeeper housekeeper;

  PoolUpkeep(
      Map<String, MeteredPool> pools,
      ReportedPools reported,
      ReportPublisher publisher,
      Housekeeper housekeeper) {
    this.pools = pools;
    this.reported = reported;
    this.publisher = publisher;
    this.housekeeper = housekeeper;
  }

  /**
   * Call this every second. Never waits: whatever may block goes to a worker thread.
   *
   * @return the lanes of the closed pools whose logs on disk are no longer needed as evidence
   */
  List<SlotStatus> tick() {
    return closeUnusedPools(tidyPoolsAndListByAge());
  }

  private List<PoolAge> tidyPoolsAndListByAge() {
    List<PoolAge> ages = new ArrayList<>();
    pools.forEach((key, pool) -> {
      pool.lanes().closeIdleLanes();
      if (pool.history().failedSlots() > 0) {
        // Stop counting the failed slots whose .failed file an operator has removed.
        housekeeper.runAsync(pool.history()::recheckFailedFiles);
      }
      ages.add(new PoolAge(key, pool, pool.lanes().unusedNanos()));
    });
    ages.sort(Comparator.comparingLong(PoolAge::idleNanos));
    return ages;
  }

  /** Removes a pool that has closed. A second call does no harm. */
  void forget(String key, MeteredPool closed) {
    boolean removed = pools.remove(key, closed);
    if (removed) {
      closed.log().release();
    }
    reported.remove(closed);
  }

  @Override
  public List<MeteredPool> open() {
    return List.copyOf(pools.values());
  }

  @Override
  public boolean detach(MeteredPool closing) {
    boolean removed = pools.values().remove(closing);
    if (removed) {
      closing.log().release();
    }
    return removed;
  }

  @Override
  public void awaitEnd(MeteredPool detached) {
    detached.lanes().awaitClosed();
    publisher.publish(detached.lastRun(), detached);
    reported.remove(detached);
  }

  @Override
  public void publishSoon() {
    housekeeper.soon(publisher::publishAll);
  }

  /** Closes the pools that have rested too long or are too many. */
  private List<SlotStatus> closeUnusedPools(List<PoolAge> newestFirst) {
    boolean canPublish = publisher.isConnected();
    List<SlotStatus> unusedSlots = new ArrayList<>();
    int restingSoFar = 0;
    for (PoolAge age : newestFirst) {
      MeteredPool pool = age.pool();
      if (age.isResting()) {
        restingSoFar++;
      }
      boolean tooManyResting = restingSoFar > maxRestingFor(pool, canPublish);
      boolean closed = pool.closeIfUnused(tooManyResting);
      if (!closed) {
        continue;
      }
      publisher.publish(pool.lastRun(), pool);
      forget(age.key(), pool);
      // An empty slot proves that its rows were sent, so delete it only if the driver was told.
      if (canPublish && pool.log().isOnDisk()) {
        unusedSlots.addAll(pool.laneSlots());
      }
    }
    return unusedSlots;
  }

  private static int maxRestingFor(MeteredPool pool, boolean canPublish) {
    return pool.canCloseWithoutLosingReports(canPublish)
        ? MAX_RESTING
        : MAX_RESTING_WITH_PENDING_REPORT;
  }
}
