package org.questdbsf.spark.write.lane;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import javax.annotation.Nullable;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableDigests;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.order.Stamp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.spark.report.FrameRows;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.status.SenderState;
import org.slf4j.Logger;

/**
 * One {@link Sender} with its log of unacknowledged rows, which a pool lends to one Spark task at a
 * time. A lane outlives tasks, so the next task reuses the connection, the row buffers (blocks) and
 * the symbol dictionary.
 *
 * <p>Rows are published (appended) to the log as {@linkplain org.questdbsf.spark frames}. What a
 * closed lane leaves in its slot is sent later by the adopter.
 *
 * <p>Only the borrower uses a lane, but any thread may call {@link #report} and {@link #addTo}, and
 * read the state.
 */
public final class Lane {
  private static final Logger LOG = EscapingLogger.of(Lane.class);

  /** Errors that only an operator can fix. */
  private static final Set<ErrorCode> REFUSED =
      Set.of(ErrorCode.SERVER_REJECTED, ErrorCode.POISON_FRAME);

  /** The server's limit for the tables of one connection. */
  static final int MAX_CONNECTION_TABLES = 10_000;

  /** The table limit of one task. Leaves space for the tables of earlier tasks on the lane. */
  static final int MAX_TASK_TABLES = 9_000;

  /** Above this many tables a lane retires: one more task could exceed the connection's limit. */
  private static final int MANY_TABLES = MAX_CONNECTION_TABLES - MAX_TASK_TABLES;

  private static final PerContext<AtomicLong> LAST_RISING_ID = PerContext.of(AtomicLong::new);

  private final Sender sender;
  private final TableCheck check;
  @Nullable private final Slot diskSlot;
  @Nullable private final SlotOrder order;
  private final FrameRows frameRows;
  private final Map<String, Long> repeatedRows;
  private final String slot;

  /** Tells this lane from earlier lanes in the same slot, which have lower incarnations. */
  private final long incarnation;

  private final LaneTables tables;

  /** When the lane was returned, in clock nanoseconds. Guarded by the pool. */
  private long idleSince;

  /**
   * Wraps a sender that is already open.
   *
   * @param check verifies each table on the server before its frames are sent
   * @param diskSlot the slot that the sender appends to, or null in memory
   * @param order holds frames back for earlier batches in other slots; null if order does not
   *     matter
   * @param frameRows where each task records which of its rows went into which frame
   * @param repeatedRows where the send loop of a lane in memory counts possible duplicates by table
   */
  public Lane(
      Sender sender,
      TableCheck check,
      @Nullable Slot diskSlot,
      @Nullable SlotOrder order,
      FrameRows frameRows,
      Map<String, Long> repeatedRows,
      long incarnation) {
    this.repeatedRows = repeatedRows;
    this.incarnation = incarnation;
    this.tables = new LaneTables(sender, check);
    this.sender = sender;
    this.check = check;
    this.diskSlot = diskSlot;
    this.order = order;
    this.frameRows = frameRows;
    this.slot = diskSlot == null ? sender.name() : diskSlot.directory().toString();
  }

  public Sender sender() {
    return sender;
  }

  /** The mapping from frames to task rows. */
  public FrameRows frameRows() {
    return frameRows;
  }

  /** In memory, a task waits for all its acknowledgements, so the repeated rows are its own. */
  void moveRepeatedRowsTo(Map<String, Long> sums) {
    for (String table : List.copyOf(repeatedRows.keySet())) {
      sums.merge(table, repeatedRows.remove(table), Long::sum);
    }
  }

  /** The rows that were dropped so far, apart from those that were sent although they expire. */
  public long unsentRows() {
    SenderCounters counts = sender.counters();
    return counts.rowsDropped() - counts.rowsExpired.sum();
  }

  /** Directory of the slot, or the name of the lane in memory. */
  public String slot() {
    return slot;
  }

  /** The encoders and row buffers, one for each table. */
  public LaneTables tables() {
    return tables;
  }

  /** Says which batch the next frames belong to, if their order matters. */
  public void begin(@Nullable Stamp batch) {
    if (order != null && batch != null) {
      order.begin(batch);
    }
  }

  /**
   * Identifies the batch of the lane's newest frames; empty if the lane keeps no order of batches.
   */
  public Optional<Stamp> stamp() {
    return Optional.ofNullable(order).map(SlotOrder::stamp);
  }

  /** Discards unpublished rows, and forgets idle tables. */
  public void endTask() {
    tables.endTask();
    if (order != null) {
      // Trigger a report of the slot's frames: a failed task sends the driver no commit message.
      order.changed();
    }
  }

  /**
   * Lets the lane use the driver's table metadata, while that is recent, instead of asking the
   * server.
   */
  public void take(@Nullable TableDigests digests) {
    check.take(digests);
  }

  /**
   * Closes a failed lane, recording the error in its slot before releasing the lock. A refused
   * frame marks the slot as failed for an operator. After any other error the adopter retries the
   * slot. Do not call this on a task thread, where an interrupt would close the files in use.
   */
  void closeFailed() {
    SfException error = terminalError();
    try {
      if (diskSlot != null && error != null) {
        if (needsOperator()) {
          diskSlot.writeFailed(error.getMessage());
        } else {
          diskSlot.writeLastError(error.getMessage());
        }
      }
    } finally {
      close(); // release the slot's lock and space even if the error cannot be written
    }
  }

  /** Whether {@link #closeFailed} marks the slot as failed. */
  boolean needsOperator() {
    SfException error = terminalError();
    return diskSlot != null && error != null && REFUSED.contains(error.code());
  }

  /** Closes the lane; unacknowledged frames stay in its slot. */
  void close() {
    try {
      sender.close();
    } catch (SfException e) {
      LOG.debug("{} closed with an error that was already reported.", this, e);
    }
  }

  /**
   * The error that has stopped the sender for good, or null. Unlike {@link #failed}, this marks the
   * error as reported.
   */
  @Nullable
  SfException terminalError() {
    try {
      sender.checkError();
      return null;
    } catch (SfException e) {
      return e;
    }
  }

  /** Tells the user where a failed lane's rows are; empty unless the lane failed on disk. */
  public String failedSlotHint() {
    if (diskSlot == null || !failed()) {
      return "";
    }
    return " Unacknowledged rows stay in slot %s; inspect it with questdb-sf slots show."
        .formatted(slot);
  }

  public boolean failed() {
    return sender.terminalError().isPresent();
  }

  /** Whether the lane should serve no more tasks. */
  boolean mustRetire() {
    boolean isDictionaryFull = sender.mustRetire();
    return isDictionaryFull
        || tables.needsNewLaneToCastTimestamps()
        || tables.hasStaged()
        || tables.count() > MANY_TABLES
        || sender.state().kind() == SenderState.Kind.FAILED;
  }

  /** Whether everything published is acknowledged. */
  public boolean drained() {
    return sender.ackedFsn() >= sender.publishedFsn();
  }

  void markIdleSince(long nanos) {
    idleSince = nanos;
  }

  long idleNanos(long now) {
    return now - idleSince;
  }

  /** The lane's connection state and progress, for the driver. */
  public SlotStatus report() {
    long acked = sender.ackedFsn(); // read first, so that acked <= published
    SlotStatus.State connection =
        switch (sender.state().kind()) {
          case RECONNECTING, FAILED -> SlotStatus.State.DISCONNECTED;
          // A sender that waits for its turn has no connection by choice, which is no outage.
          default -> sender.waitsForTurn() ? SlotStatus.State.IDLE : SlotStatus.State.CONNECTED;
        };
    return SlotStatus.ofLane(slot, connection, incarnation, sender.publishedFsn(), acked);
  }

  public long incarnation() {
    return incarnation;
  }

  /** Adds this lane's counters to the totals. */
  public void addTo(MetricValues totals) {
    SenderCounters counts = sender.counters();
    totals.add(SfMetric.FRAMES_WRITTEN, counts.framesWritten());
    totals.add(SfMetric.FRAMES_SENT, counts.framesSent() - counts.framesReplayed());
    totals.add(SfMetric.FRAMES_ACKED, counts.framesAcked());
    totals.add(SfMetric.FRAMES_REPLAYED, counts.framesReplayed());
    totals.add(SfMetric.ROWS_REPLAYED, counts.rowsReplayed());
    // In memory, the driver counts them from its tasks' reports.
    totals.add(SfMetric.POSSIBLE_DUPLICATES, diskSlot == null ? 0 : counts.possibleDuplicates());
    totals.add(SfMetric.FRAMES_MISSING, counts.framesMissing());
    totals.add(SfMetric.ACKS_REJECTED, counts.acksRejected());
    totals.add(SfMetric.RECONNECT_ATTEMPTS, counts.reconnectAttempts());
    totals.add(SfMetric.RECONNECTS_SUCCEEDED, counts.reconnectsSucceeded());
    totals.add(SfMetric.CONNECTION_WAIT_MILLIS, counts.connectionWaitMillis());
    totals.add(SfMetric.SERVER_ERRORS, counts.serverErrors());
    totals.add(SfMetric.ROWS_DROPPED, counts.rowsDropped());
    long expiredRows = counts.rowsExpired.sum();
    long expiredDeadLetters = counts.lettersExpired.sum();
    totals.addExpiredRows(expiredRows + expiredDeadLetters);
    totals.add(SfMetric.BACKPRESSURE_STALLS, sender.backpressureStalls());
    totals.add(SfMetric.ERROR_NOTIFICATIONS_DROPPED, counts.errorNotificationsDropped());
  }

  /** Merges in this lane's suspended tables and gauges: amounts by sum, and times by maximum. */
  public void addGaugesTo(MetricValues gauges, Set<String> suspendedTables) {
    suspendedTables.addAll(check.suspendedTables());
    SenderCounters counts = sender.counters();
    gauges.add(SfMetric.INVISIBLE_ROWS, check.known().invisibleRows());
    gauges.add(SfMetric.UNACKED_FRAMES, report().unackedFrames());
    gauges.add(SfMetric.UNACKED_BYTES, counts.unackedBytes());
    gauges.raise(SfMetric.OLDEST_UNACKED_MILLIS, sender.oldestUnackedMillis());
    gauges.raise(SfMetric.ACK_LATENCY_P50_MILLIS, counts.ackLatencyP50Millis());
    gauges.raise(SfMetric.ACK_LATENCY_P99_MILLIS, counts.ackLatencyP99Millis());
    gauges.raise(SfMetric.ACK_LATENCY_MAX_MILLIS, counts.ackLatencyMaxMillis());
  }

  /**
   * Returns a number that rises with each call. Lanes (as their incarnation) and reports are both
   * ordered by it. It is based on the wall clock, so it is also above those of earlier processes on
   * this host.
   */
  public static long nextRisingId(EngineContext engine) {
    long floor = firstRisingIdAt(engine.clock().epochMillis());
    return LAST_RISING_ID.in(engine).updateAndGet(last -> Math.max(last + 1, floor));
  }

  /** The lowest id given out from this time on. The low 16 bits count within a millisecond. */
  public static long firstRisingIdAt(long epochMillis) {
    return epochMillis << 16;
  }

  @Override
  public String toString() {
    return "Lane[" + slot + "]";
  }
}
