package org.questdbsf.spark.driver;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.Snapshot.LaneReport;
import org.questdbsf.spark.report.TaskReport;

/**
 * The driver's view of the pending data in a set of lanes: the executors' gauges, and the committed
 * rows that are not acknowledged yet, by slot and FSN. Batch writes that share lanes share one
 * backlog, because the lanes report only to the write that used them last. So do the runs of one
 * stream. Thread-safe.
 */
final class Backlog {
  /** Identifies a lane: one use of a slot on a host. */
  private record LaneKey(String host, String slot, long incarnation) {}

  private record SlotKey(String host, String slot) {}

  /** Rows of one task, in frames up to this FSN. */
  private record Committed(long fsn, long rows) {}

  /** A lane's unacknowledged tasks. An outage adds one with each batch, so nothing scans them. */
  private static final class Waiting {
    final Queue<Committed> tasks = new PriorityQueue<>(Comparator.comparingLong(Committed::fsn));
    long rows;

    void add(Committed task) {
      tasks.add(task);
      rows += task.rows();
    }

    /** Removes the tasks up to an FSN. Returns null if none is left. */
    Waiting after(long ackedFsn) {
      while (!tasks.isEmpty() && tasks.peek().fsn() <= ackedFsn) {
        rows -= tasks.remove().rows();
      }
      return tasks.isEmpty() ? null : this;
    }
  }

  /** An executor's gauges, the number of their snapshot, and when they arrived. */
  private record Gauges(MetricValues values, long number, long atNanos) {}

  /** How long a report of suspended tables stays valid. */
  private static final long SUSPENDED_TTL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The number of acks and of adoptions that are kept. Both may be reported before a commit. */
  private static final int MAX_LANES = 4096;

  private final Clock clock;
  private final Map<ExecutorId, Gauges> gauges = new HashMap<>();

  /** By slot, then by incarnation. No entry is empty. */
  private final Map<SlotKey, NavigableMap<Long, Waiting>> waiting = new HashMap<>();

  private final Map<LaneKey, Long> acked = newest();

  /** Lanes of a slot below this incarnation have been drained by an adopter. */
  private final Map<SlotKey, Long> adopted = newest();

  Backlog(Clock clock) {
    this.clock = clock;
  }

  private static <K> Map<K, Long> newest() {
    return new LinkedHashMap<>() {
      private static final long serialVersionUID = 1L;

      @Override
      protected boolean removeEldestEntry(Map.Entry<K, Long> eldest) {
        return size() > MAX_LANES;
      }
    };
  }

  /** Stores a snapshot's gauges, unless a newer one has overtaken it. */
  synchronized void setGauges(Snapshot snapshot) {
    Gauges last = gauges.get(snapshot.executor());
    if (last == null || snapshot.number() >= last.number()) {
      Gauges now = new Gauges(snapshot.metrics(), snapshot.number(), clock.nanoTime());
      gauges.put(snapshot.executor(), now);
    }
  }

  synchronized void removeGauges(String executorId) {
    gauges.keySet().removeIf(executor -> executor.id().equals(executorId));
  }

  /** A gauge over all executors. */
  synchronized long gauge(SfMetric metric) {
    if (metric == SfMetric.UNDELIVERED_ROWS) {
      return undeliveredRows();
    }
    MetricSum sum = new MetricSum(metric);
    gauges.keySet().forEach(executor -> sum.add(executor.host(), gauge(metric, executor)));
    return sum.value();
  }

  synchronized long gauge(SfMetric metric, ExecutorId executor) {
    Gauges last = gauges.get(executor);
    if (last == null) {
      return 0;
    }
    boolean expired =
        metric == SfMetric.SUSPENDED_TABLES
            && clock.nanoTime() - last.atNanos() > SUSPENDED_TTL_NANOS;
    return expired ? 0 : last.values().get(metric);
  }

  /** Adds the rows that a report commits, and removes those that it shows as delivered. */
  synchronized void trackRows(TaskReport report, boolean onDisk) {
    String host = report.snapshot().executor().host();
    if (onDisk) {
      report.output().parts().forEach(part -> addCommitted(host, part));
    }
    for (LaneReport lane : report.snapshot().lanes()) {
      LaneKey key = new LaneKey(host, lane.slot(), lane.incarnation());
      if (onDisk) {
        acked.merge(key, lane.ackedFsn(), Math::max);
      }
      acknowledged(new SlotKey(host, lane.slot()), lane);
    }
    for (LaneReport slot : report.snapshot().adopted()) {
      SlotKey key = new SlotKey(host, slot.slot());
      adopted.merge(key, slot.incarnation(), Math::max);
      change(key, lanes -> lanes.headMap(slot.incarnation()).clear());
    }
  }

  private void addCommitted(String host, TaskReport.Part part) {
    SlotKey slot = new SlotKey(host, part.slot());
    if (part.lastFsn() > acked.getOrDefault(new LaneKey(host, part.slot(), part.incarnation()), -1L)
        && part.incarnation() >= adopted.getOrDefault(slot, Long.MIN_VALUE)) {
      waiting
          .computeIfAbsent(slot, key -> new TreeMap<>())
          .computeIfAbsent(part.incarnation(), key -> new Waiting())
          .add(new Committed(part.lastFsn(), part.rows()));
    }
  }

  private void acknowledged(SlotKey slot, LaneReport lane) {
    change(
        slot,
        lanes ->
            lanes.computeIfPresent(lane.incarnation(), (key, rows) -> rows.after(lane.ackedFsn())));
  }

  private void change(SlotKey slot, Consumer<NavigableMap<Long, Waiting>> removal) {
    waiting.computeIfPresent(
        slot,
        (key, lanes) -> {
          removal.accept(lanes);
          return lanes.isEmpty() ? null : lanes;
        });
  }

  /** Rows that are committed and not known to be acknowledged. */
  synchronized long undeliveredRows() {
    return waiting.values().stream().mapToLong(Backlog::rows).sum();
  }

  /** The undelivered rows by {@code host:slot}. */
  synchronized Map<String, Long> undeliveredBySlot() {
    Map<String, Long> bySlot = new TreeMap<>();
    waiting.forEach((slot, lanes) -> bySlot.put(slot.host() + ":" + slot.slot(), rows(lanes)));
    return bySlot;
  }

  private static long rows(Map<Long, Waiting> lanes) {
    return lanes.values().stream().mapToLong(lane -> lane.rows).sum();
  }
}
