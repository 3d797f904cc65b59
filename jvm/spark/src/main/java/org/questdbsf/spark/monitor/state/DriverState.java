package org.questdbsf.spark.monitor.state;

import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.annotation.Nullable;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.spark.losses.BatchStart;
import org.questdbsf.spark.losses.Findings;
import org.questdbsf.spark.losses.LedgerInput;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.ReadWait;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.report.WriteSummary;
import org.questdbsf.spark.store.driver.WaitingSlot;
import org.questdbsf.status.SenderState;

/**
 * The Spark driver's record of all {@linkplain org.questdbsf.spark.monitor.state queries} that
 * write to QuestDB: their counters, health and undelivered rows. Most public methods make one
 * update. One thread calls them, within {@link #apply}, which then recomputes the {@linkplain
 * Verdict verdict} of each changed query.
 *
 * <p>{@link org.questdbsf.spark await_visible} covers the writes of its {@link Caller}: a Spark
 * Connect client, or the whole application.
 *
 * <p>A restarted stream is a new query, which takes over the old query's destinations. So news of
 * rows and connections goes to their present owner, {@code write.destination.query}. News of a
 * write's own start, batches and end goes to the query that made the write, {@code write.query}.
 */
public final class DriverState {
  /** So many removed executors stay listed. The counts of the others remain in the totals. */
  private static final int MAX_REMOVED_EXECUTORS = 256;

  /** Receives what the state announces. No method may wait. */
  public interface Output {
    /** Logs a change of health. The text brings its own separator, such as ": ". */
    void log(String queryId, String textAfterId);

    /** Logs a warning that has no event, with a text as for {@link #log}. */
    void warn(String queryId, WarningCode code, String textAfterId);

    void fire(SfEvent event);

    /** A query was forgotten, after its restart or to bound memory. */
    void evicted(QueryState query);
  }

  final Output output;
  final QueryTable queryTable = new QueryTable(this);

  /** The sums over all queries, including evicted queries. Each row counts once. */
  final MetricValues counters = new MetricValues();

  final SlotTable slots = new SlotTable(this::markOwnersChanged);
  final ServerTroubles servers = new ServerTroubles();

  /** The time of the update that is being applied. The state reads no clock. */
  Moment now = new Moment(Instant.EPOCH, 0);

  /** The id of the current Spark application; null until an update has named it. */
  @Nullable String application;

  /** Keeps later batches from overtaking earlier ones that still wait in slots. */
  private final WriterOrders orders = new WriterOrders(() -> now);

  /** The ids of the executors that Spark has removed, the oldest first. */
  private final Set<String> removedExecutors = new LinkedHashSet<>();

  final LatestEvents events = new LatestEvents(queryTable);
  private final UnregisteredWrites unregistered = new UnregisteredWrites(this);
  private final OutageErrors outageErrors = new OutageErrors(this);
  private final ReportMerger merger = new ReportMerger(this, slots);

  /** The queries that the current update has changed. */
  private final Set<QueryState> changed = new LinkedHashSet<>();

  public DriverState(Output output) {
    this.output = output;
  }

  /** Applies an update, judges each query that the update has changed, and returns its result. */
  public <T> T apply(Function<DriverState, T> update, Moment time) {
    now = time;
    T result = update.apply(this);
    List<QueryState> toRefresh = List.copyOf(changed);
    changed.clear();
    toRefresh.forEach(QueryState::refreshAndAnnounce);
    return result;
  }

  /** Has {@link #apply} judge the query again when the current update ends. */
  void markChanged(QueryState query) {
    changed.add(query);
  }

  private void markOwnersChanged(LaneGroup group) {
    group.responsibleUsers().forEach(owner -> markChanged(owner.query));
  }

  public QueryTable queries() {
    return queryTable;
  }

  public UnregisteredWrites unregistered() {
    return unregistered;
  }

  public OutageErrors outageErrors() {
    return outageErrors;
  }

  public WriterOrders orders() {
    return orders;
  }

  /** A JVM may run several applications in turn. Their executors reuse ids, but slots remain. */
  public void applicationIs(@Nullable String id) {
    if (id != null && !id.equals(application)) {
      application = id;
      removedExecutors.clear();
      events.clear();
      orders.clear();
      queryTable.applicationChanged();
    }
  }

  /**
   * Begins a run of a stream, which takes over the lanes of its previous run. Call {@link
   * #writeBegan} in the same update.
   *
   * @param display gets each verdict, and must not wait
   */
  public QueryState streamBegan(
      WriteSpec first,
      @Nullable String name,
      @Nullable LedgerInput ledger,
      Findings findings,
      Consumer<Verdict> display) {
    var stream = new StreamState(ledger, findings, display, now);
    var query = new QueryState(this, first, name, stream, Caller.APPLICATION);
    QueryState previous = queryTable.queries.get(first.queryId());
    if (previous != null) {
      query.takeOverFrom(previous);
    }
    return queryTable.add(first.queryId(), query);
  }

  /** Registers a write in {@code stream}, or as a new query if {@code stream} is null. */
  public WriteState writeBegan(@Nullable QueryState stream, WriteSpec spec) {
    return register(stream, spec, Caller.APPLICATION);
  }

  /**
   * Registers a batch write as a query of its own, which the caller's {@code await_visible} covers.
   *
   * @param stream usually null; set if that stream's {@code foreachBatch} writes on another thread
   */
  public WriteState batchWriteBegan(@Nullable QueryState stream, WriteSpec spec, Caller caller) {
    queryTable.clearThrownFailures(caller); // await_visible does not repeat them after a new write
    WriteState standalone = register(/* streamQuery= */ null, spec.asBatchWrite(), caller);
    if (stream == null) {
      return standalone;
    }
    // A wait for the stream must cover the write too, so the write is registered again, there.
    // The standalone record, now its "twin", gets the same counts but is not listed or announced.
    standalone.query.markAsTwin();
    WriteState inStream = writeBegan(stream, spec);
    inStream.twin = standalone;
    return inStream;
  }

  /**
   * Records the streams whose {@code foreachBatch} may have made this batch write, so that a wait
   * for one of them can cover the write. Each was in a micro-batch and had registered no write.
   */
  public void beganDuring(WriteState write, List<String> streamIds) {
    write.query.confirmation.setPossibleStreams(streamIds);
  }

  private WriteState register(@Nullable QueryState streamQuery, WriteSpec spec, Caller caller) {
    // Read this first: adding a query may evict the earlier write with the same id.
    final WriteState writeOfPreviousRun = queryTable.writes.get(spec.writeId());
    QueryState query = streamQuery != null ? streamQuery : addStandaloneQuery(spec, caller);
    Destination destination = joinLaneGroup(query, spec);
    WriteState write = new WriteState(spec, query, destination, writeOfPreviousRun);
    addWrite(write);
    // A foreachBatch may catch a failed write and go on. Unless its rows can be waiting on disk,
    // await_visible therefore asks about its table only after tasksCommitted().
    if (spec.kind() != WriteSpec.Kind.FOREACH_BATCH || spec.commitsOnDisk()) {
      write.addOwnTableToAwait();
    }
    queryTable.markQueriesReplacedBy(query);
    return write;
  }

  private QueryState addStandaloneQuery(WriteSpec spec, Caller caller) {
    return queryTable.add(spec.queryId(), QueryState.withoutStream(this, spec, caller));
  }

  private Destination joinLaneGroup(QueryState query, WriteSpec spec) {
    LaneGroup group = queryTable.groups.computeIfAbsent(spec.lanesKey(), LaneGroup::new);
    Destination destination = query.getOrAddDestination(group);
    if (spec.kind() == WriteSpec.Kind.SINK) {
      slots.forgetSurveys(group); // the new run may send other slots, or have another sf_dir
      group.warnedSlots.clear();
    }
    group.usedBy(destination);
    return destination;
  }

  private void addWrite(WriteState write) {
    queryTable.writes.put(write.id(), write);
    write.destination.writeBegan(write);
    write.query.writeBegan(write);
    markChanged(write.query);
    if (write.query.stream != null) {
      write.query.stream.writeBegan(write);
      write.destination.usedInBatch(write.query.stream.openBatch);
    }
  }

  /**
   * Announces a write that has passed its checks, which may have completed its settings.
   *
   * @param outage why the checks have reached no server; null if they have found no outage
   */
  public void writeChecked(
      WriteState write,
      WriteSpec spec,
      String message,
      @Nullable String outage,
      CauseKind causeKind) {
    write.passedChecks = true;
    write.spec = spec;
    Destination destination = write.destination;
    markChanged(destination.query);
    emit(event(SfEvent.Kind.STARTED, write.id(), message));
    if (outage != null) {
      var health =
          new Health(
              SenderState.Kind.RECONNECTING,
              now.instant(),
              outage,
              causeKind,
              /* host= */ null,
              /* attempts= */ 0);
      destination.outageFoundAtStart(write, health);
    } else {
      write.query.announcer.serverAnswered(write);
    }
  }

  /** The tasks of a micro-batch or of a batch write are about to start. */
  public void batchBegan(WriteState write, long batch) {
    write.batch = batch;
    // Counts are partial while tasks run, so "were most rows dropped?" keeps its last answer.
    write.query.freezeDropVerdict();
    write.destination.tasksBegan();
    markChanged(write.query);
    StreamState stream = write.query.stream;
    if (stream != null && batch != WriteSpec.NO_BATCH) {
      stream.batchBegan(batch);
      write.destination.usedInBatch(stream.openBatch);
    }
  }

  /** Takes the reports of the tasks that have committed in a batch, and their tables. */
  public void tasksCommitted(
      WriteState write, List<TaskReport> reports, Collection<String> tables) {
    StreamState stream = write.query.stream;
    if (stream != null && !write.spec.usesStagingTable()) {
      stream.ledger.tasksCommitted(write, reports);
    }
    write.destination.tasksEnded();
    if (!reports.isEmpty()) { // once a task has committed, await_visible must ask about its tables
      write.addTablesToAwait(/* hosts= */ List.of(), tables);
      write.addOwnTableToAwait();
    }
    reports.forEach(report -> merger.merge(write, report));
    markChanged(write.destination.query);
    boolean wroteRows = reports.stream().anyMatch(report -> report.output().rows() > 0);
    if (wroteRows && !write.destination.healthOnDriver.isOk()) {
      write.destination.serverAnsweredDriver(); // tasks that wrote rows count as an answer
    }
  }

  /** Takes a report from between two commits. */
  public void reported(TaskReport report) {
    String writeId = report.snapshot().run().queryId(); // executors call each write a query
    WriteState write = queryTable.writes.get(writeId);
    if (write != null && write.destination.group.users.contains(write.destination)) {
      merger.merge(write, report);
    } else {
      // The write or its destination was evicted, but the acknowledgements still count.
      slots.releaseDelivered(report.snapshot());
      report.events().forEach(outageErrors::announceOrHold);
    }
  }

  /** Tells all streams how an attempt to reach a server has ended. */
  public void serverTried(ConnectSettings login, Health found) {
    boolean troublesChanged = servers.recordAttempt(login, found, now);
    if (troublesChanged) {
      queryTable.active().stream().filter(QueryState::isStream).forEach(changed::add);
    }
  }

  /** Adds to a counter of the driver itself. */
  public void counted(String writeId, SfMetric metric, long value) {
    WriteState write = queryTable.writes.get(writeId);
    if (write != null) {
      write.destination.query.count(
          write, /* executor= */ null, new MetricValues().add(metric, value));
    }
  }

  /** The driver could not connect to a server, and holds back a batch if {@code holdsBatch}. */
  public void driverFailed(WriteState write, Health health, boolean holdsBatch) {
    markChanged(write.destination.query);
    write.destination.driverFailedToConnect(health, holdsBatch);
    if (holdsBatch) { // otherwise executors may still reach the server, so tell no other stream
      serverTried(write.connectSettings, health);
    }
    counted(write.id(), SfMetric.RECONNECT_ATTEMPTS, holdsBatch ? 1 : 0);
  }

  /** No batch is held back any more, whatever the reason. */
  public void batchReleased(WriteState write, long waitedMillis) {
    markChanged(write.destination.query);
    write.destination.batchReleased();
    counted(write.id(), SfMetric.DRIVER_WAIT_MILLIS, waitedMillis);
  }

  /** The driver, or an executor that the driver asked, has reached a server. */
  public void serverAnswered(WriteState write) {
    serverTried(write.connectSettings, Health.OK);
    markChanged(write.destination.query);
    write.destination.serverAnsweredDriver();
  }

  public boolean isReconnecting(WriteState write) {
    return write.destination.isReconnecting();
  }

  /** Tells {@link #orders} which executors run. The map has their hosts by executor id. */
  public void executorsAre(String writeId, Map<String, String> executors) {
    WriteState write = queryTable.writes.get(writeId);
    if (write != null) {
      orders.updateExecutors(write, executors);
    }
  }

  /** Drops an executor's gauges and health. Its counters and its waiting rows stay. */
  public void executorRemoved(String id) {
    orders.executorRemoved(id);
    for (LaneGroup group : queryTable.groups.values()) {
      slots.orphan(group, id, now);
      group.forgetExecutor(id);
      markOwnersChanged(group);
    }
    removedExecutors.add(id);
    if (removedExecutors.size() > MAX_REMOVED_EXECUTORS) {
      String oldest = removedExecutors.iterator().next();
      removedExecutors.remove(oldest);
      for (QueryState query : queryTable.queries.values()) {
        query.byExecutor.keySet().removeIf(executor -> executor.id().equals(oldest));
      }
      queryTable.writes.values().forEach(write -> write.forgetExecutor(oldest));
    }
  }

  boolean isRemoved(ExecutorId executor) {
    return removedExecutors.contains(executor.id());
  }

  /** Spark has committed a micro-batch. */
  public void batchCommitted(QueryState query, BatchStart batch, BatchStart next) {
    markChanged(query);
    query.stream.committed(batch, next);
  }

  /** A trigger has ended. Clears the waiting reads, since a dead executor never ends its own. */
  public void triggerEnded(QueryState query) {
    markChanged(query);
    query.stream.blockedReads.clear();
    query.stream.inBatch = false;
  }

  /** Takes from a stream's status whether Spark runs a micro-batch. */
  public void streamIsInBatch(QueryState query, boolean inBatch) {
    if (query.stream.inBatch != inBatch) {
      markChanged(query);
      query.stream.inBatch = inBatch;
    }
  }

  /** A read of a stream waits for its server, or has stopped waiting. */
  public void readWaited(ReadWait read) {
    QueryState query = queryTable.queries.get(read.streamId());
    if (query != null && query.running) {
      markChanged(query);
      query.stream.readHealthChanged(read);
    }
  }

  /** A "look", the Spark job that asks executors for surveys, has ended on these hosts. */
  public void lookEnded(WriteSpec spec, Collection<String> hosts) {
    WriteState write = queryTable.writes.get(spec.writeId());
    boolean isCurrentRunOfStream =
        write != null && write.query.stream != null && write.spec.run().equals(spec.run());
    if (isCurrentRunOfStream) {
      markChanged(write.query);
      write.query.stream.surveys.jobEnded(spec, hosts);
    }
  }

  /** Takes what a ledger has found, and logs when its checks of the server begin to fail. */
  public void ledgerFound(QueryState query, Findings findings) {
    Verdict audit = findings.audit();
    boolean auditsBeganToFail =
        audit.state() == Verdict.State.UNKNOWN && query.findings().audit().equals(Verdict.OK);
    if (auditsBeganToFail && !ignores(query.spec.queryId(), WarningCode.LOSS_DETECTION_OFF)) {
      output.warn(
          query.spec.queryId(), WarningCode.LOSS_DETECTION_OFF, ": it is " + audit.health());
    }
    markChanged(query);
    query.stream.findings = findings;
  }

  /** A later run of the stream has been started, and has not written yet. */
  public void streamRestarted(QueryState query) {
    markChanged(query);
    query.stream.nextRunHasStarted = true;
  }

  /** A stream has stopped, which Spark announces later. The failure is OK for a normal stop. */
  public void streamStopped(QueryState query, Verdict failure) {
    markChanged(query);
    query.stream.blockedReads.clear();
    query.stop();
    query.setFailure(query.failure.or(query.stream.lastWrites.withOwnAdvice(failure)));
    if (failure.needsAttention() && query.spec.kind() == WriteSpec.Kind.SINK) {
      outageErrors.writeFailed(query.newestWrite, WriteFailure.of(failure.cause()));
    }
  }

  /** Spark has announced the end of a stream. */
  public void streamEnded(QueryState query, @Nullable String failure) {
    String id = query.spec.queryId();
    if (failure == null) {
      streamStopped(query, Verdict.OK);
      queryTable.queryEnded(query, event(SfEvent.Kind.ENDED, id, "stopped"));
    } else {
      streamStopped(query, Advice.failed(now.instant(), failure, /* isStream= */ true));
      queryTable.queryEnded(query, event(SfEvent.Kind.FAILED, id, failure));
      query.announcer.announce(query.failure);
    }
    if (query.spec.kind() == WriteSpec.Kind.SINK) {
      announceEnd(
          query.newestWrite, query.endEvent.kind(), query.endEvent.message(), /* summary= */ null);
    } else {
      logWaitingRows(id, query.health.slots);
    }
  }

  /** A batch write, perhaps in {@code foreachBatch}, has ENDED or FAILED. */
  public void writeEnded(
      WriteState write, SfEvent.Kind kind, String cause, @Nullable WriteSummary summary) {
    if (kind == SfEvent.Kind.FAILED) {
      writeFailed(write, WriteFailure.of(cause), summary);
    } else {
      close(write, announceEnd(write, kind, cause, summary), /* failure= */ null);
    }
  }

  public void writeFailed(WriteState write, WriteFailure failure, @Nullable WriteSummary summary) {
    outageErrors.writeFailed(write, failure);
    SfEvent end = announceEnd(write, SfEvent.Kind.FAILED, failure.cause(), summary);
    close(write, end, new WriteFailure(end.message(), failure.table(), failure.advice()));
  }

  private void close(WriteState write, SfEvent end, @Nullable WriteFailure failure) {
    QueryState query = write.query;
    markChanged(write.destination.query);
    write.destination.tasksEnded();
    if (write.destination.query == query) { // otherwise the stream has restarted
      write.destination.writeEnded();
    }
    if (failure != null) {
      write.failure = Advice.failed(end.at(), failure, query.isStream());
      query.drops.excuseDropsOfFailedWrite(write);
    }
    if (query.stream == null) {
      query.endsWithDelete = failure != null && failure.endsWithDelete();
      query.setFailure(write.failure);
      queryTable.queryEnded(query, end);
    } else {
      query.stream.writeEnded(write, end.at(), failure);
      queryTable.streamWriteEnded(write);
    }
    if (write.twin != null) {
      close(write.twin, end, failure);
    }
  }

  private SfEvent announceEnd(
      WriteState write, SfEvent.Kind kind, String cause, @Nullable WriteSummary summary) {
    List<WaitingSlot> waiting = slots.waitingSlots(List.of(write.destination.group));
    long rows = WaitingSlot.rows(waiting, WaitingSlot::isUndelivered);
    Map<String, Long> bySlot = WaitingSlot.byPlace(waiting, WaitingSlot::isUndelivered);
    if (write.spec.kind() != WriteSpec.Kind.FOREACH_BATCH) {
      logWaitingRows(write.id(), waiting);
    }
    String message = cause;
    if (rows != 0) {
      message += "; " + rows + " rows to be delivered: " + bySlot;
    }
    SfEvent end =
        new SfEvent(
            kind,
            now.instant(),
            write.id(),
            /* executorId= */ null,
            /* host= */ null,
            message,
            /* error= */ null,
            summary);
    events.keep(end);
    if (write.passedChecks) { // handlers hear of an end only if they have heard of the start
      output.fire(end);
    }
    return end;
  }

  private void logWaitingRows(String queryId, List<WaitingSlot> waiting) {
    long rows = WaitingSlot.rows(waiting, WaitingSlot::isUndelivered);
    if (rows > 0) {
      output.warn(
          queryId,
          WarningCode.ROWS_UNDELIVERED,
          Advice.endedWithRows(rows, WaitingSlot.byPlace(waiting, WaitingSlot::isUndelivered)));
    }
  }

  /** Warns in the log and as an event. */
  public void warn(String writeId, Warning warning) {
    emit(
        new SfEvent(
            SfEvent.Kind.WARNING,
            now.instant(),
            writeId,
            /* executorId= */ null,
            /* host= */ null,
            warning.message(),
            /* error= */ null,
            /* write= */ null,
            warning.code().name()));
  }

  /** Takes the id of a write, or of a stream, for which its newest write decides. */
  private boolean ignores(String id, WarningCode code) {
    return Optional.ofNullable(queryTable.writes.get(id))
        .or(() -> Optional.ofNullable(queryTable.queries.get(id)).map(query -> query.newestWrite))
        .filter(write -> write.spec.options().ignoredWarnings().hides(code))
        .isPresent();
  }

  /** An event of the driver itself, which names no executor, host, error or summary. */
  SfEvent event(SfEvent.Kind kind, String id, String message) {
    return new SfEvent(kind, now.instant(), id, null, null, message, null, null);
  }

  void emit(SfEvent event) {
    String code = event.warningCode();
    if (code != null && ignores(event.queryId(), WarningCode.valueOf(code))) {
      return;
    }
    events.keep(event);
    output.fire(event);
  }

  /** The latest errors, warnings and changes of health, the newest first. */
  public List<SfEvent> latestEvents() {
    return events.newestFirst();
  }

  /** Judges a query again, announces any change, and returns a copy of its metrics and health. */
  public QuerySnapshot snapshot(QueryState query) {
    query.refreshAndAnnounce(); // time alone can change a verdict
    changed.remove(query);
    return QuerySnapshot.of(query, query.counters, this);
  }

  /** The snapshot of a write's query, with the counters of that write alone. */
  public QuerySnapshot snapshot(WriteState write) {
    write.query.refreshAndAnnounce();
    changed.remove(write.query);
    return QuerySnapshot.of(write.query, write.counters, this);
  }

  /** Returns what a write's query has counted since the last call, and its undelivered rows. */
  public MetricValues takeForSqlTab(WriteState write) {
    MetricValues increase = write.query.takeIncreaseForSqlTab();
    return increase.add(SfMetric.UNDELIVERED_ROWS, snapshot(write).get(SfMetric.UNDELIVERED_ROWS));
  }
}
