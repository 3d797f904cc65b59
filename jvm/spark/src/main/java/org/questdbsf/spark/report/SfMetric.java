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
      "Rows written by successful tasks, whether or not the server has received them."
          + " In a stream with linger_millis, tasks report rows while they run, so failed"
          + " attempts are included."),
  BYTES_WRITTEN(
      "bytes", Kind.COUNTER, "bytes written", "Encoded size of the rows in rows_written."),
  FRAMES_WRITTEN("frames", Kind.COUNTER, "frames written", "Frames written by tasks."),
  FRAMES_SENT("frames", Kind.COUNTER, "frames sent", "Frames sent for the first time."),
  FRAMES_ACKED("frames", Kind.COUNTER, "frames acknowledged", "Frames acknowledged by the server."),
  ACK_WAIT_MILLIS(
      "milliseconds",
      Kind.COUNTER,
      "time waiting for acknowledgements",
      "Total time that tasks waited for acknowledgements before committing."),
  DRIVER_WAIT_MILLIS(
      "milliseconds",
      Kind.COUNTER,
      "time waiting on the driver for QuestDB",
      "Total time that micro-batches and batch writes waited on the driver during"
          + " outages, before their tasks started."),
  CONNECTION_WAIT_MILLIS(
      "milliseconds",
      Kind.COUNTER,
      "Total time that lanes (pooled writers) with pending rows waited for a"
          + " connection, because their executor had used its share of max_connections."),
  FRAMES_REPLAYED("frames", Kind.COUNTER, "frames sent again", "Frames resent after a reconnect."),
  ROWS_REPLAYED(
      "rows",
      Kind.COUNTER,
      "rows sent again",
      "Rows in the frames that were resent after a reconnect."),
  FRAMES_MISSING(
      "frames",
      Kind.COUNTER,
      "Frames found missing when a slot was opened, because of a power failure or"
          + " another client. The server may or may not have received these frames. An"
          + " event lists them."),
  ACKS_REJECTED(
      "acknowledgements",
      Kind.COUNTER,
      "acknowledgements rejected",
      "Acknowledgements that the connector ignored because their table was dropped,"
          + " renamed or recreated. The connector resent the affected rows."),
  RECONNECT_ATTEMPTS(
      "attempts",
      Kind.COUNTER,
      "attempts to reconnect",
      "Reconnect attempts, including failed ones. Excludes a lane's first attempt and reconnects"
          + " that only start a new symbol dictionary."),
  RECONNECTS_SUCCEEDED(
      "connections",
      Kind.COUNTER,
      "reconnected",
      "Successful reconnects after a lost connection. Excludes reconnects that only"
          + " start a new symbol dictionary."),
  SERVER_ERRORS(
      "errors", Kind.COUNTER, "frames refused by the server", "Frames rejected by the server."),
  ERROR_NOTIFICATIONS_DELIVERED(
      "notifications",
      Kind.COUNTER,
      "Errors delivered to handlers on the driver, or to the driver log if no handler"
          + " is registered."),
  ERROR_NOTIFICATIONS_DROPPED(
      "notifications",
      Kind.COUNTER,
      "Errors that were not delivered to a handler because a queue was full."),
  BACKPRESSURE_STALLS(
      "stalls",
      Kind.COUNTER,
      "waits for room",
      "Number of times that a task blocked because sf_max_total_bytes was reached or"
          + " the disk was full."),
  ROWS_DROPPED(
      "rows",
      Kind.COUNTER,
      "rows in dead letters",
      "Rows sent to the dead-letter queue (dead_letter_dir), or discarded because"
          + " they were older than the table's TTL."),
  ROWS_OUTDATED(
      "rows",
      Kind.COUNTER,
      "Rows that were skipped because the stored row with the same deduplication keys has a higher"
          + " value in version_column. They are included in rows_written."),
  ROWS_OFFERED(
      "rows",
      Kind.COUNTER,
      "Rows that tasks received from Spark, including both written rows and"
          + " dead-letter records."),
  TOMBSTONES_SKIPPED(
      "rows", Kind.COUNTER, "Rows skipped because their message in json_column was null or blank."),
  HEALTH_CODE(
      "code",
      Kind.GAUGE,
      "Health state as a number, where higher is worse: 0 is ok, 1 is unknown, and"
          + " any higher value needs attention. The troubleshooting page lists the codes."),
  UNACKED_FRAMES("frames", Kind.GAUGE, "Frames awaiting acknowledgement."),
  UNACKED_BYTES("bytes", Kind.GAUGE, "Size of the frames awaiting acknowledgement."),
  OLDEST_UNACKED_MILLIS(
      "milliseconds",
      Kind.GAUGE,
      "Age of the oldest unacknowledged frame, or of a batch that is waiting for the server."),
  UNDELIVERED_ROWS(
      "rows",
      Kind.GAUGE,
      "rows waiting on disk at the end",
      "Rows committed with commit_on=store but not yet acknowledged, as of the last"
          + " report. Includes rows that earlier runs left on disk."),
  FAILED_SLOTS("slots", Kind.GAUGE, "Slots marked .failed, which require manual action."),
  STRANDED_SLOTS(
      "slots",
      Kind.GAUGE,
      "Slots in sf_dir that no query drains, because they belong to another server or"
          + " another sender_id, for example after a change of checkpoint."),
  SUSPENDED_TABLES(
      "tables",
      Kind.GAUGE,
      "Tables whose WAL is suspended. The server acknowledges their rows, but queries"
          + " do not see the rows until you run ALTER TABLE ... RESUME WAL. Checked while"
          + " rows are being sent, and until they are visible."),
  INVISIBLE_ROWS(
      "rows",
      Kind.GAUGE,
      "Rows that are acknowledged but not yet visible to queries. Reported once the"
          + " server is a second behind in applying the table's WAL."),
  DRAINERS_ACTIVE(
      "drainers",
      Kind.GAUGE,
      "Orphaned slots (slots of stopped processes) that are being drained."),
  DRAINERS_SUCCEEDED("drainers", Kind.COUNTER, "Orphaned slots that were drained completely."),
  DRAINERS_FAILED(
      "drainers",
      Kind.COUNTER,
      "Orphaned slots that could not be drained and were marked .failed."),
  ACK_LATENCY_P50_MILLIS("milliseconds", Kind.GAUGE, "Median acknowledgement latency."),
  ACK_LATENCY_P99_MILLIS("milliseconds", Kind.GAUGE, "99th percentile of acknowledgement latency."),
  ACK_LATENCY_MAX_MILLIS("milliseconds", Kind.GAUGE, "Maximum acknowledgement latency."),
  POSSIBLE_DUPLICATES(
      "rows",
      Kind.COUNTER,
      "Upper bound on the duplicates that task retries, speculative execution and"
          + " lost connections created in at-least-once writes. For a batch"
          + " that did not commit, includes the rows that a rerun would duplicate.");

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
  boolean aggregatesByMax() {
    return kind == Kind.GAUGE && unit.equals("milliseconds")
        || this == SUSPENDED_TABLES
        || this == HEALTH_CODE;
  }

  /** Whether all executors of a host count the same slots in {@code sf_dir}. */
  boolean isPerHost() {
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
