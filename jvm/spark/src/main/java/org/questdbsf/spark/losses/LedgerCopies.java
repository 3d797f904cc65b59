package org.questdbsf.spark.losses;

import java.io.IOException;

/**
 * Knows whether a stream's {@linkplain org.questdbsf.spark ledger} needs saving, and which of its
 * two files is next.
 *
 * <p>Each save has a sequence number, whose parity picks the file. So saves alternate, and a crash
 * spoils at most one copy. Each start of the stream writes both files, even without a change. Not
 * thread-safe.
 */
final class LedgerCopies {
  private final LedgerStorage files;
  private boolean changed; // the files lack something that is in memory
  private int copiesToCreate = 2; // the files not yet written since the stream's start
  private long sequence; // of the last successful save

  LedgerCopies(LedgerStorage files) {
    this.files = files;
  }

  /** Continues the numbering of a ledger that was read from the files. */
  void resume(LedgerStorage.Stored stored) {
    sequence = stored.sequence();
  }

  void markChanged() {
    changed = true;
  }

  boolean needsSave() {
    return changed || copiesToCreate > 0;
  }

  long nextSequence() {
    return sequence + 1;
  }

  /**
   * Overwrites the older copy.
   *
   * @param content must have the {@link #nextSequence}
   * @param ended whether the stream has ended
   */
  void save(LedgerStorage.Stored content, boolean ended) throws IOException {
    // A new file after the stream's end would disturb a program that deletes the checkpoint.
    boolean mayCreateFile = !ended || copiesToCreate > 0;
    files.save(content, mayCreateFile);
    changed = false;
    copiesToCreate = Math.max(0, copiesToCreate - 1);
    sequence++; // only on success, so that a retry does not overwrite the one intact file
  }
}
