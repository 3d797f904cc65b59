package org.questdbsf.spark.lane;

import java.util.ArrayList;
import java.util.List;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.LaneReport;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.status.SenderState;

/** Reports a task's metrics: to the SQL tab while it writes, and to the driver when it commits. */
public final class TaskMetrics {
  private final LanePool pool;
  private final long[] claimed = new long[SfMetric.values().length];

  public TaskMetrics(LanePool pool) {
    this.pool = pool;
  }

  /** Returns the SQL tab's values. The first task to ask claims the pool's new increments. */
  public CustomTaskMetric[] values(long rows, long bytes, long dropped) {
    long[] growth = pool.telemetry().sqlTabDeltas().claim(pool.totals());
    for (int i = 0; i < claimed.length; i++) {
      claimed[i] += growth[i];
    }
    List<CustomTaskMetric> values = new ArrayList<>();
    for (SfMetric metric : SfMetric.values()) {
      if (metric.label().isPresent()) {
        values.add(
            SfCustomMetrics.value(
                metric,
                switch (metric) {
                  case ROWS_WRITTEN -> rows;
                  case BYTES_WRITTEN -> bytes;
                  case ROWS_DROPPED -> dropped + claimed[metric.ordinal()];
                  default -> claimed[metric.ordinal()];
                }));
      }
    }
    return values.toArray(new CustomTaskMetric[0]);
  }

  /** Releases the claimed increments to other tasks, because Spark discards this task's metrics. */
  public void abort() {
    pool.telemetry().sqlTabDeltas().giveBack(claimed);
    java.util.Arrays.fill(claimed, 0);
  }

  /** Builds a pool's report outside any task. */
  public static TaskReport report(LanePool pool) {
    return new TaskMetrics(pool).report(List.of(), 0, 0, 0);
  }

  /** Builds the report for the driver. */
  public TaskReport report(List<TaskReport.Part> parts, long rows, long bytes, long rowsDropped) {
    ExecutorId here = ExecutorId.here();
    List<LaneReport> lanes = pool.reports();
    return new TaskReport(
        here.host(),
        here.id(),
        List.copyOf(parts),
        rows,
        bytes,
        rowsDropped,
        lanes,
        pool.telemetry().adopted(),
        pool.telemetry().driverDeltas().claim(pool.totals()),
        pool.gauges(),
        health(pool.worst()),
        pool.telemetry().takeEvents());
  }

  private static String health(SenderState state) {
    if (state == null || state.kind() == SenderState.Kind.OK) {
      return "ok";
    }
    StringBuilder text = new StringBuilder(state.kind().name().toLowerCase(java.util.Locale.ROOT));
    text.append(" since ").append(state.since());
    if (state.host() != null) {
      text.append(", host ").append(state.host());
    }
    if (state.attempts() > 0) {
      text.append(", ").append(state.attempts()).append(" attempts");
    }
    return state.cause() == null ? text.toString() : text + ": " + state.cause();
  }
}
