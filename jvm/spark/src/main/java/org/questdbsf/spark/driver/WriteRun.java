package org.questdbsf.spark.driver;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.catalog.Table;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.TaskReport;

/**
 * One run of a query on the driver: a batch write, or a stream from its start to its end. Holds
 * what the start checks planned, and the ledger of the executors' reports. Thread-safe.
 */
public final class WriteRun {
  /**
   * How the micro-batches of a stream find their run.
   *
   * @param table the table that Spark asks for the stream's metrics
   * @param sparkRunId Spark's id of the run; null if it is unknown
   */
  public record Stream(Table table, UUID sparkRunId) {}

  /** Reads the lanes of this JVM directly. Outside local mode there are none. */
  @FunctionalInterface
  public interface LocalLanes {
    /** Returns the run's report, or empty if it has no lanes here. */
    Optional<TaskReport> report(LaneSettings settings);
  }

  private final LaneSettings settings;
  private final String lanes;
  private final Stream stream;
  private final DriverLedger ledger;
  private final LocalLanes local;
  private volatile String enclosingStream;
  private volatile OutageGate gate; // null outside a stream

  WriteRun(LaneSettings settings, Stream stream, DriverLedger ledger, LocalLanes local) {
    this.settings = settings;
    this.lanes = settings.identity();
    this.stream = stream;
    this.ledger = ledger;
    this.local = local;
  }

  /** The sink's description in the query's progress. */
  public static String describe(SfOptions options) {
    return "questdb-sf[" + options.target() + ", commit_on=" + options.commitOn().text() + "]";
  }

  public LaneSettings settings() {
    return settings;
  }

  public SfOptions options() {
    return settings.options();
  }

  public String queryId() {
    return settings.queryId();
  }

  public DriverLedger ledger() {
    return ledger;
  }

  /** Null for a batch write. */
  Stream stream() {
    return stream;
  }

  boolean sharesLanesWith(WriteRun other) {
    return lanes.equals(other.lanes);
  }

  /** Marks this run as a write in the given streaming query's {@code foreachBatch}. */
  void setEnclosingStream(String queryId) {
    enclosingStream = queryId;
  }

  /** The id of the query whose {@code foreachBatch} makes this write, or null. */
  String enclosingStream() {
    return enclosingStream;
  }

  /** In local mode, reads the lanes' current state into the ledger. */
  void refresh() {
    local.report(settings).ifPresent(ledger::merge);
  }

  OutageGate openGate(SparkSession session, String streamId, Clock clock) {
    gate = new OutageGate(session, this, streamId, clock);
    return gate;
  }

  /** The gate of a stream's micro-batches. */
  public OutageGate gate() {
    return gate;
  }

  void closeGate() {
    if (gate != null) {
      gate.close();
    }
  }

  /** Returns the current metrics. */
  Map<String, String> metrics() {
    refresh();
    return ledger.metrics();
  }

  @Override
  public String toString() {
    return describe(options());
  }
}
