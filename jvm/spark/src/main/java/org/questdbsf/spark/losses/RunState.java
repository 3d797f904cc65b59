package org.questdbsf.spark.losses;

import java.util.concurrent.atomic.AtomicLong;

/** Where one run of a stream began, and how far it has come. Thread-safe. */
final class RunState {
  private static final long UNKNOWN_BATCH = Long.MAX_VALUE;

  /** The first batch that this run executes. Never increases. */
  private final AtomicLong firstBatch = new AtomicLong(UNKNOWN_BATCH);

  // Each flag is set once, and never cleared.
  private volatile boolean isNewCheckpoint; // known to have begun in this run
  private volatile boolean loaded; // the stored ledger was read; nothing is saved before that
  private volatile boolean ended;

  /** Call this first. {@code batch} is {@code Long.MAX_VALUE} before the run's first batch. */
  void begin(long batch, boolean isNewCheckpoint) {
    this.isNewCheckpoint = isNewCheckpoint;
    firstBatch.set(batch);
  }

  /** Records that the run began with this batch or an earlier one, and returns its first batch. */
  long beganNoLaterThan(long batch) {
    return firstBatch.accumulateAndGet(batch, Math::min);
  }

  void setFirstBatchIfUnknown(long batch) {
    firstBatch.compareAndSet(UNKNOWN_BATCH, batch);
  }

  void markLoaded() {
    loaded = true;
  }

  boolean isLoaded() {
    return loaded;
  }

  /** Whether earlier runs may have committed batches, whose ledger this run has not read yet. */
  boolean mayHaveUnloadedLedger() {
    return !loaded && !isNewCheckpoint && firstBatch.get() > 0;
  }

  void markEnded() {
    ended = true;
  }

  boolean hasEnded() {
    return ended;
  }
}
