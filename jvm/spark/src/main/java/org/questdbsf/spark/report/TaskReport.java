package org.questdbsf.spark.report;

import java.io.Serializable;
import java.util.List;

/**
 * A task's report to the driver at commit. Reports between commits have no rows.
 *
 * @param host the executor's host
 * @param executorId Spark's id of the executor
 * @param parts the rows by lane, in the order of writing; empty for a task without rows
 * @param rows total rows written
 * @param bytes their bytes as encoded
 * @param rowsDropped rows written to the dead letters instead
 * @param lanes the progress of each lane in the executor's pool
 * @param adopted orphaned slots that the executor has fully drained
 * @param counted counter increments since the last report, by ordinal of {@link SfMetric}
 * @param gauges current values, by ordinal of {@link SfMetric}
 * @param health {@code ok}, or a state followed by details
 * @param events errors and other events since the last report
 */
public record TaskReport(
    String host,
    String executorId,
    List<Part> parts,
    long rows,
    long bytes,
    long rowsDropped,
    List<LaneReport> lanes,
    List<LaneReport> adopted,
    long[] counted,
    long[] gauges,
    String health,
    List<SfEvent> events)
    implements Serializable {

  /**
   * The rows that a task wrote to one lane. A task switches lanes if one has too many symbols.
   *
   * @param slot directory of the slot, or the lane's name in memory
   * @param incarnation see {@link LaneReport}
   * @param lastFsn last frame of these rows
   */
  public record Part(String slot, long incarnation, long lastFsn, long rows)
      implements Serializable {}

  @Override
  public String toString() {
    return "TaskReport[" + rows + " rows, " + host + ", executor " + executorId + "]";
  }
}
