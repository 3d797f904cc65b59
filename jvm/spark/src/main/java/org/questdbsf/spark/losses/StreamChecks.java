package org.questdbsf.spark.losses;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.audit.Mark;
import org.questdbsf.error.Warning;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.report.Verdict;

/**
 * Passes the driver's events to the background checks of one run of a stream, and publishes their
 * {@link Findings}. All checks work from the stream's {@linkplain org.questdbsf.spark ledger}:
 *
 * <ul>
 *   <li>{@link LedgerKeeper} notices lost transactions and slots.
 *   <li>{@link SuspensionPoller} follows suspended tables.
 *   <li>{@link RowIdCheck} checks that a retried batch of {@code exactly_once} has the same row
 *       ids.
 * </ul>
 *
 * <p>Thread-safe. File and server work is queued in order on a background thread, so no failure
 * here ends a stream. If the files fail on that thread, which may lack credentials, the stream's
 * thread does the file work; see {@link #lendThread}.
 */
public final class StreamChecks implements LedgerInput {
  // settle() gives these reasons why the ledger could not be audited.
  private static final String JOB_DID_NOT_FINISH = "its keeper has failed or stopped";
  private static final String NOT_LOADED = "its files have not been read";

  private final LedgerStorage files;
  private final Runnable onChange;
  private final RunState run = new RunState();
  private final StorageRetries retries;
  private final KeeperTasks workQueue;
  private volatile Findings findings = Findings.NONE; // replaced only by updateFindings()

  // Used by the work queue's jobs.
  private final LedgerKeeper keeper;
  private final SuspensionPoller suspensionPoller;
  private final RowIdCheck rowIdCheck;
  private final LedgerSync fileSync;

  /**
   * Creates checks that do nothing until {@link #open}.
   *
   * @param warnings gets each alarm, and a ledger that is missing or damaged
   * @param onChange is called when the {@link #findings} have changed
   */
  public StreamChecks(
      String queryId,
      LedgerStorage files,
      Audits auditor,
      Scheduler scheduler,
      Clock clock,
      Consumer<Warning> warnings,
      Runnable onChange) {
    this.files = files;
    this.onChange = onChange;
    this.retries = new StorageRetries(files, warnings);
    this.workQueue = new KeeperTasks(scheduler, clock, retries::warn, this::updateFindings);
    Alarms alarms = new Alarms(files, warnings);
    this.keeper = new LedgerKeeper(run, alarms, auditor, workQueue, clock, new KeeperListener());
    this.suspensionPoller =
        new SuspensionPoller(auditor, clock, workQueue, keeper::newestMarks, run::hasEnded);
    this.rowIdCheck = new RowIdCheck(files, warnings);
    this.fileSync =
        new LedgerSync(
            queryId,
            run,
            files,
            retries,
            workQueue,
            keeper,
            rowIdCheck,
            warnings,
            this::updateFindings);
  }

  /** What the ledger contributes to the stream's health, as of the last finished job. */
  public Findings findings() {
    return findings;
  }

  /**
   * Whether earlier runs are unverified: their ledger is not loaded, or was loaded late and is not
   * audited yet.
   */
  public boolean isUnread() {
    Verdict lossVerdict = findings.alarm();
    return lossVerdict.state() == Verdict.State.UNKNOWN;
  }

  /** Turns on the checks of {@code exactly_once}. Call this before {@link #open}. */
  public void checkRowIds() {
    rowIdCheck.turnOn();
  }

  /** Whether another run has the same folder. */
  public boolean sharesFilesWith(StreamChecks other) {
    return files.toString().equals(other.files.toString());
  }

  /**
   * Reads the ledger. Call this first.
   *
   * @param earlierRunsClosed completes when no earlier run writes to these files any more
   * @param batch the batch that the run is executing, or {@code Long.MAX_VALUE} before the first
   * @param isNewCheckpoint whether the checkpoint is known to have begun in this run
   */
  public void open(CompletableFuture<?> earlierRunsClosed, long batch, boolean isNewCheckpoint) {
    run.begin(batch, isNewCheckpoint);
    updateFindings();
    workQueue.run(() -> {
      earlierRunsClosed.join();
      fileSync.runNow();
    });
  }

  /** Whether the files fail on the background thread, which may lack the stream's credentials. */
  public boolean needsThread() {
    return retries.needsStreamThread();
  }

  /**
   * Does the pending work on the files on the calling thread, if {@link #needsThread}. Blocking.
   */
  public void lendThread() throws InterruptedException {
    if (needsThread()) {
      fileSync.runOnStreamThread();
    }
  }

  /** Registers a server to audit. */
  public void writesTo(ConnectSettings settings, boolean isOnlyServer) {
    workQueue.run(() -> keeper.writesTo(settings, isOnlyServer));
  }

  /** Records a batch before its tasks start, and again with its rows once all have finished. */
  public void attempted(long batch, @Nullable Long rows, @Nullable IdDigest ids) {
    run.beganNoLaterThan(batch);
    if (rowIdCheck.isOn()) {
      workQueue.run(() -> {
        rowIdCheck.add(batch, rows, ids);
        fileSync.saveSoon();
      });
    }
  }

  /**
   * Records a write with row ids in {@code foreachBatch}. {@code table} and {@code senderId} are
   * empty strings if not configured.
   */
  public void attempted(
      long batch, String table, String senderId, @Nullable Long rows, @Nullable IdDigest ids) {
    workQueue.run(
        () -> rowIdCheck.addWrite(batch, new RowIdCheck.Write(table, senderId, rows, ids)));
    attempted(batch, /* rows= */ null, /* ids= */ null);
  }

  @Override
  public void began(BatchStart start) {
    run.setFirstBatchIfUnknown(start.batch());
    workQueue.run(() -> keeper.began(start));
  }

  @Override
  public void acknowledged(Receipt receipt, long atMillis) {
    workQueue.run(() -> keeper.addMark(receipt, atMillis));
  }

  @Override
  public void deliveredBefore(long batch, List<SlotUse> inUse) {
    workQueue.run(() -> keeper.deliveredBefore(batch, inUse));
  }

  @Override
  public void looked(SeenSlots seen) {
    workQueue.run(() -> keeper.looked(seen));
  }

  @Override
  public void reconnected() {
    workQueue.run(keeper::reconnected);
  }

  @Override
  public void sawSuspendedTable() {
    workQueue.run(suspensionPoller::startPolling);
  }

  /** Recomputes {@link #findings}. Runs after every job. */
  private void updateFindings() {
    Verdict ofAlarms = keeper.alarmVerdict();
    boolean isUnchecked = keeper.areEarlierRunsUnchecked();
    Verdict ofHistory = isUnchecked ? Verdict.unknown(retries.unreadReason()) : Verdict.OK;
    Findings now =
        new Findings(
            ofAlarms.or(ofHistory),
            suspensionPoller.names(),
            suspensionPoller.since(),
            keeper.unfoundSlots(),
            keeper.earlierSlots(),
            keeper.newestMarks().stream().map(Mark::table).collect(Collectors.toSet()),
            keeper.hasAudited(),
            keeper.auditVerdict());
    if (!now.equals(findings)) {
      findings = now;
      onChange.run();
    }
  }

  /**
   * Brings the findings up to date for a waiting caller: loads, audits if due, and saves.
   *
   * @param forceAudit whether to audit the servers in any case
   * @return why the last audit has failed, or null
   */
  public CompletableFuture<String> settle(boolean forceAudit) {
    var failure = new AtomicReference<>(JOB_DID_NOT_FINISH);
    return workQueue
        .submit(() -> {
          catchUp(forceAudit);
          failure.set(run.mayHaveUnloadedLedger() ? NOT_LOADED : keeper.auditFailure());
        })
        .thenApply(ran -> failure.get());
  }

  private void catchUp(boolean forceAudit) throws InterruptedException {
    if (!run.isLoaded()) {
      fileSync.runNow();
    }
    keeper.catchUp(forceAudit || isUnread());
    fileSync.runNow();
  }

  /** Does the last audit of a stream that has ended. Later acknowledgements are still recorded. */
  public CompletableFuture<?> end() {
    run.markEnded();
    return workQueue.submit(() -> {
      fileSync.runNow(); // loads the ledger, if needed
      keeper.end();
      fileSync.runNow(); // saves the audit's result
    });
  }

  /** Saves the ledger, and leaves its files to another run. */
  public CompletableFuture<?> close() {
    run.markEnded();
    return workQueue.stop(fileSync::runNow);
  }

  private final class KeeperListener implements LedgerKeeper.Listener {
    @Override
    public void saveSoon() {
      fileSync.saveSoon();
    }

    @Override
    public void saveAtOnce() {
      fileSync.saveAtOnce();
    }

    @Override
    public void syncNow() throws InterruptedException {
      fileSync.runNow();
    }

    @Override
    public void auditSucceeded(Audits.Outcome outcome) {
      suspensionPoller.update(outcome.suspended());
    }
  }
}
