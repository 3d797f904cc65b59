package org.questdbsf.spark.report;

import java.io.Serializable;
import java.util.List;

/**
 * A task's report to the driver at commit. Reports between commits have no rows.
 *
 * @param executor the sender of the report
 * @param sequence orders an executor's reports; a task's report arrives only when its batch ends
 * @param output what the task wrote
 * @param lanes the progress of each lane in the executor's pool
 * @param adopted orphaned slots that the executor has fully drained
 * @param counted counter increments since the last report, by ordinal of {@link SfMetric}
 * @param gauges current values, by ordinal of {@link SfMetric}
 * @param health {@code ok}, or a state followed by details
 * @param events errors and other events since the last report
 */
public record TaskReport(
    ExecutorId executor,
    long sequence,
    Output output,
    List<LaneReport> lanes,
    List<LaneReport> adopted,
    long[] counted,
    long[] gauges,
    String health,
    List<SfEvent> events)
    implements Serializable {

  /**
   * What a task wrote.
   *
   * @param parts the rows by lane, in the order of writing
   * @param bytes the encoded size of the rows
   * @param rowsDropped rows written to the dead letters instead
   */
  public record Output(List<Part> parts, long rows, long bytes, long rowsDropped)
      implements Serializable {
    public static final Output NONE = new Output(List.of(), 0, 0, 0);

    /** Adds this output to the counters, by ordinal of {@link SfMetric}. */
    public void addTo(long[] counters) {
      counters[SfMetric.ROWS_WRITTEN.ordinal()] += rows;
      counters[SfMetric.BYTES_WRITTEN.ordinal()] += bytes;
      counters[SfMetric.ROWS_DROPPED.ordinal()] += rowsDropped;
    }
  }

  /**
   * A lane's progress at the time of a report.
   *
   * @param slot directory of the slot, or the lane's name in memory
   * @param incarnation distinguishes successive lanes on the same slot
   * @param publishedFsn newest frame in the ring, −1 for none
   * @param ackedFsn newest acknowledged frame, −1 for none
   */
  public record LaneReport(String slot, long incarnation, long publishedFsn, long ackedFsn)
      implements Serializable {
    public long unackedFrames() {
      return publishedFsn - ackedFsn;
    }
  }

  /**
   * The rows that a task wrote to one lane. A task switches lanes if one has too many symbols.
   *
   * @param slot directory of the slot, or the lane's name in memory
   * @param incarnation see {@link LaneReport}
   * @param lastFsn last frame of these rows
   */
  public record Part(String slot, long incarnation, long lastFsn, long rows)
      implements Serializable {}

  /** Returns this report with other lanes, adopted slots, gauges and health. */
  public TaskReport withState(
      List<LaneReport> lanes, List<LaneReport> adopted, long[] gauges, String health) {
    return new TaskReport(
        executor, sequence, output, lanes, adopted, counted, gauges, health, events);
  }

  @Override
  public String toString() {
    return "TaskReport[%s rows, %s, executor %s]"
        .formatted(output.rows(), executor.host(), executor.id());
  }
}
