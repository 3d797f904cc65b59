package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.Map;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.report.TaskReport;

/** A task's metrics in Spark's SQL tab. */
public final class TaskMetrics {

  private MetricValues claimed = new MetricValues();

  TaskMetrics() {}

  /**
   * Returns the SQL tab's values. Spark adds up tasks, and lanes also count between tasks, so the
   * first task to ask claims the pool's new increments.
   */
  CustomTaskMetric[] values(MeteredPool pool, TaskReport.Output output) {
    MetricValues values = claimed.add(pool.sqlTab().claim(pool.totals())).copy();
    output.addTo(values);
    return SfCustomMetrics.values(values);
  }

  /** Releases the claimed increments to other tasks, because Spark discards this task's metrics. */
  void abort(MeteredPool pool) {
    pool.sqlTab().giveBack(claimed);
    claimed = new MetricValues();
  }

  /**
   * Sets the final values, because Spark last polls them before the commit. Never throws. On an
   * unknown Spark version, the tab misses the last counts.
   */
  public static void show(TaskContext context, CustomTaskMetric[] values) {
    Map<String, Long> byType = new HashMap<>();
    for (CustomTaskMetric value : values) {
      for (CustomMetric metric : SfCustomMetrics.all()) {
        if (metric.name().equals(value.name())) {
          byType.put(metric.getClass().getName(), value.value());
        }
      }
    }
    Accumulators.show(context, byType);
  }
}
