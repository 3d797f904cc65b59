package org.questdbsf.spark.losses;

import java.io.IOException;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.losses.KeeperTasks.DebouncedTask;

/**
 * Loads and saves the files of a stream's {@linkplain org.questdbsf.spark ledger}, which hold the
 * records of the {@link LedgerKeeper} and of the {@link RowIdCheck}. Until the stored ledger is
 * read, the run's records gather in memory and nothing is overwritten.
 *
 * <p>A <i>sync</i> does all pending work on the files, and is retried after a failure. Not
 * thread-safe: call it only from the given queue of tasks, except for {@link #runOnStreamThread}.
 */
final class LedgerSync {
  private static final long AT_ONCE = 0;
  private static final long MIN_SAVE_GAP_MILLIS = 200;

  private final String queryId;
  private final RunState run;
  private final LedgerStorage files;
  private final StorageRetries retries;
  private final KeeperTasks workQueue;
  private final LedgerKeeper keeper;
  private final RowIdCheck rowIdCheck;
  private final Consumer<Warning> warnings;
  private final Runnable onFirstBatchKnown;
  private final LedgerCopies copies; // the ledger has two files, and each save writes one
  private final DebouncedTask backgroundSync;
  @Nullable private String locationOfIds; // kept for RowIdOwners, which may look after a save

  LedgerSync(
      String queryId,
      RunState run,
      LedgerStorage files,
      StorageRetries retries,
      KeeperTasks workQueue,
      LedgerKeeper keeper,
      RowIdCheck rowIdCheck,
      Consumer<Warning> warnings,
      Runnable onFirstBatchKnown) {
    this.queryId = queryId;
    this.run = run;
    this.files = files;
    this.retries = retries;
    this.workQueue = workQueue;
    this.keeper = keeper;
    this.rowIdCheck = rowIdCheck;
    this.warnings = warnings;
    this.onFirstBatchKnown = onFirstBatchKnown;
    this.copies = new LedgerCopies(files);
    this.backgroundSync = workQueue.debounced(() -> sync(/* onStreamThread= */ false));
  }

  /** Saves a change as soon as a short pause after the last sync is over. */
  void saveSoon() {
    saveAfterPause(MIN_SAVE_GAP_MILLIS);
  }

  /** Queues the save of a change without a pause. */
  void saveAtOnce() {
    saveAfterPause(AT_ONCE);
  }

  private void saveAfterPause(long pauseMillis) {
    copies.markChanged();
    backgroundSync.runAfterPause(pauseMillis);
  }

  /** Syncs within the current task, in place of any scheduled sync. */
  void runNow() throws InterruptedException {
    backgroundSync.runNow();
  }

  /** Syncs on the calling thread, which may have credentials that the queue's thread lacks. */
  void runOnStreamThread() throws InterruptedException {
    workQueue.runHere(() -> sync(/* onStreamThread= */ true));
  }

  /** Begins with the load. After a failure, schedules a retry and returns false. */
  private boolean sync(boolean onStreamThread) {
    try {
      if (!run.isLoaded()) {
        load();
      }
      if (keeper.forgetDismissedAlarms()) {
        copies.markChanged();
      }
      rowIdCheck.warnIfRetriesDiffer();
      // The first sync of a run saves twice, once to each of the two files.
      while (copies.needsSave()) {
        save();
        retries.saved(onStreamThread);
      }
      return true;
    } catch (IOException | RuntimeException e) {
      boolean shouldRetry = retries.failed(e, onStreamThread, run.hasEnded());
      if (shouldRetry) {
        backgroundSync.runWithin(retries.pauseMillis());
      }
      return false;
    }
  }

  private void load() throws IOException {
    long startBatch = run.beganNoLaterThan(files.nextBatch());
    onFirstBatchKnown.run(); // a new stream's health need not wait for the files
    LedgerStorage.Loaded found = files.load(queryId);
    LedgerStorage.Stored stored = found.newest();
    keeper.resume(stored, startBatch); // first, because it can fail
    if (stored != null) {
      copies.resume(stored);
      rowIdCheck.resume(stored);
      locationOfIds = rowIdCheck.attempts().isEmpty() ? null : stored.location();
    }
    warnIfMissingOrDamaged(found, startBatch);
    // Before the first save, needsStreamThread() means that an earlier try to load has failed.
    boolean loadWasDelayed = run.mayHaveUnloadedLedger() && retries.needsStreamThread();
    if (loadWasDelayed) {
      keeper.auditAfterDelayedLoad();
    }
    run.markLoaded();
    keeper.compareDeferredListings();
  }

  private void warnIfMissingOrDamaged(LedgerStorage.Loaded found, long startBatch) {
    boolean isMissing = found.newest() == null && run.mayHaveUnloadedLedger();
    if (isMissing || !found.damaged().isEmpty()) {
      warnings.accept(
          new Warning(WarningCode.LOSS_DETECTION_OFF, found.warning(files, startBatch)));
    }
  }

  private void save() throws IOException {
    LedgerKeeper.Records records = keeper.recordsToSave();
    LedgerStorage.Stored content =
        new LedgerStorage.Stored(
            queryId,
            copies.nextSequence(),
            records.firstUndelivered(),
            records.entries(),
            records.starts(),
            records.slots(),
            records.unfound(),
            records.alarms(),
            locationOfIds == null ? files.location() : locationOfIds,
            rowIdCheck.attempts());
    copies.save(content, run.hasEnded());
  }
}
