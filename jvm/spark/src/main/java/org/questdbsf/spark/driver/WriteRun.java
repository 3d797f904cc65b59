package org.questdbsf.spark.driver;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.questdbsf.admission.TableDigests;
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
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.TaskReport;
import org.slf4j.Logger;

/**
 * One run of a query on the driver: a batch write, or a stream from its start to its end. Holds
 * what the start checks planned, and the ledger of the executors' reports. Thread-safe.
 */
public final class WriteRun {
  private static final Logger LOG = EscapingLogger.of(WriteRun.class);

  private static final int MOST_NAMES = 5;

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
  private volatile String streamName;
  private volatile String application;
  private volatile Instant began;
  private volatile SfEvent end;
  private volatile SfEvent streamEnd;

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

  /** The id under which users ask for its counters. */
  String shownAs() {
    return enclosingStream == null ? queryId() : enclosingStream;
  }

  void began(String applicationId, Instant at) {
    application = applicationId;
    began = at;
  }

  boolean belongsTo(String applicationId) {
    return Objects.equals(application, applicationId);
  }

  void ended(SfEvent how) {
    end = how;
  }

  /** Whether it runs, or else the stream whose {@code foreachBatch} has made it. */
  boolean isRunning() {
    return end == null || enclosingStream != null && gate != null && gate.status().runs();
  }

  /**
   * Records the end of the stream whose {@code foreachBatch} has made it, unless that runs anew.
   */
  void streamEnded(SfEvent how) {
    if (streamEnd == null && (gate == null || !gate.status().runs())) {
      streamEnd = how;
    }
  }

  /** How it has ended for its user; null if it has not, or if that is not known yet. */
  private SfEvent outcome() {
    return isRunning() ? null : enclosingStream == null ? end : streamEnd;
  }

  private boolean isStream() {
    return stream != null || enclosingStream != null;
  }

  boolean isFailedStream() {
    SfEvent outcome = outcome();
    return isStream() && outcome != null && outcome.kind() == SfEvent.Kind.FAILED;
  }

  /**
   * Describes it with these counters; see {@link WriteView}.
   *
   * @param writes itself, after the earlier writes of its {@code foreachBatch}
   */
  WriteView view(List<WriteRun> writes, ObjectNode counters, boolean superseded) {
    return new WriteView(
        shownAs(),
        isStream(),
        streamName,
        some(writes.stream().map(run -> run.options().target()).distinct().toList(), ", "),
        some(
            writes.stream()
                .flatMap(run -> run.settings.config().endpoints().stream())
                .map(Endpoint::toString)
                .distinct()
                .toList(),
            ","),
        writes.get(0).began,
        isRunning(),
        outcome(),
        superseded,
        counters);
  }

  private static String some(List<String> names, String separator) {
    int shown = Math.min(names.size(), MOST_NAMES);
    String rest = shown == names.size() ? "" : " and " + (names.size() - shown) + " more";
    return String.join(separator, names.subList(0, shown)) + rest;
  }

  /** In local mode, reads the lanes' current state into the ledger. */
  void refresh() {
    local.report(settings).ifPresent(ledger::merge);
  }

  OutageGate openGate(SparkSession session, String streamId, Clock clock) {
    gate = new OutageGate(session, this, streamId, clock);
    streamName = gate.status().name();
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
