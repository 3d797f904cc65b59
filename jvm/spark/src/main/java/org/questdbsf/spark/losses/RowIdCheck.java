package org.questdbsf.spark.losses;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.losses.LedgerStorage.BatchPlan;
import org.questdbsf.spark.report.IdDigest;

/**
 * Warns when {@code exactly_once} can no longer prevent duplicates. That option gives each row an
 * id, so that a repeated micro-batch replaces its own rows. An id says, for example, "query Q,
 * batch 7, the third row with the timestamp 12:00:00". (With {@code json_column}, rows are numbered
 * per source message.) So batch 7 of query Q must always consist of the same rows.
 *
 * <p>This class therefore compares each attempt at a batch with the previous attempt. Attempts
 * survive restarts in the {@linkplain org.questdbsf.spark ledger}. They differ if the job is not
 * deterministic, or if the checkpoint was <i>wound back</i>, that is, reset to an earlier batch. A
 * batch's <i>plan</i> is Spark's record of its source offsets and its time. Not thread-safe.
 */
final class RowIdCheck {
  /** By default, Spark keeps 100 batches that a checkpoint can be wound back to. */
  private static final int MAX_BATCHES = 128;

  /** Bounds the ledger. The further writes of a batch are not compared. */
  private static final int MAX_WRITES = 16;

  /**
   * The latest attempt at a batch, as stored in JSON. A ledger written by connector version 0.7.0
   * lacks {@code plannedAt} and {@code ids}.
   *
   * @param offsets a checksum of the source offsets at which the batch ends
   * @param rows known once all tasks have finished, as {@code ids} is
   * @param writes the writes of a {@code foreachBatch}; null for the streaming sink
   * @param plannedAt when Spark planned the batch, which an ordinary retry does not change
   * @param ids hashes of how the ids were given to the rows
   */
  record Attempt(
      long batch,
      @Nullable Long offsets,
      @Nullable Long rows,
      @Nullable List<Write> writes,
      @Nullable Long plannedAt,
      @Nullable IdDigest ids) {}

  /** What the tasks of an attempt have counted; unknown until all have finished. */
  record Output(@Nullable Long rows, @Nullable IdDigest ids) {
    boolean isKnown() {
      return rows != null;
    }
  }

  /**
   * A write with row ids in {@code foreachBatch}. The option {@code sender_id} tells apart several
   * writes of a batch to one table.
   */
  record Write(String table, String senderId, @Nullable Long rows, @Nullable IdDigest ids) {
    Output output() {
      return new Output(rows, ids);
    }

    List<String> key() {
      return List.of(table, senderId);
    }
  }

  private final LedgerStorage files;
  private final Consumer<Warning> warnings;

  /** The latest checked attempt at each of the last {@link #MAX_BATCHES} batches. */
  private final NavigableMap<Long, Attempt> attempts = new TreeMap<>();

  /** The batches that wait for {@link #warnIfRetriesDiffer}. */
  private final NavigableMap<Long, Output> uncheckedBatches = new TreeMap<>();

  /** The writes that wait for {@link #warnIfRetriesDiffer}, by batch. */
  private final Map<Long, List<Write>> uncheckedWrites = new HashMap<>();

  /** The tables that this run has written to while repeating {@link #lastOfEarlierRuns}. */
  private final Set<String> repeatedTables = new HashSet<>();

  /** The last batch that an earlier run has attempted, or -1. */
  private long lastOfEarlierRuns = -1;

  /** The batch that was checked last, whose plan need not be read again, or -1. */
  private long lastChecked = -1;

  /** Only the first changed batch of a run gets a warning. */
  private boolean warned;

  private volatile boolean isOn; // the stream uses exactly_once

  RowIdCheck(LedgerStorage files, Consumer<Warning> warnings) {
    this.files = files;
    this.warnings = warnings;
  }

  /** Records that the stream uses {@code exactly_once}. Any thread. */
  void turnOn() {
    isOn = true;
  }

  /** Whether batches are to be added. Any thread. */
  boolean isOn() {
    return isOn;
  }

  /** Takes over the attempts that earlier runs have stored. */
  void resume(LedgerStorage.Stored stored) {
    Objects.requireNonNullElse(stored.attempts(), List.<Attempt>of())
        .forEach(attempt -> attempts.put(attempt.batch(), attempt));
    long lastDeliveredBatch = stored.undelivered() - 1;
    lastOfEarlierRuns = attempts.isEmpty() ? lastDeliveredBatch : attempts.lastKey();
  }

  /** Queues a batch for the check. Call this at the batch's start, and again with its rows. */
  void add(long batch, @Nullable Long rows, @Nullable IdDigest ids) {
    uncheckedBatches.put(batch, new Output(rows, ids));
    if (uncheckedBatches.size() > MAX_BATCHES) {
      // The first batch stays, since it may be the retry of an earlier run's batch.
      Long second = uncheckedBatches.higherKey(uncheckedBatches.firstKey());
      uncheckedBatches.remove(second);
      uncheckedWrites.keySet().retainAll(uncheckedBatches.keySet());
    }
  }

  /** Queues a write, at its start and again with its rows. Call {@link #add} for its batch next. */
  void addWrite(long batch, Write write) {
    uncheckedWrites.computeIfAbsent(batch, key -> new ArrayList<>()).add(write);
  }

  /** Compares the added batches with their earlier attempts. The ledger must have been read. */
  void warnIfRetriesDiffer() throws IOException {
    while (!uncheckedBatches.isEmpty()) {
      long batch = uncheckedBatches.firstKey();
      Attempt previous = attempts.getOrDefault(batch, unknownAttempt(batch));
      attempts.put(batch, checkCurrentAttempt(batch, previous));
      lastChecked = batch;
      if (attempts.size() > MAX_BATCHES) {
        attempts.pollFirstEntry();
      }
    }
  }

  /** Takes a batch off the queues, warns if it has changed, and returns the attempt to store. */
  private Attempt checkCurrentAttempt(long batch, Attempt previous) throws IOException {
    BatchPlan plan = currentPlan(batch, previous);
    Output previousOutput = new Output(previous.rows(), previous.ids());
    Output currentOutput = uncheckedBatches.remove(batch);
    warnIfWoundBack(batch, previous, plan);
    warnIfOutputDiffers(batch, previousOutput, currentOutput);
    List<Write> writes = checkAndMergeWrites(batch, previous.writes());

    // Until the current attempt has finished, keep the previous output to compare with.
    Output toStore = currentOutput.isKnown() ? currentOutput : previousOutput;
    return new Attempt(
        batch, plan.offsetsChecksum(), toStore.rows(), writes, plan.atMillis(), toStore.ids());
  }

  private BatchPlan currentPlan(long batch, Attempt previous) throws IOException {
    if (batch == lastChecked) { // the last check has read this plan and stored it
      return new BatchPlan(previous.offsets(), previous.plannedAt());
    }
    return files.planOf(batch);
  }

  /** Stands in for a batch without an earlier attempt. A null never counts as a difference. */
  private static Attempt unknownAttempt(long batch) {
    return new Attempt(batch, null, null, null, null, null);
  }

  /** An ordinary restart repeats only the last batch, and with the same plan. */
  private void warnIfWoundBack(long batch, Attempt previous, BatchPlan plan) {
    if (differ(previous.offsets(), plan.offsetsChecksum())) {
      warnCameBackWith(batch, "other offsets, so the checkpoint was rolled back");
    } else if (differ(previous.plannedAt(), plan.atMillis())) {
      warnCameBackWith(batch, "input that Spark planned again, so the checkpoint was rolled back");
    } else if (!attempts.containsKey(batch) && batch < lastOfEarlierRuns) {
      warnCameBackWith(
          batch, "offsets that the ledger cannot compare, after the checkpoint was rolled back");
    }
  }

  /** Takes a batch's writes off the queue, and returns them merged with its previous writes. */
  @Nullable
  private List<Write> checkAndMergeWrites(long batch, @Nullable List<Write> previousWrites) {
    List<Write> currentWrites = uncheckedWrites.remove(batch);
    if (currentWrites == null) {
      return previousWrites;
    }
    Map<List<String>, Write> known = new LinkedHashMap<>();
    Objects.requireNonNullElse(previousWrites, List.<Write>of())
        .forEach(write -> known.put(write.key(), write));
    for (Write current : currentWrites) {
      warnIfSenderIdChanged(batch, current, known);
      warnIfWriteDiffers(batch, known.get(current.key()), current);
      known.merge(current.key(), current, RowIdCheck::writeToStore);
    }
    return known.values().stream().limit(MAX_WRITES).toList();
  }

  private static Write writeToStore(Write previous, Write current) {
    return current.output().isKnown() ? current : previous;
  }

  /**
   * In the batch that a restart repeats, a new {@code sender_id} is suspicious only in the first
   * write to a table. The earlier run may have died before it made the later writes.
   */
  private void warnIfSenderIdChanged(long batch, Write current, Map<List<String>, Write> known) {
    if (batch != lastOfEarlierRuns) {
      return;
    }
    boolean isFirstWriteToTable = repeatedTables.add(current.table());
    boolean hasNewSenderId = !known.containsKey(current.key());
    if (isFirstWriteToTable && hasNewSenderId && hasWriteTo(current.table(), known)) {
      warnCameBackWith(batch, "another sender_id in its first write to a table");
    }
  }

  private static boolean hasWriteTo(String table, Map<List<String>, Write> writes) {
    return writes.values().stream().anyMatch(write -> write.table().equals(table));
  }

  private void warnIfWriteDiffers(long batch, @Nullable Write previous, Write current) {
    if (previous != null) {
      warnIfOutputDiffers(batch, previous.output(), current.output());
    }
  }

  private void warnIfOutputDiffers(long batch, Output previous, Output current) {
    if (differ(previous.rows(), current.rows())) {
      warnCameBackWith(batch, "%s rows instead of %s".formatted(current.rows(), previous.rows()));
    }
    if (previous.ids() != null && current.ids() != null) {
      warnIfIdsDiffer(batch, previous.ids(), current.ids());
    }
  }

  private void warnIfIdsDiffer(long batch, IdDigest previous, IdDigest current) {
    boolean sameRowCountPerTimeOrMessage = previous.groups() == current.groups();
    if (!sameRowCountPerTimeOrMessage) {
      warnCameBackWith(batch, "other timestamps or messages");
      return;
    }
    // Each id goes to a table or, if its row is refused, to the "dead letters". A corrected job or
    // table may now accept such rows, and their ids then move for a good reason.
    boolean sameDeadLetterCount = previous.letters() == current.letters();
    boolean eachIdWentToSamePlace = previous.destinations() == current.destinations();
    if (sameDeadLetterCount && !eachIdWentToSamePlace) {
      warnCameBackWith(
          batch, "other ids for a table or for its dead letters, as a random function causes");
    }
  }

  private static boolean differ(@Nullable Long previous, @Nullable Long current) {
    return previous != null && current != null && !previous.equals(current);
  }

  private void warnCameBackWith(long batch, String change) {
    if (!warned) {
      warned = true;
      String batches =
          batch < lastOfEarlierRuns
              ? "micro-batches %s to %s".formatted(batch, lastOfEarlierRuns)
              : "micro-batch " + batch;
      warnings.accept(
          new Warning(
              WarningCode.EXACTLY_ONCE_BROKEN,
              "exactly_once no longer holds for %s: batch %s has come back with %s. Rows may be duplicated, or replace other rows with the same timestamp. Once the stream has caught up, stop it, recompute all rows in the time range of those batches, and overwrite only that range, as questdb-sf manual overwriting shows."
                  .formatted(batches, batch, change)));
    }
  }

  List<Attempt> attempts() {
    return List.copyOf(attempts.values());
  }
}
