package org.questdbsf.spark.write.gather;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;

/**
 * Chooses from a stream's last batches how many tasks write its next one; 0 leaves its tasks as
 * they are. Each task is at least one transaction, so a shuffle pays if many tasks have few rows
 * each. Thread-safe.
 */
final class WriterCount {
  private static final int MANY_TASKS = 16;

  /** A task with more rows fills frames of its own, so fewer tasks would save few transactions. */
  private static final long FEW_ROWS = 40_000;

  private static final long ROWS_OF_A_WRITER = 250_000;
  private static final int LEAST_SAVING = 4;

  /** One writer that did the work of more would slow its stream down too much. */
  private static final int MAX_MERGED_WRITERS = 4;

  /** A stream whose batches vary keeps its shuffle for so many that do not need it. */
  static final int REMEMBERED = 8;

  private final Deque<Integer> wanted = new ArrayDeque<>();

  /** The writers that would have suited a batch, or 0. */
  static int suiting(TaskShape batch, int cores) {
    // Spark generates code in each task to distribute its rows, unless all go to one.
    int least = batch.rows() <= FEW_ROWS ? 1 : 2;
    long writers = Math.min(cores, Math.max(least, 1 + (batch.rows() - 1) / ROWS_OF_A_WRITER));
    boolean pays = batch.tasks() >= Math.max(MANY_TASKS, LEAST_SAVING * writers) && !isLarge(batch);
    return pays ? (int) writers : 0;
  }

  private static boolean isLarge(TaskShape batch) {
    return batch.rows() > FEW_ROWS * Math.max(MANY_TASKS, batch.tasks());
  }

  /** A batch without rows says nothing: an aggregation has many between the ends of its windows. */
  synchronized void add(TaskShape batch, int cores) {
    if (isLarge(batch)) {
      wanted.clear();
    } else if (batch.tasks() > 0) {
      wanted.add(suiting(batch, cores));
      if (wanted.size() > REMEMBERED) {
        wanted.remove();
      }
    }
  }

  /**
   * The writers of the next batch. Several run at once, so an old row could replace its correction.
   * If the order of tasks matters, there is one writer or no shuffle.
   *
   * @param orderMatters is asked only if several writers would suit
   */
  int next(BooleanSupplier orderMatters) {
    int writers = maxWanted();
    if (writers <= 1 || !orderMatters.getAsBoolean()) {
      return writers;
    }
    return writers <= MAX_MERGED_WRITERS ? 1 : 0;
  }

  private synchronized int maxWanted() {
    return wanted.stream().max(Integer::compare).orElse(0);
  }
}
