package org.questdbsf.spark.monitor;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;
import javax.annotation.Nullable;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.streaming.ReportsSinkMetrics;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.admission.TableDigests;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.ServerLimits;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.OwnCommits;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.checks.views.TargetWatch;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.internals.HookWarnings;
import org.questdbsf.spark.monitor.state.Caller;
import org.questdbsf.spark.monitor.state.DriverState;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.state.QueryState;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.monitor.state.WriteState;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.BatchPlace;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.history.CommitHistory;
import org.questdbsf.spark.write.plan.EnclosingBatch;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.TaskSlots;
import org.questdbsf.spark.write.start.MicroBatches;
import org.questdbsf.spark.write.start.RowIdClaims;
import org.questdbsf.spark.write.start.WrittenColumns;
import org.questdbsf.staged.request.VersionColumn;
import org.slf4j.Logger;

/**
 * A batch write, or a run of the streaming sink: its settings, and its events for the driver's
 * state. Used by the thread that starts the write's tasks.
 */
public final class WriteRun {
  private static final Logger LOG = EscapingLogger.of(WriteRun.class);

  /**
   * How the micro-batches of a stream find their run.
   *
   * @param table the table that Spark asks for the stream's metrics
   */
  public record Stream(ReportsSinkMetrics table, @Nullable UUID sparkRunId) {}

  @Nullable final Stream stream;

  /** The micro-batch whose {@code foreachBatch} makes this write, on whichever thread. */
  @Nullable public EnclosingBatch enclosing;

  /** Whose session waits for this write; absent on a stream's own thread. */
  @Nullable public Caller caller;

  @Nullable StreamWatch watch;
  @Nullable public RowIdClaims claims;
  public RowIdClaims.Write stated;

  /** An overwrite refreshes its table's views, and warns of them by itself. */
  public boolean replacesRows;

  /** Set by the loop's thread when the write is registered. */
  public volatile WriteState state;

  private final QueryRegistry registry;
  private final WriteSpec.Lanes lanes;
  private final BatchLookup lookup;
  private final WrittenColumns columns; // of the sink
  private final Map<String, TimeSpan> timesOfBatch = new HashMap<>(); // by table
  private final long createdAt = EngineContext.shared().clock().nanoTime();
  private volatile LaneSettings settings;
  @Nullable private volatile OutageGate gate;
  @Nullable private BatchPlace place;
  @Nullable private String outageAtStart;
  private CauseKind kindOfOutage = CauseKind.OTHER;
  @Nullable private IdDigest idsOfBatch;
  private int maxConnections; // 0 until known
  private int tasksOfBatch;
  private boolean begun;
  private boolean keepsSqlConnection = TaskSlots.isLocal();
  @Nullable private OmittedColumns omitted;
  @Nullable private TargetWatch ownTables; // of a batch write outside of a stream
  @Nullable private Long lookedUpAt;
  private List<Warning> startWarnings = List.of();

  /** Creates a run that is not registered. */
  public WriteRun(
      QueryRegistry registry,
      LaneSettings settings,
      @Nullable Stream stream,
      WriteSpec.Lanes lanes) {
    this.registry = registry;
    this.settings = settings;
    this.stream = stream;
    this.lanes = lanes;
    this.lookup = new BatchLookup(settings.config().connectSettings());
    this.columns = new WrittenColumns(EngineContext.shared().clock());
    this.maxConnections = options().number(SfOption.MAX_CONNECTIONS).orElse(0L).intValue();
  }

  /** Replaces the settings that a stream had without a server, before its first micro-batch. */
  public void complete(LaneSettings checked) {
    settings = checked;
  }

  /**
   * Takes the result of {@link QueryRegistry#batchWriteBegins}, and this write before its checks.
   */
  public void among(@Nullable RowIdClaims ofBatch, RowIdClaims.Write write) {
    claims = ofBatch;
    stated = write;
  }

  WriteSpec spec() {
    WriteSpec.Kind kind = enclosing == null ? WriteSpec.Kind.BATCH : WriteSpec.Kind.FOREACH_BATCH;
    return WriteSpec.of(shownAs(), stream == null ? kind : WriteSpec.Kind.SINK, settings, lanes);
  }

  /** Call this on the loop's thread. */
  void register(DriverState driver, @Nullable QueryState ofStream) {
    state =
        caller == null
            ? driver.writeBegan(ofStream, spec())
            : driver.batchWriteBegan(ofStream, spec(), caller);
  }

  long microBatch(SparkContext context) {
    return enclosing == null ? MicroBatches.microBatch(context) : enclosing.number();
  }

  /** What is known of earlier attempts of this write's micro-batch; empty outside a stream. */
  public Optional<CommitHistory.Batch> commitHistory(SparkContext context) {
    // A pool's thread keeps the number of the micro-batch in which it was created.
    boolean isCurrent = stream != null || MicroBatches.streamAt(enclosing).isPresent();
    return watch != null && isCurrent
        ? Optional.of(watch.commits.of(microBatch(context)))
        : Optional.empty();
  }

  /** See {@link CommitHistory#writesUnmarked}. */
  public void writesUnmarked() {
    if (watch != null) {
      watch.commits.writesUnmarked();
    }
  }

  /** See {@link CommitHistory#writesDirectly}. */
  public void writesDirectly() {
    if (watch != null) {
      watch.commits.writesDirectly();
    }
  }

  /** Queues an event about this write. Any thread. */
  void post(BiConsumer<DriverState, WriteState> event) {
    registry.loop.post(driver -> event.accept(driver, state));
  }

  public <T> T ask(BiFunction<DriverState, WriteState, T> event) {
    return registry.loop.ask(driver -> event.apply(driver, state));
  }

  /** Records that the checks have reached no server. Call this before {@link #begin}. */
  public void unreachableAtStart(HostRound failures) {
    outageAtStart = failures.describe();
    kindOfOutage = failures.causeKind();
  }

  boolean wasUnreachableAtStart() {
    return outageAtStart != null;
  }

  /** Announces a registered run that has passed its checks. */
  public void begin() {
    begun = true;
    WriteSpec spec = spec();
    String message = this + ": " + options().commitOn().describe();
    post((driver, write) -> driver.writeChecked(write, spec, message, outageAtStart, kindOfOutage));
    startWarnings.stream().filter(this::isNews).forEach(warning -> registry.warn(this, warning));
    if (outageAtStart == null) {
      watchTables();
    }
  }

  private void watchTables() {
    if (replacesRows) {
      return;
    }
    TargetWatch tables = targetWatch();
    tables.tookRows(timesOfBatch);
    tables.wrote(
        settings.config().connectSettings(),
        options().text(SfOption.TABLE).map(Set::of).orElse(timesOfBatch.keySet()),
        keepsSqlConnection,
        /* looksForGaps= */ options().text(SfOption.TABLE).isEmpty());
  }

  private TargetWatch targetWatch() {
    if (watch == null && ownTables == null) {
      ownTables = TargetWatch.of(registry.clock(), registry.laterWarningsOf(queryId()));
      ownTables.firstLookAsOf(outageAtStart == null ? lookedUpAt : null);
    }
    return watch == null ? ownTables : watch.tablesOn(settings.config().endpoints());
  }

  /** Records the times of the rows that a staged write has stored. */
  public void copiedFromStaging(TimeSpan times) {
    if (!replacesRows) {
      options()
          .text(SfOption.TABLE)
          .ifPresent(table -> targetWatch().tookRows(Map.of(Names.fold(table), times)));
    }
  }

  /** Call this when a batch write ends, so that its last warnings come before its end. */
  public void endTargetWatch() {
    if (ownTables != null) {
      ownTables.finish();
    }
  }

  /** Takes {@code WriteFacts.lookupBegan}. Call this before {@link #begin}. */
  public void checkedAsOf(@Nullable Long time) {
    lookedUpAt = time;
  }

  /** Takes the warnings of the checks, which follow the event of the start. */
  public void warnAtStart(List<Warning> warnings) {
    startWarnings = warnings;
  }

  /** Takes {@code StartCheck.omittedColumns}. */
  public void omits(OmittedColumns columns) {
    omitted = columns;
  }

  public Optional<OmittedColumns> omitted() {
    return Optional.ofNullable(omitted);
  }

  /** The column that an append compares with the stored rows. It counts for this write. */
  public Optional<VersionColumn> versionColumn() {
    LongConsumer count =
        rows -> post((driver, write) -> driver.counted(queryId(), SfMetric.ROWS_OUTDATED, rows));
    return options().text(SfOption.VERSION_COLUMN).map(name -> new VersionColumn(name, count));
  }

  /** A {@code foreachBatch} is checked in each micro-batch, and would crowd out other warnings. */
  private boolean isNews(Warning warning) {
    return enclosing == null
        || EngineContext.shared()
            .warnOnce()
            .isFirst(WriteRun.class, List.of(shownAs(), options().actualTarget(), warning));
  }

  public boolean hasBegun() {
    return begun;
  }

  /** Call this before the tasks start. */
  public void batchBegins(SparkContext context) {
    if (watch != null) {
      watch.batchBegins(this);
    }
    long batch = microBatch(context);
    post((driver, write) -> driver.batchBegan(write, batch));
    announceHooks();
  }

  /** Call this after {@link #begin}, and before the tasks start. */
  public void awaitViewCheck() {
    if (!replacesRows) {
      targetWatch().awaitFirstLook();
    }
  }

  /** Call this before the tasks start, after any wait for the server. */
  public void checkRemovals() {
    if (watch != null) {
      watch.checkRemovals(this, options().text(SfOption.TABLE).stream().toList());
    }
  }

  private void announceHooks() {
    HookWarnings.shared().announce(warning -> registry.warn(this, warning));
  }

  /** Gives the batch whose tasks start now its place, if its order matters. */
  @Nullable
  public BatchPlace place() {
    if (settings.needsOrder()) {
      long began = TaskSlots.driverBegan();
      boolean local = TaskSlots.isLocal();
      registry.expectExecutors(settings);
      place = ask((driver, write) -> driver.orders().place(write, began, local));
    }
    return place;
  }

  /** Records that no task of the last batch has failed. */
  public void committedAtOnce() {
    BatchPlace settled = place;
    post((driver, write) -> driver.orders().settled(settings, settled));
  }

  /** Records the tables that a task has written to, with the times of their rows. */
  public void wrote(Map<String, TimeSpan> tables) {
    tables.forEach((table, times) -> timesOfBatch.merge(table, times, TimeSpan::plus));
  }

  /** Records the row ids of a batch whose tasks have all committed. */
  public void usedIds(IdDigest ids) {
    idsOfBatch = ids;
  }

  /** Merges the reports of a batch's tasks, and shows the query's gains in the SQL tab. */
  public void commit(SparkContext context, List<TaskReport> reports) {
    List<String> tablesOfBatch = List.copyOf(timesOfBatch.keySet());
    MetricValues gains =
        ask((driver, write) -> {
          driver.tasksCommitted(write, reports, tablesOfBatch);
          return driver.takeForSqlTab(write);
        });
    if (!tablesOfBatch.isEmpty()) {
      watchTables();
    }
    if (watch != null && !options().isSet(SfOption.TABLE)) { // only now are the tables known
      watch.checkRemovals(this, tablesOfBatch);
    }
    timesOfBatch.clear();
    Accumulators.showOfDriver(context, SfCustomMetrics.byClass(gains, false));
    announceHooks();
    if (watch != null) {
      watch.lookout.tasksReported();
      long rows = reports.stream().mapToLong(task -> task.output().totalRows()).sum();
      watch.recordAttempt(this, reports.size() == tasksOfBatch ? rows : null, idsOfBatch);
    }
    idsOfBatch = null;
  }

  /** Makes the gate before the first batch. */
  public OutageGate openGate(SparkSession session) {
    // On another thread than its stream's, a write waits and fails as any batch write does.
    gate = new OutageGate(session, this, watch == null || caller != null ? null : shownAs());
    return gate;
  }

  @Nullable
  public OutageGate gate() {
    return gate;
  }

  /** Call this when a run without a staged commit has ended, so that no rewrite waits for it. */
  public void endCommits() {
    OwnCommits own = OwnCommits.of(EngineContext.shared());
    options().text(SfOption.TABLE).ifPresent(table -> own.add(table, createdAt));
  }

  public void closeGate() {
    if (gate != null) {
      gate.close();
    }
  }

  /** In local mode, reads the lanes' current state. */
  void refresh() {
    lanes.report(settings).ifPresent(registry::receive);
  }

  /** The write's query as it is now, with the counters of this write. */
  public QuerySnapshot snapshot() {
    refresh();
    return ask(DriverState::snapshot);
  }

  /** Returns a stream's metrics at the end of a trigger. After the last trigger, may wait first. */
  public Map<String, String> metricsOfTrigger() {
    try {
      if (watch.triggerEnds()) {
        LastRows.beforeEnd(watch, registry.clock());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the stream
    }
    announceHooks();
    return snapshot().metrics();
  }

  /** The sink's description in the query's progress. */
  public static String describe(SfOptions options) {
    return "questdb-sf["
        + options.actualTarget()
        + ", commit_on="
        + options.commitOn().text()
        + "]";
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

  /** Records a batch's number of tasks, and returns their budget of connections. */
  public ConnectionBudget budget(int tasks) {
    tasksOfBatch = tasks;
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
    keepsSqlConnection = TaskSlots.isLocal() || (stream != null && budget.hasSpare());
    if (!keepsSqlConnection) {
      // No task needs the driver's connection for SQL.
      servers.forEach(sql::disconnect);
    }
    if (budget.isScarce() && sql.context().warnOnce().isFirst(WriteRun.class, servers)) {
      WarningLog.warn(
          LOG,
          WarningCode.CONNECTION_LIMIT,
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

  /** Fails the sink if a table, as it was just looked up, has lost a written column. */
  public void checkColumns(TableDescription table) {
    long now = EngineContext.shared().clock().nanoTime();
    columns.check(settings.config().endpoints(), table, settings.plan(), now);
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
        settings.enclosing() != null && !settings.isStaged() && settings.times() != null;
    try {
      if (!budget.hasSpare() && !TaskSlots.isLocal()) {
        return null;
      }
      return stream != null
          ? lookup.ask(this::checkColumns)
          : repeats ? lookup.recall(settings.plan().table()) : null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the write
      return null;
    }
  }

  /** The id under which users ask for its counters. */
  public String shownAs() {
    return enclosing == null ? queryId() : enclosing.streamId();
  }

  @Override
  public String toString() {
    return describe(options());
  }
}
