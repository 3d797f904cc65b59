package org.questdbsf.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.qwp.result.ResultColumn;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.swap.SwapNames;

/**
 * Swaps a table at each step of a read in turn. A read checks for cancellation before each
 * statement and each message, so the tests run the renames from that check.
 */
class SwappedReadTest extends WithTestServer {
  private static final List<Long> OLD = LongStream.rangeClosed(1, 6).boxed().toList();
  private static final List<Long> NEW = LongStream.rangeClosed(11, 18).boxed().toList();

  /** More steps than a read needs to notice that the name is free. */
  private static final int STEPS_BETWEEN_RENAMES = 12;

  private enum Swap {
    AT_ONCE,
    SLOW,
    WITH_LATE_TABLE
  }

  /** Skips the pauses of the test's thread. */
  private static final class NoPauses implements Clock {
    private final Thread owner = Thread.currentThread();
    private long skippedMillis;

    /** Only for a wait that must expire. A wait for the server would use up its limit too soon. */
    private volatile boolean countsPauses;

    @Override
    public synchronized long nanoTime() {
      return SYSTEM.nanoTime() + (countsPauses ? skippedMillis * 1_000_000 : 0);
    }

    @Override
    public long epochMillis() {
      return SYSTEM.epochMillis();
    }

    @Override
    public Instant now() {
      return SYSTEM.now();
    }

    @Override
    public void sleep(long millis) throws InterruptedException {
      if (Thread.currentThread() == owner) {
        synchronized (this) {
          skippedMillis += millis;
        }
      } else {
        SYSTEM.sleep(millis);
      }
    }
  }

  private final String staging = SwapNames.withChecksum(SwapNames.prefix(table) + "0123ab");
  private final String old = staging + SwapNames.OLD;
  private final String gone = table + "_gone"; // stands for the drop, so that a swap can be undone
  private final String late = table + "_late";
  private final NoPauses clock = new NoPauses();
  private final EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION);
  private Runnable atStep = () -> {};
  private int steps;
  private final ReadServers servers =
      ReadServers.of(
          SenderConfig.parse("ws::addr=127.0.0.1:" + server.port() + ";"),
          null,
          () -> atStep.run(),
          context);
  private final ServerTables tables = servers.tables();

  @AfterEach
  void dropTables() throws Exception {
    context.close();
    server.sql("DROP VIEW IF EXISTS " + table + "_view");
    List.of(table, staging, old, gone, late).forEach(t -> server.sql("DROP TABLE IF EXISTS " + t));
  }

  private static void create(String name, List<Long> rows, String time) {
    server.sql(
        ("CREATE TABLE %s AS (SELECT x + %s x, x::timestamp %3$s FROM long_sequence(%4$s))"
                + " TIMESTAMP(%3$s) PARTITION BY DAY WAL")
            .formatted(name, rows.get(0) - 1, time, rows.size()));
    server.awaitApplied(name);
  }

  private void createTables() {
    create(table, OLD, "ts");
    create(staging, NEW, "ts");
    create(late, List.of(99L), "timestamp");
    server.script().readBatchRows(2);
  }

  private static void rename(String from, String to) {
    server.sql("RENAME TABLE %s TO %s".formatted(from, to));
  }

  private void overwrite() {
    rename(table, old);
    rename(staging, table);
    server.sql("DROP TABLE " + old);
  }

  /** Runs a read again and again, until it ends before its swap begins. Returns the results. */
  private <T> List<T> atEachStep(Swap swap, Callable<T> read) throws Exception {
    List<T> results = new ArrayList<>();
    for (int at = 0; ; at++) {
      int first = at;
      int second = swap == Swap.AT_ONCE ? first : first + STEPS_BETWEEN_RENAMES;
      steps = 0;
      atStep =
          () -> {
            if (steps == first) {
              rename(table, old);
              if (swap == Swap.WITH_LATE_TABLE) {
                rename(late, table);
              }
            }
            if (steps++ == second) {
              if (swap == Swap.WITH_LATE_TABLE) {
                rename(table, late);
              }
              rename(staging, table);
              rename(old, gone);
            }
          };
      results.add(read.call());
      if (steps <= first) {
        return results;
      }
      while (steps <= second) {
        atStep.run();
      }
      rename(table, staging);
      rename(gone, table);
    }
  }

  private Select rows(ReadSource source, boolean ordered) {
    return new Select(
        ordered ? table : null,
        List.of("x"),
        source.from(),
        null,
        ordered ? "ts" : null,
        null,
        null,
        false,
        -1);
  }

  private SelectCursor open(
      Select select, Map<String, Long> floors, String id, TableChoice choice) {
    var settings = new CursorSettings(id, null, floors, false, 1, 16_384, 0);
    return new SelectCursor(
        settings, select, List.of(ColumnType.of(QwpType.LONG)), null, servers, choice);
  }

  private static List<Long> numbers(ResultBatch batch) {
    ResultColumn x = batch.columns().get(0);
    return LongStream.range(0, batch.rows())
        .mapToObj(row -> LittleEndian.getLong(x.bytes(), x.at((int) row)))
        .toList();
  }

  private static List<Long> drain(SelectCursor cursor, List<Long> into) throws Exception {
    for (ResultBatch batch = cursor.next(); batch != null; batch = cursor.next()) {
      into.addAll(numbers(batch));
    }
    return into;
  }

  /** Loads, plans and reads with one cursor. */
  private List<Long> read(ReadSource source) throws Exception {
    TableDescription loaded = SourceLookup.load(source, tables, true, true).table();
    boolean isTable = loaded.isOnDisk();
    if (isTable) {
      assertEquals(Set.of("x", "ts"), loaded.columns().keySet());
      SwapRetry.run(
          source, tables, () -> tables.run((sql, host) -> TableLayout.of(sql, host, table, true)));
    }
    return drain(open(rows(source, isTable), Map.of(table, 1L), null, null), new ArrayList<>());
  }

  @ParameterizedTest
  @CsvSource({
    "table, AT_ONCE",
    "table, SLOW",
    "table, WITH_LATE_TABLE",
    "query, SLOW",
    "query, WITH_LATE_TABLE",
    "view, SLOW"
  })
  void oneTaskGetsAllOldRowsOrAllNewOnes(String kind, Swap swap) throws Exception {
    createTables();
    if (kind.equals("view")) {
      server.sql("CREATE VIEW %1$s_view AS (SELECT x FROM %1$s)".formatted(table));
    }
    ReadSource source =
        kind.equals("query")
            ? ReadSource.query("SELECT x FROM " + table)
            : ReadSource.named(kind.equals("view") ? table + "_view" : table);
    assertEquals(Set.of(OLD, NEW), Set.copyOf(atEachStep(swap, () -> read(source))));
  }

  @ParameterizedTest
  @EnumSource(names = {"AT_ONCE", "WITH_LATE_TABLE"})
  void tasksFollowTheNameUntilOneHasReturnedRows(Swap swap) throws Exception {
    createTables();
    String planned = tables.describe(table).orElseThrow().identity();
    List<Select> ranges = new ReadPlan(List.of(4L)).selects(rows(ReadSource.named(table), true));
    Callable<List<Long>> read =
        () -> {
          TableChoice choice = new ScanRuns(() -> true, () -> "").join("1", true, planned).table();
          List<Long> all = new ArrayList<>();
          try {
            for (Select range : ranges) {
              drain(open(range, Map.of(), planned, choice), all);
            }
          } catch (SfException e) {
            assertEquals(ErrorCode.READ_INTERRUPTED, e.code(), e.getMessage());
          }
          return all;
        };
    assertEquals(Set.of(OLD, NEW, OLD.subList(0, 3)), Set.copyOf(atEachStep(swap, read)));
  }

  @Test
  void aRunningQueryKeepsItsDroppedTable() throws Exception {
    createTables();
    String planned = tables.describe(table).orElseThrow().identity();
    SelectCursor cursor = open(rows(ReadSource.named(table), true), Map.of(), planned, null);
    List<Long> first = new ArrayList<>(numbers(cursor.next()));
    overwrite();
    assertEquals(OLD, drain(cursor, first));
  }

  @Test
  void aDroppedPartitionFailsNoStep() throws Exception {
    create(table, OLD, "ts");
    server.script().readBatchRows(2);
    for (int at = 0; steps >= at; at++) {
      int step = at;
      steps = 0;
      atStep =
          () -> {
            if (steps++ == step) {
              server.sql("ALTER TABLE " + table + " DROP PARTITION LIST '1970-01-01'");
              server.awaitApplied(table);
            }
          };
      List<Long> found = read(ReadSource.named(table));
      assertTrue(found.isEmpty() || found.equals(OLD), found::toString);
      server.sql("INSERT INTO " + table + " SELECT x, x::timestamp FROM long_sequence(6)");
      server.awaitApplied(table);
    }
  }

  @Test
  void theRecordedTypesOutlastTheDropOfTheOldTable() {
    Map<String, RecordedType> days = Map.of("ts", new RecordedType("DATE", "UTC"));
    var writer = new ServerTables(servers.config().connectSettings());
    create(table, OLD, "ts");
    RecordedTypes.record(writer, table, days);
    for (int at = 0; steps >= at; at++) {
      create(staging, NEW, "ts");
      RecordedTypes.record(writer, staging, days);
      TableDescription replaced = writer.describe(table).orElseThrow();
      int step = at;
      steps = 0;
      atStep =
          () -> {
            if (steps++ == step) {
              overwrite();
              RecordedTypes.forget(writer, replaced);
              server.awaitApplied(RecordedTypes.TABLE);
            }
          };
      assertEquals(days, SourceLookup.load(ReadSource.named(table), tables, true, true).recorded());
    }
  }

  @Test
  void onlyASwapIsWaitedForAndAStalledOneOnlyOnce() {
    clock.countsPauses = true;
    ReadSource source = ReadSource.named(table);
    Runnable isMissing =
        () -> {
          for (ReadSource one : List.of(source, ReadSource.query(table))) {
            var failure =
                assertThrows(SfException.class, () -> SourceLookup.load(one, tables, true, true));
            assertEquals(ErrorCode.TABLE_MISSING, failure.code());
          }
        };
    isMissing.run();
    create(staging, NEW, "ts"); // as while a job creates the table
    isMissing.run();
    assertEquals(0, clock.skippedMillis);
    create(old, OLD, "ts");
    isMissing.run();
    long waited = clock.skippedMillis;
    assertTrue(waited > 0 && waited < SwapRetry.WAIT_MILLIS + 1000, waited + " ms");
    isMissing.run();
    assertEquals(waited, clock.skippedMillis);
  }
}
