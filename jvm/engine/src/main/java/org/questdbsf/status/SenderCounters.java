package org.questdbsf.status;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.ConcurrentHistogram;
import org.questdbsf.Stable;

/**
 * A sender's cumulative counters. They only grow. Any thread may read them without a lock; each
 * value is recent, but they do not form an atomic snapshot.
 */
@Stable
public final class SenderCounters {
  private static final long LONGEST_LATENCY_MILLIS = 24L * 3600 * 1000;

  public final LongAdder reconnectAttempts = new LongAdder();
  public final LongAdder reconnectsSucceeded = new LongAdder();
  public final LongAdder framesSent = new LongAdder();
  public final LongAdder framesReplayed = new LongAdder();
  public final LongAdder rowsReplayed = new LongAdder();
  public final LongAdder possibleDuplicates = new LongAdder();
  public final LongAdder framesAcked = new LongAdder();
  public final LongAdder acksRejected = new LongAdder();
  public final LongAdder framesDropped = new LongAdder();
  public final LongAdder framesMissing = new LongAdder();
  public final LongAdder rowsDropped = new LongAdder();

  /** Those of {@link #rowsDropped} that a table's TTL has discarded. No dead letter has them. */
  public final LongAdder rowsExpired = new LongAdder();

  /** Those of {@link #rowsDropped} that became dead letters because a TTL would discard them. */
  public final LongAdder lettersExpired = new LongAdder();

  public final LongAdder rowsWritten = new LongAdder();
  public final LongAdder framesWritten = new LongAdder();
  public final LongAdder bytesWritten = new LongAdder();
  // Includes recovered frames, which bytesWritten does not count.
  public final LongAdder bytesSettled = new LongAdder();
  public final LongAdder serverErrors = new LongAdder();
  public final LongAdder connectionWaitMillis = new LongAdder();
  final LongAdder errorNotificationsOffered = new LongAdder();
  final LongAdder errorNotificationsDropped = new LongAdder();
  final LongAdder errorNotificationsDelivered = new LongAdder();

  private final ConcurrentHistogram ackLatency = new ConcurrentHistogram(LONGEST_LATENCY_MILLIS, 2);

  private final long bytesRecovered;

  public SenderCounters() {
    this(0);
  }

  SenderCounters(long bytesRecovered) {
    this.bytesRecovered = bytesRecovered;
  }

  void recordAckLatency(long millis) {
    ackLatency.recordValue(Math.max(0, Math.min(millis, LONGEST_LATENCY_MILLIS)));
  }

  /**
   * Reconnect attempts, counted per host. Excludes the very first attempt and those that only reset
   * the symbol dictionary.
   */
  public long reconnectAttempts() {
    return reconnectAttempts.sum();
  }

  /** Successful reconnects, excluding those that only reset the symbol dictionary. */
  public long reconnectsSucceeded() {
    return reconnectsSucceeded.sum();
  }

  /** Frames sent, including resends and excluding dictionary messages. */
  public long framesSent() {
    return framesSent.sum();
  }

  /** Frames that were resent. */
  public long framesReplayed() {
    return framesReplayed.sum();
  }

  /** The rows of the frames that were resent. */
  public long rowsReplayed() {
    return rowsReplayed.sum();
  }

  /**
   * An upper bound for the duplicates that lost connections have caused in tables without
   * deduplication keys. It leaves out frames that an earlier process may have sent from the slot.
   */
  public long possibleDuplicates() {
    return possibleDuplicates.sum();
  }

  /** Frames that the server acknowledged, durably if requested. */
  public long framesAcked() {
    return framesAcked.sum();
  }

  /** OKs that did not account for the frames they acknowledged; those frames were sent again. */
  public long acksRejected() {
    return acksRejected.sum();
  }

  /** Frames dropped by policy, or retired because their transaction was never committed. */
  public long framesDropped() {
    return framesDropped.sum();
  }

  /** Frames missing from the slot when it was opened. They may or may not have been delivered. */
  public long framesMissing() {
    return framesMissing.sum();
  }

  /**
   * Rows in frames dropped by policy (if the row count was readable), plus dropped rows that had
   * become too large for a frame, and rows that were too old for their table's TTL.
   */
  public long rowsDropped() {
    return rowsDropped.sum();
  }

  /** Rows appended to the ring. */
  public long rowsWritten() {
    return rowsWritten.sum();
  }

  /** Frames appended to the ring. */
  public long framesWritten() {
    return framesWritten.sum();
  }

  /** Bytes of frames appended to the ring, without segment overhead. */
  public long bytesWritten() {
    return bytesWritten.sum();
  }

  /** Bytes of frames that are neither acknowledged nor dropped, including recovered ones. */
  public long unackedBytes() {
    long released = bytesSettled.sum(); // read first, so it cannot run ahead of bytesWritten
    return Math.max(0, bytesRecovered + bytesWritten.sum() - released);
  }

  /** Error frames received, of any category. */
  public long serverErrors() {
    return serverErrors.sum();
  }

  /** How long frames have waited for a turn to connect. Only the sink's lanes take turns. */
  public long connectionWaitMillis() {
    return connectionWaitMillis.sum();
  }

  /** Errors dropped because the inbox was full. */
  public long errorNotificationsDropped() {
    return errorNotificationsDropped.sum();
  }

  /** Errors given to the handler. */
  public long errorNotificationsDelivered() {
    return errorNotificationsDelivered.sum();
  }

  /** Errors that wait for the handler, or that it is handling. Unlike the others, it also falls. */
  public long errorNotificationsPending() {
    long done = errorNotificationsDelivered() + errorNotificationsDropped(); // read first
    return errorNotificationsOffered.sum() - done;
  }

  /** The median time from publication to acknowledgement, in milliseconds; 0 before any ack. */
  public long ackLatencyP50Millis() {
    return ackLatencyAt(50);
  }

  /** The 99th percentile of the acknowledgement latency, in milliseconds. */
  public long ackLatencyP99Millis() {
    return ackLatencyAt(99);
  }

  /** An empty histogram would search all its buckets, for each task that only holds its rows. */
  private long ackLatencyAt(double percentile) {
    return ackLatency.getTotalCount() == 0 ? 0 : ackLatency.getValueAtPercentile(percentile);
  }

  /** The maximum acknowledgement latency, in milliseconds. */
  public long ackLatencyMaxMillis() {
    return ackLatency.getMaxValue();
  }

  /** Returns the counters by metric name, in the documented order. */
  public Map<String, Long> snapshot() {
    Map<String, Long> all = new LinkedHashMap<>();
    all.put("rows_written", rowsWritten());
    all.put("bytes_written", bytesWritten());
    all.put("frames_written", framesWritten());
    all.put("frames_sent", framesSent());
    all.put("frames_acked", framesAcked());
    all.put("frames_replayed", framesReplayed());
    all.put("acks_rejected", acksRejected());
    all.put("frames_dropped", framesDropped());
    all.put("frames_missing", framesMissing());
    all.put("rows_dropped", rowsDropped());
    all.put("reconnect_attempts", reconnectAttempts());
    all.put("reconnects_succeeded", reconnectsSucceeded());
    all.put("server_errors", serverErrors());
    all.put("error_notifications_dropped", errorNotificationsDropped());
    all.put("error_notifications_delivered", errorNotificationsDelivered());
    all.put("ack_latency_p50_millis", ackLatencyP50Millis());
    all.put("ack_latency_p99_millis", ackLatencyP99Millis());
    all.put("ack_latency_max_millis", ackLatencyMaxMillis());
    all.put("possible_duplicates", possibleDuplicates());
    return all;
  }
}
