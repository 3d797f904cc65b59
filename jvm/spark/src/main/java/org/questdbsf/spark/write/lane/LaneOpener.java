package org.questdbsf.spark.write.lane;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.questdbsf.admission.KnownTables;
import org.questdbsf.admission.Receipts;
import org.questdbsf.admission.SuspendedTables;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.OutageClock;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.sender.Sender;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.spark.deadletter.executor.FrameDeadLetters;
import org.questdbsf.spark.report.FrameRows;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Route;
import org.questdbsf.status.SenderState;
import org.questdbsf.status.SenderState.Kind;
import org.slf4j.Logger;

/**
 * Opens new {@linkplain org.questdbsf.spark lanes} for one pool, and waits if there is no space for
 * them. Several tasks may open lanes at once.
 *
 * <p>The budget is the number of bytes that the logs may hold together ({@code
 * sf_max_total_bytes}). Other pools may share it. A pool may serve several runs.
 */
public final class LaneOpener {
  private static final Logger LOG = EscapingLogger.of(LaneOpener.class);

  /** The budget is polled, because a lane that becomes idle frees no space and so wakes nobody. */
  private static final long POLL_MILLIS = 100;

  private static final long WARN_NANOS = TimeUnit.SECONDS.toNanos(5);

  // A PerContext holds one value for each engine.
  private static final PerContext<AtomicLong> LAST_WARNING =
      PerContext.with(engine -> new AtomicLong(engine.clock().nanoTime() - WARN_NANOS));

  /** The task was interrupted while a worker thread opened its lane. The worker carries on. */
  static final class AbandonedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    AbandonedException(InterruptedException cause) {
      super(cause);
    }
  }

  /** Frees a part of a budget. */
  @FunctionalInterface
  public interface IdleLanes {
    /** Closes one idle lane that uses the budget. Returns false if there is none. */
    boolean closeOne(SegmentBudget budget) throws InterruptedException;
  }

  /**
   * What all pools of an executor share.
   *
   * @param engine supplies the clock and the other surroundings of all senders
   * @param housekeeper has the worker threads that open slots
   * @param deadLetters saves dropped rows to files
   * @param connections has the limits that follow from {@code max_connections}
   */
  public record Shared(
      EngineContext engine,
      Housekeeper housekeeper,
      IdleLanes idleLanes,
      FrameDeadLetters deadLetters,
      ConnectionBudgets connections) {}

  /**
   * What all lanes of one pool share.
   *
   * @param suspended records the tables that the server has suspended
   * @param receipts records the transactions that the server has acknowledged
   */
  public record PoolServices(
      LaneDraft.ErrorListener errors,
      SuspendedTables suspended,
      Receipts receipts,
      Consumer<Warning> warnings) {}

  private final Shared shared;
  private final LaneSettings settings;
  private final SenderConfig config;
  private final LaneLog log;
  private final SegmentBudget budget;
  private final PoolServices services;
  private final EngineContext engine;

  /** Times an outage for all lanes of the pool together. */
  private final OutageClock outages = new OutageClock();

  /** Guarded by this opener. */
  private long lastRunWithDriverWait;

  /** The number of the newest run that has borrowed a lane. The number never falls. */
  private volatile long newestRun;

  /** When that run first borrowed, in clock nanoseconds. Written before {@link #newestRun}. */
  private volatile long runBegan;

  private volatile boolean secretsResolved;

  /** The tasks that have found the disk full, until their {@link #open} ends. */
  private final Map<Thread, SenderState> waitingForDisk = new ConcurrentHashMap<>();

  public LaneOpener(
      Shared shared,
      LaneSettings settings,
      SenderConfig config,
      LaneLog log,
      SegmentBudget budget,
      PoolServices services) {
    this.shared = shared;
    this.engine = shared.engine();
    this.settings = settings;
    this.config = config;
    this.log = log;
    this.budget = budget;
    this.services = services;
  }

  /**
   * Records a run that borrows lanes: a new lane must not rely on an earlier run's checks of
   * tables.
   */
  public synchronized void usedBy(long run) {
    if (run > newestRun) {
      runBegan = engine.clock().nanoTime();
      newestRun = run;
    }
  }

  /**
   * Counts the time that the driver has already waited for a server as part of the lanes' outage.
   * Only the first call of each run counts.
   */
  public synchronized void driverWaited(long run, long millis) {
    if (run > lastRunWithDriverWait) {
      lastRunWithDriverWait = run;
      outages.waitedInVain(millis, engine.clock());
    }
  }

  boolean uses(SegmentBudget other) {
    return budget == other;
  }

  /**
   * Opens a lane, which connects in the background. If the shared budget is full, closes idle lanes
   * of other queries, or waits without a deadline for acknowledgements to free space. The call also
   * waits while the disk has no space for a slot's directory.
   *
   * @param onAbandonedResult receives the lane or the failure after an {@link AbandonedException}
   * @throws SfException SLOT_*, DISK_FAILED, SECRET_UNRESOLVED
   */
  Lane open(BiConsumer<Lane, Throwable> onAbandonedResult) throws InterruptedException {
    // Check only until the first success: later, a secret's file may be missing during a rotation.
    if (!secretsResolved) {
      settings.requireSecrets();
      secretsResolved = true;
    }
    try {
      return openWhenThereIsRoom(onAbandonedResult);
    } finally {
      waitingForDisk.remove(Thread.currentThread());
    }
  }

  /** The states of the tasks that have no lane yet, because the disk is full. Any thread. */
  public List<SenderState> waitingForDisk() {
    return List.copyOf(waitingForDisk.values());
  }

  private Lane openWhenThereIsRoom(BiConsumer<Lane, Throwable> onAbandonedResult)
      throws InterruptedException {
    while (true) {
      try {
        return log.isOnDisk() ? openOnWorker(onAbandonedResult) : openInLogContext();
      } catch (SfException e) {
        if (e.code() == ErrorCode.DISK_FULL) {
          waitingForDisk.putIfAbsent(Thread.currentThread(), diskFullState(e));
          warn(e);
          engine.clock().sleep(POLL_MILLIS);
        } else if (e.code() == ErrorCode.BACKPRESSURE_TIMEOUT) {
          // The budget has no room for the first segment of the new log.
          boolean madeRoom = shared.idleLanes().closeOne(budget);
          if (!madeRoom) {
            warn(e);
            budget.awaitRoom(config.segmentBytes(), POLL_MILLIS, engine.clock());
          }
        } else {
          throw e;
        }
      }
    }
  }

  private SenderState diskFullState(SfException e) {
    return new SenderState(
        Kind.BACKPRESSURE,
        engine.clock().now(),
        e.detail(),
        CauseKind.OTHER,
        /* host= */ null,
        /* attempts= */ 0);
  }

  /** Logs at most one warning in five seconds, over all pools. */
  private void warn(SfException e) {
    AtomicLong lastWarning = LAST_WARNING.in(engine);
    long last = lastWarning.get();
    long now = engine.clock().nanoTime();
    if (now - last >= WARN_NANOS && lastWarning.compareAndSet(last, now)) {
      WarningLog.status(LOG, "A task is waiting for a pooled writer: {}", e.detail());
    }
  }

  /** Opens off the task's thread, because an interrupt would close files in use. */
  private Lane openOnWorker(BiConsumer<Lane, Throwable> onAbandonedResult) {
    CompletableFuture<Lane> opening = shared.housekeeper().call(this::openInLogContext);
    try {
      return opening.get();
    } catch (InterruptedException e) {
      opening.whenComplete(onAbandonedResult);
      throw new AbandonedException(e);
    } catch (ExecutionException e) {
      throw asSfException(e.getCause());
    }
  }

  private static SfException asSfException(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null && !(cause instanceof SfException)) {
      cause = cause.getCause();
    }
    if (cause instanceof SfException known) {
      return new SfException(known.code(), known.detail(), known);
    }
    return new SfException(
        ErrorCode.DISK_FAILED, "cannot open a slot in sf_dir: " + cause + ".", cause);
  }

  private Lane openInLogContext() throws InterruptedException {
    // The send loop inherits this log context. Batch writes share lanes, so their context has no
    // query id.
    String query = settings.streaming() ? settings.queryId() : null;
    LogContext context = LogContext.ofQuery(query, settings.userTable(settings.plan().table()));
    try (var scope = context.ignoring(settings.options().ignoredWarnings()).open()) {
      return openLane();
    }
  }

  /** Makes the check that holds back a lane's rows until their table is verified on the server. */
  private TableCheck newTableCheck() {
    SqlOverHttp sql = new SqlOverHttp(config.connectSettings(), engine);
    LongSupplier cacheValidFrom = () -> runBegan;
    TableCheck check = new TableCheck(sql, services.suspended(), cacheValidFrom);
    check.recordIn(services.receipts());
    if ((!settings.streaming() && TableLookups.driverSawTable(settings))
        || settings.options().allowed().lifts(ErrorCode.COLUMNS_OMITTED)) {
      check.leaveOmissions();
    }
    check.leaveErasures(); // the tasks check them
    check.begin(newestRun); // tells the check which run it serves; sends no SQL
    chooseServerForLookups(check.known(), sql);
    String table = settings.plan().table();
    if (table != null) {
      check.require(settings.table(table));
    }
    return check;
  }

  /** Lets a task look up tables before its lane has connected to a server. */
  private void chooseServerForLookups(KnownTables tableCache, SqlOverHttp sql) {
    var healthiestServer = sql.server().byHealth(config.endpoints()).get(0);
    tableCache.ask(healthiestServer); // only stores the address
  }

  private Lane openLane() throws InterruptedException {
    TableCheck check = newTableCheck();

    FrameRows frameRows = new FrameRows();
    SenderBuilder builder =
        Sender.builder(config)
            .context(engine)
            .admission(check) // a frame is sent only once the check admits it
            .budget(budget)
            .outages(outages);
    if (settings.route() instanceof Route.Group group) { // the driver counts these connections
      builder.scratchFolder(Path.of(group.folder()));
    } else {
      builder.connections(shared.connections().of(settings));
    }
    DeadLetterSink sink = shared.deadLetters().ofLane(settings, frameRows, services.warnings());
    if (sink != null) {
      builder.deadLetters(StagingWriter.forUser(sink, frameRows));
    }
    return log.open(
        new LaneDraft(builder, check, frameRows, budget, services.errors(), services.warnings()));
  }
}
