package org.questdbsf.spark.losses;

import java.io.IOException;
import java.util.List;
import javax.annotation.Nullable;

/**
 * Stores a stream's {@linkplain org.questdbsf.spark ledger} and its alarm files, and reads Spark's
 * batch records from the same checkpoint. The ledger is stored in two copies that are overwritten
 * in turn, so a crash spoils at most one. {@code toString} names the folder for users. Blocking.
 */
public interface LedgerStorage {
  /**
   * The content of one copy. The names of the components are keys of the stored JSON.
   *
   * @param query the id of the streaming query
   * @param sequence counts the saves, so the copy with the higher number is the newer
   * @param undelivered the first batch whose rows are not all known to be acknowledged
   * @param entries the acknowledged transactions, with their batches
   * @param starts the source offsets at which batches began
   * @param slots the directories in which the run's executors keep unacknowledged rows
   * @param unfound such directories of earlier runs that no executor has seen since; they may still
   *     hold rows
   * @param location where the checkpoint was when this was saved, or when it first had {@code
   *     attempts}; null if written by connector version 0.6.0
   * @param attempts what the latest batches of {@code exactly_once} wrote; null if written by
   *     connector version 0.6.0
   */
  record Stored(
      String query,
      long sequence,
      long undelivered,
      List<Ledger.Entry> entries,
      List<BatchStart> starts,
      List<SlotUse> slots,
      List<UnfoundSlots> unfound,
      List<Alarm> alarms,
      @Nullable String location,
      @Nullable List<RowIdCheck.Attempt> attempts) {}

  /** The newest usable copy, and the names of the copies that exist and cannot be used. */
  record Loaded(@Nullable Stored newest, List<String> damaged) {
    /** The warning about a ledger that is missing or damaged. */
    String warning(LedgerStorage files, long firstBatch) {
      if (newest != null) {
        return "The copy %s of the ledger in %s is damaged. The other copy is used, which may lack the last micro-batches."
            .formatted(damaged.get(0), files);
      }
      String state = "damaged";
      String hint = "";
      if (damaged.isEmpty()) {
        state = "missing";
        hint = " This is expected once after an upgrade from 0.5.0 or earlier.";
      }
      return "The ledger in %s is %s, so the sink cannot tell whether QuestDB has the rows before micro-batch %s. A new ledger begins there.%s"
          .formatted(files, state, firstBatch, hint);
    }
  }

  /** The batch after the last batch that Spark has committed. */
  long nextBatch() throws IOException;

  /** Reads both copies, ignoring any with another query id. */
  Loaded load(String query) throws IOException;

  /**
   * Overwrites the older copy.
   *
   * @param createIfMissing if false, nothing is saved when the local file is missing. Remote files
   *     are always created
   */
  void save(Stored ledger, boolean createIfMissing) throws IOException;

  /** Writes the file {@link Alarm#fileName}. */
  void write(Alarm alarm) throws IOException;

  boolean exists(String name) throws IOException;

  /** Deletes a file of the folder, if the file exists. */
  void delete(String name) throws IOException;

  /**
   * What Spark has planned for a batch.
   *
   * @param offsetsChecksum a checksum of the offsets at which the batch ends
   * @param atMillis when Spark planned the batch, which a retry keeps
   */
  record BatchPlan(@Nullable Long offsetsChecksum, @Nullable Long atMillis) {
    public static final BatchPlan UNKNOWN = new BatchPlan(null, null);
  }

  /** The plan of a batch, as far as the checkpoint has it. */
  default BatchPlan planOf(long batch) throws IOException {
    return BatchPlan.UNKNOWN;
  }

  /** The checkpoint's address, without any password. */
  default String location() {
    return toString();
  }

  /** A file's path as messages display it. */
  default String shown(String name) {
    return this + "/" + name;
  }
}
