package org.questdbsf.spark.ledger;

import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.audit.LogAudit;
import org.questdbsf.audit.Mark;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.ledger.KeeperTasks.DebouncedTask;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.report.Verdict;

/**
 * Notices when rows that Spark has committed are lost, during one run of a stream. To do so it
 * maintains the {@linkplain org.questdbsf.spark ledger}:
 *
 * <ul>
 *   <li>{@linkplain org.questdbsf.spark.ledger Audits} run at the start, after each reconnect, when
 *       a table's transaction numbers go back, and every few minutes while there are new marks.
 *   <li>A slot of an earlier run is <i>unfound</i> until an executor of this run lists the slots on
 *       that disk.
 *   <li>A lost mark or slot raises an <i>alarm</i>: a warning with a file, which the user deletes
 *       to dismiss the alarm.
 * </ul>
 *
 * <p>A batch is <i>delivered</i> once QuestDB has acknowledged all its rows.
 *
 * <p>The keeper also watches for suspended tables and, with {@code exactly_once}, checks that a
 * retried batch has the same row ids.
 *
 * <p>Thread-safe. File and server work is queued in order on the keeper's thread, so no failure
 * here ends a stream. If the files fail on that thread, which may lack credentials, the stream's
 * thread does the file work; see {@link #lendThread}. Until the stored ledger is read, the run's
 * records gather in memory and nothing is overwritten.
 */
public final class LedgerKeeper implements LedgerInput {
  private static final long AT_ONCE = 0;
  private static final long MIN_SAVE_GAP_MILLIS = 200;
  private static final long POLL_MILLIS = 2000;
  private static final long UNKNOWN_BATCH = Long.MAX_VALUE;

  /** How long executors get to start on the hosts that have an earlier run's slots. */
  private static final long EXECUTOR_START_TIMEOUT_MILLIS = 30_000;

  // settle() gives these reasons why the ledger could not be audited.
  private static final String JOB_DID_NOT_FINISH = "its keeper has failed or stopped";
  private static final String NOT_LOADED = "its files have not been read";

  private final String queryId;
  private final LedgerStorage files;
  private final Clock clock;
  private final Consumer<String> warnings;
  private final Runnable onChange;
  private final long beganMillis;
  private final KeeperTasks workQueue;
  private final DebouncedTask fileSync;
  private final DebouncedTask alarmPoll;
  private final StorageRetries retries;

  /** The first batch that this run executes. Never increases. */
  private final AtomicLong firstBatch = new AtomicLong(UNKNOWN_BATCH);

  private volatile boolean isNewCheckpoint; // known to have begun in this run
  private volatile boolean hasRowIds; // the stream uses exactly_once
  private volatile Findings findings = Findings.NONE; // replaced only by updateFindings()
  private volatile boolean ended; // set by end() or close(), and never cleared

  // Used only by the work queue's jobs.
  private final Audits auditor;
  private final Alarms alarms;
  private final SlotSearch slotSearch;
  private final SuspensionPoller suspensionPoller;
  private final RowIdCheck rowIdCheck;
  private final AuditSchedule auditSchedule;
  private final LedgerCopies copies; // the ledger has two files, and each save writes one

  private Ledger ledger = Ledger.empty(/* firstBatch= */ 0);
  private List<SlotUse> slotsOfThisRun = List.of();
  private List<SlotUse> earlierSlots = List.of(); // the slots that were unfound at the load
  private boolean loaded; // the stored ledger was read; nothing is saved before that
  private long reportedFirstUndelivered; // advanceDelivered() passes it on to the ledger
  private boolean audited; // an audit of this run has succeeded

  /** True from a load that storage errors delayed until the next audit. */
  private boolean awaitsLateAudit;

  /**
   * Creates a keeper that does nothing until {@link #open}.
   *
   * @param warnings gets each alarm, and a ledger that is missing or damaged
   * @param onChange is called when the {@link #findings} have changed
   */
  public LedgerKeeper(
      String queryId,
      LedgerStorage files,
      Audits auditor,
      Scheduler scheduler,
      Clock clock,
      Consumer<String> warnings,
      Runnable onChange) {
    this.queryId = queryId;
    this.files = files;
    this.auditor = auditor;
    this.clock = clock;
    this.warnings = warnings;
    this.onChange = onChange;
    this.beganMillis = clock.epochMillis();
    this.alarms = new Alarms(files, warnings);
    this.rowIdCheck = new RowIdCheck(files, warnings);
    this.retries = new StorageRetries(files, warnings);
    this.workQueue = new KeeperTasks(scheduler, clock, retries::warn, this::updateFindings);
    this.fileSync = workQueue.debounced(() -> syncFiles(/* onStreamThread= */ false));
    this.auditSchedule = new AuditSchedule(auditor, clock, workQueue, this::audit);
    this.copies = new LedgerCopies(files);
    this.alarmPoll = workQueue.debounced(this::pollAlarms);
    this.slotSearch = new SlotSearch(alarms, clock, beganMillis);
    this.suspensionPoller =
        new SuspensionPoller(auditor, clock, workQueue, () -> ledger.newestMarks(), () -> ended);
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
    hasRowIds = true;
  }

  /** Whether another keeper has the same folder. */
  public boolean sharesFilesWith(LedgerKeeper other) {
    return files.toString().equals(other.files.toString());
  }

  /**
   * Reads the ledger. Call this first.
   *
   * @param previousKeeperClosed completes when no earlier keeper writes to these files any more
   * @param batch the batch that the run is executing, or {@code Long.MAX_VALUE} before the first
   * @param isNewCheckpoint whether the checkpoint is known to have begun in this run
   */
  public void open(CompletableFuture<?> previousKeeperClosed, long batch, boolean isNewCheckpoint) {
    this.isNewCheckpoint = isNewCheckpoint;
    firstBatch.set(batch);
    updateFindings();
    workQueue.run(
        () -> {
          previousKeeperClosed.join();
          fileSync.runNow();
        });
  }

  /** Whether the files fail on the keeper's thread, which may lack the stream's credentials. */
  public boolean needsThread() {
    return retries.needsStreamThread();
  }

  /**
   * Does the pending work on the files on the calling thread, if {@link #needsThread}. Blocking.
   */
  public void lendThread() throws InterruptedException {
    if (needsThread()) {
      workQueue.runHere(() -> syncFiles(/* onStreamThread= */ true));
    }
  }

  /**
   * Does all pending work on the files, beginning with the load. After a failure, schedules a retry
   * and returns false.
   *
   * @param onStreamThread whether this runs on the thread that called {@link #lendThread}
   */
  private boolean syncFiles(boolean onStreamThread) {
    try {
      if (!loaded) {
        load();
      }
      forgetDismissedAlarms();
      rowIdCheck.warnIfRetriesDiffer();
      // The first sync of a run saves twice, once to each of the two files.
      while (copies.needsSave()) {
        writeLedger();
        retries.saved(onStreamThread);
      }
      if (hasRowIds) {
        rowIdCheck.warnIfCheckpointCopied(queryId, firstBatch.get());
      }
      return true;
    } catch (IOException | RuntimeException e) {
      boolean shouldRetry = retries.failed(e, onStreamThread, ended);
      if (shouldRetry) {
        fileSync.runWithin(retries.pauseMillis());
      }
      return false;
    }
  }

  private void forgetDismissedAlarms() throws IOException {
    for (Alarm dismissed : alarms.takeDismissed()) {
      slotSearch.dismiss(dismissed);
      copies.markChanged();
    }
  }

  /** Whether earlier runs may have committed batches, whose ledger this run has not read yet. */
  private boolean mayHaveUnloadedLedger() {
    return !loaded && !isNewCheckpoint && firstBatch.get() > 0;
  }

  /** Reads the stored ledger, and appends what this run has recorded in the meantime. */
  private void load() throws IOException {
    long startBatch = firstBatch.accumulateAndGet(files.nextBatch(), Math::min);
    updateFindings(); // a new stream's health need not wait for the files
    LedgerStorage.Loaded found = files.load(queryId);
    LedgerStorage.Stored stored = found.newest();
    final Ledger recordedBeforeLoad = ledger;
    if (stored == null) {
      ledger = Ledger.empty(startBatch);
    } else {
      resume(stored, startBatch);
    }
    warnIfMissingOrDamaged(found, startBatch);
    auditIfLoadWasDelayed();
    loaded = true;
    // While a slot is unfound, older rows may still come, so no further batch counts as delivered.
    ledger.append(recordedBeforeLoad, /* trustsDelivery= */ !slotSearch.hasUnfound());
    slotSearch.compareDeferred(this::slotsCompared);
    advanceDelivered();
  }

  private void warnIfMissingOrDamaged(LedgerStorage.Loaded found, long startBatch) {
    boolean isMissing = found.newest() == null && mayHaveUnloadedLedger();
    if (isMissing || !found.damaged().isEmpty()) {
      warnings.accept(found.warning(files, startBatch));
    }
  }

  /** After a delayed load, the health stays unknown until the loaded marks have been audited. */
  private void auditIfLoadWasDelayed() {
    // Before the first save, needsStreamThread() means that an earlier try to load has failed.
    boolean loadWasDelayed = mayHaveUnloadedLedger() && retries.needsStreamThread();
    if (loadWasDelayed) {
      awaitsLateAudit = true;
      // Queue the audit directly, because end() turns scheduled audits off.
      workQueue.run(auditSchedule::runNow);
    }
  }

  /** Takes over an earlier run's state. */
  private void resume(LedgerStorage.Stored stored, long startBatch) throws IOException {
    List<Alarm> dismissed = alarms.resume(stored.alarms());
    slotSearch.resume(stored.unfound());
    dismissed.forEach(slotSearch::dismiss);
    copies.resume(stored);
    rowIdCheck.resume(stored);
    long firstUndelivered = stored.undelivered();
    ledger = new Ledger(stored.entries(), stored.starts(), firstUndelivered, startBatch);
    boolean committedRowsMayWait = firstUndelivered < startBatch && !stored.slots().isEmpty();
    if (committedRowsMayWait) {
      slotSearch.addUnfound(ledger.startOf(firstUndelivered), stored.slots());
    }
    earlierSlots = slotSearch.unfoundSlots();
    alarmPoll.runWithin(POLL_MILLIS);
    auditSchedule.requestAtOnce();
  }

  /** Registers a server to audit. */
  public void writesTo(ConnectSettings settings, boolean isOnlyServer) {
    workQueue.run(
        () -> {
          auditor.use(settings, isOnlyServer);
          if (ledger.marks().stream().anyMatch(mark -> awaitsFirstAudit(mark.host()))) {
            auditSchedule.requestAtOnce();
          }
        });
  }

  private boolean awaitsFirstAudit(String host) {
    return auditor.isUnasked(host);
  }

  /** Records a batch before its tasks start, and again with its rows once all have finished. */
  public void attempted(long batch, @Nullable Long rows, @Nullable IdDigest ids) {
    firstBatch.accumulateAndGet(batch, Math::min);
    if (hasRowIds) {
      workQueue.run(
          () -> {
            rowIdCheck.add(batch, rows, ids);
            saveSoon(MIN_SAVE_GAP_MILLIS);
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

  /** Records where in the source a batch began. */
  @Override
  public void began(BatchStart start) {
    firstBatch.compareAndSet(UNKNOWN_BATCH, start.batch());
    workQueue.run(
        () -> {
          ledger.recordStart(start);
          saveSoon(MIN_SAVE_GAP_MILLIS);
        });
  }

  @Override
  public void acknowledged(Receipt receipt, long atMillis) {
    workQueue.run(() -> addMark(receipt, atMillis));
  }

  private void addMark(Receipt receipt, long atMillis) {
    String host = receipt.host().toString();
    Mark mark =
        new Mark(
            host,
            receipt.table(),
            receipt.tableId(),
            receipt.directory(),
            receipt.transaction(),
            atMillis,
            auditor.identity(host),
            /* committedMicros= */ null);
    if (awaitsFirstAudit(host) || ledger.suggestsRestore(mark)) {
      auditSchedule.requestSoon();
    }
    ledger.add(mark);
    auditSchedule.requestRoutine();
    saveSoon(MIN_SAVE_GAP_MILLIS);
  }

  /** Records that all rows before this batch are acknowledged, and which slots the run uses. */
  @Override
  public void deliveredBefore(long batch, List<SlotUse> inUse) {
    workQueue.run(
        () -> {
          reportedFirstUndelivered = batch;
          advanceDelivered();
          // A new slot is saved at once: after a kill, the next run notices the loss of a slot
          // only if the ledger names that slot.
          boolean hasNewSlot =
              inUse.stream().anyMatch(slot -> slotsOfThisRun.stream().noneMatch(slot::isSame));
          slotsOfThisRun = inUse;
          saveSoon(hasNewSlot ? AT_ONCE : MIN_SAVE_GAP_MILLIS);
        });
  }

  /** Takes an executor's list of the slots on its disk. */
  @Override
  public void looked(SeenSlots seen) {
    workQueue.run(
        () -> {
          if (loaded) {
            slotSearch.compare(seen, this::slotsCompared);
          } else {
            slotSearch.defer(seen); // load() compares it with the stored slots
          }
        });
  }

  private void slotsCompared() {
    advanceDelivered();
    saveSoon(AT_ONCE);
  }

  @Override
  public void reconnected() {
    workQueue.run(auditSchedule::requestAfterReconnect);
  }

  @Override
  public void sawSuspendedTable() {
    workQueue.run(suspensionPoller::startPolling);
  }

  /** Asks the servers for all marks, and raises an alarm if one is lost. */
  private void audit() throws InterruptedException {
    List<Mark> marks = ledger.marks();
    List<Mark> newestMarks = ledger.newestMarks(); // their tables are checked for suspension
    if (marks.isEmpty() || mayHaveUnloadedLedger()) {
      auditSchedule.recordEnd(/* failure= */ null);
      awaitsLateAudit = false;
      return;
    }
    Audits.Outcome outcome = auditor.audit(marks, newestMarks);
    LogAudit.Result result = outcome.result();
    OptionalLong firstLostBatch = ledger.apply(result); // also removes the lost marks
    firstLostBatch.ifPresent(batch -> alarms.raise(lossAlarm(marks, result, batch)));
    saveSoon(AT_ONCE);
    auditSchedule.recordEnd(outcome.failure());
    awaitsLateAudit = false;
    if (outcome.failure() == null) {
      audited = true;
      suspensionPoller.update(outcome.suspended());
    }
    auditSchedule.retryIfNeeded(outcome, newestMarks);
    alarmPoll.runWithin(POLL_MILLIS);
  }

  private Alarm lossAlarm(List<Mark> marks, LogAudit.Result result, long batch) {
    Mark lost = marks.stream().filter(result.lost()::contains).findFirst().orElseThrow();
    String cause =
        "QuestDB at %s no longer has transaction %s of table '%s', which it had acknowledged. It was restored, replaced, or lost its power"
            .formatted(lost.host(), lost.transaction(), lost.table());
    return new Alarm(Verdict.State.LOST, clock.epochMillis(), cause, ledger.startOf(batch));
  }

  /** Polls for deleted alarm files, and for the executors' start timeout. */
  private void pollAlarms() throws InterruptedException {
    if (!alarms.standing().isEmpty() || slotSearch.hasUnfound()) {
      alarmPoll.runWithin(POLL_MILLIS);
    }
    if (!alarms.standing().isEmpty()) {
      fileSync.runNow(); // also notices deleted alarm files
    }
    if (clock.epochMillis() - beganMillis >= EXECUTOR_START_TIMEOUT_MILLIS) {
      // A slot that is still unfound now counts as orphaned.
      slotSearch.raiseOrphanedAlarms(() -> saveSoon(AT_ONCE));
    }
  }

  /**
   * Tells the ledger which batches are delivered, unless an unfound slot may still turn up. Such a
   * slot holds rows of earlier batches, so those batches do not count as delivered yet.
   */
  private void advanceDelivered() {
    boolean eachSlotIsFoundOrHasAlarm = slotSearch.isOver();
    if (eachSlotIsFoundOrHasAlarm) {
      ledger.markDeliveredBefore(reportedFirstUndelivered);
    }
  }

  private void saveSoon(long pauseMillis) {
    copies.markChanged();
    fileSync.runAfterPause(pauseMillis);
  }

  private void writeLedger() throws IOException {
    LedgerStorage.Stored content =
        new LedgerStorage.Stored(
            queryId,
            copies.nextSequence(),
            ledger.firstUndelivered(),
            ledger.entries(),
            ledger.pruneAndListStarts(),
            slotsOfThisRun,
            slotSearch.unfoundGroups(),
            alarms.standing(),
            files.location(),
            rowIdCheck.attempts());
    copies.save(content, ended);
  }

  /** Recomputes {@link #findings}. Runs after every job. */
  private void updateFindings() {
    Verdict ofAlarms = alarms.verdict();
    boolean isUnchecked = mayHaveUnloadedLedger() || awaitsLateAudit;
    Verdict ofHistory = isUnchecked ? Verdict.unknown(retries.unreadReason()) : Verdict.OK;
    Findings now =
        new Findings(
            ofAlarms.or(ofHistory),
            suspensionPoller.names(),
            suspensionPoller.since(),
            slotSearch.unfoundSlots(),
            earlierSlots,
            ledger.newestMarks().stream().map(Mark::table).collect(Collectors.toSet()),
            audited,
            auditSchedule.verdict(ended));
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
        .submit(
            () -> {
              catchUp(forceAudit);
              failure.set(mayHaveUnloadedLedger() ? NOT_LOADED : auditSchedule.failureCause());
            })
        .thenApply(ran -> failure.get());
  }

  private void catchUp(boolean forceAudit) throws InterruptedException {
    if (!loaded) {
      fileSync.runNow();
    }
    boolean due = forceAudit || isUnread() || auditSchedule.isDueSoon();
    if (due && !auditSchedule.isLoginBackingOff()) {
      auditSchedule.runNow();
    }
    alarmPoll.runNow();
    fileSync.runNow();
  }

  /** Does the last audit of a stream that has ended. Later acknowledgements are still recorded. */
  public CompletableFuture<?> end() {
    ended = true;
    return workQueue.submit(
        () -> {
          fileSync.runNow(); // loads the ledger, if needed
          if (auditSchedule.isDueSoon()) {
            auditSchedule.runNow();
          }
          auditSchedule.stopScheduling();
          alarmPoll.stopScheduling();
          fileSync.runNow(); // saves the audit's result
        });
  }

  /** Saves the ledger, and leaves its files to another keeper. */
  public CompletableFuture<?> close() {
    ended = true;
    return workQueue.stop(fileSync::runNow);
  }
}
