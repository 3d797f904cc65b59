package org.questdbsf.spark.write.pool;

import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.slot.log.SegmentBudget;

/**
 * Lets an executor's senders share their limit on the bytes of unacknowledged rows ({@code
 * sf_max_total_bytes}). Senders with the same {@code sf_dir}, servers and limit get the same {@link
 * SegmentBudget}. Thread-safe.
 */
final class SegmentBudgets {
  /** Held weakly, so a budget lasts only while a pool of senders refers to it. */
  private final Map<String, WeakReference<SegmentBudget>> budgets = new HashMap<>();

  /** Returns the budget for this configuration, creating it on first use. */
  synchronized SegmentBudget of(SenderConfig config) {
    String key = config.sfDir() + "|" + config.endpoints() + "|" + config.totalBytes();
    budgets.values().removeIf(budget -> budget.refersTo(null));
    SegmentBudget budget = budgets.containsKey(key) ? budgets.get(key).get() : null;
    if (budget == null) {
      budget = new SegmentBudget(config.totalBytes());
      budgets.put(key, new WeakReference<>(budget));
    }
    return budget;
  }
}
