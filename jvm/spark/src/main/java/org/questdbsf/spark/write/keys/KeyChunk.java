package org.questdbsf.spark.write.keys;

import java.io.Serializable;
import java.util.Arrays;
import javax.annotation.Nullable;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.spark.internals.DriverInbox;

/**
 * The hashes of some rows of one task, sorted by bucket and otherwise in the order of the rows.
 *
 * <p>An entry has two words. The first is the hash of the row's table and keys, and its highest
 * byte is the bucket. The second has the hash of the row's values, and below it a tag with the
 * row's table and run. A <em>run</em> is a series of rows from one input file, or with one version.
 * Run 0 says that the rows have no order.
 */
final class KeyChunk implements Serializable {
  static final int BUCKETS = 256;
  static final int ENTRY_BYTES = 2 * Long.BYTES;

  private static final long serialVersionUID = 1L;

  private final int[] starts = new int[BUCKETS + 1];
  @Nullable private byte[] entries; // null if the driver already has them
  private long position;

  /** Takes so many pairs of words. */
  KeyChunk(long[] words, int count) {
    for (int i = 0; i < count; i++) {
      starts[bucketOf(words[2 * i]) + 1] += ENTRY_BYTES;
    }
    for (int bucket = 0; bucket < BUCKETS; bucket++) {
      starts[bucket + 1] += starts[bucket];
    }
    int[] next = starts.clone();
    entries = new byte[count * ENTRY_BYTES];
    for (int i = 0; i < count; i++) {
      int bucket = bucketOf(words[2 * i]);
      LittleEndian.putLong(entries, next[bucket], words[2 * i]);
      LittleEndian.putLong(entries, next[bucket] + Long.BYTES, words[2 * i + 1]);
      next[bucket] += ENTRY_BYTES;
    }
  }

  static int bucketOf(long key) {
    return (int) (key >>> (Long.SIZE - Byte.SIZE));
  }

  /** Moves the entries to the driver, and returns how many bytes that already had. */
  long sendTo(DriverInbox.Address driver) throws InterruptedException {
    position = driver.ask(entries);
    entries = null;
    return position;
  }

  /** How many entries the first buckets have. */
  int count(int buckets) {
    return starts[buckets] / ENTRY_BYTES;
  }

  byte[] read(int bucket, ChunkStore store) {
    return entries != null
        ? Arrays.copyOfRange(entries, starts[bucket], starts[bucket + 1])
        : store.read(position, starts[bucket], starts[bucket + 1]);
  }
}
