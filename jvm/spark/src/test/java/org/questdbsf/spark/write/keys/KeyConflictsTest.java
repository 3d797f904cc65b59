package org.questdbsf.spark.write.keys;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.Errors;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;

/** The hashes find exactly the keys whose stored row depends on the order of arrival. */
class KeyConflictsTest {
  private static final List<String> KEYS = List.of("ts", "id");

  private record Row(long id, long value, long version) {}

  private final SymbolDictionary symbols = new SymbolDictionary(1 << 20);

  /** Takes the runs of one task. */
  private KeyHashes task(
      KeyPlan plan, LaneSettings settings, List<String> keys, List<List<Row>> runs)
      throws Exception {
    TaskKeys task = new TaskKeys(plan, settings);
    TableBlock block = new TableBlock("t", symbols, 127);
    for (List<Row> run : runs) {
      int from = block.rows();
      for (Row row : run) {
        block.column("id", QwpType.LONG).putLong(row.id);
        block.column("v", QwpType.VARCHAR).putText("value " + row.value);
        block.column("sym", QwpType.LONG).putLong(row.version);
        block.designated(QwpType.TIMESTAMP).putLong(1_000_000 * (row.id % 3));
        block.endRow();
      }
      task.beginRun(/* isOfFile= */ true);
      task.add(block, from, keys);
    }
    return task.finish();
  }

  private static KeyPlan plan(KeyPlan.Order order, Set<String> ignored, long shareBytes) {
    return new KeyPlan(order, /* hasManyTables= */ false, ignored, shareBytes, /* driver= */ null);
  }

  private Optional<String> check(KeyPlan plan, List<String> keys, List<List<List<Row>>> tasks)
      throws Exception {
    LaneSettings settings =
        plan.order() == KeyPlan.Order.VERSION
            ? Planned.batch("q", "version_column", "sym")
            : Planned.batch("q");
    List<KeyHashes> hashes = new ArrayList<>();
    for (List<List<Row>> runs : tasks) {
      hashes.add(task(plan, settings, keys, runs));
    }
    try (ChunkStore store = new ChunkStore(null)) {
      return new KeyConflicts(plan, hashes, store).rejection(settings).map(SfException::detail);
    }
  }

  @ParameterizedTest
  @EnumSource(KeyPlan.Order.class)
  void countsTheKeysThatAModelFinds(KeyPlan.Order order) throws Exception {
    Random random = new Random(order.ordinal());
    Set<Boolean> outcomes = new HashSet<>();
    for (int trial = 0; trial < 300; trial++) {
      List<List<List<Row>>> tasks = randomTasks(random, order == KeyPlan.Order.VERSION);
      long expected =
          candidates(tasks, order).values().stream().filter(values -> values.size() > 1).count();
      Optional<String> found = check(plan(order, Set.of(), Long.MAX_VALUE), KEYS, tasks);
      outcomes.add(found.isPresent());
      assertEquals(expected > 0, found.isPresent(), tasks::toString);
      found.ifPresent(
          text -> Errors.says(text, expected == 1 ? "for one key" : "for " + expected + " keys"));
    }
    assertEquals(Set.of(false, true), outcomes);
  }

  /** With versions, one task has all rows, in their order. */
  private static List<List<List<Row>>> randomTasks(Random random, boolean hasVersions) {
    int ids = 1 + random.nextInt(40);
    Supplier<List<Row>> run =
        () ->
            Stream.generate(() ->
                    new Row(
                        random.nextInt(ids),
                        random.nextInt(2),
                        hasVersions ? random.nextInt(3) : 0))
                .limit(random.nextInt(hasVersions ? 16 : 6))
                .sorted(Comparator.comparingLong(Row::version))
                .toList();
    return hasVersions
        ? List.of(List.of(run.get()))
        : Stream.generate(() -> Stream.generate(run).limit(1 + random.nextInt(2)).toList())
            .limit(1 + random.nextInt(3))
            .toList();
  }

  /** For each key, the values that the table may end with. */
  private static Map<Long, Set<Long>> candidates(List<List<List<Row>>> tasks, KeyPlan.Order order) {
    Map<Long, Set<Long>> all = new HashMap<>();
    for (List<Row> run : tasks.stream().flatMap(List::stream).toList()) {
      Map<Long, Row> last = new HashMap<>();
      run.forEach(row -> last.put(row.id, row));
      for (Row row : run) {
        Row winner = last.get(row.id);
        if (row.version == winner.version) {
          all.computeIfAbsent(row.id, id -> new HashSet<>())
              .add(order == KeyPlan.Order.INPUT ? winner.value : row.value);
        }
      }
    }
    return all;
  }

  @Test
  void aColumnOfTheDeliveryIsNoDifference() throws Exception {
    var resent = List.of(List.of(List.of(new Row(1, 7, 10))), List.of(List.of(new Row(1, 7, 11))));
    assertTrue(check(plan(KeyPlan.Order.NONE, Set.of(), 1024), KEYS, resent).isPresent());
    assertEquals(
        Optional.empty(), check(plan(KeyPlan.Order.NONE, Set.of("sym"), 1024), KEYS, resent));
  }

  @Test
  void rowsWithOneRowIdAreNeverVersions() throws Exception {
    var derived = List.of(List.of(List.of(new Row(1, 7, 0), new Row(1, 8, 0))));
    KeyPlan plan = plan(KeyPlan.Order.INPUT, Set.of(), 1024);
    assertEquals(Optional.empty(), check(plan, KEYS, derived));
    Errors.says(
        check(plan, List.of("ts", "id", "sf_row_id"), derived).orElseThrow(), "derived from one");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void tasksThatCannotReachTheDriverCompareTheSameSample(int difference) throws Exception {
    List<Row> many = LongStream.range(0, 20_000).mapToObj(id -> new Row(id, 0, 0)).toList();
    List<Row> few = LongStream.range(0, 2_000).mapToObj(id -> new Row(id, difference, 0)).toList();
    Optional<String> found =
        check(
            plan(KeyPlan.Order.NONE, Set.of(), 32_000), KEYS, List.of(List.of(many), List.of(few)));
    assertEquals(
        difference == 1,
        found.filter(text -> text.contains("at least")).isPresent(),
        found::toString);
    assertEquals(difference == 1, found.isPresent());
  }

  @ParameterizedTest
  @ValueSource(strings = {".", "missing"})
  void theStoreReturnsItsChunksAlsoWithoutADisk(String folder, @TempDir Path dir) {
    try (ChunkStore store = new ChunkStore(dir.resolve(folder))) {
      long first = store.put(new byte[] {1, 2, 3});
      long second = store.put(new byte[] {4, 5, 6});
      assertArrayEquals(new byte[] {5, 6}, store.read(second, 1, 3));
      assertArrayEquals(new byte[] {1}, store.read(first, 0, 1));
    }
  }
}
