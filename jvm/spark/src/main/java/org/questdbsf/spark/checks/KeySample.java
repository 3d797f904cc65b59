package org.questdbsf.spark.checks;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import org.apache.spark.sql.catalyst.InternalRow;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.write.encode.RowRun;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * Estimates the share of a task's rows that a later row with equal keys and other values replaces.
 * Not thread-safe.
 *
 * <p>Some rows are picked at random as probes. A probe waits for the next row with its time and
 * keys, however late in the task that row comes, and then the values are compared. The sample picks
 * rows and not keys, so a single key that swallows half of the rows is found too. The gaps between
 * probes grow with the task, and each probe counts for the rows of its gap. A million rows have
 * about 2,300 probes, and no task has more than 10,000.
 *
 * <p>Most rows cost one look at a Bloom filter, because no probe has their time. The others cost a
 * hash of their keys. Values are read only of probes and of the rows that replace them.
 */
final class KeySample {
  /** The longest gap between two probes grows by one after so many rows. */
  private static final int ROWS_PER_STEP = 128;

  private static final int FILTER_INDEX_BITS = 11;

  /** A difference deep within a long value may be missed, which never gives a false alarm. */
  private static final int MAX_VALUE_PARTS = 32;

  /**
   * A table with the hash of its keys, which is null if its rows are not compared.
   *
   * @param id the position of {@code sf_row_id} in a row if that is a key, or -1
   */
  record Target(Collisions.Table table, ValueHash keys, long seed, int id) {}

  private record Probe(long values, double weight) {}

  private final RowPlan plan;
  private final SplittableRandom random;
  private final ValueHash values;
  private final Map<Long, Probe> probes = new HashMap<>();
  private final long[] timeFilter = new long[1 << FILTER_INDEX_BITS];
  private final long[] keyFilter = new long[timeFilter.length];
  private long[] hashes = {};
  private long rows;
  private long nextProbe = 1;
  private double weighed;
  private double replaced;
  private long found;
  private Collisions.Table example;

  KeySample(RowPlan plan, int partition) {
    this.plan = plan;
    this.random = new SplittableRandom(partition);
    this.values =
        new ValueHash(
            plan.columns().stream().filter(one -> one.ordinal() != RowPlan.ROW_NUMBER).toList(),
            MAX_VALUE_PARTS);
  }

  /** Counts a row with this stored time, and says whether {@link #add} must see the row. */
  boolean wants(long time) {
    return ++rows == nextProbe || has(timeFilter, ValueHash.mix(0, time));
  }

  void add(Target target, InternalRow row, long time) {
    double weight = rows == nextProbe ? planNextProbe() : 0;
    boolean lacksId = target.id >= 0 && row.isNullAt(target.id); // which has its own warning
    if (target.keys != null && !lacksId) {
      long key = target.keys.of(row, ValueHash.mix(target.seed, time));
      if (has(keyFilter, key)) {
        compare(target.table, row, key);
      }
      if (weight > 0) {
        addProbe(row, time, key, weight);
      }
    }
  }

  /** Does for the leading rows of a run what {@link #wants} and {@link #add} do for one row. */
  void addRun(Target target, RowRun run, int count, IntToLongFunction times) {
    // If probes have the times of most rows, only their keys can tell the rows apart.
    boolean byKeys = has(timeFilter, ValueHash.mix(0, times.applyAsLong(count / 2)));
    hashes = hashes.length < count ? new long[count] : hashes;
    long seed = byKeys ? target.seed : 0;
    for (int i = 0; i < count; i++) {
      hashes[i] = ValueHash.mix(seed, times.applyAsLong(i));
    }
    if (byKeys) {
      target.keys.ofRun(run, count, hashes);
    }
    long[] filter = byKeys ? keyFilter : timeFilter;
    for (int i = skip(filter, 0, count); i < count; i = skip(filter, i + 1, count)) {
      rows++;
      add(target, run.get(i), times.applyAsLong(i));
    }
  }

  /** Counts the rows before the next that is a probe or is in the filter, and returns its index. */
  private int skip(long[] filter, int from, int count) {
    int end = (int) Math.min(count, from + nextProbe - rows - 1);
    int at = from;
    while (at < end && !has(filter, hashes[at])) {
      at++;
    }
    rows += at - from;
    return at;
  }

  private void addProbe(InternalRow row, long time, long key, double weight) {
    weighed += weight;
    probes.put(key, new Probe(values.of(row, 0), weight));
    set(timeFilter, ValueHash.mix(0, time));
    set(keyFilter, key);
  }

  /** Returns the mean length of the gap. Fixed gaps could keep step with a pattern of the rows. */
  private double planNextProbe() {
    long longest = 1 + rows / ROWS_PER_STEP;
    nextProbe += 1 + random.nextLong(longest);
    return (longest + 1) / 2.0;
  }

  private void compare(Collisions.Table table, InternalRow row, long key) {
    Probe earlier = probes.remove(key);
    if (earlier != null && earlier.values != values.of(row, 0)) {
      replaced += earlier.weight;
      found++;
      example = table;
    }
  }

  /** Prepares for the rows of a table. */
  Target target(Collisions.Table table) {
    long seed = Names.fold(table.name()).chars().asLongStream().reduce(0, ValueHash::mix);
    int id =
        plan.columns().stream()
            .filter(one -> table.hasRowIds() && Names.fold(one.name()).equals(TableSpec.ROW_ID))
            .mapToInt(ColumnPlan::ordinal)
            .findFirst()
            .orElse(-1);
    return new Target(table, hash(table.foldedKeys()), seed, id);
  }

  /** Null without keys, or if the rows lack one and so are refused. */
  private ValueHash hash(Set<String> folded) {
    List<ColumnPlan> columns =
        plan.columns().stream()
            .filter(one -> one.ordinal() != RowPlan.ROW_NUMBER)
            .filter(one -> folded.contains(Names.fold(one.name())))
            .toList();
    return columns.size() + 1 != folded.size() ? null : new ValueHash(columns, Integer.MAX_VALUE);
  }

  private static boolean has(long[] filter, long hash) {
    return (~filter[index(hash)] & bits(hash)) == 0;
  }

  private static void set(long[] filter, long hash) {
    filter[index(hash)] |= bits(hash);
  }

  private static int index(long hash) {
    return (int) (hash >>> (Long.SIZE - FILTER_INDEX_BITS));
  }

  /** Two bits of one word. A shift uses only the low six bits of its distance. */
  private static long bits(long hash) {
    return (1L << (hash >>> 47)) | (1L << (hash >>> 41));
  }

  Collisions result() {
    return new Collisions(weighed, replaced, found, example);
  }
}
