package org.questdbsf.spark.write.lane;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * Keeps this executor's limits on connections to QuestDB up to date. A {@link ConnectionBudget} is
 * the application's {@code max_connections} together with the number of executors that share them.
 * That number can change, so the driver sends a budget with each task. Thread-safe.
 */
public final class ConnectionBudgets {
  /** By the servers and the {@code max_connections} of a write. No entry is ever removed. */
  private final Map<Object, AtomicReference<ConnectionBudget>> all = new ConcurrentHashMap<>();

  /** Supplies the latest budget to the senders with these settings. */
  public Supplier<ConnectionBudget> of(LaneSettings settings) {
    return current(settings)::get;
  }

  /**
   * Stores the budget that came with a task. Also copies its number of executors into all other
   * budgets, so that queries which run no tasks now learn it too.
   */
  public void update(LaneSettings settings, ConnectionBudget budget) {
    current(settings).set(budget);
    for (AtomicReference<ConnectionBudget> other : all.values()) {
      other.updateAndGet(old -> new ConnectionBudget(old.maxConnections(), budget.executors()));
    }
  }

  /**
   * Stores a budget unless one is known. Used to send rows left on disk before any task has come.
   */
  public void estimate(LaneSettings settings, ConnectionBudget budget) {
    all.putIfAbsent(key(settings), new AtomicReference<>(budget));
  }

  private AtomicReference<ConnectionBudget> current(LaneSettings settings) {
    int most = configuredLimit(settings).orElse(ConnectionBudget.DEFAULT);
    return all.computeIfAbsent(
        key(settings),
        key -> new AtomicReference<>(new ConnectionBudget(most, /* executors= */ 1)));
  }

  private static Object key(LaneSettings settings) {
    return List.of(settings.config().endpoints(), configuredLimit(settings));
  }

  private static Optional<Integer> configuredLimit(LaneSettings settings) {
    return settings.options().number(SfOption.MAX_CONNECTIONS).map(Long::intValue);
  }
}
