package org.questdbsf.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.metadata.TableCache.Lookup;
import org.questdbsf.metadata.TableCache.Need;
import org.questdbsf.metadata.TableCache.Purpose;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

/**
 * Tests what lookups find, and how many statements they cost. The clock moves only when a test says
 * so.
 */
class TableCacheTest extends WithTestServer {
  private static final List<String> MANY =
      IntStream.range(0, 90).mapToObj(i -> "cached_measurements_" + i).toList();
  private static final List<String> ONE = MANY.subList(0, 1);
  private static final RecordedType DAY = new RecordedType("DATE", "UTC");
  private static final Predicate<String> READS_RECORD =
      statement -> statement.contains("FROM " + RecordedTypes.TABLE);
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final ManualClock clock = new ManualClock();
  private final long run = clock.nanoTime();
  private final EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION);
  private final SqlGateway gateway = new SqlGateway();
  private final ExecutorService lanes = Executors.newCachedThreadPool();
  private final Semaphore arrived = new Semaphore(0);
  private final Semaphore answers = new Semaphore(0);

  @BeforeAll
  static void createTables() {
    MANY.forEach(TableCacheTest::create);
  }

  private static void create(String name) {
    server.sql(
        "CREATE TABLE "
            + name
            + " (ts TIMESTAMP, größe LONG, d DECIMAL(9,2), a DOUBLE[]) TIMESTAMP(ts) PARTITION BY"
            + " DAY WAL DEDUP UPSERT KEYS(ts)");
  }

  @AfterAll
  static void dropTables() {
    MANY.forEach(name -> server.sql("DROP TABLE " + name));
  }

  @AfterEach
  void end() throws Exception {
    lanes.shutdownNow();
    context.close();
    gateway.close();
    server.sql("DROP TABLE IF EXISTS " + RecordedTypes.TABLE);
  }

  /** Each lane has settings of its own, with the same in them. */
  private TableCache cache() {
    return TableCache.of(gateway.client("", context), gateway.endpoint());
  }

  private Lookup lookUp(long since, List<String> names) throws Exception {
    return cache().lookUp(names, new Need(Purpose.FRAME, since, run, Set.of()));
  }

  /** Lets time pass, and counts the statements from there. */
  private long after(long nanos) {
    clock.pass(nanos);
    gateway.statements.clear();
    return clock.nanoTime();
  }

  private void assertStatements(int count) {
    assertEquals(count, gateway.statements.size(), gateway.statements::toString);
  }

  /** Starts a lookup of a known table, and returns while its statement is held. */
  private Future<Lookup> held() throws Exception {
    lookUp(run, ONE);
    gateway.rule =
        statement -> {
          arrived.release();
          answers.acquire();
          return null;
        };
    long now = after(SECOND);
    Future<Lookup> lookup = lanes.submit(() -> lookUp(now, ONE));
    arrived.acquire();
    return lookup;
  }

  @Test
  void aPrefixIsRuledOutOnlyByALookup() throws Exception {
    clock.pass(SECOND); // a process's first write begins before its cache exists
    for (String prefix : List.of("cached_", "no_such_")) {
      cache().watchPrefix(ONE.get(0), prefix);
      assertTrue(cache().mayHavePrefixed(ONE.get(0), run));
      cache().state(ONE.get(0), Purpose.WRITE, after(SECOND), run);
    }
    assertFalse(cache().mayHavePrefixed(ONE.get(0), run));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void lanesShareALookupUnlessItBeganTooEarly(int later) throws Exception {
    final Future<Lookup> first = held();
    clock.pass(later);
    long asked = clock.nanoTime();
    var others =
        IntStream.range(0, 64).mapToObj(lane -> lanes.submit(() -> lookUp(asked, ONE))).toList();
    answers.release(100);
    first.get();
    for (Future<Lookup> other : others) {
      assertEquals(asked, other.get().began());
    }
    assertStatements(1 + later);
    assertEquals(1, gateway.clients.size());
  }

  @Test
  void slowLookupsThatWaitForEachOtherShareOneConnection() throws Exception {
    var sql = gateway.client("", context);
    List<FutureTask<?>> others = new ArrayList<>();
    sql.exclusivelyAside(
        gateway.endpoint(),
        () -> {
          for (int stream = 0; stream < 5; stream++) {
            others.add(new FutureTask<>(() -> sql.lookUp(gateway.endpoint(), "SELECT 2", true)));
            Thread thread = new Thread(others.get(stream));
            thread.start();
            assertTrueEventually(
                () -> thread.getState() == Thread.State.TIMED_WAITING, "it waits for its turn");
          }
          return sql.lookUp(gateway.endpoint(), "SELECT 1", true);
        });
    for (FutureTask<?> other : others) {
      other.get();
    }
    assertEquals(1, gateway.clients.size());
    sql.lookUp(gateway.endpoint(), "SELECT 3", true);
    assertEquals(2, gateway.clients.size(), "the connection was closed when nobody waited");
  }

  @Test
  void anotherWaiterRunsTheLookupIfTheFirstIsInterrupted() throws Exception {
    Future<Lookup> first = held();
    Future<Lookup> other = lanes.submit(() -> lookUp(clock.nanoTime(), ONE));
    first.cancel(true);
    answers.release(100);
    assertEquals(ONE.get(0), other.get().tables().get(ONE.get(0)).table().name());
  }

  @Test
  void aFailureIsNotKept() throws Exception {
    gateway.answer("", new SqlGateway.Answer(503, "later"));
    assertEquals(503, assertThrows(SqlFailure.class, () -> lookUp(run, ONE)).httpStatus());
    gateway.rule = statement -> null;
    assertNotNull(lookUp(run, ONE).tables().get(ONE.get(0)).table());
  }

  @Test
  void tablesNotRequestedForASecondAreNotLookedUp() throws Exception {
    lookUp(run, ONE);
    lookUp(after(SECOND), List.of("other"));
    assertTrue(gateway.statements.get(0).contains(ONE.get(0)));
    lookUp(after(SECOND), List.of("other"));
    assertFalse(gateway.statements.get(0).contains(ONE.get(0)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOkReadsOnlyTheColumnsOfSuspects(boolean suspect) throws Exception {
    lookUp(run, ONE);
    cache()
        .lookUp(
            ONE, new Need(Purpose.OK, after(SECOND), run, suspect ? Set.copyOf(ONE) : Set.of()));
    assertStatements(1);
    assertEquals(suspect, gateway.statements.get(0).contains("_columns"));
  }

  /** Behind one address may be one server today and another tomorrow. */
  @Test
  void theReleaseIsAskedAgainAfterAnOutage() throws Exception {
    lookUp(run, ONE);
    gateway.rewrite = body -> body.replaceAll("(Build Information: )[^,]*", "$1QuestDB 12.3.4");
    long lostAt = after(SECOND);
    for (int lane = 0; lane < 2; lane++) {
      clock.pass(1);
      cache().reconnectIfDialedBy(lostAt);
      assertEquals(lostAt + 1, lookUp(run, ONE).began());
    }
    assertEquals(2, gateway.clients.size());
    assertEquals(12_003_004, cache().release().number());
  }

  @Test
  void oneStatementChecksManyTablesAndASecondReadsThoseThatChanged() throws Exception {
    lookUp(run, MANY);
    lookUp(after(5 * SECOND), MANY);
    assertStatements(1);
    server.sql("ALTER TABLE " + MANY.get(70) + " ALTER COLUMN größe TYPE FLOAT");
    server.sql("ALTER TABLE " + MANY.get(71) + " DEDUP DISABLE");
    MANY.subList(70, 72).forEach(server::awaitApplied);
    Map<String, TableState> found = lookUp(after(SECOND), MANY).tables();
    assertStatements(2);
    assertEquals("FLOAT", found.get(MANY.get(70)).table().columns().get("größe"));
    assertEquals(List.of(), found.get(MANY.get(71)).table().dedupKeys());
  }

  @Test
  void otherKeysAreSeenAtOnceAmongFewTablesAndWithinAMinuteAmongMany() throws Exception {
    lookUp(run, MANY);
    for (int changed : List.of(3, 80)) {
      String name = MANY.get(changed);
      server.sql("ALTER TABLE " + name + " DEDUP ENABLE UPSERT KEYS(ts, größe)");
      server.awaitApplied(name);
      Lookup found =
          changed < 10
              ? lookUp(after(SECOND), MANY.subList(0, 10))
              : lookUp(after(60 * SECOND), MANY);
      assertEquals(List.of("ts", "größe"), found.tables().get(name).table().dedupKeys());
    }
  }

  @Test
  void aProducerThatMeetsItsTablesOneByOneReadsAhead() throws Exception {
    for (String name : MANY) {
      assertEquals(name, cache().state(name, Purpose.FIRST_ROW, run, run).table().name());
    }
    assertTrue(gateway.statements.size() <= 12, gateway.statements.size() + " statements");
    long next = after(1);
    cache().state(MANY.get(0), Purpose.FIRST_ROW, next, next);
    assertStatements(1);
  }

  @Test
  void readingAheadLeavesStagingTablesAlone() throws Exception {
    List<String> tables = List.of("a_first", "b_second", "c_third", "p_fourth", "p_fifth");
    String staging = "questdb_sf_append_1";
    tables.forEach(TableCacheTest::create);
    create(staging);
    for (String name : tables) {
      cache().state(name, Purpose.FIRST_ROW, run, run);
    }
    tables.forEach(name -> server.sql("DROP TABLE " + name));
    server.sql("DROP TABLE " + staging);
    assertTrue(statementsWith(MANY.get(0)) > 0);
    assertEquals(0, statementsWith(staging));
  }

  private Map<String, RecordedType> recorded(String name) throws Exception {
    return cache().state(name, Purpose.FRAME, after(SECOND), run).recorded();
  }

  private void record(String name, String column) throws Exception {
    RecordedTypes.recordForWrite(
        gateway.client("", context),
        gateway.endpoint(),
        cache().describe(name).orElseThrow(),
        List.of(new RecordedTypes.NewColumn(column, "TIMESTAMP", DAY)),
        true,
        false);
  }

  private long statementsWith(String text) {
    return gateway.statements.stream().filter(statement -> statement.contains(text)).count();
  }

  /** Each table whose entries are read makes the server map the files of a partition. */
  @Test
  void ownEntriesAreNotReadBackButThoseOfOthersAre() throws Exception {
    create(table);
    record(MANY.get(0), "ts");
    after(1);
    record(table, "ts");
    List<String> made = List.copyOf(gateway.statements);
    assertTrue(made.stream().dropWhile(s -> !s.startsWith("INSERT")).noneMatch(READS_RECORD));
    assertEquals(Map.of("ts", DAY), recorded(table));
    assertTrue(gateway.statements.stream().noneMatch(READS_RECORD));

    server.sql("UPDATE " + RecordedTypes.TABLE + " SET spark_type = 'TIMESTAMP_NTZ'");
    server.awaitApplied(RecordedTypes.TABLE);
    record(MANY.get(1), "ts");
    assertEquals("TIMESTAMP_NTZ", recorded(table).get("ts").sparkType());
  }

  @Test
  void tablesShareTheQuestionAboutNamesakes() throws Exception {
    List<String> names = IntStream.range(0, 20).mapToObj(i -> "namesake_" + i).toList();
    create(names.get(7));
    record(names.get(7), "ts");
    server.sql("DROP TABLE " + names.get(7));
    names.forEach(TableCacheTest::create);
    names.forEach(name -> server.sql("INSERT INTO " + name + " (ts) VALUES (1)"));
    names.forEach(server::awaitApplied);
    Map<String, TableState> found = lookUp(after(SECOND), names).tables();
    assertEquals(1, statementsWith("LATEST ON"));
    assertTrue(String.join("", gateway.statements).split("LATEST ON").length <= 3);
    for (String name : names) {
      assertEquals(name.equals(names.get(7)) ? null : Map.of(), found.get(name).recorded(), name);
      server.sql("DROP TABLE " + name);
    }
  }

  @Test
  void aTableThatCannotBeReadFailsNoOther() throws Exception {
    gateway.answer(
        "table_columns('" + MANY.get(5) + "')", SqlGateway.Answer.error(400, "Invalid metadata"));
    lookUp(run, MANY)
        .tables()
        .forEach(
            (name, state) -> assertEquals(name.equals(MANY.get(5)), state.table() == null, name));
  }

  @Test
  void longNamesDoNotOutgrowAUrl() throws Exception {
    lookUp(run, IntStream.range(0, 100).mapToObj(i -> "é".repeat(60) + i).toList());
    assertStatements(1);
    assertTrue(gateway.statements.get(0).length() < 1000);
  }

  @Test
  void aReadLearnsWhetherTheLogIsApplied() throws Exception {
    create(table);
    server.sql("INSERT INTO " + table + " (ts) VALUES (1)");
    server.awaitApplied(table);
    assertTrue(cache().current(table).settled());
    server.sql("ALTER TABLE " + table + " SUSPEND WAL");
    server.sql("INSERT INTO " + table + " (ts) VALUES (2)");
    after(1);
    assertFalse(cache().current(table).settled());
  }

  @Test
  void eachOfManyLaggingTablesIsJudgedByItsOwnLog() throws Exception {
    List<String> names = IntStream.range(0, 5).mapToObj(i -> "lagging_" + i).toList();
    for (String name : names) {
      create(name);
      server.sql("INSERT INTO " + name + " (ts) VALUES (1)");
      server.awaitApplied(name);
      server.sql("ALTER TABLE " + name + " SUSPEND WAL");
      server.sql("INSERT INTO " + name + " (ts) VALUES (2)");
    }
    lookUp(after(SECOND), names);
    lookUp(after(SECOND), names);
    assertStatements(1);
    List<String> changed = List.of(names.get(1), names.get(3));
    changed.forEach(name -> server.sql("ALTER TABLE " + name + " ADD COLUMN more INT"));
    Lookup found = lookUp(after(SECOND), names);
    assertEquals(
        changed, names.stream().filter(name -> found.logs().get(name).changing()).toList());
    assertEquals(
        changed, names.stream().filter(name -> !found.logs().get(name).settled()).toList());
  }

  /** Times are milliseconds: the duration of each listing, and the pause after the last. */
  @ParameterizedTest
  @CsvSource({"1 1 1 1 1, 0", "1 1 1 1 1 1 1, 33", "80 80 80 80 80 80, 0", "1 2000, 920"})
  void listingsArePacedByTheServersWorkAndNotByItsDistance(String durations, long pause) {
    LookupPacer pacer = new LookupPacer(0);
    long now = 0;
    for (String millis : durations.split(" ")) {
      long began = now;
      now += TimeUnit.MILLISECONDS.toNanos(Long.parseLong(millis));
      pacer.record(began, now, true);
    }
    assertEquals(pause, Math.max(0, TimeUnit.NANOSECONDS.toMillis(pacer.untilNext(now))), 1);
  }
}
