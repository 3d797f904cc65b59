package org.questdbsf.spark.losses;

import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.audit.LogAudit;
import org.questdbsf.audit.Mark;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.losses.KeeperTasks.DebouncedTask;
import org.questdbsf.spark.report.Verdict;

/**
 * Notices when rows that Spark has committed are lost, during one run of a stream. To do so it
 * maintains the {@linkplain org.questdbsf.spark ledger}:
 *
 * <ul>
 *   <li>{@linkplain org.questdbsf.spark.losses Audits} run at the start, after each reconnect, when
 *       a table's transaction numbers go back, and every few minutes while there are new marks.
 *   <li>A slot of an earlier run is <i>unfound</i> until an executor of this run lists the slots on
 *       that disk.
 *   <li>A lost mark or slot raises an <i>alarm</i>: a warning with a file, which the user deletes
 *       to dismiss the alarm.
 * </ul>
 *
 * <p>A batch is <i>delivered</i> once QuestDB has acknowledged all its rows.
 *
 * <p>Not thread-safe: call it only from the given queue of tasks, on which its audits and polls run
 * too.
 */
final class LedgerKeeper {
  private static final long POLL_MILLIS = 2000;

  /** How long executors get to start on the hosts that have an earlier run's slots. */
  private static final long EXECUTOR_START_TIMEOUT_MILLIS = 30_000;

  /** What the keeper asks of its owner, and tells it. */
  interface Listener {
    /** The {@link Records} have changed, and their save may wait for a moment. */
    void saveSoon();

    /** The {@link Records} have changed, and their save must not wait. */
    void saveAtOnce();

    /** Asks for the pending work on the files, which includes {@link #forgetDismissedAlarms}. */
    void syncNow() throws InterruptedException;

    void auditSucceeded(Audits.Outcome outcome);
  }

  /** The keeper's part of a {@link LedgerStorage.Stored}. */
  record Records(
      long firstUndelivered,
      List<Ledger.Entry> entries,
      List<BatchStart> starts,
      List<SlotUse> slots,
      List<UnfoundSlots> unfound,
      List<Alarm> alarms) {}

  private final RunState run;
  private final KeeperTasks workQueue;
  private final Clock clock;
  private final Listener listener;
  private final long beganMillis;
  private final Alarms alarms;
  private final DebouncedTask alarmPoll;
  private Ledger ledger = Ledger.empty(/* firstBatch= */ 0); // replaced by resume()

  // Lost transactions.
  private final Audits auditor;
  private final AuditSchedule auditSchedule;
  private boolean audited; // an audit of this run has succeeded

  /** True from a load that storage errors delayed until the next audit. */
  private boolean awaitsLateAudit;

  // Lost slots.
  private final SlotSearch slotSearch;
  private List<SlotUse> slotsOfThisRun = List.of();
  private List<SlotUse> earlierSlots = List.of(); // the slots that were unfound at the load
  private long reportedFirstUndelivered; // advanceDelivered() passes it on to the ledger

  LedgerKeeper(
      RunState run,
      Alarms alarms,
      Audits auditor,
      KeeperTasks workQueue,
      Clock clock,
      Listener listener) {
    this.run = run;
    this.alarms = alarms;
    this.auditor = auditor;
    this.workQueue = workQueue;
    this.clock = clock;
    this.listener = listener;
    this.beganMillis = clock.epochMillis();
    this.auditSchedule = new AuditSchedule(auditor, clock, workQueue, this::audit);
    this.alarmPoll = workQueue.debounced(this::pollAlarms);
    this.slotSearch = new SlotSearch(alarms, clock, beganMillis);
  }

  /**
   * Takes over the stored ledger, and appends what this run has recorded in the meantime. An
   * IOException changes nothing.
   *
   * @param stored null if there is no usable ledger
   */
  void resume(@Nullable LedgerStorage.Stored stored, long startBatch) throws IOException {
    Ledger recordedBeforeLoad = ledger;
    if (stored == null) {
      ledger = Ledger.empty(startBatch);
    } else {
      takeOver(stored, startBatch);
    }
    // While a slot is unfound, older rows may still come, so no further batch counts as delivered.
    ledger.append(recordedBeforeLoad, /* trustsDelivery= */ !slotSearch.hasUnfound());
  }

  private void takeOver(LedgerStorage.Stored stored, long startBatch) throws IOException {
    List<Alarm> dismissed = alarms.resume(stored.alarms());
    slotSearch.resume(stored.unfound());
    dismissed.forEach(slotSearch::dismiss);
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

  /** After a delayed load, the health stays unknown until the loaded marks have been audited. */
  void auditAfterDelayedLoad() {
    awaitsLateAudit = true;
    // Queue the audit directly, because end() turns scheduled audits off.
    workQueue.run(auditSchedule::runNow);
  }

  Records recordsToSave() {
    return new Records(
        ledger.firstUndelivered(),
        ledger.entries(),
        ledger.pruneAndListStarts(),
        slotsOfThisRun,
        slotSearch.unfoundGroups(),
        alarms.standing());
  }

  /** Records where in the source a batch began. */
  void began(BatchStart start) {
    ledger.recordStart(start);
    listener.saveSoon();
  }

  /** Registers a server to audit. */
  void writesTo(ConnectSettings settings, boolean isOnlyServer) {
    auditor.use(settings, isOnlyServer);
    if (ledger.marks().stream().anyMatch(mark -> awaitsFirstAudit(mark.host()))) {
      auditSchedule.requestAtOnce();
    }
  }

  private boolean awaitsFirstAudit(String host) {
    return auditor.isUnasked(host);
  }

  void addMark(Receipt receipt, long atMillis) {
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
    listener.saveSoon();
  }

  void reconnected() {
    auditSchedule.requestAfterReconnect();
  }

  /** Asks the servers for all marks, and raises an alarm if one is lost. */
  private void audit() throws InterruptedException {
    List<Mark> marks = ledger.marks();
    List<Mark> newestMarks = ledger.newestMarks();
    if (marks.isEmpty() || run.mayHaveUnloadedLedger()) {
      auditSchedule.recordEnd(/* failure= */ null);
      awaitsLateAudit = false;
      return;
    }
    Audits.Outcome outcome = auditor.audit(marks, newestMarks);
    LogAudit.Result result = outcome.result();
    OptionalLong firstLostBatch = ledger.apply(result); // also removes the lost marks
    firstLostBatch.ifPresent(batch -> alarms.raise(lossAlarm(marks, result, batch)));
    listener.saveAtOnce();
    auditSchedule.recordEnd(outcome.failure());
    awaitsLateAudit = false;
    if (outcome.failure() == null) {
      audited = true;
      listener.auditSucceeded(outcome);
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

  /** Records that all rows before this batch are acknowledged, and which slots the run uses. */
  void deliveredBefore(long batch, List<SlotUse> inUse) {
    reportedFirstUndelivered = batch;
    advanceDelivered();
    // A new slot is saved at once: after a kill, the next run notices the loss of a slot only if
    // the ledger names that slot.
    boolean hasNewSlot =
        inUse.stream().anyMatch(slot -> slotsOfThisRun.stream().noneMatch(slot::isSame));
    slotsOfThisRun = inUse;
    if (hasNewSlot) {
      listener.saveAtOnce();
    } else {
      listener.saveSoon();
    }
  }

  /** Takes an executor's list of the slots on its disk. */
  void looked(SeenSlots seen) {
    if (run.isLoaded()) {
      slotSearch.compare(seen, this::slotsCompared);
    } else {
      slotSearch.defer(seen);
    }
  }

  /** Compares the lists that came before the load with the stored slots. */
  void compareDeferredListings() {
    slotSearch.compareDeferred(this::slotsCompared);
    advanceDelivered();
  }

  private void slotsCompared() {
    advanceDelivered();
    listener.saveAtOnce();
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

  /** Polls for deleted alarm files, and for the executors' start timeout. */
  private void pollAlarms() throws InterruptedException {
    if (!alarms.standing().isEmpty() || slotSearch.hasUnfound()) {
      alarmPoll.runWithin(POLL_MILLIS);
    }
    if (!alarms.standing().isEmpty()) {
      listener.syncNow(); // also notices deleted alarm files
    }
    if (clock.epochMillis() - beganMillis >= EXECUTOR_START_TIMEOUT_MILLIS) {
      // A slot that is still unfound now counts as orphaned.
      slotSearch.raiseOrphanedAlarms(listener::saveAtOnce);
    }
  }

  /** Ends the alarms whose files the user has deleted, and returns whether there were any. */
  boolean forgetDismissedAlarms() throws IOException {
    List<Alarm> dismissed = alarms.takeDismissed();
    dismissed.forEach(slotSearch::dismiss);
    return !dismissed.isEmpty();
  }

  /** Audits now if that is due or forced, and polls the alarms. */
  void catchUp(boolean forceAudit) throws InterruptedException {
    boolean due = forceAudit || auditSchedule.isDueSoon();
    if (due && !auditSchedule.isLoginBackingOff()) {
      auditSchedule.runNow();
    }
    alarmPoll.runNow();
  }

  /** Does the last audit if one is due, and schedules no further work. */
  void end() throws InterruptedException {
    if (auditSchedule.isDueSoon()) {
      auditSchedule.runNow();
    }
    auditSchedule.stopScheduling();
    alarmPoll.stopScheduling();
  }

  Verdict alarmVerdict() {
    return alarms.verdict();
  }

  /** Whether the ledger of earlier runs is not loaded, or was loaded late and awaits its audit. */
  boolean areEarlierRunsUnchecked() {
    return run.mayHaveUnloadedLedger() || awaitsLateAudit;
  }

  boolean hasAudited() {
    return audited;
  }

  Verdict auditVerdict() {
    return auditSchedule.verdict(run.hasEnded());
  }

  /** Why the last audit has failed; null if it has not. */
  @Nullable
  String auditFailure() {
    return auditSchedule.failureCause();
  }

  List<Mark> newestMarks() {
    return ledger.newestMarks();
  }

  List<SlotUse> unfoundSlots() {
    return slotSearch.unfoundSlots();
  }

  List<SlotUse> earlierSlots() {
    return earlierSlots;
  }
}
