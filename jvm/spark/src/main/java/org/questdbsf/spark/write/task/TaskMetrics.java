package org.questdbsf.spark.write.task;

import java.util.concurrent.TimeUnit;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.report.SfMetric;

/** Shows a task's rows and bytes in Spark's metrics. Not thread-safe. */
final class TaskMetrics {
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final CustomTaskMetric[] UNCHANGED = {};

  private final TaskContext context; // null outside Spark
  private final Clock clock;
  private final LaneWriter output;
  private long due;

  TaskMetrics(WriteTask task, LaneWriter output) {
    this.context = task.context();
    this.clock = task.clock();
    this.output = output;
    this.due = clock.nanoTime();
  }

  /**
   * Called by Spark before the first row, every 100 rows, and after the last. An update costs as
   * much as many rows, so most calls leave Spark with the values it has.
   */
  CustomTaskMetric[] current(boolean committed) {
    long now = clock.nanoTime();
    if (!committed && now - due < 0) {
      return UNCHANGED;
    }
    due = now + INTERVAL_NANOS;
    return SfCustomMetrics.ofTask(counts());
  }

  /** Updates Spark's output metrics and the SQL tab with the final counts. */
  void showFinal() {
    if (context != null) {
      // Spark last asks for them before the commit.
      Accumulators.show(context, SfCustomMetrics.byClass(counts(), true));
      Accumulators.showOutput(context, output.written(), output.bytes());
    }
  }

  private MetricValues counts() {
    return new MetricValues()
        .add(SfMetric.ROWS_WRITTEN, output.written())
        .add(SfMetric.BYTES_WRITTEN, output.bytes());
  }
}
