package org.questdbsf.spark.monitor.state;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;

/**
 * The driver's record of the {@linkplain org.questdbsf.spark lanes} that writes with equal settings
 * share: each executor's last report on them, and which queries use them.
 *
 * <p>Lanes outlive a write, so several queries may use them in turn. Each such use is a {@link
 * Destination}, called a user here.
 */
final class LaneGroup {

  /** Gauges about tables expire after this time, since only an open connection refreshes them. */
  private static final long TABLE_GAUGE_TTL_NANOS = TimeUnit.MINUTES.toNanos(1);

  record LastReport(Snapshot snapshot, long atNanos) {}

  /** See {@link WriteSpec#lanesKey}. */
  final String key;

  /** The newest report of each executor that still runs. */
  final Map<ExecutorId, LastReport> reports = new HashMap<>();

  /**
   * The directories with rows that nothing sends, as {@code host:slot}, of which a warning has
   * told.
   */
  final Set<String> warnedSlots = new HashSet<>();

  /**
   * The destinations in the order of their latest writes. The lanes report under the last write's
   * id.
   */
  final Deque<Destination> users = new ArrayDeque<>();

  LaneGroup(String key) {
    this.key = key;
  }

  /**
   * Makes a destination the last user. Earlier users of the same caller and kind (stream or batch
   * write) are marked as superseded: the new user takes over their unsent rows.
   */
  void usedBy(Destination destination) {
    QueryState query = destination.query;
    users.remove(destination);
    for (Destination earlier : users) {
      boolean sameKind = earlier.query.isStream() == query.isStream();
      if (sameKind && earlier.query.caller.equals(query.caller)) {
        earlier.superseded = true;
      }
    }
    users.add(destination);
    destination.superseded = false;
  }

  /** Keeps a snapshot, and returns true, unless a newer snapshot has overtaken it. */
  boolean storeIfNewest(Snapshot snapshot, Moment now) {
    LastReport last = reports.get(snapshot.executor());
    if (last != null && snapshot.number() < last.snapshot.number()) {
      return false;
    }
    reports.put(snapshot.executor(), new LastReport(snapshot, now.nanos()));

    return true;
  }

  /** The users that are still responsible for the rows in the lanes. */
  List<Destination> responsibleUsers() {
    return users.stream().filter(user -> user.query.running || !user.superseded).toList();
  }

  /** Drops the report and the health of an executor that Spark has removed. */
  void forgetExecutor(String id) {
    reports.keySet().removeIf(executor -> executor.id().equals(id));
    for (Destination user : users) {
      user.forgetExecutor(id);
    }
  }

  Health health(ExecutorId executor) {
    LastReport last = reports.get(executor);
    return last == null ? Health.OK : last.snapshot.health();
  }

  List<SlotStatus> openLanes(ExecutorId executor) {
    LastReport last = reports.get(executor);
    if (last == null) {
      return List.of();
    }
    return last.snapshot.slots().stream().filter(SlotStatus::isOpenLane).toList();
  }

  long gauge(SfMetric metric, Moment now) {
    MetricSum sum = new MetricSum(metric);
    reports.keySet().forEach(executor -> sum.add(executor.host(), gauge(metric, executor, now)));
    return sum.value();
  }

  long gauge(SfMetric metric, ExecutorId executor, Moment now) {
    LastReport last = reports.get(executor);
    if (last == null) {
      return 0;
    }
    boolean expires = metric == SfMetric.SUSPENDED_TABLES || metric == SfMetric.INVISIBLE_ROWS;
    boolean expired = expires && now.nanos() - last.atNanos > TABLE_GAUGE_TTL_NANOS;
    return expired ? 0 : last.snapshot.metrics().get(metric);
  }
}
