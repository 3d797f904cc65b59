package org.questdbsf.spark.write.keys;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.annotation.Nullable;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * Compares the hashes of a batch's tasks, one bucket at a time, so that it needs little memory.
 *
 * <p>It reads each task's rows backwards, and so meets the row that wins in a run first. With
 * {@link KeyPlan.Order#INPUT}, the winners of all runs must be identical, because any run may
 * arrive last. With {@link KeyPlan.Order#VERSION}, the rows of the highest version must be.
 */
final class KeyConflicts {
  private static final int EMPTY = -1;
  private static final int COUNTED = -2;

  /** Bounds the memory for a write of billions of rows. */
  private static final int MAX_KEYS_PER_BUCKET = 1 << 19;

  private final KeyPlan plan;
  private final List<KeyHashes> tasks;
  private final int buckets;

  // A hash table of one bucket's keys, with the second word and the task of an entry of each.
  private final long[] keys;
  private final long[] seconds;
  private final int[] owners;
  private int size;

  private long found;
  @Nullable private KeyHashes.Table example;

  KeyConflicts(KeyPlan plan, List<KeyHashes> tasks, ChunkStore store) {
    this.plan = plan;
    this.tasks = tasks;
    this.buckets = tasks.stream().mapToInt(task -> task.buckets).min().orElse(0);
    long entries =
        tasks.stream()
            .flatMap(task -> task.chunks.stream())
            .mapToLong(chunk -> chunk.count(buckets))
            .sum();
    // Different keys spread evenly over the buckets, so the table is about half full at most.
    int capacity =
        Integer.highestOneBit(
                (int) Math.min(MAX_KEYS_PER_BUCKET, entries / Math.max(1, buckets) + 16))
            * 4;
    this.keys = new long[capacity];
    this.seconds = new long[capacity];
    this.owners = new int[capacity];
    for (int bucket = 0; bucket < buckets && entries > 1; bucket++) {
      compare(bucket, store);
    }
  }

  private void compare(int bucket, ChunkStore store) {
    Arrays.fill(owners, EMPTY);
    size = 0;
    for (int task = 0; task < tasks.size(); task++) {
      List<KeyChunk> chunks = tasks.get(task).chunks;
      for (int chunk = chunks.size() - 1; chunk >= 0; chunk--) {
        byte[] entries = chunks.get(chunk).read(bucket, store);
        for (int at = entries.length - KeyChunk.ENTRY_BYTES; at >= 0; at -= KeyChunk.ENTRY_BYTES) {
          add(
              LittleEndian.getLong(entries, at),
              LittleEndian.getLong(entries, at + Long.BYTES),
              task);
        }
      }
    }
  }

  private void add(long key, long second, int task) {
    int slot = (int) key & (keys.length - 1);
    while (owners[slot] != EMPTY && keys[slot] != key) {
      slot = (slot + 1) & (keys.length - 1);
    }
    if (owners[slot] == EMPTY) {
      if (size < keys.length / 4 * 3) { // the search above needs empty slots
        size++;
        keep(slot, key, second, task);
      }
    } else if (owners[slot] != COUNTED && !losesTo(slot, (int) second, task)) {
      if ((second ^ seconds[slot]) >>> Integer.SIZE == 0) {
        keep(slot, key, second, task);
      } else {
        owners[slot] = COUNTED;
        found++;
        example = tasks.get(task).tables.get((int) second >>> plan.runBits());
      }
    }
  }

  private boolean losesTo(int slot, int tag, int task) {
    boolean hasOrder = (tag & ((1L << plan.runBits()) - 1)) != 0;
    boolean isSameRun = tag == (int) seconds[slot] && task == owners[slot];
    return hasOrder && isSameRun == (plan.order() == KeyPlan.Order.INPUT);
  }

  private void keep(int slot, long key, long second, int task) {
    keys[slot] = key;
    seconds[slot] = second;
    owners[slot] = task;
  }

  /** The error, if a key has different rows without an order. */
  Optional<SfException> rejection(LaneSettings settings) {
    boolean readsFiles = tasks.stream().anyMatch(task -> task.readsFiles);
    return Optional.ofNullable(example)
        .map(table ->
            new MergedRows(settings, table, readsFiles)
                .rejection(found, buckets < KeyChunk.BUCKETS));
  }
}
