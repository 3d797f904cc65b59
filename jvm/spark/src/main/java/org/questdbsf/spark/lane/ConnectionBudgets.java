package org.questdbsf.spark.lane;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;

/** The budgets of connections that the driver has last sent to this executor. Thread-safe. */
final class ConnectionBudgets {
  /** By the servers and the {@code max_connections} of a write. No entry is ever removed. */
  private final Map<Object, AtomicReference<ConnectionBudget>> all = new ConcurrentHashMap<>();

  /** The budget of the lanes and adopted slots with these settings, including later updates. */
  Supplier<ConnectionBudget> of(LaneSettings settings) {
    return current(settings)::get;
  }

  /**
   * Takes a task's budget. The budget's number of executors also holds for queries that are at
   * rest.
   */
  void update(LaneSettings settings, ConnectionBudget budget) {
    current(settings).set(budget);
    for (AtomicReference<ConnectionBudget> other : all.values()) {
      other.updateAndGet(old -> new ConnectionBudget(old.maxConnections(), budget.executors()));
    }
  }

  /** Takes a budget for slots that are adopted before any task has come. */
  void estimate(LaneSettings settings, ConnectionBudget budget) {
    all.putIfAbsent(key(settings), new AtomicReference<>(budget));
  }

  private AtomicReference<ConnectionBudget> current(LaneSettings settings) {
    int most = configuredLimit(settings).orElse(ConnectionBudget.DEFAULT);
    return all.computeIfAbsent(
        key(settings), key -> new AtomicReference<>(new ConnectionBudget(most, 1)));
  }

  private static Object key(LaneSettings settings) {
    return List.of(settings.config().endpoints(), configuredLimit(settings));
  }

  private static Optional<Integer> configuredLimit(LaneSettings settings) {
    return settings.options().number(SfOption.MAX_CONNECTIONS).map(Long::intValue);
  }
}
