package org.questdbsf.spark.write.task;

import java.io.Serializable;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.annotation.Nullable;

/**
 * A task's evidence that no other task has had its keys.
 *
 * <p>If every row is in the partition that Spark's hash gives it, no key is in two tasks. A plugin
 * may rightly use another hash, which shows within a task's first keys. So a task lists its keys
 * until {@link #FIRST_KEYS} were in place, and otherwise to its end.
 *
 * @param keys a hash of each distinct key; null if the task has stopped listing them
 */
public record Placement(boolean followsSparksHash, @Nullable long[] keys) implements Serializable {
  static final int FIRST_KEYS = 64;

  /** Whether the evidence of a batch's tasks shows that each key was in one task. */
  public static boolean areDisjoint(List<Placement> tasks) {
    if (tasks.stream().allMatch(Placement::followsSparksHash)) {
      return true;
    }
    if (tasks.stream().anyMatch(task -> task.keys == null)) {
      return false; // Spark's hash is in use, and some rows have strayed from it
    }
    long[] all = tasks.stream().flatMapToLong(task -> LongStream.of(task.keys)).sorted().toArray();
    return IntStream.range(1, all.length).noneMatch(i -> all[i] == all[i - 1]);
  }
}
