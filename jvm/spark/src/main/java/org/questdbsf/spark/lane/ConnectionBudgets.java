package org.questdbsf.spark.lane;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;

/** The budgets of connections that the driver has last sent to this executor. Thread-safe. */
final class ConnectionBudgets {
  private final Map<Object, AtomicReference<ConnectionBudget>> all = new ConcurrentHashMap<>();

  /** The budget of the lanes and adopted slots with these settings, as it changes. */
  Supplier<ConnectionBudget> of(LaneSettings settings) {
    return current(settings)::get;
  }

  /** Takes a task's budget. Its number of executors also holds for queries that are at rest. */
  void update(LaneSettings settings, ConnectionBudget budget) {
    current(settings).set(budget);
    for (AtomicReference<ConnectionBudget> other : all.values()) {
      other.updateAndGet(old -> new ConnectionBudget(old.maxConnections(), budget.executors()));
    }
  }

  private AtomicReference<ConnectionBudget> current(LaneSettings settings) {
    var given = settings.options().number(SfOption.MAX_CONNECTIONS).map(Long::intValue);
    return all.computeIfAbsent(
        List.of(settings.config().endpoints(), given),
        key ->
            new AtomicReference<>(new ConnectionBudget(given.orElse(ConnectionBudget.DEFAULT), 1)));
  }
}
