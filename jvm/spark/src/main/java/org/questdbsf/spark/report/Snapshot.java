package org.questdbsf.spark.report;

import java.io.Serializable;
import java.util.List;
import java.util.Objects;
import org.questdbsf.admission.Receipts;

/**
 * What one executor knows of one run. A snapshot replaces all earlier ones, so it may be lost,
 * repeated or overtaken.
 *
 * @param series the counters are cumulative among snapshots of one series. An executor that has
 *     forgotten an idle run begins another series at 0
 * @param number orders an executor's snapshots; a task's arrives only when its batch ends
 * @param metrics the counters and gauges of the lanes, without what a task reports as its output;
 *     never modified
 * @param lanes the progress of each lane, recently closed ones included
 * @param adopted orphaned slots that the executor has fully drained, or has found empty
 * @param disk identifies the executor's {@code sf_dir} across hosts; null if it is not known
 * @param slots what else waits in {@code sf_dir}; null until the executor has looked
 * @param receipts cover all frames that {@code lanes} and {@code slots} show as acknowledged
 * @param nanos when it was taken, by the clock of the receipts
 */
public record Snapshot(
    ExecutorId executor,
    RunId run,
    long series,
    long number,
    MetricValues metrics,
    Health health,
    List<LaneReport> lanes,
    List<LaneReport> adopted,
    String disk,
    SlotSurvey slots,
    List<Receipts.Receipt> receipts,
    long nanos)
    implements Serializable {

  /** The state of a lane's WebSocket. An idle lane is without one by choice. */
  public enum Connection {
    CONNECTED,
    IDLE,
    DISCONNECTED,
    CLOSED
  }

  /**
   * A lane's progress.
   *
   * @param slot directory of the slot, or the lane's name in memory
   * @param incarnation distinguishes successive lanes on the same slot
   * @param publishedFsn newest frame in the ring, −1 for none
   * @param ackedFsn newest acknowledged frame, −1 for none
   */
  public record LaneReport(
      String slot, long incarnation, long publishedFsn, long ackedFsn, Connection connection)
      implements Serializable {
    /** Of a slot that has no open lane. */
    public LaneReport(String slot, long incarnation, long publishedFsn, long ackedFsn) {
      this(slot, incarnation, publishedFsn, ackedFsn, Connection.CLOSED);
    }

    public LaneReport closed() {
      return new LaneReport(slot, incarnation, publishedFsn, ackedFsn);
    }

    public boolean isOpen() {
      return connection != Connection.CLOSED;
    }

    public long unackedFrames() {
      return publishedFsn - ackedFsn;
    }
  }

  /** Whether nothing has changed since an earlier snapshot of the series, which may be null. */
  public boolean repeats(Snapshot earlier) {
    return earlier != null
        && metrics.equals(earlier.metrics)
        && health.equals(earlier.health)
        && lanes.equals(earlier.lanes)
        && adopted.equals(earlier.adopted)
        && Objects.equals(slots, earlier.slots);
  }
}
