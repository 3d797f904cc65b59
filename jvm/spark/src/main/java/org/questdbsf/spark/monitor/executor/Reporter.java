package org.questdbsf.spark.monitor.executor;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.annotation.Nullable;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.plan.TaskSlots;

/**
 * Builds the reports by which the driver learns an executor's metrics, health, events and unsent
 * rows. Tasks carry reports in their commit messages, and {@code ReportPublisher} sends them
 * between commits. Thread-safe, by the monitor of its {@link ReportedPools}.
 *
 * <p>A report has one {@link Snapshot} over all pools of a query, because a stream that restarts
 * with other settings gets a new pool while the old pool may still be sending.
 */
public final class Reporter {
  /** How long the counters of a run without a pool are kept. */
  private static final long KEEP_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final EngineContext engine;
  private final ReportedPools pools;

  /** The series of each query's newest run. */
  private final Map<String, CounterSeries> seriesByQuery = new HashMap<>();

  public Reporter(EngineContext engine, ReportedPools pools) {
    this.engine = engine;
    this.pools = pools;
  }

  /**
   * Builds a run's report. Call this once for each output, because it adds the output to the
   * executor's totals, and takes the queued events.
   *
   * @param runPool the pool that the run used. {@link ReportedPools#poolsOfQuery} misses it once
   *     another batch write has reused it
   */
  public TaskReport report(RunId run, MeteredPool runPool, TaskReport.Output output) {
    return report(run, runPool, output, /* allSlotDirectories= */ null);
  }

  /**
   * As above, with a listing of {@code sf_dir}.
   *
   * @param allSlotDirectories all slot directories, with or without rows; null if they were not
   *     listed
   */
  public TaskReport report(
      RunId run,
      MeteredPool runPool,
      TaskReport.Output output,
      @Nullable List<SlotStatus> allSlotDirectories) {
    synchronized (pools) {
      pools.count(output);
      Set<MeteredPool> queryPools = pools.poolsOfQuery(run);
      queryPools.add(runPool);
      CounterSeries series = touchSeries(run);
      Snapshot snapshot =
          new SnapshotReader(engine, runPool, queryPools).read(series, allSlotDirectories);
      OrderReport undelivered = undeliveredBatches(runPool);
      var events = queryPools.stream().flatMap(pool -> pool.takeEvents().stream()).toList();
      return new TaskReport(output, snapshot, events, undelivered);
    }
  }

  /**
   * The batches that other executors must wait for. Null in local mode, or without {@code sf_dir}.
   */
  @Nullable
  private static OrderReport undeliveredBatches(MeteredPool pool) {
    if (TaskSlots.isLocal()) {
      return null;
    }
    return pool.backlog().order();
  }

  /**
   * Returns the series of the query's newest run, and marks it as used. A newer run starts a new
   * one.
   */
  CounterSeries touchSeries(RunId run) {
    synchronized (pools) {
      CounterSeries series = seriesByQuery.get(run.queryId());
      if (series == null || series.run.number() < run.number()) {
        series = new CounterSeries(run, Lane.nextRisingId(engine));
        seriesByQuery.put(run.queryId(), series);
      }
      series.lastUsed = engine.clock().nanoTime();
      return series;
    }
  }

  /** Forgets idle runs that have no pool. */
  public void evict() {
    synchronized (pools) {
      long now = engine.clock().nanoTime();
      Set<String> used = pools.queryIds();
      seriesByQuery
          .values()
          .removeIf(
              series -> !used.contains(series.run.queryId()) && now - series.lastUsed > KEEP_NANOS);
    }
  }
}
