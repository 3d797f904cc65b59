package org.questdbsf.spark.ledger;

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
import org.questdbsf.spark.ledger.LedgerStorage.BatchPlan;
import org.questdbsf.spark.report.IdDigest;

/**
 * Warns when {@code exactly_once} can no longer prevent duplicates. That option gives each row an
 * id, so that a repeated micro-batch replaces its own rows. An id holds the query's id and the
 * batch's number, so that pair must always stand for the same rows.
 *
 * <p>This class therefore compares each attempt at a batch with the previous attempt. Attempts
 * survive restarts in the ledger, a file that the sink keeps in the checkpoint. They differ if the
 * job is not deterministic, or if the checkpoint was <i>wound back</i>, that is, reset to an
 * earlier batch. A <i>run</i> is one start of the stream. A batch's <i>plan</i> is Spark's record
 * of its source offsets and its time. Not thread-safe.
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
  private record Output(@Nullable Long rows, @Nullable IdDigest ids) {}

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
  private final Consumer<String> warnings;

  /** The latest checked attempt at each of the last {@link #MAX_BATCHES} batches. */
  private final NavigableMap<Long, Attempt> attempts = new TreeMap<>();

  /** The batches that wait for {@link #warnIfRetriesDiffer}. */
  private final NavigableMap<Long, Output> uncheckedBatches = new TreeMap<>();

  /** The writes that wait for {@link #warnIfRetriesDiffer}, by batch. */
  private final Map<Long, List<Write>> uncheckedWrites = new HashMap<>();

  /** The tables that this run has written to while repeating {@link #lastOfEarlierRuns}. */
  private final Set<String> repeatedTables = new HashSet<>();

  /**
   * The ledger's previous path, if the checkpoint was moved or copied. {@link
   * #warnIfCheckpointCopied} clears it.
   */
  @Nullable private String formerLocation;

  /** The last batch that an earlier run has attempted, or -1. */
  private long lastOfEarlierRuns = -1;

  /** The batch that was checked last, whose plan need not be read again, or -1. */
  private long lastChecked = -1;

  /** Only the first changed batch of a run gets a warning. */
  private boolean warned;

  RowIdCheck(LedgerStorage files, Consumer<String> warnings) {
    this.files = files;
    this.warnings = warnings;
  }

  /** Takes over the attempts that earlier runs have stored. */
  void resume(LedgerStorage.Stored stored) {
    Objects.requireNonNullElse(stored.attempts(), List.<Attempt>of())
        .forEach(attempt -> attempts.put(attempt.batch(), attempt));
    long lastDeliveredBatch = stored.undelivered() - 1;
    lastOfEarlierRuns = attempts.isEmpty() ? lastDeliveredBatch : attempts.lastKey();
    formerLocation = files.location().equals(stored.location()) ? null : stored.location();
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
      Attempt old = attempts.getOrDefault(batch, unknownAttempt(batch));
      BatchPlan plan =
          batch == lastChecked
              ? new BatchPlan(old.offsets(), old.plannedAt())
              : files.planOf(batch);
      Output before = new Output(old.rows(), old.ids());
      Output now = uncheckedBatches.remove(batch);
      warnIfWoundBack(batch, old, plan);
      warnIfOutputDiffers(batch, before, now);
      // Until this attempt has finished, keep the earlier attempt's counts to compare with.
      Output latest = now.rows() == null ? before : now;
      List<Write> writes = checkWrites(old);
      attempts.put(
          batch,
          new Attempt(
              batch, plan.offsetsChecksum(), latest.rows(), writes, plan.atMillis(), latest.ids()));
      lastChecked = batch;
      if (attempts.size() > MAX_BATCHES) {
        attempts.pollFirstEntry();
      }
    }
  }

  /** Stands in for a batch without an earlier attempt. A null never counts as a difference. */
  private static Attempt unknownAttempt(long batch) {
    return new Attempt(batch, null, null, null, null, null);
  }

  /** An ordinary restart repeats only the last batch, and with the same plan. */
  private void warnIfWoundBack(long batch, Attempt old, BatchPlan plan) {
    if (differ(old.offsets(), plan.offsetsChecksum())) {
      warnCameBackWith(batch, "other offsets, so the checkpoint was wound back");
    } else if (differ(old.plannedAt(), plan.atMillis())) {
      warnCameBackWith(
          batch, "input that Spark has planned anew, so the checkpoint was wound back");
    } else if (!attempts.containsKey(batch) && batch < lastOfEarlierRuns) {
      warnCameBackWith(
          batch, "offsets that the ledger cannot compare, after the checkpoint was wound back");
    }
  }

  /** Compares a batch's added writes with their earlier attempts, and returns all its writes. */
  @Nullable
  private List<Write> checkWrites(Attempt old) {
    List<Write> added = uncheckedWrites.remove(old.batch());
    if (added == null) {
      return old.writes();
    }
    Map<List<String>, Write> known = new LinkedHashMap<>();
    Objects.requireNonNullElse(old.writes(), List.<Write>of())
        .forEach(write -> known.put(write.key(), write));
    for (Write write : added) {
      Write before = known.get(write.key());
      // In a retried batch, an unknown sender_id is suspicious only in the first write to a table.
      // The earlier run may have died before it made the later writes.
      boolean isRetriedBatch = old.batch() == lastOfEarlierRuns;
      boolean isFirstRetriedWriteToTable =
          isRetriedBatch && !repeatedTables.contains(write.table());
      if (isFirstRetriedWriteToTable) {
        repeatedTables.add(write.table());
      }
      if (before != null) {
        warnIfOutputDiffers(old.batch(), before.output(), write.output());
      } else if (isFirstRetriedWriteToTable && hasWriteTo(write.table(), known)) {
        warnCameBackWith(old.batch(), "another sender_id in its first write to a table");
      }
      boolean hasFinished = write.rows() != null;
      if (before == null || hasFinished) {
        known.put(write.key(), write);
      }
    }
    return known.values().stream().limit(MAX_WRITES).toList();
  }

  private static boolean hasWriteTo(String table, Map<List<String>, Write> writes) {
    return writes.values().stream().anyMatch(write -> write.table().equals(table));
  }

  private void warnIfOutputDiffers(long batch, Output before, Output now) {
    if (differ(before.rows(), now.rows())) {
      warnCameBackWith(batch, "%s rows instead of %s".formatted(now.rows(), before.rows()));
    }
    if (before.ids() == null || now.ids() == null) {
      return;
    }
    // Dead letters are refused rows that were set aside. A corrected job or table may accept them
    // now, so destinations are compared only if the number of dead letters is the same.
    boolean sameDeadLetterCount = before.ids().letters() == now.ids().letters();
    // `groups` hashes how many rows each timestamp or source message has. `destinations` hashes
    // which ids went to which table, and which to the dead letters.
    boolean sameGroupSizes = before.ids().groups() == now.ids().groups();
    boolean sameRouting = before.ids().destinations() == now.ids().destinations();
    if (!sameGroupSizes) {
      warnCameBackWith(batch, "other times or messages");
    } else if (sameDeadLetterCount && !sameRouting) {
      warnCameBackWith(
          batch, "other ids for a table or for its dead letters, as a random function causes");
    }
  }

  private static boolean differ(@Nullable Long before, @Nullable Long now) {
    return before != null && now != null && !before.equals(now);
  }

  private void warnCameBackWith(long batch, String change) {
    if (!warned) {
      warned = true;
      String batches =
          batch < lastOfEarlierRuns
              ? "micro-batches %s to %s".formatted(batch, lastOfEarlierRuns)
              : "micro-batch " + batch;
      warnings.accept(
          "exactly_once no longer holds for %s: batch %s has come back with %s. Rows may be stored twice, or replace other rows of the same time. Once the stream has caught up, stop it, compute all rows for the times of those batches anew, and replace only that range of time, as questdb-sf manual rerunning shows."
              .formatted(batches, batch, change));
    }
  }

  /** Warns of a copied checkpoint. The ledger must have been saved in its new place. */
  void warnIfCheckpointCopied(String query, long firstBatch) {
    if (formerLocation != null && files.mayBeCopyOf(formerLocation, query)) {
      warnings.accept(
          "exactly_once may not hold from micro-batch %s on: the checkpoint %s is a copy of %s, and both give the same ids. If both write to one table, their rows replace or double each other. Then give one stream a new checkpoint, and replace only the range of time that they have written since, as questdb-sf manual rerunning shows. If the original has not run since the copy and never will, do nothing."
              .formatted(firstBatch, files.location(), formerLocation));
    }
    formerLocation = null;
  }

  List<Attempt> attempts() {
    return List.copyOf(attempts.values());
  }
}
