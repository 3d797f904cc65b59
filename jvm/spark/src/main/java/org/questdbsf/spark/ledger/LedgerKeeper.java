package org.questdbsf.spark.ledger;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.ledger.KeeperTasks.DebouncedTask;
import org.questdbsf.spark.report.IdDigest;
import org.questdbsf.spark.report.Verdict;

/**
 * Keeps the ledger of one run of a stream. Each method but {@link #lendThread} only queues its
 * work, in the order of the calls, so no micro-batch waits for a file or a server, and no failure
 * here ends a stream.
 *
 * <p>The servers are audited at the start, after each reconnect, when a table's numbers go back,
 * and every few minutes while there are new marks. Until the stored ledger is read, the run's
 * records gather in memory and nothing is overwritten. Thread-safe.
 */
public final class LedgerKeeper implements LedgerInput {
  private static final long SAVE_MILLIS = 200;
  private static final long AUDIT_MILLIS = 1000;
  private static final long ROUTINE_AUDIT_MILLIS = 300_000;
  private static final long UNANSWERED_POLL_MILLIS = 30_000;
  private static final long SOON_MILLIS = 10_000;
  private static final long POLL_MILLIS = 2000;
  private static final int MAX_EARLY_LOOKS = 1024;

  /** A server that has just started may not list all its tables yet. */
  private static final int AUDITS_OF_MISSING_TABLE = 4;

  /** How long executors get to start on the hosts that have an earlier run's slots. */
  private static final long EXECUTORS_MILLIS = 30_000;

  private final String queryId;
  private final LedgerStorage files;
  private final Clock clock;
  private final Consumer<String> warnings;
  private final Runnable onChange;
  private final long beganMillis;
  private final KeeperTasks tasks;
  private final DebouncedTask save;
  private final DebouncedTask audit;
  private final DebouncedTask poll;
  private final DebouncedTask resumption;
  private final StorageRetries retries;

  /** The first batch that this run executes, or the highest long until known. Never increases. */
  private final AtomicLong firstBatch = new AtomicLong(Long.MAX_VALUE);

  private volatile boolean isNew; // the checkpoint is known to have begun in this run
  private volatile boolean hasRowIds; // the stream uses exactly_once
  private volatile Findings findings = Findings.NONE; // replaced only by publish()
  private volatile boolean ended; // set by end() or close(), and never cleared

  // Used only within the tasks.
  private final Audits servers;
  private final Alarms alarms;
  private final List<UnfoundSlots> unfound = new ArrayList<>(); // at most one for each batch
  private final RowIdCheck rowIds;
  private final FailedAudits failedAudits = new FailedAudits();

  /** What executors have seen before the ledger was read. Empty once {@link #loaded}. */
  private final Map<List<String>, SeenSlots> earlyLooks = new LruMap<>(MAX_EARLY_LOOKS);

  private Ledger ledger = new Ledger(List.of(), List.of(), 0, 0);
  private List<SlotUse> slots = List.of(); // the slots that this run uses
  private List<SlotUse> earlierSlots = List.of(); // the slots that were unfound at the load
  private boolean loaded; // the stored ledger was read; nothing is saved before that
  private boolean awaitsLateAudit; // read only after a failure of the files, and not audited
  private boolean changed; // the files lack something that is in memory
  private int copiesToCreate = 2; // each run writes both copies, even without a change
  private long sequence; // the number of the newest whole copy
  private long deliveredBefore; // as the driver reports; advance() may hold the ledger back
  private Set<String> suspended = Set.of();
  @Nullable private Instant suspendedSince; // never null while a table is suspended
  private boolean audited; // an audit of this run has succeeded
  private int auditsWithoutTable; // retries for a missing table since the last reconnect

  /**
   * Creates a keeper that does nothing until {@link #open}.
   *
   * @param warnings gets each alarm, and a ledger that is missing or damaged
   * @param onChange is called when the {@link #findings} have changed
   */
  public LedgerKeeper(
      String queryId,
      LedgerStorage files,
      Audits servers,
      Scheduler scheduler,
      Clock clock,
      Consumer<String> warnings,
      Runnable onChange) {
    this.queryId = queryId;
    this.files = files;
    this.servers = servers;
    this.clock = clock;
    this.warnings = warnings;
    this.onChange = onChange;
    this.beganMillis = clock.epochMillis();
    this.alarms = new Alarms(files, warnings);
    this.rowIds = new RowIdCheck(files, warnings);
    this.retries = new StorageRetries(files, warnings);
    this.tasks = new KeeperTasks(scheduler, clock, retries::warn, this::publish);
    this.save = tasks.debounced(() -> syncFiles(false));
    this.audit = tasks.debounced(this::audit);
    this.poll = tasks.debounced(this::poll);
    this.resumption = tasks.debounced(this::askWhetherResumed);
  }

  public Findings findings() {
    return findings;
  }

  /** Whether an earlier run may have left a ledger that this run has not read. */
  public boolean isUnread() {
    return findings.alarm().state() == Verdict.State.UNKNOWN;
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
   * @param earlier completes when no earlier keeper writes to these files any more
   * @param batch the batch that the run is executing, or the highest long before the first batch
   * @param isNew whether the checkpoint is known to have begun in this run
   */
  public void open(CompletableFuture<?> earlier, long batch, boolean isNew) {
    this.isNew = isNew;
    firstBatch.set(batch);
    publish();
    tasks.run(
        () -> {
          earlier.join();
          save.now();
        });
  }

  /** Whether the files fail on the keeper's thread, which may lack the stream's credentials. */
  public boolean needsThread() {
    return retries.needsCaller();
  }

  /**
   * Does the pending work on the files on the calling thread, if {@link #needsThread}. Blocking.
   */
  public void lendThread() throws InterruptedException {
    if (needsThread()) {
      tasks.runHere(() -> syncFiles(true));
    }
  }

  /** Does all pending work on the files. After a failure, schedules a retry and returns false. */
  private boolean syncFiles(boolean byCaller) {
    try {
      if (!loaded) {
        load();
      }
      for (Alarm dismissed : alarms.takeDismissed()) {
        unfound.removeIf(dismissed::isAbout);
        changed = true;
      }
      rowIds.checkBatches();
      while (changed || copiesToCreate > 0) {
        save();
        retries.saved(byCaller);
      }
      if (hasRowIds) {
        rowIds.checkLocation(queryId, firstBatch.get());
      }
      return true;
    } catch (IOException | RuntimeException e) {
      if (retries.failed(e, byCaller, ended)) {
        save.within(retries.pauseMillis());
      }
      return false;
    }
  }

  /** Whether earlier runs may have left a ledger that is not read yet. */
  private boolean lacksHistory() {
    return !loaded && !isNew && firstBatch.get() > 0;
  }

  private void load() throws IOException {
    long first = firstBatch.accumulateAndGet(files.nextBatch(), Math::min);
    publish(); // a new stream's verdict does not wait for the files
    LedgerStorage.Loaded found = files.load(queryId);
    LedgerStorage.Stored stored = found.newest();
    final Ledger recent = ledger;
    if (stored == null) {
      ledger = new Ledger(List.of(), List.of(), first, first);
    } else {
      resume(stored, first);
    }
    boolean isMissing = stored == null && lacksHistory();
    if (isMissing || !found.damaged().isEmpty()) {
      warnings.accept(found.warning(files, first));
    }
    if (lacksHistory() && needsThread()) {
      awaitsLateAudit = true;
      tasks.run(audit::now); // also after the stream's end
    }
    loaded = true;
    ledger.append(recent, unfound.isEmpty());
    earlyLooks.values().forEach(this::compare);
    earlyLooks.clear();
    advance();
  }

  private void resume(LedgerStorage.Stored stored, long first) throws IOException {
    List<Alarm> dismissed = alarms.resume(stored.alarms());
    unfound.addAll(stored.unfound());
    dismissed.forEach(alarm -> unfound.removeIf(alarm::isAbout));
    sequence = stored.sequence();
    rowIds.resume(stored);
    ledger = new Ledger(stored.entries(), stored.starts(), stored.undelivered(), first);
    boolean rowsMayWait = stored.undelivered() < first && !stored.slots().isEmpty();
    if (rowsMayWait) {
      addUnfound(ledger.startOf(stored.undelivered()), stored.slots());
    }
    earlierSlots = unfoundSlots();
    poll.within(POLL_MILLIS);
    audit.within(0);
  }

  private void addUnfound(BatchStart from, List<SlotUse> more) {
    List<SlotUse> all = new ArrayList<>(more);
    for (UnfoundSlots same : List.copyOf(unfound)) {
      if (same.from().batch() == from.batch()) {
        unfound.remove(same);
        same.slots().stream().filter(slot -> !more.contains(slot)).forEach(all::add);
      }
    }
    unfound.add(new UnfoundSlots(from, all));
  }

  /** See {@link Audits#use}. */
  public void writesTo(ConnectSettings settings, boolean only) {
    tasks.run(
        () -> {
          servers.use(settings, only);
          if (ledger.marks().stream().anyMatch(mark -> servers.isUnasked(mark.host()))) {
            audit.within(0);
          }
        });
  }

  /** Records a batch before its tasks start, and again with its rows once all have finished. */
  public void attempted(long batch, @Nullable Long rows, @Nullable IdDigest ids) {
    firstBatch.accumulateAndGet(batch, Math::min);
    if (hasRowIds) {
      tasks.run(
          () -> {
            rowIds.add(batch, rows, ids);
            saveSoon(SAVE_MILLIS);
          });
    }
  }

  /** Records a write with row ids in {@code foreachBatch}. An option that is not set is empty. */
  public void attempted(
      long batch, String table, String senderId, @Nullable Long rows, @Nullable IdDigest ids) {
    tasks.run(() -> rowIds.addWrite(batch, new RowIdCheck.Write(table, senderId, rows, ids)));
    attempted(batch, null, null);
  }

  @Override
  public void began(BatchStart start) {
    firstBatch.compareAndSet(Long.MAX_VALUE, start.batch());
    tasks.run(
        () -> {
          ledger.began(start);
          saveSoon(SAVE_MILLIS);
        });
  }

  @Override
  public void acknowledged(Receipt receipt, long atMillis) {
    tasks.run(
        () -> {
          String host = receipt.host().toString();
          Mark mark =
              new Mark(
                  host,
                  receipt.table(),
                  receipt.tableId(),
                  receipt.directory(),
                  receipt.transaction(),
                  atMillis,
                  servers.identity(host),
                  null);
          if (servers.isUnasked(host) || ledger.isBehind(mark)) {
            audit.soon(AUDIT_MILLIS);
          }
          ledger.add(mark);
          audit.within(ROUTINE_AUDIT_MILLIS);
          followRotation();
          saveSoon(SAVE_MILLIS);
        });
  }

  @Override
  public void deliveredBefore(long batch, List<SlotUse> inUse) {
    tasks.run(
        () -> {
          deliveredBefore = batch;
          advance();
          // A new slot is saved at once: after a kill, the next run notices the loss of a slot
          // only if the ledger names that slot.
          boolean grew = inUse.stream().anyMatch(slot -> slots.stream().noneMatch(slot::isSame));
          slots = inUse;
          saveSoon(grew ? 0 : SAVE_MILLIS);
        });
  }

  @Override
  public void looked(SeenSlots seen) {
    tasks.run(
        () -> {
          if (loaded) {
            compare(seen);
          } else {
            List<String> place =
                Arrays.asList(seen.by().executor().host(), seen.by().disk(), seen.sfDir());
            earlyLooks.putIfAbsent(place, seen);
          }
        });
  }

  /** Settles the unfound slots that an executor's look covers: each is either there or lost. */
  private void compare(SeenSlots seen) {
    for (UnfoundSlots before : List.copyOf(unfound)) {
      List<SlotUse> gone = before.goneFrom(seen, beganMillis);
      if (!gone.isEmpty()) {
        String cause = "sf_dir was emptied, although " + UnfoundSlots.describe(gone);
        alarms.raise(new Alarm(Verdict.State.LOST, clock.epochMillis(), cause, before.from()));
      }
      UnfoundSlots rest = before.after(seen);
      unfound.remove(before);
      if (rest.slots().isEmpty()) {
        alarms.withdraw(before);
      } else {
        unfound.add(rest);
      }
      advance();
      saveSoon(0);
    }
  }

  @Override
  public void reconnected() {
    tasks.run(
        () -> {
          failedAudits.reconnected();
          auditsWithoutTable = 0;
          audit.soon(AUDIT_MILLIS);
        });
  }

  @Override
  public void sawSuspendedTable() {
    tasks.run(
        () -> {
          if (suspended.isEmpty()) {
            suspendedSince = clock.now();
            resumption.within(POLL_MILLIS);
          }
        });
  }

  private void audit() throws InterruptedException {
    List<Mark> marks = ledger.marks();
    List<Mark> newest = ledger.newestMarks();
    if (marks.isEmpty() || lacksHistory()) {
      failedAudits.record(null, clock.epochMillis());
      awaitsLateAudit = false;
      return;
    }
    Audits.Outcome outcome = servers.audit(marks, newest);
    LogAudit.Result result = outcome.result();
    ledger.apply(result).ifPresent(batch -> alarms.raise(loss(marks, result, batch)));
    saveSoon(0);
    failedAudits.record(outcome.failure(), clock.epochMillis());
    awaitsLateAudit = false;
    if (outcome.failure() == null) {
      audited = true;
      setSuspended(outcome.suspended(), POLL_MILLIS);
    }
    if (failedAudits.isLasting()) {
      tasks.logOnce(
          "The ledger cannot be checked without SQL, so a loss of rows on the server goes"
              + " unnoticed: "
              + failedAudits.cause());
    } else if (outcome.failure() != null) {
      audit.within(failedAudits.retryMillis());
      followRotation();
    } else if (awaitsMissingTable(newest, result)) {
      audit.within(AUDIT_MILLIS << auditsWithoutTable);
      auditsWithoutTable++;
    }
    poll.within(POLL_MILLIS);
  }

  private boolean awaitsMissingTable(List<Mark> newest, LogAudit.Result result) {
    boolean isMissing = newest.stream().anyMatch(result::isUndecided);
    return isMissing && auditsWithoutTable < AUDITS_OF_MISSING_TABLE;
  }

  /**
   * Lanes stay logged in when a secret changes, so their reports say nothing of a rotation. Audits
   * log in anew, and repeat until the new secret works.
   */
  private void followRotation() {
    if (servers.awaitsRotation()) {
      audit.within(POLL_MILLIS);
    }
  }

  private Alarm loss(List<Mark> marks, LogAudit.Result result, long batch) {
    Mark first = marks.stream().filter(result.lost()::contains).findFirst().orElseThrow();
    String cause =
        "QuestDB at %s no longer has transaction %s of table '%s', which it had acknowledged. It was restored, replaced, or lost its power"
            .formatted(first.host(), first.transaction(), first.table());
    return new Alarm(Verdict.State.LOST, clock.epochMillis(), cause, ledger.startOf(batch));
  }

  private void setSuspended(Set<String> tables, long pollMillis) {
    suspended = tables;
    if (suspended.isEmpty()) {
      suspendedSince = null;
    } else {
      suspendedSince = Objects.requireNonNullElseGet(suspendedSince, clock::now);
      resumption.within(pollMillis);
    }
  }

  /** Goes on after the stream's end, but then only while the server answers. */
  private void askWhetherResumed() throws InterruptedException {
    Set<String> answer = servers.suspended(ledger.newestMarks());
    if (answer != null) {
      setSuspended(answer, POLL_MILLIS);
    } else { // the login may be refused
      setSuspended(ended ? Set.of() : suspended, UNANSWERED_POLL_MILLIS);
    }
  }

  /** Looks at what sends no event: the alarms' files, and the wait for executors. */
  private void poll() throws InterruptedException {
    if (!alarms.standing().isEmpty() || !unfound.isEmpty()) {
      poll.within(POLL_MILLIS);
    }
    if (!alarms.standing().isEmpty()) {
      save.now();
    }
    if (clock.epochMillis() - beganMillis >= EXECUTORS_MILLIS) {
      giveUpOnUnfound();
    }
  }

  private void giveUpOnUnfound() {
    for (UnfoundSlots group : unfound) {
      if (!alarms.standsFor(group)) {
        String cause =
            UnfoundSlots.describe(group.slots()) + ", where no executor of this run has looked";
        alarms.raise(new Alarm(Verdict.State.ORPHANED, clock.epochMillis(), cause, group.from()));
        saveSoon(0);
      }
    }
  }

  /** Slots that may yet turn up hold rows of earlier batches, so the ledger stays behind them. */
  private void advance() {
    if (unfound.stream().allMatch(alarms::standsFor)) {
      ledger.deliveredBefore(deliveredBefore);
    }
  }

  private void saveSoon(long restMillis) {
    changed = true;
    save.soon(restMillis);
  }

  private void save() throws IOException {
    LedgerStorage.Stored content =
        new LedgerStorage.Stored(
            queryId,
            sequence + 1,
            ledger.undelivered(),
            ledger.entries(),
            ledger.starts(),
            slots,
            List.copyOf(unfound),
            alarms.standing(),
            files.location(),
            rowIds.attempts());
    boolean mayCreateFile = !ended || copiesToCreate > 0;
    files.save(content, mayCreateFile);
    changed = false;
    copiesToCreate = Math.max(0, copiesToCreate - 1);
    sequence++; // after a failure, the next attempt spares the copy that is whole
  }

  private List<SlotUse> unfoundSlots() {
    return unfound.stream().flatMap(group -> group.slots().stream()).toList();
  }

  private void publish() {
    Verdict ofAlarms = alarms.verdict();
    boolean isUnchecked = lacksHistory() || awaitsLateAudit;
    Verdict ofHistory = isUnchecked ? Verdict.unknown(retries.untilRead()) : Verdict.OK;
    Findings now =
        new Findings(
            ofAlarms.or(ofHistory),
            suspended,
            suspended.isEmpty() ? null : suspendedSince,
            unfoundSlots(),
            earlierSlots,
            ledger.newestMarks().stream().map(Mark::table).collect(Collectors.toSet()),
            audited,
            failedAudits.verdict(ended));
    if (!now.equals(findings)) {
      findings = now;
      onChange.run();
    }
  }

  /**
   * Does at once what is due soon.
   *
   * @param audits whether to audit the servers in any case
   * @return why the last audit has failed, or null
   */
  public CompletableFuture<String> settle(boolean audits) {
    var answer = new AtomicReference<>("its keeper has failed or stopped");
    return tasks
        .submit(
            () -> {
              if (!loaded) {
                save.now();
              }
              boolean due = audits || isUnread() || audit.isDueWithin(SOON_MILLIS);
              if (due && !failedAudits.loginRests(clock.epochMillis())) {
                audit.now();
              }
              poll.now();
              save.now();
              answer.set(lacksHistory() ? "its files have not been read" : failedAudits.cause());
            })
        .thenApply(ran -> answer.get());
  }

  /** Does the last audit of a stream that has ended. Later acknowledgements are still recorded. */
  public CompletableFuture<?> end() {
    ended = true;
    return tasks.submit(
        () -> {
          save.now();
          if (audit.isDueWithin(SOON_MILLIS)) {
            audit.now();
          }
          audit.retire();
          poll.retire();
          save.now();
        });
  }

  /** Saves the ledger, and leaves its files to another keeper. */
  public CompletableFuture<?> close() {
    ended = true;
    return tasks.stop(save::now);
  }
}
