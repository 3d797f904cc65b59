package org.questdbsf.spark.lane;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.Moves;

/**
 * Closes the {@linkplain org.questdbsf.spark lanes}, pools and adopters that an executor no longer
 * needs, and triggers the periodic checks of its slots.
 *
 * <p>A pool has the lanes of writes with equal settings.
 *
 * <p>Thread-safe. A task and the timer may both find that a pool has closed. Only the one that
 * removes the pool from the map releases its adopter, so that happens exactly once.
 */
final class PoolUpkeep {
  /**
   * How many resting pools (pools without lanes) are kept. Older ones close early, if they have
   * nothing to report.
   */
  static final int MAX_RESTING = 8;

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

  private final Adopters adopters;
  private final ReportedPools reported;
  private final ReportPublisher publisher;
  private final Housekeeper housekeeper;
  private final EngineContext engine;

  PoolUpkeep(
      Map<String, MeteredPool> pools,
      Adopters adopters,
      ReportedPools reported,
      ReportPublisher publisher,
      Housekeeper housekeeper,
      EngineContext engine) {
    this.pools = pools;
    this.adopters = adopters;
    this.reported = reported;
    this.publisher = publisher;
    this.housekeeper = housekeeper;
    this.engine = engine;
  }

  /** Call this every second. Never waits: whatever may block goes to a worker thread. */
  void tick() {
    List<PoolAge> newestFirst = tidyPoolsAndListByAge();
    closeUnusedPools(newestFirst);
    pools.values().stream()
        .filter(pool -> pool.adopter() != null)
        .forEach(this::handOverFromOldAddress);
    SlotWatch.scanSoon(pools.values().stream().map(MeteredPool::slots).toList(), housekeeper);
    closeUnneededAdopters();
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

  private void closeUnneededAdopters() {
    List<Adopter> unneeded = adopters.takeUnneeded();
    if (!unneeded.isEmpty()) {
      housekeeper.runAsync(() -> unneeded.forEach(Adopter::close));
    }
  }

  /** Removes a pool that has closed. A second call does no harm. */
  void forget(String key, MeteredPool closed) {
    boolean removed = pools.remove(key, closed);
    if (removed) {
      adopters.release(closed.adopter());
    }
    reported.remove(closed);
  }

  /**
   * Handles a stream that has restarted with another address or login for the same database. The
   * pools and adopters of its old runs would keep their slots locked and retry the old address, so
   * they are closed, and the successor's adopter sends the slots.
   *
   * <p>The old pools stay open while their address works, because rows in flight would be sent
   * twice.
   */
  private void handOverFromOldAddress(MeteredPool successor) {
    // A slot may stay locked briefly after an earlier handover, so one scan can miss the slot.
    successor.adopter().rescanIfRecentHandover();
    LaneSettings run = successor.lastRunSettings();
    List<MeteredPool> earlier =
        pools.values().stream()
            .filter(pool -> Moves.replaces(run, pool.lastRunSettings()))
            .toList();
    List<MeteredPool> closing = closeIfDisconnected(earlier);
    List<Adopter> replaced = adopters.takeReplacedBy(run);
    if (!closing.isEmpty() || !replaced.isEmpty()) {
      housekeeper.runAsync(() -> handOver(closing, replaced, successor.adopter()));
    }
  }

  /** Begins to close these pools if any of them finds no server. Returns those that are closing. */
  private List<MeteredPool> closeIfDisconnected(List<MeteredPool> earlier) {
    if (earlier.stream().noneMatch(MeteredPool::isReconnecting)) {
      return List.of();
    }
    List<MeteredPool> closing = new ArrayList<>();
    for (MeteredPool pool : earlier) {
      boolean beganClosing = pool.lanes().beginCloseUnlessLent();
      if (!beganClosing) {
        continue; // a task still has a lane
      }
      boolean removed = pools.values().remove(pool);
      if (removed) {
        adopters.release(pool.adopter());
        closing.add(pool);
      }
    }
    return closing;
  }

  /** Waits until the old owners have released their slots, then has the successor look for them. */
  private void handOver(List<MeteredPool> closing, List<Adopter> replaced, Adopter successor) {
    replaced.forEach(Adopter::close);
    for (MeteredPool pool : closing) {
      pool.lanes().awaitClosed();
      publisher.publish(pool.lastRun(), pool);
      reported.remove(pool);
    }
    successor.scanAfterHandover();
  }

  /** Closes the pools that have rested too long or are too many, and deletes their empty slots. */
  private void closeUnusedPools(List<PoolAge> newestFirst) {
    boolean canPublish = publisher.isConnected();
    List<Path> unusedSlots = new ArrayList<>();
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
      if (canPublish && pool.options().commitOn().onDisk()) {
        pool.laneSlots().forEach(lane -> unusedSlots.add(Path.of(lane.slot())));
      }
    }
    deleteEmptySlots(unusedSlots);
  }

  private static int maxRestingFor(MeteredPool pool, boolean canPublish) {
    return pool.canCloseWithoutLosingReports(canPublish)
        ? MAX_RESTING
        : MAX_RESTING_WITH_PENDING_REPORT;
  }

  private void deleteEmptySlots(List<Path> slots) {
    if (!slots.isEmpty()) {
      housekeeper.runAsync(
          () -> slots.stream().distinct().forEach(slot -> EmptySlots.remove(slot, engine)));
    }
  }
}
