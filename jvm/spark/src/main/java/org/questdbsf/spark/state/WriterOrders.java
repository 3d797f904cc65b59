package org.questdbsf.spark.state;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.questdbsf.order.Stamp;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.BatchPlace;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.OrderView;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;

/** Gives each batch of a driver its stamp, and has a {@link WriterOrder} for each writer. */
public final class WriterOrders {
  /** Beyond so many writers, those without undelivered rows are forgotten. */
  private static final int MAX_IDLE = 256;

  /** A healthy executor delivers a frame sooner than this. */
  private static final long LAG_MILLIS = 1000;

  private final Supplier<Moment> time;

  /** The least recently used writer comes first. */
  private final Map<String, WriterOrder> writers = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * Numbers the views and losses of all writers. Never reset, because executors compare the
   * numbers.
   */
  private long numbers;

  /** The time of the last stamp in microseconds, which grows even if the clock is set back. */
  private long lastBegan;

  WriterOrders(Supplier<Moment> time) {
    this.time = time;
  }

  void clear() {
    writers.clear();
  }

  private WriterOrder of(String writer) {
    if (writers.size() > MAX_IDLE && !writers.containsKey(writer)) {
      writers.values().stream()
          .filter(WriterOrder::isEmpty)
          .findFirst()
          .ifPresent(writers.values()::remove);
    }
    return writers.computeIfAbsent(
        writer, key -> new WriterOrder(() -> time.get().nanos(), () -> ++numbers));
  }

  private WriterOrder of(LaneSettings settings) {
    return of(settings.writer(settings.senderId()));
  }

  /** See {@link WriterOrder#expect}. */
  void expect(WriteState write, Map<String, String> executors) {
    of(write.spec.settings())
        .expect(executors, write.query.isStream(), write.query.findings().unfound());
  }

  /** Places a batch after all earlier batches. */
  public BatchPlace place(WriteState write, long driverBegan, boolean isLocal) {
    LaneSettings settings = write.spec.settings();
    long now = TimeUnit.MILLISECONDS.toMicros(time.get().instant().toEpochMilli());
    lastBegan = Math.max(lastBegan + Stamp.STEP_MICROS, now);
    long batch = write.batch == WriteSpec.NO_BATCH ? -1 : write.batch;
    Stamp stamp = new Stamp(driverBegan, lastBegan, batch);
    if (isLocal) {
      return new BatchPlace(stamp, null);
    }
    of(settings).begins(stamp);
    return new BatchPlace(stamp, of(settings).view());
  }

  /** See {@link WriterOrder#settled}. */
  public void settled(LaneSettings settings, BatchPlace place) {
    if (place != null && place.earlier() != null) {
      of(settings).settled(place.stamp());
    }
  }

  void take(TaskReport report) {
    Snapshot snapshot = report.snapshot();
    if (report.order() != null) {
      boolean lags =
          !snapshot.health().isOk()
              || snapshot.metrics().get(SfMetric.OLDEST_UNACKED_MILLIS) >= LAG_MILLIS;
      of(report.order().writer()).take(report.order(), lags);
    }
  }

  /** Takes an executor's report through the plugin, and answers it. */
  public OrderView exchange(OrderReport report) {
    WriterOrder order = of(report.writer());
    order.take(report, false);
    return order.view();
  }

  void executorRemoved(String id) {
    writers.values().forEach(order -> order.lost(id));
  }
}
