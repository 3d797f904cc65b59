package org.questdbsf.spark.report;

import java.util.HashMap;
import java.util.Map;
import org.apache.spark.TaskContext;
import org.apache.spark.executor.TaskMetrics;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.execution.metric.SQLMetric;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Updates a running task's values in the SQL tab. Spark last polls them before the commit, and
 * would miss the rows published and acknowledged during it.
 */
public final class SqlTab {
  private static final Logger LOG = LoggerFactory.getLogger(SqlTab.class);

  /** The prefix of a custom metric's type; the class name follows. */
  private static final String CUSTOM = "v2Custom_";

  private SqlTab() {}

  /** Never throws. On an unknown Spark version, the tab misses the counts of the commit. */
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
      LOG.debug("The SQL tab lacks what was counted in the commit of a task.", e);
    }
  }

  /** Uses reflection, because the signatures differ between Scala 2.12 and 2.13. */
  private static Object[] accumulators(TaskContext context) throws ReflectiveOperationException {
    Object sequence = TaskMetrics.class.getMethod("accumulators").invoke(context.taskMetrics());
    int length = (int) sequence.getClass().getMethod("length").invoke(sequence);
    Object[] all = new Object[length];
    for (int i = 0; i < length; i++) {
      all[i] = sequence.getClass().getMethod("apply", int.class).invoke(sequence, i);
    }
    return all;
  }
}
