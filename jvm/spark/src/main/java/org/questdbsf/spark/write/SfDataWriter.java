package org.questdbsf.spark.write;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.util.TaskCompletionListener;
import org.questdbsf.admission.TableDigests;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.order.Stamp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.driver.SparkRules;
import org.questdbsf.spark.encode.RowFault;
import org.questdbsf.spark.encode.RowRun;
import org.questdbsf.spark.internals.Accumulators;
import org.questdbsf.spark.internals.HookWarnings;
import org.questdbsf.spark.json.MessageLetters;
import org.questdbsf.spark.json.MessageRows;
import org.questdbsf.spark.lane.Lane;
import org.questdbsf.spark.lane.LanePools;
import org.questdbsf.spark.lane.RowDeadLetters;
import org.questdbsf.spark.lane.TaskLanes;
import org.questdbsf.spark.lane.TaskRows;
import org.questdbsf.spark.lane.TaskTextColumns;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.FlatSchema;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SentRows;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskRef;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.rowid.NullIds;
import org.slf4j.Logger;

/**
 * Writes the rows of one task. Borrows a lane at the first row and returns it however the task
 * ends. Rows are encoded in short runs, so the error of a row may come from a later call. Not
 * thread-safe.
 */
final class SfDataWriter implements DataWriter<InternalRow> {
  private static final Logger LOG = EscapingLogger.of(SfDataWriter.class);
  private static final String BATCH_ID = "streaming.sql.batchId";
  private static final long METRICS_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final CustomTaskMetric[] UNCHANGED = {};

  private final LaneSettings settings;
  private final TaskRef task;
  private final long taskId;
  private final LongSupplier rowNumbers; // null unless the write is staged
  private final TaskContext context;
  private final Clock clock;
  private final TaskLanes lanes;
  private final UnaryOperator<InternalRow> flatten;
  private final MessageRows messages; // null without json_column
  private final RowRun run;
  private final TaskKeys keys;
  private final RowSources sources = new RowSources();
  private final RowDeadLetters deadLetters;
  private final List<TaskReport.Part> parts = new ArrayList<>();
  private final Map<String, Boolean> tables = new HashMap<>(); // see TaskRows.tables
  private final List<TextColumn> textColumns = new ArrayList<>();
  private final SentRows sent;
  private UnaryOperator<InternalRow> ofMessage = UnaryOperator.identity();
  private TableDigests digests;
  private Stamp stamp; // null if the batch's order does not matter
  private TaskRows rows;
  private long bytesBefore;
  private long seen;
  private Consumer<InternalRow> onLetter = row -> {};
  private int source; // the partition of the current row
  private long seenBeforeSource;
  private long written;
  private long unsent; // of the written rows, by the lanes
  private long tombstones;
  private long blanks; // among the tombstones
  private long rowsInParts;
  private long metricsDue;
  private boolean committed;
  private String firstLetter;
  private boolean letterAnnounced;

  SfDataWriter(
      LanePools pools,
      LaneSettings settings,
      StructType schema,
      int partition,
      long taskId,
      long epoch) {
    this.settings = settings;
    this.task = RowDeadLetters.task(settings, epoch, partition, taskId);
    this.taskId = taskId;
    this.source = partition;
    this.rowNumbers = settings.staged() == null ? null : settings.staged().numbering().of(taskId);
    this.context = TaskContext.get();
    if (epoch != SfWriterFactory.NO_EPOCH
        && context != null
        && context.getLocalProperty(BATCH_ID) == null) {
      throw SparkRules.continuous();
    }
    this.sent = new SentRows(taskId, partition, context == null ? 0 : context.attemptNumber());
    this.clock = pools.clock();
    this.lanes = new TaskLanes(pools, settings);
    FlatSchema flat = new FlatSchema(settings.options(), schema);
    this.messages =
        flat.message().isEmpty()
            ? null
            : new MessageRows(flat, settings.options(), settings.recorded().session())
                .watchingKeys(settings);
    if (messages != null
        && (settings.options().on(SfOption.EXACTLY_ONCE) || NullIds.areOfStream(schema))) {
      messages.deriveIds(NullIds.position(flat.schema()));
    }
    this.flatten = messages == null ? flat.rows() : UnaryOperator.identity();
    this.run = new RowRun(flat.schema().fields().length);
    this.keys = new TaskKeys(settings, partition);
    this.metricsDue = clock.nanoTime();
    this.deadLetters = deadLetters(flat.schema());
    if (context != null) { // Spark calls this however the task ends
      TaskCompletionListener release = ended -> lanes.release(false);
      context.addTaskCompletionListener(release);
    }
  }

  TaskLanes lanes() {
    return lanes;
  }

  /** Shows each row that becomes a dead letter to a listener. */
  void onLetter(Consumer<InternalRow> listener) {
    onLetter = listener;
  }

  /** Passes the driver's lookup on to the lanes of this task; null if there is none. */
  void relyOn(TableDigests lookup) {
    digests = lookup;
  }

  /** Gives this task's frames their batch's place in the order of its writer. */
  void stampWith(Stamp batch) {
    stamp =
        context == null
            ? batch
            : batch.ofAttempt(context.attemptNumber() + context.stageAttemptNumber());
  }

  /** Passes each row of a JSON message through a function before the row is encoded. */
  void mapMessageRows(UnaryOperator<InternalRow> change) {
    ofMessage = change;
  }

  private RowDeadLetters deadLetters(StructType schema) {
    if (!settings.options().is(SfOption.ON_ROW_ERROR, "dead_letter")) {
      return null;
    }
    RowDeadLetters letters = new RowDeadLetters(settings, task, schema, clock);
    return messages == null ? letters : letters.keeping(messages.letters());
  }

  @Override
  public void write(InternalRow given) throws IOException {
    InternalRow row = flatten.apply(given);
    if (messages == null && run.add(row)) {
      if (run.isFull()) {
        writeRows(null);
      }
    } else {
      writeRows(row);
    }
  }

  /** Says that the next rows are those of another task, by which they are numbered. */
  void beginSource(int partition) throws IOException {
    writeRows(null);
    source = partition;
    seenBeforeSource = seen;
    if (deadLetters != null) {
      deadLetters.beginSource(partition);
    }
  }

  /** Names the source of the next row. Call this for each row or for none. */
  void nextRowIsOf(int partition) {
    if (sources.add(partition) && sources.count() > 1) {
      RowDeadLetters.renewLimit(settings, task);
    }
  }

  /** Writes a row outside a run, so that its error comes from this call. */
  void writeAtOnce(InternalRow row) throws IOException {
    writeRows(flatten.apply(row));
  }

  /** Publishes the rows of {@link #writeAtOnce}, although they fill no frame. */
  void publish() throws InterruptedException {
    KillableWriter.failIfKilled(context);
    try {
      if (rows != null) {
        rows.publishAll();
      }
    } catch (SfException e) {
      throw withContext(e);
    }
  }

  /**
   * Shows a stream's counts and its first dead letter before the task commits.
   *
   * @throws SfException the error that has ended the lane
   */
  void watch() {
    if (settings.streaming()) { // batch writes share a pool, and would get each other's counts
      lanes.count(output());
      if (firstLetter != null && !letterAnnounced) {
        letterAnnounced = true;
        lanes.announce(SfEvent.ofDeadLetters(task.queryId(), firstLetter));
      }
    }
    try {
      if (rows != null) {
        rows.checkLane();
      }
    } catch (SfException e) {
      throw withContext(e);
    }
  }

  /** Writes the run's rows, and then {@code last} unless it is null. */
  private void writeRows(InternalRow last) throws IOException {
    KillableWriter.failIfKilled(context); // also before a commit
    try {
      for (int i = run.size() == 0 ? 0 : writeRun(); i < run.size(); i++) {
        writeRow(run.get(i));
      }
      if (last != null) {
        writeRow(last);
      }
    } catch (InterruptedException e) {
      throw SinkException.interrupted(e, "the task was interrupted while waiting");
    } finally {
      run.restart(rows == null ? 0 : rows.runLimit());
    }
  }

  /** Returns how many of the run's rows it has written. */
  private int writeRun() throws InterruptedException {
    int count = rows.appendRun(run, seen + 1);
    seen += count;
    if (count > 0) {
      keys.addRun(rows, run, count);
      appended(count);
    }
    return count;
  }

  private void writeRow(InternalRow row) throws IOException, InterruptedException {
    seen++;
    byte[] message = messages == null ? null : messages.unlessTombstone(row);
    if (messages != null && message == null) {
      tombstones++;
      blanks += messages.isNull(row) ? 0 : 1;
      return;
    }
    RowFault fault = messages == null ? append(row, -1) : null;
    MessageLetters.Part part = null;
    if (messages != null) {
      int count = 0;
      try {
        count = messages.parse(row, message);
      } catch (RowFault e) {
        fault = e;
      }
      List<Integer> refused = null;
      for (int position = 0;
          position < count && (fault == null || deadLetters != null);
          position++) {
        RowFault own = append(null, position);
        if (own != null) {
          fault = fault == null ? inMessage(own, position) : fault;
          refused = refused == null ? new ArrayList<>() : refused;
          refused.add(position);
        }
      }
      if (count > 1) {
        messages.compareKeys(
            refused, rows == null ? List.of() : rows.keysOfLastTable().orElse(List.of()));
      }
      part = refused == null || !messages.splits() ? null : new MessageLetters.Part(refused, count);
    }
    if (fault != null) {
      refuse(row, part, fault);
    }
  }

  /**
   * Appends a row, or the last message's row at a position. Returns its fault, or null. Any other
   * error ends the task, because a failed lane can have the same code as a bad row.
   */
  private RowFault append(InternalRow row, int position) throws InterruptedException {
    try {
      if (rows == null) {
        borrowLane();
      }
      InternalRow flat = row == null ? ofMessage.apply(messages.row(position)) : row;
      rows.append(flat, seen);
      keys.add(rows, flat);
    } catch (SfException e) {
      if (e instanceof RowFault fault && isAboutData(fault)) {
        return fault;
      }
      throw withContext(e);
    }
    appended(1);
    return null;
  }

  private void borrowLane() throws InterruptedException {
    Lane lane = lanes.borrow();
    lane.take(digests);
    lane.begin(stamp);
    rows = new TaskRows(settings, lane, task, clock);
    if (rowNumbers != null) {
      rows.numberWith(rowNumbers);
    }
  }

  private RowFault inMessage(RowFault fault, int position) {
    if (!messages.splits()) {
      return fault;
    }
    String text = "position %s of the message, %s".formatted(position, fault.detail());
    return fault.reworded(fault.table(), text);
  }

  private void refuse(InternalRow row, MessageLetters.Part part, RowFault fault) {
    if (deadLetters == null) {
      throw withRowNumber(fault);
    }
    onLetter.accept(row);
    deadLetters.add(
        row,
        seen - seenBeforeSource,
        sources.of(seen),
        part,
        RowDeadLetters.forUser(settings, fault));
    if (firstLetter == null) {
      firstLetter =
          "%s goes to dead_letter_dir when its batch ends: %s"
              .formatted(currentRow(), settings.forUser(fault).getMessage());
    }
  }

  private void appended(int count) throws InterruptedException {
    written += count;
    try {
      rows.publishDue();
      if (rows.wantsNewLane() || sources.count() > 1 && rows.hasMostTables()) {
        changeLane();
      }
    } catch (SfException e) {
      throw withContext(e);
    }
  }

  /**
   * Commits and returns a lane that has too many symbols or tables. The next row borrows another.
   */
  private void changeLane() throws InterruptedException {
    commitRows();
    if (stamp != null) {
      followOldSlot();
    }
    bytesBefore += rows.bytes();
    lanes.release(true);
    keys.leaveLane();
    rows = null;
  }

  /** Keeps the task's next rows from overtaking those in the slot that the task leaves. */
  private void followOldSlot() throws InterruptedException {
    Stamp ofOldSlot = rows.lane().stamp().orElse(stamp);
    stamp = ofOldSlot.next();
    if (stamp.equals(ofOldSlot)) {
      rows.awaitAcked(); // the batch has no later place
    }
  }

  private void commitRows() throws InterruptedException {
    rows.commit();
    lanes.waited(rows.ackWaitNanos());
    textColumns.addAll(TaskTextColumns.of(rows, settings));
    rows.moveSentRowsTo(sent);
    unsent += rows.unsentRows();
    if (rowNumbers == null) {
      rows.tables().forEach((table, old) -> tables.merge(table, old, Boolean::logicalOr));
    }
    if (rows.lastFsn() >= 0) {
      Lane lane = rows.lane();
      parts.add(
          new TaskReport.Part(
              lane.slot(), lane.incarnation(), rows.lastFsn(), written - rowsInParts));
      rowsInParts = written;
    }
  }

  /** Whether an error is about a name, a value or a size. It may be that of an earlier row. */
  private static boolean isAboutData(SfException e) {
    return switch (e.code()) {
      case VALUE_INVALID, NAME_INVALID, FRAME_TOO_LARGE -> true;
      default -> false;
    };
  }

  private SfException withRowNumber(SfException error) {
    SfException e = settings.forUser(error);
    TaskRef origin = new TaskRef(task.queryId(), task.batch(), source, task.attempt());
    String table = settings.forUser(settings.plan().table());
    lanes.reportError(SfErrorEvent.of(e, origin, table, seen - seenBeforeSource));
    return brief(e.code(), currentRow() + " cannot be written: " + e.detail());
  }

  /** Omits the stack trace and causes. They add nothing, and Spark logs them three times a task. */
  private static SfException brief(ErrorCode code, String message) {
    SfException brief = new SfException(code, message);
    brief.setStackTrace(new StackTraceElement[0]);
    return brief;
  }

  private String currentRow() {
    String batch = task.batch() == SfWriterFactory.NO_EPOCH ? "" : ", batch " + task.batch() + ",";
    return "row %s of partition %s%s".formatted(seen - seenBeforeSource, source, batch);
  }

  private SfException withContext(SfException error) {
    SfException e = settings.forUser(error);
    if (rows == null) {
      return e;
    }
    String where = settings.forUser(rows.failedRows()) + rows.lane().failedSlotHint();
    if (!settings.streaming() && settings.staged() == null && rows.partlyAcknowledged()) {
      where += " Some rows of this task are in the table already.";
    }
    if (e.code() == ErrorCode.OUTAGE_BUDGET_EXHAUSTED) {
      where += settings.outageCure();
    }
    if (isAboutData(e)
        || e.code() == ErrorCode.TABLE_MISMATCH
        || e.code() == ErrorCode.OUTAGE_BUDGET_EXHAUSTED) {
      return brief(e.code(), sentence(e.detail()) + where);
    }
    return where.isEmpty() ? e : new SfException(e.code(), sentence(e.detail()) + where, e);
  }

  /** Adds a final period, which server messages may lack. */
  private static String sentence(String text) {
    return text.endsWith(".") ? text : text + ".";
  }

  @Override
  public WriterCommitMessage commit() throws IOException {
    writeRows(null);
    try {
      if (rows != null) {
        commitRows();
      }
      if (deadLetters != null) {
        deadLetters.commit(); // last, because a retry of a failed task writes all rows again
        deadLetters.event().ifPresent(lanes::enqueue);
      }
    } catch (InterruptedException e) {
      throw SinkException.interrupted(e, "the task was interrupted while waiting");
    } catch (SfException e) {
      throw withContext(e);
    }
    committed = true;
    updateSparkMetrics();
    HookWarnings.shared()
        .announce(text -> lanes.enqueue(SfEvent.ofWarning(clock.now(), task.queryId(), text)));
    TaskReport report = lanes.report(output());
    lanes.release(true);
    return SfCommitMessage.of(
        report,
        taskId,
        unsent,
        tables,
        messages == null ? null : messages.seen(),
        keys.collisions(),
        textColumns,
        written == 0 ? 0 : Math.max(1, sources.count()));
  }

  /** Updates Spark's output metrics and the SQL tab with the final counts. */
  private void updateSparkMetrics() {
    if (context != null) {
      // Spark last asks for them before the commit.
      Accumulators.show(context, SfCustomMetrics.byClass(counts(), true));
      Accumulators.showOutput(context, written, bytes());
    }
  }

  private long bytes() {
    return bytesBefore + (rows == null ? 0 : rows.bytes());
  }

  private TaskReport.Output output() {
    long dropped = deadLetters == null ? 0 : deadLetters.rows();
    long expired = deadLetters == null ? 0 : deadLetters.expiredRows();
    // Up to 0.8.0 a blank message was a dropped row, and a repeated batch must keep its total.
    long total = written + dropped + blanks;
    return new TaskReport.Output(
        List.copyOf(parts), written, bytes(), dropped, expired, tombstones, total);
  }

  /** Never throws, so the cause of the abort is not hidden. */
  @Override
  public void abort() {
    if (deadLetters != null) {
      quietly(deadLetters::abort);
    }
    quietly(this::close);
    if (rows != null && !committed) {
      rows.moveSentRowsTo(sent); // a closed lane in memory sends no more
    }
  }

  long blankMessages() {
    return blanks;
  }

  /** What the task may have stored, once it has committed or aborted. */
  SentRows sentRows() {
    return sent;
  }

  Optional<TaskReport> reportOfFailure() {
    return lanes.reportOfFailure();
  }

  private void quietly(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      LOG.warn("{}: cleanup of the aborted task failed: {}", this, e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    lanes.release(false);
  }

  /**
   * Called by Spark before the first row, every 100 rows, and after the last. An update costs as
   * much as many rows, so most calls leave Spark with the values it has.
   */
  @Override
  public CustomTaskMetric[] currentMetricsValues() {
    long now = clock.nanoTime();
    if (!committed && now - metricsDue < 0) {
      return UNCHANGED;
    }
    metricsDue = now + METRICS_INTERVAL_NANOS;
    return SfCustomMetrics.ofTask(counts());
  }

  private MetricValues counts() {
    return new MetricValues()
        .add(SfMetric.ROWS_WRITTEN, written)
        .add(SfMetric.BYTES_WRITTEN, bytes());
  }

  @Override
  public String toString() {
    String executor = SparkEnv.get() == null ? "" : ", executor " + SparkEnv.get().executorId();
    return "SfDataWriter[%s, partition %s%s]"
        .formatted(settings.options().target(), task.partition(), executor);
  }
}
