package org.questdbsf.spark.store;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import javax.annotation.Nullable;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.report.EventQueue;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.write.lane.Lane;

/**
 * Holds an {@linkplain org.questdbsf.spark adopter}'s slot statuses, counts and events until a
 * report takes them to the driver.
 *
 * <p>Reports are made for pools of senders, and several pools may share one adopter. Each pool sees
 * all statuses, but an event or a count is handed out only once. The driver orders the statuses of
 * one slot by their {@link Lane#nextRisingId rising ids}.
 *
 * <p>Thread-safe. This object's monitor guards the statuses and the counts, so that both show a
 * drained slot at the same moment.
 */
final class AdopterRecords {
  private static final int MAX_REMEMBERED = 256;

  private final EngineContext engine;
  private final Path sfDir;

  /** The latest adoptions and drains, the oldest first. */
  private final ArrayDeque<SlotStatus> history = new ArrayDeque<>();

  /** The slots that the last scan of {@code sf_dir} found empty. */
  private List<SlotStatus> empty = List.of();

  /** The counts that no pool has taken yet. */
  private MetricValues counts = new MetricValues();

  /** Identifies the only pool that may take the counts; null while the adopter has no pool. */
  @Nullable private volatile Object countingPool;

  /** Each event is made when a pool takes it, from the id of that pool's query. */
  private final EventQueue<Function<String, SfEvent>> events = new EventQueue<>();

  AdopterRecords(EngineContext engine, Path sfDir) {
    this.engine = engine;
    this.sfDir = sfDir;
  }

  void addAdopted(String slot, long rows) {
    remember(SlotStatus.adopted(sfDir.resolve(slot).toString(), Lane.nextRisingId(engine), rows));
  }

  synchronized void addDrained(String slot) {
    remember(SlotStatus.drained(sfDir.resolve(slot).toString(), Lane.nextRisingId(engine)));
    count(SfMetric.DRAINERS_SUCCEEDED, 1);
  }

  private synchronized void remember(SlotStatus status) {
    if (history.size() >= MAX_REMEMBERED) {
      history.removeFirst();
    }
    history.addLast(status);
  }

  /** Replaces the empty slots with those of a new scan. They are reported as drained. */
  void setEmpty(List<String> slots, long beganMillis) {
    // Date the statuses at the scan's start, so that they do not cover a sender that opened later.
    long incarnation = Lane.firstRisingIdAt(beganMillis);
    synchronized (this) {
      empty =
          slots.stream()
              .limit(MAX_REMEMBERED)
              .map(slot -> SlotStatus.drained(sfDir.resolve(slot).toString(), incarnation))
              .toList();
    }
  }

  /** The slots that were recently adopted, drained or found empty. */
  synchronized List<SlotStatus> statuses() {
    List<SlotStatus> slots = new ArrayList<>(history);
    slots.addAll(empty);
    return slots;
  }

  synchronized void countDropped(SenderError error, int expiredRows) {
    counts.add(SfMetric.ROWS_DROPPED, error.rows());
    counts.addExpiredRows(expiredRows);
  }

  synchronized void count(SfMetric metric, long more) {
    counts.add(metric, more);
  }

  void setCountingPool(@Nullable Object pool) {
    countingPool = pool;
  }

  boolean isCountingPool(Object pool) {
    return pool.equals(countingPool);
  }

  /** Returns and resets the counts, if the {@link #countingPool} asks. Any other pool gets none. */
  synchronized MetricValues takeCounts(Object pool) {
    if (!isCountingPool(pool)) {
      return new MetricValues();
    }
    MetricValues taken = counts.add(SfMetric.ERROR_NOTIFICATIONS_DROPPED, events.takeDropped());
    counts = new MetricValues();
    return taken;
  }

  void addEvent(Function<String, SfEvent> event) {
    events.add(event);
  }

  /** Removes the queued events, oldest first, and attributes them to the given query. */
  List<SfEvent> takeEvents(String queryId) {
    return events.take().stream().map(event -> event.apply(queryId)).toList();
  }
}
