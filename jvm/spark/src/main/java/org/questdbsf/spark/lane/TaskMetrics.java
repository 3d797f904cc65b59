package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.Map;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.execution.metric.SQLMetric;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.report.TaskReport;
import org.slf4j.Logger;

/** A task's metrics in Spark's SQL tab. */
public final class TaskMetrics {
  private static final Logger LOG = EscapingLogger.of(TaskMetrics.class);

  /** The prefix of a custom metric's type; the class name follows. */
  private static final String CUSTOM = "v2Custom_";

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
          byType.put(CUSTOM + metric.getClass().getName(), value.value());
        }
      }
    }
    try {
      for (Object accumulator : accumulators(context)) {
        if (accumulator instanceof SQLMetric metric && byType.containsKey(metric.metricType())) {
          metric.set(byType.get(metric.metricType()));
        }
      }
    } catch (ReflectiveOperationException | LinkageError e) {
      LOG.debug("Cannot update the SQL tab with the task's final counts.", e);
    }
  }

  /** Uses reflection, because the signatures differ between Scala 2.12 and 2.13. */
  private static Object[] accumulators(TaskContext context) throws ReflectiveOperationException {
    Object sequence =
        org.apache.spark.executor.TaskMetrics.class
            .getMethod("accumulators")
            .invoke(context.taskMetrics());
    int length = (int) sequence.getClass().getMethod("length").invoke(sequence);
    Object[] all = new Object[length];
    for (int i = 0; i < length; i++) {
      all[i] = sequence.getClass().getMethod("apply", int.class).invoke(sequence, i);
    }
    return all;
  }
}
