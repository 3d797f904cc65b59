package org.questdbsf.spark.write.keys;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import javax.annotation.Nullable;
import org.questdbsf.admission.ValueRules;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.encode.CellHash;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.staged.rows.Numbering;

/**
 * Hashes the rows that one task writes to tables with deduplication keys. It reads the encoded
 * rows, because values that differ in Spark may be equal once they are stored. Not thread-safe.
 */
public final class TaskKeys {
  private static final int CHUNK_ROWS = 1 << 16;

  /**
   * After each so many hashes on the driver, tasks keep a sixteenth of their buckets. It leaves
   * room for a write of ten million rows whose tasks are all retried.
   */
  private static final long STEP_BYTES = 20_000_000L * KeyChunk.ENTRY_BYTES;

  private static final int SLICE_ROWS = 1024;

  /** A table of the task, with its folded keys. */
  private record Target(int number, long seed, Set<String> keys, boolean hasOrder) {}

  private final KeyPlan plan;
  private final LaneSettings settings;
  @Nullable private final String version;
  private final Map<KeyHashes.Table, Target> targets = new LinkedHashMap<>();
  private final List<KeyChunk> chunks = new ArrayList<>();
  private final long[] keys = new long[SLICE_ROWS];
  private final long[] values = new long[SLICE_ROWS];
  private final long[] versions = new long[SLICE_ROWS];
  private long[] words = {};
  private int count;
  private int buckets = KeyChunk.BUCKETS;
  private long runs;
  private long lastVersion;
  private boolean readsFiles;

  public TaskKeys(KeyPlan plan, LaneSettings settings) {
    this.plan = plan;
    this.settings = settings;
    this.version = settings.options().text(SfOption.VERSION_COLUMN).map(Names::fold).orElse(null);
  }

  /** Says that the next rows have no order with the earlier ones. */
  public void beginRun(boolean isOfFile) {
    runs++;
    readsFiles |= isOfFile;
  }

  /**
   * Takes a block's rows from one of them on.
   *
   * @param tableKeys the deduplication keys of the block's table
   */
  public void add(TableBlock block, int from, List<String> tableKeys) throws InterruptedException {
    if (tableKeys.isEmpty() || block.designatedType() == null) {
      return;
    }
    Target target =
        targets.computeIfAbsent(
            new KeyHashes.Table(settings.userTable(block.table()), tableKeys), this::target);
    for (int first = from; first < block.rows() && buckets > 0; first += SLICE_ROWS) {
      int end = Math.min(block.rows(), first + SLICE_ROWS);
      hash(block, first, end, target);
      append(end - first, target);
      if (count >= CHUNK_ROWS && exceedsShare()) {
        makeRoom();
      }
    }
  }

  private Target target(KeyHashes.Table table) {
    return new Target(
        Math.min(targets.size(), (1 << (Integer.SIZE - 1 - plan.runBits())) - 1),
        CellHash.of(Names.fold(table.name())),
        table.keys().stream()
            .map(Names::fold)
            .filter(key -> !key.equals(Numbering.COLUMN))
            .collect(Collectors.toSet()),
        plan.order() == KeyPlan.Order.VERSION
            || (plan.order() == KeyPlan.Order.INPUT && ValueRules.areOfUser(table.keys())));
  }

  private void hash(TableBlock block, int from, int to, Target target) {
    Arrays.fill(keys, 0, to - from, target.seed);
    Arrays.fill(values, 0, to - from, 0);
    Arrays.fill(versions, 0, to - from, 0);
    CellHash.addAll(keys, block.designated(block.designatedType()), from, to);
    for (ColumnBuffer column : block.columns()) {
      String name = Names.fold(column.name());
      if (target.keys.contains(name)) {
        CellHash.addAll(keys, column, from, to);
      } else if (name.equals(version)) {
        CellHash.addAll(versions, column, from, to);
      } else if (!plan.ignored().contains(name) && !name.equals(Numbering.COLUMN)) {
        CellHash.addAll(values, column, from, to);
      }
    }
  }

  private void append(int rows, Target target) {
    if (2 * (count + rows) > words.length) {
      words = Arrays.copyOf(words, Math.max(2 * (count + rows), 2 * words.length));
    }
    long table = (long) target.number << plan.runBits();
    long tag = table | (target.hasOrder ? run() : 0);
    for (int i = 0; i < rows; i++) {
      if (versions[i] != lastVersion) {
        lastVersion = versions[i];
        runs++;
        tag = table | run();
      }
      if (KeyChunk.bucketOf(keys[i]) < buckets) {
        words[2 * count] = keys[i];
        words[2 * count++ + 1] = (values[i] << Integer.SIZE) | tag;
      }
    }
  }

  private long run() {
    return 1 + runs % ((1L << plan.runBits()) - 1);
  }

  private boolean exceedsShare() {
    return (long) count * KeyChunk.ENTRY_BYTES > plan.shareBytes();
  }

  private void makeRoom() throws InterruptedException {
    if (plan.driver() == null) {
      while (exceedsShare()) {
        keepBuckets(buckets / 2);
      }
      return;
    }
    if (chunks.isEmpty()) { // or each late task of a large write would send a whole chunk
      keepBuckets(bucketsAfter(plan.driver().ask(new byte[0])));
    }
    KeyChunk chunk = new KeyChunk(words, count);
    chunks.add(chunk);
    count = 0;
    keepBuckets(bucketsAfter(chunk.sendTo(plan.driver())));
  }

  private static int bucketsAfter(long bytesOnDriver) {
    return KeyChunk.BUCKETS >> Math.min(4 * (bytesOnDriver / STEP_BYTES), Byte.SIZE);
  }

  private void keepBuckets(int most) {
    if (most >= buckets) {
      return;
    }
    buckets = most;
    int all = count;
    count = 0;
    for (int i = 0; i < all; i++) {
      if (KeyChunk.bucketOf(words[2 * i]) < buckets) {
        System.arraycopy(words, 2 * i, words, 2 * count++, 2);
      }
    }
  }

  /** Call it once, after the task's last row. */
  public KeyHashes finish() throws InterruptedException {
    if (exceedsShare()) {
      makeRoom();
    }
    if (count > 0) {
      chunks.add(new KeyChunk(words, count));
    }
    return new KeyHashes(chunks, List.copyOf(targets.keySet()), buckets, readsFiles);
  }
}
