package org.questdbsf.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.result.ResultBatch;
import org.questdbsf.qwp.result.ResultColumn;
import org.questdbsf.runtime.EngineContext;

class SelectCursorTest extends WithTestServer {
  private static final String WIDE = "rpad(x::string, 200, '.')";

  private final List<SelectCursor> cursors = new ArrayList<>();
  private String options = "reconnect_initial_backoff_millis=1;";
  private String addresses = "127.0.0.1:" + server.port();
  private String identity;
  private Map<String, Long> floors = Map.of();
  private long rowBytes = 1;
  private Runnable cancellation = () -> {};

  @AfterEach
  void noConnectionIsLeft() throws InterruptedException {
    cursors.forEach(SelectCursor::close);
    assertTrueEventually(() -> server.readCounters().connections() == 0, "connections end");
  }

  /** Creates rows with x from 1, and a time that is computed from x. */
  private void create(int rows, String time) {
    server.sql(
        ("CREATE TABLE %s AS (SELECT x, (%s)::timestamp ts FROM long_sequence(%s))"
                + " TIMESTAMP(ts) PARTITION BY DAY WAL")
            .formatted(table, time, rows));
    server.awaitApplied(table);
  }

  private void insertOldRow() {
    server.sql("INSERT INTO " + table + " VALUES (-1, 0)");
    server.awaitApplied(table);
  }

  private Select select(String designated, boolean descending, long limit, String... columns) {
    return new Select(
        table, List.of(columns), table, null, designated, null, null, descending, limit);
  }

  private SelectCursor open(Select select, QwpType... types) {
    SenderConfig config = SenderConfig.parse("ws::addr=" + addresses + ";" + options);
    List<ColumnType> planned = List.of(types).stream().map(ColumnType::of).toList();
    var settings = new CursorSettings(identity, null, floors, false, rowBytes, 16_384, 0);
    var servers = ReadServers.of(config, null, cancellation, EngineContext.shared());
    cursors.add(new SelectCursor(settings, select, planned, null, servers));
    return cursors.get(cursors.size() - 1);
  }

  private SelectCursor open() {
    return open(select("ts", false, -1, "x"), QwpType.LONG);
  }

  private static List<Long> numbers(ResultBatch batch) {
    ResultColumn x = batch.columns().get(0);
    return LongStream.range(0, batch.rows())
        .mapToObj(row -> LittleEndian.getLong(x.bytes(), x.at((int) row)))
        .toList();
  }

  private static List<Long> rest(SelectCursor cursor, List<Long> first) throws Exception {
    List<Long> all = new ArrayList<>(first);
    for (ResultBatch batch = cursor.next(); batch != null; batch = cursor.next()) {
      all.addAll(numbers(batch));
    }
    return all;
  }

  private static List<Long> upTo(long last) {
    return LongStream.rangeClosed(1, last).boxed().toList();
  }

  private static ErrorCode failure(SelectCursor cursor) {
    return assertThrows(SfException.class, () -> rest(cursor, List.of())).code();
  }

  @Test
  void everyCutGivesEachRowOnceInBothDirections() throws Exception {
    create(100, "CASE WHEN x BETWEEN 30 AND 65 THEN 10 ELSE x / 3 END");
    List<Long> newest = LongStream.range(0, 77).mapToObj(i -> 100 - i).toList();
    for (int batches = 2; batches <= 4; batches++) {
      server.script().readBatchRows(10).readDrop(batches, null);
      SelectCursor cursor = open();
      assertEquals(upTo(100), rest(cursor, List.of()));
      assertTrue(cursor.resumes() > 1);
      assertEquals(100, cursor.rowsRead());
    }
    server.script().readDrop(5, null);
    assertEquals(newest, rest(open(select("ts", true, 77, "x"), QwpType.LONG), List.of()));
  }

  @Test
  void aBoundOfAnyLengthIsANumber() throws Exception {
    create(3, "125997 + x");
    for (long lower : new long[] {-123_456, -12_345, -5, 1259, 125_998}) {
      Select range = new Select(table, List.of("x"), table, null, "ts", lower, 126_000L, false, -1);
      assertEquals(upTo(2), rest(open(range, QwpType.LONG), List.of()), range.sql());
    }
  }

  @Test
  void aTableThatIsReplacedIsNotContinued() throws Exception {
    create(100, "x");
    server.script().readBatchRows(10).readDrop(3, 1);
    SelectCursor cursor = open();
    cursor.next();
    server.sql("DROP TABLE " + table);
    create(100, "x");
    assertEquals(ErrorCode.READ_INTERRUPTED, failure(cursor));
    identity = "that of another table";
    assertEquals(ErrorCode.READ_INTERRUPTED, assertThrows(SfException.class, open()::next).code());
  }

  /** A suspended table with a transaction in its log looks like one that a crash has put back. */
  @Test
  void noKindOfQueryRunsBelowItsFloorAndNoneWaitsForMore() throws Exception {
    create(3, "x");
    server.sql("ALTER TABLE " + table + " SUSPEND WAL");
    server.sql("INSERT INTO " + table + " VALUES (4, 4)");
    Select rows = select("ts", false, -1, "x");
    Select query = new Select(null, List.of("x"), table, null, null, null, null, false, -1);
    floors = Map.of(table, 2L);
    for (Select select : List.of(rows, query, rows.aggregated(List.of("sum(x)"), ""))) {
      assertEquals(ErrorCode.TABLE_SUSPENDED, failure(open(select, QwpType.LONG)));
    }
    floors = Map.of(table, 1L);
    assertEquals(upTo(3), rest(open(), List.of()));
    assertEquals(upTo(3), rest(open(query, QwpType.LONG), List.of()));
    server.sql("ALTER TABLE " + table + " RESUME WAL");
    floors = Map.of(table, 2L);
    assertEquals(upTo(4), rest(open(), List.of()));
  }

  @Test
  void planningFindsTheFloorsOfTablesViewsAndQueries() {
    create(3, "x");
    insertOldRow();
    String view = table + "_view";
    server.sql("CREATE VIEW %s AS (SELECT x FROM %s)".formatted(view, table));
    var tables =
        new ServerTables(SenderConfig.parse("ws::addr=" + addresses + ";").connectSettings());
    ReadSource plain = ReadSource.named(table);
    for (ReadSource source : List.of(plain, ReadSource.named(view), ReadSource.query(view))) {
      assertEquals(
          2L,
          tables
              .run((sql, host) -> SourceLookup.current(source, sql, host, true))
              .floors()
              .get(table));
      assertEquals(
          2L, tables.run((sql, host) -> SourceCheck.run(source, sql, host)).applied().get(table));
    }
    server.sql("ALTER TABLE " + table + " SUSPEND WAL");
    server.sql("INSERT INTO " + table + " VALUES (4, 4)");
    assertEquals(
        2L,
        tables
            .run((sql, host) -> SourceLookup.current(plain, sql, host, false))
            .floors()
            .get(table));
    server.sql("DROP VIEW " + view);
    server.sql("DROP TABLE " + table);
  }

  @Test
  void aNullDesignatedTimeIsRefused() {
    create(3, "x");
    String nulls = "(SELECT x, null::timestamp ts FROM " + table + ")";
    Select select = new Select(table, List.of("x"), nulls, null, "ts", null, null, false, -1);
    assertEquals(ErrorCode.PROTOCOL_VIOLATION, failure(open(select, QwpType.LONG)));
  }

  @Test
  void batchesGrowWhenRowsAreNarrowerThanExpected() throws Exception {
    create(20_000, "x");
    rowBytes = 1 << 20;
    SelectCursor cursor =
        open(select("ts", false, -1, "x", "x::varchar"), QwpType.LONG, QwpType.VARCHAR);
    int batches = 0;
    while (cursor.next() != null) {
      batches++;
    }
    assertEquals(20_000, cursor.rowsRead());
    assertTrue(batches > 1000 && batches < 1200, batches + " batches");
  }

  @Test
  void rowsAgainstTheOrderAreRefused() {
    create(3, "x");
    String disorder = table + " ORDER BY x DESC --"; // hides the cursor's own ORDER BY
    Select select = new Select(table, List.of("x"), disorder, null, "ts", null, null, false, -1);
    assertEquals(ErrorCode.PROTOCOL_VIOLATION, failure(open(select, QwpType.LONG)));
  }

  @Test
  void aTableThatIsWrittenMeanwhileIsContinued() throws Exception {
    create(100, "10 + x / 3");
    server.script().readBatchRows(10).readDrop(3, null);
    SelectCursor cursor = open();
    List<Long> first = numbers(cursor.next());
    insertOldRow();
    assertEquals(upTo(100), rest(cursor, first));
  }

  @Test
  void rowsOfOneTimeAreNotSkippedInATableThatHasChanged() throws Exception {
    create(100, "0");
    server.script().readBatchRows(10).readDrop(3, null);
    SelectCursor cursor = open();
    cursor.next();
    insertOldRow();
    assertEquals(ErrorCode.READ_INTERRUPTED, failure(cursor));
  }

  @Test
  void rowsWithoutOrderStartAgainOnlyBeforeTheFirst() throws Exception {
    create(100, "x");
    Select unordered = select(null, false, -1, "x");
    server.script().readBatchRows(10).readDrop(1, 2);
    assertEquals(upTo(100), rest(open(unordered, QwpType.LONG), List.of()));
    server.script().readDrop(2, 1);
    assertEquals(ErrorCode.READ_INTERRUPTED, failure(open(unordered, QwpType.LONG)));
    server.script().readDrop(0, null);
    assertEquals(ErrorCode.READ_INTERRUPTED, failure(open()));
  }

  @Test
  void aConsumerSlowerThanTheServersLimitGetsEachRowOnce() throws Exception {
    create(60_000, "x / 3");
    server.script().readBatchRows(1000).queryTimeoutMillis(1500);
    SelectCursor cursor = open(select("ts", false, -1, "x", WIDE), QwpType.LONG, QwpType.VARCHAR);
    List<Long> first = numbers(cursor.next());
    server.script().queryTimeoutMillis(60_000);
    Thread.sleep(1600); // a query that waits for credit gives no sign of its time limit
    assertEquals(upTo(60_000), rest(cursor, first));
    assertEquals(1, cursor.resumes());
  }

  @Test
  void failuresHaveTheirCodes() {
    create(1, "x");
    assertEquals(
        ErrorCode.QUERY_FAILED, failure(open(select("ts", false, -1, "gone"), QwpType.LONG)));
    assertEquals(
        ErrorCode.TABLE_MISMATCH, failure(open(select("ts", false, -1, "x"), QwpType.DOUBLE)));
    server.script().queryTimeoutMillis(1);
    String endless = "(SELECT max(x) x, max(x)::timestamp ts FROM long_sequence(1000000000000))";
    Select slow = new Select(table, List.of("x"), endless, null, "ts", null, null, false, -1);
    SfException late = assertThrows(SfException.class, open(slow, QwpType.LONG)::next);
    assertEquals(ErrorCode.QUERY_FAILED, late.code());
    assertTrue(late.getMessage().contains("timeout=1ms"), late::getMessage);
    server.script().reset().readDelayMillis(600_000);
    options += "ack_timeout_millis=1;";
    assertEquals(ErrorCode.READ_INTERRUPTED, failure(open()));
    server.script().refuse(401, Map.of());
    assertEquals(ErrorCode.AUTH_FAILED, failure(open()));
    server.script().refuse(503, Map.of());
    options += "reconnect_max_duration_millis=20;";
    assertEquals(ErrorCode.CONNECT_FAILED, failure(open()));
  }

  @Test
  void aServerThatRefusesIsPassedOverOrTriedAgain() throws Exception {
    create(3, "x");
    server.script().refuse(503, Map.of(), 2);
    assertEquals(upTo(3), rest(open(), List.of()));
    server.script().refuse(404, Map.of(), 1);
    addresses += ",localhost:" + server.port();
    assertEquals(upTo(3), rest(open(), List.of()));
  }

  @Test
  void cancellingEndsAWaitAndItsConnection() throws Exception {
    create(1, "x");
    server.script().readDelayMillis(600_000);
    long queries = server.readCounters().queries();
    cancellation =
        () -> {
          if (server.readCounters().queries() > queries) {
            throw new CancellationException();
          }
        };
    assertThrows(CancellationException.class, open()::next);
    assertTrueEventually(() -> server.readCounters().connections() == 0, "the connection ends");
  }

  @Test
  void rowsWithoutColumnsAreCounted() throws Exception {
    create(20_000, "x");
    for (long limit : new long[] {-1, 0, 7}) {
      SelectCursor cursor = open(select("ts", false, limit));
      long rows = 0;
      for (ResultBatch batch = cursor.next(); batch != null; batch = cursor.next()) {
        rows += batch.rows();
      }
      assertEquals(limit < 0 ? 20_000 : limit, rows);
    }
  }

  @Test
  @Tag("nightly")
  void tenTimesTheRowsAndSymbolsNeedTheSameHeap() throws Exception {
    create(500_000, "x");
    server.script().readBatchRows(2000);
    long few = peakBytes(50_000);
    long many = peakBytes(500_000); // 100 MB of symbols
    assertTrue(few > 8 << 20, "the count misses the dictionary: " + few);
    // The queue is empty or full, as the two sides happen to run.
    assertTrue(many < few + (6 << 20), few + " and " + many + " bytes");
  }

  private long peakBytes(int rows) throws Exception {
    SelectCursor cursor =
        open(select("ts", false, rows, "x", WIDE + "::symbol"), QwpType.LONG, QwpType.SYMBOL);
    long peak = 0;
    for (ResultBatch batch = cursor.next(); batch != null; batch = cursor.next()) {
      ResultColumn symbols = batch.columns().get(1);
      int last = batch.rows() - 1;
      String expected = cursor.rowsRead() + ".";
      for (int i = 0; i < expected.length(); i++) {
        assertEquals(expected.charAt(i), symbols.bytes()[symbols.start(last) + i]);
      }
      peak = Math.max(peak, held(cursor, Collections.newSetFromMap(new IdentityHashMap<>())));
    }
    assertEquals(rows, cursor.rowsRead());
    return peak;
  }

  /** Counts the bytes of the arrays that the classes of reading hold. */
  private static long held(Object object, Set<Object> seen) throws IllegalAccessException {
    if (object == null || !seen.add(object)) {
      return 0;
    } else if (object instanceof byte[] array) {
      return array.length;
    } else if (object instanceof int[] array) {
      return 4L * array.length;
    } else if (object instanceof long[] array) {
      return 8L * array.length;
    }
    long bytes = 0;
    if (object instanceof Collection<?> parts) {
      for (Object part : parts) {
        bytes += held(part, seen);
      }
    } else if (object
        .getClass()
        .getName()
        .matches("org\\.questdbsf.*\\.(read|result|query)\\..*")) {
      for (Field field : object.getClass().getDeclaredFields()) {
        field.setAccessible(true);
        bytes += Modifier.isStatic(field.getModifiers()) ? 0 : held(field.get(object), seen);
      }
    }
    return bytes;
  }
}
