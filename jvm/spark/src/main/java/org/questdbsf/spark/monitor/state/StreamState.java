package org.questdbsf.spark.monitor.state;

import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.spark.losses.BatchStart;
import org.questdbsf.spark.losses.Findings;
import org.questdbsf.spark.losses.LedgerInput;
import org.questdbsf.spark.losses.SeenSlots;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.ReadWait;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * The part of the driver's state that only a stream has, for one {@linkplain org.questdbsf.spark
 * run}. It tracks the open micro-batch and the rows that earlier runs have left on disk, and keeps
 * the stream's ledger informed.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A slot's name has the writer's {@code sender_id}.
 *   <li>A slot is the stream's own if the stream is responsible for its rows.
 * </ul>
 *
 * <p>Only the driver's event thread uses this class. {@link DriverState} updates the fields that
 * are not private, as the events of Spark and the ledger arrive.
 */
final class StreamState {
  /** Reported as the first undelivered batch when no batch may count as delivered. */
  private static final long NOTHING_DELIVERED = 0;

  /** This stream's reads from QuestDB that wait for their server, by reader id. */
  final Map<String, ReadWait> blockedReads = new HashMap<>();

  /** Shows each new health verdict to the user. Must not block. */
  final Consumer<Verdict> display;

  /** The ledger's latest results, such as its alarm and the slots of earlier runs. */
  Findings findings;

  /** Whether a later run has been started, which takes over at its first write. */
  boolean nextRunHasStarted;

  /** The outcome of the latest {@code foreachBatch} write to each table. */
  final LastWrites lastWrites = new LastWrites();

  /** The writes of a {@code foreachBatch} that have not ended. */
  final Set<WriteState> runningWrites = new HashSet<>();

  /** Whether Spark runs a micro-batch, which may not have reached its write yet. */
  boolean inBatch;

  /** The first micro-batch that Spark has not committed. The number never falls. */
  long openBatch;

  final LedgerFeed ledger;
  final StreamSurveys surveys = new StreamSurveys();

  private final Moment runBegan;

  StreamState(
      @Nullable LedgerInput ledger, Findings findings, Consumer<Verdict> display, Moment began) {
    this.ledger = new LedgerFeed(ledger, began);
    this.findings = findings;
    this.display = display;
    this.runBegan = began;
  }

  void writeBegan(WriteState write) {
    if (write.spec.kind() == WriteSpec.Kind.FOREACH_BATCH) {
      runningWrites.add(write);
    }
    if (write.spec.hasSlots()) {
      surveys.add(write);
    }
  }

  /** Records that the tasks of a micro-batch are about to start. */
  void batchBegan(long batch) {
    blockedReads.clear();
    openBatch = Math.max(openBatch, batch);
  }

  /** Records how a write of a {@code foreachBatch} has ended. */
  void writeEnded(WriteState write, Instant at, @Nullable WriteFailure failure) {
    runningWrites.remove(write);
    // If the write's tasks never began, its batch is still the highest possible number.
    long batch = Math.min(write.batch, openBatch);
    lastWrites.ended(write.spec, batch, at, failure);
  }

  void readHealthChanged(ReadWait read) {
    if (read.health().isOk()) {
      blockedReads.remove(read.reader());
    } else {
      blockedReads.merge(read.reader(), read, ReadWait::continuedBy);
    }
  }

  /**
   * An earlier run may have used another {@code sender_id}. If the ledger lists such a slot and no
   * write of this run will send it, returns it marked as this stream's own, or else unchanged.
   */
  WaitingSlot asOwnIfLeftByEarlierRun(WaitingSlot slot) {
    boolean leftByEarlierRun = !slot.isOwn() && isInLedger(slot) && !isSentByThisRun(slot.slot());
    return leftByEarlierRun ? slot.asOwn() : slot;
  }

  private boolean isInLedger(WaitingSlot slot) {
    return findings.earlierSlots().stream().anyMatch(slot.ledgerEntry()::isSameOrMoved);
  }

  boolean isSentByThisRun(String slotPath) {
    return surveys.destinations().stream()
        .anyMatch(destination -> destination.newestWrite.spec.adoptsSlot(slotPath));
  }

  /**
   * Takes an executor's report of all directories in {@code sf_dir}. A slot of an earlier run that
   * is missing there has lost its rows: the ledger is told, and the rows no longer count as
   * waiting.
   */
  void checkForVanishedSlots(WriteState write, Snapshot snapshot, SlotTable slots) {
    var seen = new SeenSlots(write.spec.options().get(SfOption.SF_DIR), snapshot);
    ledger.directoriesListed(seen);
    slots.removeVanished(write.destination.group, slot -> hasVanished(slot, seen));
  }

  private boolean hasVanished(WaitingSlot slot, SeenSlots seen) {
    boolean isOfEarlierRun = slot.sinceNanos() - runBegan.nanos() < 0;
    // A directory that was created since the run began is a new slot, so the old one is gone.
    long runBeganMillis = runBegan.instant().toEpochMilli();
    return isOfEarlierRun && seen.misses(slot.ledgerEntry(), runBeganMillis);
  }

  /** Spark has committed a batch. Gives the ledger the start of this batch and of the next. */
  void committed(BatchStart batch, BatchStart next) {
    ledger.batchCommitted(batch, next);
    openBatch = Math.max(openBatch, next.batch());
  }

  /**
   * Tells the ledger which batches are delivered, and which slots are in use.
   *
   * @param surveyed whether all surveys are done; until then, any batch may have rows on disk
   */
  void updateLedger(List<WaitingSlot> waiting, boolean surveyed) {
    ledger.reportDelivery(firstUndeliveredBatch(waiting, surveyed), waiting);
  }

  private long firstUndeliveredBatch(List<WaitingSlot> waiting, boolean surveyed) {
    long firstUndelivered = surveyed ? openBatch : NOTHING_DELIVERED;
    for (WaitingSlot slot : waiting) {
      if (slot.isOwn()) {
        // If a slot's batch is unknown, its number is -1, so no batch counts as delivered.
        firstUndelivered = Math.min(firstUndelivered, slot.batch());
      } else if (isLedgerUnread()) {
        // The slot seems to be another writer's, but the ledger may list it as an earlier run's.
        firstUndelivered = Math.min(firstUndelivered, NOTHING_DELIVERED);
      }
    }
    return firstUndelivered;
  }

  private boolean isLedgerUnread() {
    return findings.alarm().state() == Verdict.State.UNKNOWN;
  }
}
