package org.questdbsf.spark.monitor.state;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.questdbsf.order.Stamp;
import org.questdbsf.spark.report.BatchPlace;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.store.driver.WriterOrder;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * The driver's part in delivering batches in order. If an earlier batch reached QuestDB after a
 * later one, its rows could replace newer rows with the same keys.
 *
 * <p>This class gives each batch a {@link Stamp}, its position in the order. It also passes
 * executors' reports to one {@link WriterOrder} for each writer, which builds the view: the list of
 * undelivered batches that later rows must wait for. A writer is all writes with the same {@code
 * sf_dir}, {@code sender_id} and target server.
 */
public final class WriterOrders {
  /** Beyond so many writers, those without undelivered rows are forgotten. */
  private static final int MAX_WRITERS_BEFORE_EVICTION = 256;

  /** A healthy executor delivers buffered rows sooner than this. */
  private static final long LAG_MILLIS = 1000;

  private final Supplier<Moment> time;

  /** The least recently used writer comes first. */
  private final Map<String, WriterOrder> writers =
      new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);

  /**
   * One rising sequence for all views and all events of a lost executor. Never reset, because
   * executors compare the numbers.
   */
  private long lastSequence;

  /** The time of the last stamp in microseconds, which grows even if the clock is set back. */
  private long lastStampMicros;

  WriterOrders(Supplier<Moment> time) {
    this.time = time;
  }

  void clear() {
    writers.clear();
  }

  private WriterOrder getOrCreate(String writer) {
    if (writers.size() > MAX_WRITERS_BEFORE_EVICTION && !writers.containsKey(writer)) {
      writers.values().stream()
          .filter(WriterOrder::isEmpty)
          .findFirst()
          .ifPresent(writers.values()::remove);
    }
    return writers.computeIfAbsent(
        writer, key -> new WriterOrder(() -> time.get().nanos(), () -> ++lastSequence));
  }

  private WriterOrder getOrCreate(LaneSettings settings) {
    return getOrCreate(settings.writer(settings.senderId()));
  }

  /**
   * Tells this write's {@link WriterOrder} which executors run, and where earlier runs have left
   * rows.
   */
  void updateExecutors(WriteState write, Map<String, String> hostByExecutorId) {
    getOrCreate(write.spec.settings())
        .updateExecutors(
            hostByExecutorId,
            /* allWillScan= */ write.query.isStream(),
            write.query.findings().unfound());
  }

  /**
   * Places a batch after all earlier batches.
   *
   * @param driverBegan when the application began, in microseconds since the epoch
   * @param isLocal whether Spark runs in one JVM, which knows all waiting rows and needs no view
   */
  public BatchPlace place(WriteState write, long driverBegan, boolean isLocal) {
    LaneSettings settings = write.spec.settings();
    long now = TimeUnit.MILLISECONDS.toMicros(time.get().instant().toEpochMilli());
    lastStampMicros = Math.max(lastStampMicros + Stamp.STEP_MICROS, now);
    // A stamp has batch -1 for a write outside any stream.
    long batch = write.batch == WriteSpec.NO_BATCH ? -1 : write.batch;
    Stamp stamp = new Stamp(driverBegan, lastStampMicros, batch);
    if (isLocal) {
      return new BatchPlace(stamp, /* earlier= */ null); // no view of earlier batches
    }
    getOrCreate(settings).batchBegan(stamp);
    return new BatchPlace(stamp, getOrCreate(settings).view());
  }

  /**
   * Records that a batch has committed without a failed task, so that all its rows are reported.
   * Does nothing for a batch without a place, or in local mode.
   */
  public void settled(LaneSettings settings, BatchPlace place) {
    boolean isPlacedOnCluster = place != null && place.earlier() != null;
    if (isPlacedOnCluster) {
      getOrCreate(settings).batchCommitted(place.stamp());
    }
  }

  void recordTaskReport(TaskReport report) {
    Snapshot snapshot = report.snapshot();
    if (report.order() != null) {
      boolean isHeldUp =
          !snapshot.health().isOk()
              || snapshot.metrics().get(SfMetric.OLDEST_UNACKED_MILLIS) >= LAG_MILLIS;
      getOrCreate(report.order().writer()).recordReport(report.order(), isHeldUp);
    }
  }

  /**
   * Takes a report that an executor has sent through the Spark plugin, and returns the current
   * view.
   */
  public OrderView exchange(OrderReport report) {
    WriterOrder order = getOrCreate(report.writer());
    order.recordReport(report, /* isHeldUp= */ false); // matters only without the plugin
    return order.view();
  }

  void executorRemoved(String id) {
    writers.values().forEach(order -> order.executorLost(id));
  }
}
