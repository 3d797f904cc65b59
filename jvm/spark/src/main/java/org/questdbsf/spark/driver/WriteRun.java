package org.questdbsf.spark.driver;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.questdbsf.admission.TableDigests;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.ServerLimits;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.ledger.SlotUse;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.TaskSlots;
import org.questdbsf.spark.report.BatchPlace;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotLook;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict;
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

  /** The way to the run's lanes, which this package does not know. */
  @FunctionalInterface
  public interface Lanes {
    /** Returns the report of this JVM's lanes, or empty if it has none, as outside local mode. */
    Optional<TaskReport> report(LaneSettings settings);

    /** Has executors look at {@code sf_dir} and report; on a cluster, by a job. Blocking. */
    default List<SlotLook> look(LaneSettings settings) throws InterruptedException {
      return List.of();
    }
  }

  private final Stream stream;
  private final DriverLedger ledger;
  private final Lanes lanes;
  private final WriterOrders orders;
  private final BatchLookup lookup;
  private final WrittenTables written = new WrittenTables();
  private volatile LaneSettings settings;
  private volatile String identity;
  private volatile int maxConnections; // 0 until it is known
  private volatile String enclosingStream;
  private volatile long batch = Backlog.NO_BATCH;
  private volatile BatchPlace place; // of the last batch, if its order matters
  private volatile OutageGate gate; // null until its first batch
  private volatile StreamWatch watch; // null outside a stream
  private volatile String application;
  private volatile Instant began;
  private volatile boolean begun;
  private volatile SfEvent end;
  private volatile Verdict failure;
  private volatile boolean visible;

  WriteRun(
      LaneSettings settings, Stream stream, DriverLedger ledger, Lanes lanes, WriterOrders orders) {
    this.settings = settings;
    this.identity = settings.identity();
    this.stream = stream;
    this.ledger = ledger;
    this.lanes = lanes;
    this.orders = orders;
    this.lookup = new BatchLookup(settings.config().connectSettings());
    this.maxConnections = options().number(SfOption.MAX_CONNECTIONS).orElse(0L).intValue();
    ledger.alsoJudge(this::ownVerdict);
    ledger.onVerdict(this::show);
  }

  /** Replaces the settings that a stream had without a server, before its first micro-batch. */
  public void complete(LaneSettings checked) {
    settings = checked;
    identity = checked.identity();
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
    return identity.equals(other.identity);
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
  public String shownAs() {
    return enclosingStream == null ? queryId() : enclosingStream;
  }

  void registered(String applicationId, Instant at) {
    application = applicationId;
    began = at;
  }

  void begin() {
    begun = true;
  }

  /** Whether it has passed its checks. A stream without input has not. */
  public boolean hasBegun() {
    return begun;
  }

  boolean belongsTo(String applicationId) {
    return Objects.equals(application, applicationId);
  }

  void ended(SfEvent how) {
    if (how.kind() == SfEvent.Kind.FAILED && stream == null) {
      failure = Advice.failed(how.at(), how.message(), enclosingStream != null);
    }
    end = how;
  }

  void watchedBy(StreamWatch ofStream) {
    watch = ofStream;
  }

  /** Null outside a stream. */
  StreamWatch watch() {
    return watch;
  }

  /** Whether it runs, or else the stream whose {@code foreachBatch} has made it. */
  boolean isRunning() {
    return watch == null ? end == null : watch.runs() || stream == null && end == null;
  }

  /** How it has ended for its user; null if it has not, or if that is not known yet. */
  private SfEvent outcome() {
    return isRunning() ? null : watch == null ? end : watch.end();
  }

  boolean isStream() {
    return stream != null || enclosingStream != null;
  }

  boolean hasFailed() {
    return failure != null;
  }

  /** A write of {@code foreachBatch} whose error the user has caught counts until the next one. */
  private Verdict ownVerdict() {
    boolean counts = failure != null && (watch == null || watch.runs() && equals(watch.newest()));
    return (watch == null ? Verdict.OK : watch.verdict(this)).or(counts ? failure : Verdict.OK);
  }

  private void show(Verdict verdict) {
    if (gate != null) {
      gate.show(verdict);
    }
    if (stream != null && watch != null) {
      watch.show(verdict);
    }
  }

  /** Call it on the thread that starts the tasks, before they start. */
  public void batchBegins(SparkContext context) {
    batch = BatchJob.microBatch(context);
    ledger.batchBegins(batch);
    if (watch != null) {
      watch.batchBegins(this, batch);
    }
  }

  /** Gives the batch whose tasks start now its place; null if its order does not matter. */
  public BatchPlace place() {
    expectExecutors();
    place = orders.place(settings, batch == Backlog.NO_BATCH ? -1 : batch);
    return place;
  }

  private void expectExecutors() {
    List<SlotUse> unfound = watch == null ? List.of() : watch.findings().unfound();
    orders.expect(settings, watch != null, unfound);
  }

  /** Records that no task of the last batch has failed. */
  public void committedAtOnce() {
    orders.settled(settings, place);
  }

  /** Its last micro-batch; {@link Backlog#NO_BATCH} if it has had none. */
  long batch() {
    return batch;
  }

  /** Merges the reports of a batch's tasks. */
  public void commit(List<TaskReport> reports) {
    merge(reports, true, () -> ledger.commit(reports));
  }

  /** Merges a report that has come between two commits. */
  void merge(TaskReport report) {
    merge(List.of(report), false, () -> ledger.merge(report));
  }

  private void merge(List<TaskReport> reports, boolean ofTasks, Runnable merge) {
    reports.forEach(orders::take);
    reports.forEach(report -> written.acknowledged(report.snapshot().receipts()));
    if (watch == null) {
      merge.run();
    } else {
      watch.merge(this, reports, ofTasks, merge);
    }
  }

  /** Records the tables that its tasks have written to. */
  public void wrote(Collection<String> tables) {
    written.add(tables);
  }

  WrittenTables written() {
    return written;
  }

  /** Records that its rows were seen, so that a later wait does not ask about them again. */
  void sawVisible() {
    visible = true;
  }

  boolean wasVisible() {
    return visible;
  }

  /** Whether an executor has adopted a slot, and has not failed with it yet. */
  boolean isSendingFoundRows() {
    return ledger.value(SfMetric.DRAINERS_ACTIVE) > 0;
  }

  /**
   * Describes it with these counters; see {@link WriteView}.
   *
   * @param writes itself, after the earlier writes of its {@code foreachBatch}
   */
  WriteView view(List<WriteRun> writes, ObjectNode counters, Verdict verdict, boolean superseded) {
    return new WriteView(
        shownAs(),
        isStream(),
        watch == null ? null : watch.status().name(),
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
        counters,
        verdict);
  }

  private static String some(List<String> names, String separator) {
    int shown = Math.min(names.size(), MOST_NAMES);
    String rest = shown == names.size() ? "" : " and " + (names.size() - shown) + " more";
    return String.join(separator, names.subList(0, shown)) + rest;
  }

  /** In local mode, reads the lanes' current state into the ledger. */
  void refresh() {
    lanes.report(settings).ifPresent(this::merge);
  }

  /** See {@link Lanes#look}. */
  List<SlotLook> look() throws InterruptedException {
    expectExecutors();
    return lanes.look(settings);
  }

  /** Makes the gate before its first batch. */
  public OutageGate openGate(SparkSession session) {
    gate = new OutageGate(session, this, isStream() ? shownAs() : null);
    return gate;
  }

  /** Null until its first batch. */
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
    Map<String, String> metrics = ledger.metrics();
    metrics.computeIfPresent(
        SfMetric.UNDELIVERED_ROWS.key(),
        (key, rows) -> Long.toString(Long.parseLong(rows) + unfoundRows()));
    return metrics;
  }

  /** The rows that the ledger expects in slots that no executor has looked at yet. */
  long unfoundRows() {
    if (watch == null) {
      return 0;
    }
    List<SlotUse> unfound = watch.findings().unfound();
    Set<String> counted = unfound.isEmpty() ? Set.of() : ledger.undeliveredBySlot().keySet();
    return unfound.stream()
        .filter(slot -> !counted.contains(slot.host() + ":" + slot.slot()))
        .mapToLong(SlotUse::rows)
        .sum();
  }

  /** Returns a stream's metrics at the end of a trigger. After the last one, it may wait first. */
  public Map<String, String> metricsOfTrigger() {
    try {
      if (watch.triggerEnds()) {
        LastRows.beforeEnd(watch, EngineContext.shared().clock());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the stream
    }
    return metrics();
  }

  @Override
  public String toString() {
    return describe(options());
  }
}
