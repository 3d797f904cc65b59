package org.questdbsf.spark.store;

import java.util.ArrayList;
import java.util.List;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.write.lane.Housekeeper;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Moves;
import org.questdbsf.spark.write.pool.LaneLogs;

/**
 * Handles a stream that has restarted with another address or login for the same database. The
 * pools and adopters of its old runs would keep their slots locked and retry the old address, so
 * they are closed, and the successor's adopter sends the slots.
 *
 * <p>The old pools stay open while their address works, because rows in flight would be sent twice.
 */
record AddressHandover(LaneLogs.Pools pools, Adopters adopters, Housekeeper housekeeper) {
  /** Call this every second. Never waits. */
  void tick() {
    for (MeteredPool pool : pools.open()) {
      DiskLog.adopterOf(pool).ifPresent(adopter -> handOverTo(pool.lastRunSettings(), adopter));
    }
  }

  private void handOverTo(LaneSettings run, Adopter successor) {
    // A slot may stay locked briefly after an earlier handover, so one scan can miss the slot.
    successor.rescanIfRecentHandover();
    List<MeteredPool> earlier =
        pools.open().stream().filter(pool -> Moves.replaces(run, pool.lastRunSettings())).toList();
    List<MeteredPool> closing = closeIfDisconnected(earlier);
    List<Adopter> replaced = adopters.takeReplacedBy(run);
    if (!closing.isEmpty() || !replaced.isEmpty()) {
      housekeeper.runAsync(() -> {
        // The old owners must release their slots before the successor looks for them.
        replaced.forEach(Adopter::close);
        closing.forEach(pools::awaitEnd);
        successor.scanAfterHandover();
      });
    }
  }

  /** Begins to close these pools if any of them finds no server. Returns those that are closing. */
  private List<MeteredPool> closeIfDisconnected(List<MeteredPool> earlier) {
    if (earlier.stream().noneMatch(MeteredPool::isReconnecting)) {
      return List.of();
    }
    List<MeteredPool> closing = new ArrayList<>();
    for (MeteredPool pool : earlier) {
      if (pool.lanes().beginCloseUnlessLent() && pools.detach(pool)) {
        closing.add(pool);
      }
    }
    return closing;
  }
}
