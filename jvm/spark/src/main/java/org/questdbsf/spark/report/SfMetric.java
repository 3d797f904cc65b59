package org.questdbsf.spark.report;

import java.util.Locale;
import java.util.Optional;

/**
 * Every counter and gauge of the sink, in one table. Names are snake_case and the same in the
 * query's progress, the logs and Python; the SQL tab uses labels.
 */
public enum SfMetric {
  ROWS_WRITTEN(
      "rows",
      Kind.COUNTER,
      "rows written",
      "Rows that tasks handed over, those that Spark sent again included."),
  BYTES_WRITTEN("bytes", Kind.COUNTER, "bytes written", "Bytes of those rows as encoded."),
  FRAMES_WRITTEN("frames", Kind.COUNTER, "frames written", "Frames put into rings."),
  FRAMES_SENT("frames", Kind.COUNTER, "frames sent", "Frames sent for the first time."),
  FRAMES_ACKED(
      "frames", Kind.COUNTER, "frames acknowledged", "Frames that the server acknowledged."),
  ACK_WAIT_MILLIS(
      "milliseconds",
      Kind.COUNTER,
      "time waiting for acknowledgements",
      "Time that tasks waited for the acknowledgement of their rows before they committed, all"
          + " tasks together."),
  FRAMES_REPLAYED(
      "frames", Kind.COUNTER, "frames sent again", "Frames sent again after a reconnect."),
  FRAMES_MISSING(
      "frames",
      Kind.COUNTER,
      "Frames that slots lacked when they were opened (a power cut, another client): nobody knows"
          + " whether they arrived; an event names them."),
  ACKS_REJECTED(
      "acknowledgements",
      Kind.COUNTER,
      "acknowledgements rejected",
      "Acknowledgements that did not account for their rows (a table was dropped, renamed or"
          + " recreated); the frames were sent again through a new connection."),
  RECONNECT_ATTEMPTS(
      "attempts",
      Kind.COUNTER,
      "attempts to reconnect",
      "Attempts to connect again, failed ones included: all but a lane's first, and those that only"
          + " start a new symbol dictionary."),
  RECONNECTS_SUCCEEDED(
      "connections",
      Kind.COUNTER,
      "reconnected",
      "Connections made after one was lost; not those that only start a new symbol dictionary."),
  SERVER_ERRORS(
      "errors", Kind.COUNTER, "frames refused by the server", "Frames that the server refused."),
  ERROR_NOTIFICATIONS_DELIVERED(
      "notifications",
      Kind.COUNTER,
      "Errors given to handlers on the driver, or to its log where there is no handler."),
  ERROR_NOTIFICATIONS_DROPPED(
      "notifications", Kind.COUNTER, "Errors that a full queue on the way to a handler lost."),
  BACKPRESSURE_STALLS(
      "stalls", Kind.COUNTER, "waits for room", "Times that a full ring made a task wait."),
  ROWS_DROPPED(
      "rows",
      Kind.COUNTER,
      "rows in dead letters",
      "Rows that went to dead_letter_dir instead of the table."),
  UNACKED_FRAMES("frames", Kind.GAUGE, "Frames that wait for acknowledgement."),
  UNACKED_BYTES("bytes", Kind.GAUGE, "Bytes of frames that wait for acknowledgement."),
  OLDEST_UNACKED_MILLIS("milliseconds", Kind.GAUGE, "Age of the oldest frame that waits."),
  UNDELIVERED_ROWS(
      "rows",
      Kind.GAUGE,
      "Rows committed with commit_on=store and not yet acknowledged, as far as tasks have said."),
  FAILED_SLOTS("slots", Kind.GAUGE, "Slots that were given up and wait for an operator (.failed)."),
  STRANDED_SLOTS(
      "slots", Kind.GAUGE, "Slots with rows for another server, or that do not say for which."),
  SUSPENDED_TABLES(
      "tables",
      Kind.GAUGE,
      "Suspended tables: they acknowledge rows but do not show them until ALTER TABLE ... RESUME"
          + " WAL; as of the last look, made while rows flow."),
  DRAINERS_ACTIVE("drainers", Kind.GAUGE, "Adopted slots that are being sent."),
  DRAINERS_SUCCEEDED("drainers", Kind.COUNTER, "Adopted slots sent to the end."),
  DRAINERS_FAILED("drainers", Kind.COUNTER, "Adopted slots that were given up."),
  ACK_LATENCY_P50_MILLIS(
      "milliseconds", Kind.GAUGE, "Time within which half of the frames were acknowledged."),
  ACK_LATENCY_P99_MILLIS(
      "milliseconds", Kind.GAUGE, "Time within which 99 of 100 frames were acknowledged."),
  ACK_LATENCY_MAX_MILLIS(
      "milliseconds", Kind.GAUGE, "Time within which every frame was acknowledged.");

  /** Counters only grow within a query run; gauges show the current state. */
  public enum Kind {
    COUNTER,
    GAUGE
  }

  private final String key = name().toLowerCase(Locale.ROOT);
  private final String unit;
  private final Kind kind;
  private final String label;
  private final String doc;

  /** Defines a metric that appears in the query's progress but not in the SQL tab. */
  SfMetric(String unit, Kind kind, String doc) {
    this(unit, kind, null, doc);
  }

  SfMetric(String unit, Kind kind, String label, String doc) {
    this.unit = unit;
    this.kind = kind;
    this.label = label;
    this.doc = doc;
  }

  /** The name as users read it. */
  public String key() {
    return key;
  }

  public String unit() {
    return unit;
  }

  public Kind kind() {
    return kind;
  }

  /** Whether values aggregate by maximum rather than by sum. */
  boolean isHighest() {
    return kind == Kind.GAUGE && unit.equals("milliseconds") || this == SUSPENDED_TABLES;
  }

  /** Whether all executors of a host count the same slots in {@code sf_dir}. */
  boolean isOfHost() {
    return this == FAILED_SLOTS || this == STRANDED_SLOTS;
  }

  /** Its name in the SQL tab and its REST API; empty if it does not show there. */
  public Optional<String> label() {
    return Optional.ofNullable(label);
  }

  /** A one-sentence description. */
  public String doc() {
    return doc;
  }
}
