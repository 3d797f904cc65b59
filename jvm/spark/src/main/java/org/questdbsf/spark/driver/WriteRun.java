package org.questdbsf.spark.driver;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.ServerLimits;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.TaskSlots;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.table.TableDigests;
import org.slf4j.Logger;

/**
 * One run of a query on the driver: a batch write, or a stream from its start to its end. Holds
 * what the start checks planned, and the ledger of the executors' reports. Thread-safe.
 */
public final class WriteRun {
  private static final Logger LOG = EscapingLogger.of(WriteRun.class);

  /**
   * How the micro-batches of a stream find their run.
   *
   * @param table the table that Spark asks for the stream's metrics
   * @param sparkRunId Spark's id of the run; null if it is unknown
   */
  public record Stream(ReportsSinkMetrics table, UUID sparkRunId) {}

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
  private final BatchLookup lookup;
  private volatile int maxConnections; // 0 until it is known
  private volatile String enclosingStream;
  private volatile OutageGate gate; // null outside a stream

  WriteRun(LaneSettings settings, Stream stream, DriverLedger ledger, LocalLanes local) {
    this.settings = settings;
    this.lanes = settings.identity();
    this.stream = stream;
    this.ledger = ledger;
    this.local = local;
    this.lookup = new BatchLookup(settings.config().connectSettings());
    this.maxConnections = options().number(SfOption.MAX_CONNECTIONS).orElse(0L).intValue();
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

  /** The budget of connections for a batch of this many tasks, as the cluster is now. */
  public ConnectionBudget budget(int tasks) {
    SqlOverHttp sql = new SqlOverHttp(settings.config().connectSettings());
    List<Endpoint> servers = settings.config().endpoints();
    try {
      for (int i = 0; maxConnections == 0 && i < servers.size(); i++) {
        maxConnections = ServerLimits.maxConnections(sql, servers.get(i)).orElse(0);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the write
    }
    int known = maxConnections == 0 ? ConnectionBudget.DEFAULT : maxConnections;
    ConnectionBudget budget = new ConnectionBudget(known, TaskSlots.executors(tasks));
    if (!TaskSlots.isLocal() && (stream == null || !budget.hasSpare())) {
      // No task needs the driver's connection for SQL.
      servers.forEach(sql::disconnect);
    }
    if (budget.isScarce() && sql.context().warnOnce().isFirst(WriteRun.class, servers)) {
      LOG.warn(
          "{} executors need {} connections to {}, but max_connections is {}. Each connects only"
              + " while it has rows. If many do so at once, raise the server's {}.",
          budget.executors(),
          2 * budget.executors() + 1,
          servers,
          known,
          ConnectionLimit.SETTING);
    }
    return budget;
  }

  /** The lookups before a stream's micro-batches. */
  public BatchLookup lookup() {
    return lookup;
  }

  /**
   * Looks up the tables of a micro-batch, also in {@code foreachBatch}; null if that is left to the
   * executors.
   */
  public TableDigests digests(ConnectionBudget budget) {
    boolean repeats =
        enclosingStream != null && settings.staged() == null && settings.times() != null;
    try {
      if (!budget.hasSpare() && !TaskSlots.isLocal()) {
        return null;
      }
      return stream != null
          ? lookup.ask()
          : repeats ? lookup.recall(settings.plan().table()) : null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the write
      return null;
    }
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
