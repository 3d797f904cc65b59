package org.questdbsf.spark.monitor.executor;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.write.lane.Lane;

/**
 * Reads the pools of one query into a {@link Snapshot}. Their {@linkplain org.questdbsf.spark
 * lanes} keep sending meanwhile, so the order of the reads matters.
 *
 * <p>The caller must hold the monitor of the executor's {@link ReportedPools}.
 */
final class SnapshotReader {
  /** The slots that were taken over from earlier senders, and the gauges of the same moment. */
  private record AdoptedSlotsAndGauges(List<SlotStatus> adopted, MetricValues gauges) {}

  private final EngineContext engine;
  private final MeteredPool runPool;
  private final Set<MeteredPool> queryPools;

  /** {@code runPool} is the one of the {@code queryPools} that the run has used. */
  SnapshotReader(EngineContext engine, MeteredPool runPool, Set<MeteredPool> queryPools) {
    this.engine = engine;
    this.runPool = runPool;
    this.queryPools = queryPools;
  }

  /**
   * Moves the pools' new counts into the series, and returns the snapshot.
   *
   * @param allSlotDirectories all slot directories, with or without rows; null if they were not
   *     listed
   */
  Snapshot read(CounterSeries series, @Nullable List<SlotStatus> allSlotDirectories) {
    // Read the slots first. Rows that have left a slot are then sure to be in the counters and in
    // the receipts (the acknowledged transactions), which are read later.
    List<SlotStatus> scannedSlotsWithRows = lastScan();
    List<SlotStatus> laneSlots = collect(MeteredPool::laneSlots);
    AdoptedSlotsAndGauges reading = moveNewCountsToSeries(series);
    // This number rises even across JVMs, whose executor ids may repeat.
    long snapshotNumber = Lane.nextRisingId(engine);
    ExecutorId executor = ExecutorId.here();
    MetricValues metrics = reading.gauges.add(series.counters);
    Health health = worst(collect(MeteredPool::health));
    String diskId = runPool.backlog().diskId();
    List<SlotStatus> slots =
        unionOfNonNull(
            Stream.of(laneSlots, reading.adopted, scannedSlotsWithRows, allSlotDirectories));
    boolean wasScanned = scannedSlotsWithRows != null;
    boolean hasAllDirectories = allSlotDirectories != null;
    var receipts = collect(MeteredPool::receipts).stream().distinct().toList();
    return new Snapshot(
        executor,
        series.run,
        series.id,
        snapshotNumber,
        metrics,
        health,
        diskId,
        slots,
        wasScanned,
        hasAllDirectories,
        receipts,
        engine.clock().nanoTime());
  }

  private static List<SlotStatus> unionOfNonNull(Stream<List<SlotStatus>> lists) {
    return lists.filter(Objects::nonNull).flatMap(List::stream).distinct().toList();
  }

  /**
   * Returns the adopted slots and the gauges that match the moved counts. Reads again if such a
   * slot has changed meanwhile, or the report could count a slot as drained before listing it.
   */
  private AdoptedSlotsAndGauges moveNewCountsToSeries(CounterSeries series) {
    while (true) {
      List<SlotStatus> adopted = collect(pool -> pool.backlog().adopted());
      MetricValues gauges = ReportedPools.gauges(queryPools);
      // Each count is handed out once, so a repeat counts nothing twice.
      queryPools.forEach(pool -> series.counters.add(pool.takeNewCounts()));
      if (adopted.equals(collect(pool -> pool.backlog().adopted()))) {
        return new AdoptedSlotsAndGauges(adopted, gauges);
      }
    }
  }

  /**
   * The slots outside lanes in which the last scan of {@code sf_dir} found rows. Null before any
   * scan. Falls back on another pool with the same directory, because a stream's first micro-batch
   * may open a second pool that has not scanned yet.
   */
  @Nullable
  private List<SlotStatus> lastScan() {
    Optional<String> sfDir = runPool.options().text(SfOption.SF_DIR);
    return Stream.concat(Stream.of(runPool), queryPools.stream())
        .filter(pool -> pool.options().text(SfOption.SF_DIR).equals(sfDir))
        .map(pool -> pool.backlog().survey())
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private <T> List<T> collect(Function<MeteredPool, List<T>> read) {
    return queryPools.stream().flatMap(pool -> read.apply(pool).stream()).toList();
  }

  private static Health worst(List<Health> states) {
    return states.stream().max(Health::compareGravity).orElse(Health.OK);
  }
}
