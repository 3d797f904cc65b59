package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.sender.Sender;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.spark.encode.DesignatedRange;
import org.questdbsf.spark.encode.RowEncoder;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport.LaneReport;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.table.TableCheck;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One sender with its ring, lent to one task at a time. Outlives tasks: the next one reuses its
 * connection, its blocks and its dictionary. Used by its borrower; {@link #report}, {@link #addTo}
 * and the state may be read by any thread.
 */
public final class Lane {
  private static final Logger LOG = LoggerFactory.getLogger(Lane.class);

  /** Errors that only an operator can fix. */
  private static final Set<ErrorCode> REFUSED =
      Set.of(ErrorCode.SERVER_REJECTED, ErrorCode.POISON_FRAME);

  /** Above this many tables a lane retires: one more task could exceed the connection's limit. */
  private static final int MANY_TABLES = TaskRows.CONNECTION_TABLES - TaskRows.MAX_TABLES;

  private final LaneSettings settings;
  private final Sender sender;
  private final TableCheck check;
  private final Slot diskSlot;
  private final FrameRows frameRows;
  private final String slot;
  private final long incarnation = nextIncarnation();
  private final Map<String, RowEncoder.Binding> bindings = new HashMap<>();

  /** Returns an incarnation above that of every earlier lane, in any process on this host. */
  public static long nextIncarnation() {
    return ExecutorJvm.here()
        .incarnations
        .updateAndGet(last -> Math.max(last + 1, ExecutorJvm.ENGINE.clock().epochMillis() << 16));
  }

  /** When the lane was returned, in clock nanoseconds. Guarded by the pool. */
  private long idleSince;

  /**
   * Creates a lane.
   *
   * @param diskSlot the slot that the sender appends to, or null in memory
   * @param frameRows to be filled by the borrowers
   */
  Lane(LaneSettings settings, Sender sender, TableCheck check, Slot diskSlot, FrameRows frameRows) {
    this.settings = settings;
    this.sender = sender;
    this.check = check;
    this.diskSlot = diskSlot;
    this.frameRows = frameRows;
    this.slot = diskSlot == null ? sender.name() : diskSlot.directory().toString();
  }

  public Sender sender() {
    return sender;
  }

  /** The mapping from frames to task rows. */
  FrameRows frameRows() {
    return frameRows;
  }

  /** Directory of the slot, or the name of the lane in memory. */
  public String slot() {
    return slot;
  }

  /**
   * Returns this lane's binding for a table, created on first use.
   *
   * @throws SfException NAME_INVALID
   */
  public RowEncoder.Binding binding(String table, RowEncoder encoder) {
    RowEncoder.Binding binding = bindings.get(table);
    if (binding == null) {
      check.require(settings.table(table));
      if (settings.plan().table() == null) {
        // Table names come from the rows, so they are not known in advance.
        sender.requireTables(check.required());
      }
      ColumnPlan designated = settings.plan().designated();
      DesignatedRange range =
          designated == null
              ? null
              : new DesignatedRange(
                  designated.target().type(),
                  check.retentionFloor(table),
                  settings.ttlFloorMicros());
      binding = encoder.bind(sender.newBlock(table), range);
      bindings.put(table, binding);
    }
    return binding;
  }

  /** Discards unpublished rows. */
  public void clearBlocks() {
    bindings.values().forEach(binding -> binding.block().clear());
  }

  /**
   * Closes a failed lane, recording the error in its slot before releasing the lock. A refused
   * frame marks the slot as failed for an operator. After any other error the adopter retries the
   * slot. Do not call it on a task thread.
   */
  void closeFailed() {
    SfException error = terminal();
    try {
      if (diskSlot != null && error != null) {
        if (REFUSED.contains(error.code())) {
          diskSlot.writeFailed(error.getMessage());
        } else {
          diskSlot.writeLastError(error.getMessage());
        }
      }
    } finally {
      end(); // release the lock and the budget even if the error cannot be written
    }
  }

  /** Closes the lane; unacknowledged frames stay in its slot. */
  void end() {
    try {
      sender.close();
    } catch (SfException e) {
      LOG.debug("{} closed with an error that was already reported.", this, e);
    }
  }

  /** The sender's terminal error, or null. */
  SfException terminal() {
    try {
      sender.checkError();
      return null;
    } catch (SfException e) {
      return e;
    }
  }

  /** Tells the user where a failed lane's rows are; empty unless the lane failed on disk. */
  public String failedSlotHint() {
    return diskSlot != null && failed()
        ? " Unacknowledged rows stay in slot %s; inspect it with questdb-sf slots show."
            .formatted(slot)
        : "";
  }

  public boolean failed() {
    return sender.terminalError().isPresent();
  }

  /** Whether the lane has too many symbols or tables to serve more tasks. */
  boolean mustRetire() {
    return sender.mustRetire() || bindings.size() > MANY_TABLES;
  }

  /** Whether everything published is acknowledged. */
  boolean drained() {
    return sender.ackedFsn() >= sender.publishedFsn();
  }

  void idleFrom(long nanos) {
    idleSince = nanos;
  }

  long idleNanos(long now) {
    return now - idleSince;
  }

  LaneReport report() {
    long acked = sender.ackedFsn(); // read first, so that acked <= published
    return new LaneReport(slot, incarnation, sender.publishedFsn(), acked);
  }

  public long incarnation() {
    return incarnation;
  }

  /** Adds this lane's counters to the totals, by ordinal of {@link SfMetric}. Cheap. */
  void addTo(long[] totals) {
    SenderCounters counts = sender.counters();
    add(totals, SfMetric.FRAMES_WRITTEN, counts.framesWritten());
    add(totals, SfMetric.FRAMES_SENT, counts.framesSent() - counts.framesReplayed());
    add(totals, SfMetric.FRAMES_ACKED, counts.framesAcked());
    add(totals, SfMetric.FRAMES_REPLAYED, counts.framesReplayed());
    add(totals, SfMetric.FRAMES_MISSING, counts.framesMissing());
    add(totals, SfMetric.ACKS_REJECTED, counts.acksRejected());
    add(totals, SfMetric.RECONNECT_ATTEMPTS, counts.reconnectAttempts());
    add(totals, SfMetric.RECONNECTS_SUCCEEDED, counts.reconnectsSucceeded());
    add(totals, SfMetric.SERVER_ERRORS, counts.serverErrors());
    add(totals, SfMetric.ROWS_DROPPED, counts.rowsDropped());
    add(totals, SfMetric.BACKPRESSURE_STALLS, sender.backpressureStalls());
    add(totals, SfMetric.ERROR_NOTIFICATIONS_DROPPED, counts.errorNotificationsDropped());
  }

  private static void add(long[] totals, SfMetric metric, long count) {
    totals[metric.ordinal()] += count;
  }

  /** Merges in this lane's gauges, by {@link SfMetric} ordinal, and its suspended tables. */
  void gauge(long[] gauges, Set<String> suspendedTables) {
    suspendedTables.addAll(check.suspendedTables());
    SenderCounters counts = sender.counters();
    add(gauges, SfMetric.UNACKED_FRAMES, report().unackedFrames());
    add(gauges, SfMetric.UNACKED_BYTES, counts.unackedBytes());
    max(gauges, SfMetric.OLDEST_UNACKED_MILLIS, sender.oldestUnackedMillis());
    max(gauges, SfMetric.ACK_LATENCY_P50_MILLIS, counts.ackLatencyP50Millis());
    max(gauges, SfMetric.ACK_LATENCY_P99_MILLIS, counts.ackLatencyP99Millis());
    max(gauges, SfMetric.ACK_LATENCY_MAX_MILLIS, counts.ackLatencyMaxMillis());
  }

  private static void max(long[] gauges, SfMetric metric, long value) {
    gauges[metric.ordinal()] = Math.max(gauges[metric.ordinal()], value);
  }

  @Override
  public String toString() {
    return "Lane[" + slot + "]";
  }
}
