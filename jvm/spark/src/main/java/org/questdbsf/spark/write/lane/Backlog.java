package org.questdbsf.spark.write.lane;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.OrderReport;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.status.SenderState;

/**
 * The unacknowledged rows of a {@link LaneLog} that no lane holds, as the pool's reports show them.
 * Each default is the answer of a log that has no such rows. Thread-safe. Only {@link #look} waits.
 */
public interface Backlog {
  Backlog NONE = new Backlog() {};

  /** Whether a background sender delivers what closed lanes leave behind. */
  default boolean hasSender() {
    return false;
  }

  /** The record of suspended tables that the lanes must share with that sender. */
  default Optional<SuspendedTables> suspended() {
    return Optional.empty();
  }

  /** The record of acknowledged transactions that the lanes must share with that sender. */
  default Optional<Receipts> receipts() {
    return Optional.empty();
  }

  /** Pools may share a sender. Makes this pool the one that reports its counts. */
  default void claimCounts() {}

  /** Starts to send the rows for a run, and lists the slots; null if that fails or is slow. */
  @Nullable
  default List<SlotStatus> look(LaneSettings run) throws InterruptedException {
    return List.of();
  }

  /** Removes the sender's queued events, oldest first. */
  default List<SfEvent> takeEvents(String queryId) {
    return List.of();
  }

  /** How much the sender's counters have grown since the last call. */
  default MetricValues takeCounts() {
    return new MetricValues();
  }

  default void addGaugesTo(MetricValues gauges, Set<String> suspendedTables) {}

  /** The slots in which the last scan found rows; null before the first scan. */
  @Nullable
  default List<SlotStatus> survey() {
    return List.of();
  }

  /** The slots that the sender has taken, drained or found empty. */
  default List<SlotStatus> adopted() {
    return List.of();
  }

  /** The first slot whose delivery an error has stopped. */
  default Health halted() {
    return Health.OK;
  }

  /** The states of the adopted slots whose rows do not get through. */
  default List<SenderState> hindered() {
    return List.of();
  }

  /** Identifies the log's disk across hosts; null if it is unknown. */
  @Nullable
  default String diskId() {
    return null;
  }

  /** The undelivered batches on this executor; null if the log keeps no order. */
  @Nullable
  default OrderReport order() {
    return null;
  }

  /** Whether the sender neither sends nor looks for rows. */
  default boolean isAtRest() {
    return true;
  }

  default boolean isDraining() {
    return false;
  }

  default boolean hasFoundUnsentRows() {
    return false;
  }
}
