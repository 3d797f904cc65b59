package org.questdbsf.spark.store;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import javax.annotation.Nullable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.spark.monitor.executor.MeteredPool;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.write.lane.Housekeeper;
import org.questdbsf.spark.write.lane.LaneLog;
import org.questdbsf.spark.write.lane.LaneOpener;
import org.questdbsf.spark.write.lane.MemoryLog;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.pool.LaneLogs;
import org.questdbsf.spark.write.pool.LanePools;

/**
 * The root of store-and-forward on an executor. It gives each pool with an {@code sf_dir} a {@link
 * DiskLog}, and holds the adopters and the keepers of order that these logs share. Thread-safe.
 */
public final class SlotLogs implements LaneLogs {
  private final LaneOpener.Shared shared;
  private final EngineContext engine;
  private final Housekeeper housekeeper;
  private final LaneLogs.Pools pools;
  private final Adopters adopters = new Adopters();
  private final OrderKeepers orders;
  private final AddressHandover handover;

  public SlotLogs(LaneOpener.Shared shared, LaneLogs.Pools pools) {
    this.shared = shared;
    this.engine = shared.engine();
    this.housekeeper = shared.housekeeper();
    this.pools = pools;
    this.orders = new OrderKeepers(engine, housekeeper, adopters);
    this.handover = new AddressHandover(pools, adopters, housekeeper);
  }

  /** The logs of pools that were created with this class. */
  public static SlotLogs of(LanePools pools) {
    return (SlotLogs) pools.logs();
  }

  public OrderKeepers orders() {
    return orders;
  }

  /**
   * Creates the slot directory as the first task would. If tasks run in this JVM, an unusable
   * directory is then reported before any task starts. A full disk is left to the tasks, which wait
   * for space.
   *
   * @throws SfException DISK_FAILED, SLOT_FILESYSTEM
   */
  @Override
  public void prepare(SfOptions options) throws InterruptedException {
    if (!options.commitOn().onDisk()) {
      return;
    }
    Path dir = Path.of(options.get(SfOption.SF_DIR));
    Callable<Void> prepare =
        () -> {
          SlotDirectory.prepare(dir, engine.disk(), engine.warnOnce());
          return null;
        };
    try {
      housekeeper.call(prepare).get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SfException refused) {
        if (refused.code() == ErrorCode.DISK_FULL) {
          return;
        }
        throw refused;
      }
      throw new SfException(
          ErrorCode.DISK_FAILED, "sf_dir=" + dir + " cannot be used: " + e.getCause(), e);
    }
  }

  @Override
  public LaneLog open(LaneSettings settings, SenderConfig config, int maxLanes) {
    if (!settings.options().isSet(SfOption.SF_DIR)) {
      return new MemoryLog(engine);
    }
    config
        .sfDir()
        .ifPresent(dir ->
            housekeeper.runAsync(() -> EmptySlots.removeStale(dir, settings.senderId(), engine)));
    return new DiskLog(
        shared,
        settings,
        config,
        adopters,
        acquireAdopter(settings, maxLanes),
        orders.of(settings, settings.senderId()));
  }

  /** Finds or starts the adopter for a new pool; null with {@code drain_orphans=off}. */
  @Nullable
  private Adopter acquireAdopter(LaneSettings settings, int maxLanes) {
    if (settings.options().is(SfOption.DRAIN_ORPHANS, "off")) {
      return null;
    }
    SenderConfig config = SenderSettings.ofAdopter(settings, maxLanes);
    return adopters.acquire(
        config,
        () ->
            new Adopter(
                engine,
                settings,
                config,
                shared.deadLetters().ofAdopter(settings, engine),
                shared.connections().of(settings),
                orders,
                pools::publishSoon));
  }

  @Override
  public void deleteEmpty(List<SlotStatus> lanes) {
    List<Path> slots = lanes.stream().map(lane -> Path.of(lane.slot())).distinct().toList();
    if (!slots.isEmpty()) {
      housekeeper.runAsync(() -> slots.forEach(slot -> EmptySlots.remove(slot, engine)));
    }
  }

  @Override
  public void tick() {
    handover.tick();
    SlotWatch.scanSoon(
        pools.open().stream()
            .flatMap(pool -> DiskLog.of(pool).stream())
            .map(DiskLog::slots)
            .toList(),
        housekeeper);
    List<Adopter> unneeded = adopters.takeUnneeded();
    if (!unneeded.isEmpty()) {
      housekeeper.runAsync(() -> unneeded.forEach(Adopter::close));
    }
    orders.tick();
  }

  @Override
  public void stopSenders() {
    adopters.takeAll().forEach(Adopter::close);
  }

  /**
   * The runs that still have rows to send. Empty if any of them keeps its rows in memory or has no
   * adopter, since nobody would send those rows after {@link LanePools#closeLanes}.
   */
  List<LaneSettings> waitingRunsIfAllAdoptable() {
    List<LaneSettings> runs = new ArrayList<>();
    for (MeteredPool pool : pools.open()) {
      if (pool.isSending()) {
        Optional<Adopter> adopter = DiskLog.adopterOf(pool);
        if (adopter.isEmpty() || !pool.log().isOnDisk()) {
          return List.of();
        }
        runs.add(adopter.get().newestSettings());
      }
    }
    return runs;
  }

  /** For each adopter, the settings of a pool that would start it again. */
  List<LaneSettings> adopterSettings() {
    return adopters.runs();
  }
}
