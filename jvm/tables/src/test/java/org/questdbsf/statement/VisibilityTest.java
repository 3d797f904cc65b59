package org.questdbsf.statement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SkippingClock;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.runtime.EngineContext;

/** A statement sees what the server had acknowledged, or fails. In SQL, {} is the table. */
class VisibilityTest extends WithTestServer {
  private static final String POLL = "SELECT name, suspended, writerTxn";

  private final SqlGateway gateway = new SqlGateway();
  private final SkippingClock clock = new SkippingClock();
  private final EngineContext context = new EngineContext(clock, EngineContext.shared().disk());
  private final List<Warning> warnings = new CopyOnWriteArrayList<>();
  private final AtomicInteger polls = new AtomicInteger();
  private boolean waits = true;
  private String keys = "";

  @BeforeEach
  void createTable() {
    sql("CREATE TABLE {} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL");
    addRow();
  }

  @AfterEach
  void close() throws Exception {
    context.close();
    gateway.close();
  }

  private void sql(String statement) {
    server.sql(statement.replace("{}", table));
  }

  private void addRow() {
    sql("INSERT INTO {} VALUES ('2026-01-10', 1)");
  }

  private List<List<Object>> run(String statement) {
    SenderConfig config = SenderConfig.parse("ws::addr=" + gateway.endpoint() + ";" + keys);
    return StatementRun.run(statement.replace("{}", table), config, context, waits, warnings::add)
        .rows();
  }

  private Object sumOf(String suffix) {
    return run("SELECT sum(v) FROM {}" + suffix).get(0).get(0);
  }

  private void createView(String suffix, String refresh, String base, String bucket) {
    run(
        "CREATE MATERIALIZED VIEW {}%s %s AS (SELECT ts, sum(v) v FROM {}%s SAMPLE BY %s)"
            .formatted(suffix, refresh, base, bucket));
  }

  /** Holds a WAL back, and hides that it is suspended. Each poll then takes so many seconds. */
  private void hold(String subject, int seconds, Runnable atPoll) {
    sql("ALTER " + subject + " SUSPEND WAL");
    gateway.restate = query -> query.replace(", suspended,", ", false,");
    gateway.rule =
        statement -> {
          if (statement.contains(POLL)) {
            polls.incrementAndGet();
            clock.skipSeconds(seconds);
            atPoll.run();
          }
          return null;
        };
  }

  /** Asserts one warning with the code for each fact, in their order, and no other. */
  private void assertWarnings(WarningCode code, String... facts) {
    assertEquals(facts.length, warnings.size(), warnings::toString);
    for (int i = 0; i < facts.length; i++) {
      Warnings.assertOnly(warnings.subList(i, i + 1), code, facts[i].replace("{}", table));
    }
    warnings.clear();
  }

  /** Asserts that a statement is rejected with these facts, and returns the message. */
  private String assertRejected(String statement, String... facts) {
    SfException error = assertThrows(SfException.class, () -> run(statement));
    assertEquals(ErrorCode.TABLE_SUSPENDED, error.code(), error::getMessage);
    for (String fact : facts) {
      assertTrue(error.detail().contains(fact.replace("{}", table)), error::getMessage);
    }
    return error.detail();
  }

  private void pasteAdvice() {
    List<Warning> given = List.copyOf(warnings);
    given.forEach(one -> List.of(one.message().split("run: ")[1].split("; ")).forEach(this::run));
    warnings.clear();
  }

  @ParameterizedTest
  @ValueSource(strings = {"TABLE {}", "MATERIALIZED VIEW {}_v", "MATERIALIZED VIEW {}_w"})
  void aChainIsAwaitedAlthoughAFeedGoesOn(String held) {
    createView("_v", "", "", "1h");
    createView("_w", "", "_v", "1d");
    assertEquals(1L, sumOf("_w"));
    hold(
        held,
        0,
        () -> {
          addRow();
          if (polls.get() == 3) {
            sql("ALTER " + held + " RESUME WAL");
          }
        });
    sql("INSERT INTO {} VALUES ('2026-01-11', 1000000)");
    run("CREATE VIEW {}_plain AS (SELECT * FROM {}_w)");
    assertTrue((Long) sumOf("_plain") > 1_000_000);
    assertEquals(List.of(), warnings);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO {}_copy SELECT * FROM {}",
        "INSERT ATOMIC INTO {}_copy (ts, v) SELECT ts, v FROM (SELECT * FROM public.{})",
        "WITH q AS ({}) INSERT INTO {}_copy SELECT * FROM q",
        "CREATE TABLE {}_new AS (\"{}\")"
      })
  void rowsAreNotCopiedFromATableThatIsOnlySlow(String copy) {
    sql("CREATE TABLE {}_copy (LIKE {})");
    server.awaitApplied(table);
    hold("TABLE {}", 25, this::addRow);
    addRow();
    assertRejected(copy, "'{}'", "wait_for_wal=off");
    assertTrue(gateway.statements.stream().allMatch(sent -> sent.contains("query=SELECT")));
    waits = false;
    run(copy);
    assertEquals(1L, sumOf(copy.startsWith("CREATE") ? "_new" : "_copy"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE {}_new AS (SELECT * FROM {} LIMIT 0)",
        "CREATE TABLE IF NOT EXISTS {}_copy AS (SELECT * FROM {})"
      })
  void aCopyOfNoRowsNeedsNoCurrentTable(String copy) {
    sql("CREATE TABLE {}_copy (LIKE {})");
    server.awaitApplied(table);
    hold("TABLE {}", 25, () -> {});
    addRow();
    run(copy);
    assertWarnings(WarningCode.CHANGES_PENDING, "Table '{}'");
  }

  @Test
  void aViewCountsRowsBeforeATtlRemovesThem() {
    createView("_v", "", "", "1h");
    assertEquals(1L, sumOf("_v"));
    hold(
        "TABLE {}",
        0,
        () -> {
          if (polls.get() == 3) {
            assertTrue(gateway.statements.stream().noneMatch(sent -> sent.contains("SET TTL")));
            sql("ALTER TABLE {} RESUME WAL");
          }
        });
    sql("INSERT INTO {} VALUES ('2026-01-11', 10), ('2026-01-20', 100)");
    run("ALTER TABLE {} SET TTL 1 DAY");
    assertEquals(List.of(100L, 111L), List.of(sumOf(""), sumOf("_v")));
  }

  @Test
  void aLongListOfValuesIsLookedUpInParts() {
    String values =
        IntStream.range(0, 10_000).mapToObj("'%036d'"::formatted).collect(Collectors.joining(","));
    String query = "SELECT v FROM %s WHERE v::VARCHAR IN (NULL, %s)".formatted(table, values);
    SenderConfig direct = SenderConfig.parse("ws::addr=127.0.0.1:" + server.port() + ";");
    assertEquals(List.of(), StatementRun.run(query, direct, context, true, warnings::add).rows());
    assertEquals(List.of(), warnings);
  }

  @Test
  void aSkippedTransactionLeavesNoViewBehind() {
    createView("_v", "", "", "1h");
    createView("_w", "", "_v", "1d");
    assertEquals(1L, sumOf("_w"));
    sql("ALTER TABLE {} SUSPEND WAL");
    sql("UPDATE {} SET v = 2");
    run("ALTER TABLE {} RESUME WAL FROM TXN 3");
    assertEquals(1L, sumOf("_w"));
    assertEquals(List.of(), warnings);
    assertEquals(
        2L,
        run("SELECT refresh_base_table_txn FROM materialized_views() WHERE view_name = '{}_v'")
            .get(0)
            .get(0));
  }

  @Test
  void aValueThatNamesAStuckTableIsNotAwaited() {
    hold("TABLE {}", 25, () -> {});
    addRow();
    assertEquals(1, run("SELECT writerTxn FROM wal_tables() WHERE name IN ('{}', 'other')").size());
    assertEquals(List.of(), warnings);
  }

  @ParameterizedTest
  @CsvSource({
    "1d, America/Santiago, 1",
    "1M, America/Havana, 1",
    "1h, Africa/Cairo, 0",
    "1d, Europe/Paris, 0"
  })
  void aBucketThatMayBeginAtAClockChangeIsRejected(String bucket, String zone, int rejected) {
    Runnable create =
        () -> createView("_v", "", "", bucket + " ALIGN TO CALENDAR TIME ZONE '" + zone + "'");
    if (rejected > 0) {
      assertEquals(ErrorCode.VIEW_LEFT_STALE, assertThrows(SfException.class, create::run).code());
      keys = "allow=VIEW_LEFT_STALE;";
    }
    create.run();
    assertEquals(1L, sumOf("_v"));
  }

  @Test
  void aViewThatStaysBehindIsReadOnlyByTheAdvisedCopy() {
    createView("_v", "", "", "1h");
    assertEquals(1L, sumOf("_v"));
    hold("MATERIALIZED VIEW {}_v", 25, () -> {});
    addRow();
    server.awaitApplied(table);
    assertRejected("CREATE TABLE {}_new AS (SELECT * FROM {}_v)", "has not yet been refreshed");
    run("CREATE TABLE {}_copy AS (SELECT * FROM {}_v)");
    assertWarnings(WarningCode.CHANGES_PENDING, "'{}_v' is not current");
    assertEquals(1L, sumOf("_copy"));
  }

  @ParameterizedTest
  @CsvSource({"2000, 4", "9999, 25"})
  void aQueryFailsAfterAMinuteOrAfterTenOfARunningRefresh(int startYear, int expectedPolls) {
    createView("_v", "", "", "1h");
    assertEquals(1L, sumOf("_v"));
    hold("TABLE {}", 25, () -> {});
    String start = "'%s-01-01'::timestamp started".formatted(startYear);
    gateway.restate =
        query ->
            query
                .replace(", suspended,", ", false,")
                .replace("last_refresh_start_timestamp", start);
    addRow();
    assertRejected("{}_v", "Table '{}'", "'{}_v' is behind");
    assertEquals(expectedPolls, polls.get());
  }

  @Test
  void aSuspendedTableFailsItsReadsButNotItsDiagnosis() {
    createView("_v", "", "", "1h");
    assertEquals(1L, sumOf("_v"));
    sql("ALTER TABLE {} SUSPEND WAL");
    assertEquals(1L, sumOf(""));
    assertEquals(List.of(), warnings);
    addRow();
    assertRejected("CREATE TABLE {}_new AS ({}_v)", "Table '{}' is suspended", "'{}_v' is behind");
    String advice = assertRejected("SELECT count() FROM {}").split("then run ")[1];
    assertEquals(1, run("SHOW PARTITIONS FROM {}").size());
    run(advice.substring(0, advice.length() - 1));
    assertEquals(2L, sumOf("_v"));
  }

  @Test
  void anInvalidViewFailsItsReadsUntilTheAdviceIsPasted() throws InterruptedException {
    createView("_v", "", "", "1h");
    assertEquals(1L, sumOf("_v"));
    sql("RENAME TABLE {} TO {}_old");
    sql("CREATE TABLE {} AS (SELECT ts, 5L v FROM {}_old) TIMESTAMP(ts) PARTITION BY DAY WAL");
    String status = "SELECT view_status FROM materialized_views() WHERE view_name = '{}_v'";
    assertTrueEventually(() -> run(status).get(0).contains("invalid"), "it stops");
    String advice = assertRejected("{}_v", "'{}_v' is invalid").split("run: ")[1];
    List.of(advice.split("; ")).forEach(this::run);
    assertEquals(5L, sumOf("_v"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"MANUAL DEFERRED", "EVERY 1h DEFERRED", "IMMEDIATE DEFERRED"})
  void aViewThatIsNotDueIsReadAsItIsAndItsRefreshIsAwaited(String when) {
    server.awaitApplied(table);
    createView("_v", "REFRESH " + when, "", "1h");
    assertNull(sumOf("_v"));
    addRow();
    run("REFRESH MATERIALIZED VIEW {}_v INCREMENTAL");
    assertEquals(2L, sumOf("_v"));
    assertEquals(List.of(), warnings);
  }

  /** Shortens the wait for a verdict that does not come. */
  private String skipTime(String body) {
    clock.skipSeconds(1);
    return body;
  }

  @Test
  void aRefreshThatCannotComeIsNotAwaited() {
    createView("_v", "REFRESH MANUAL DEFERRED", "", "1h");
    gateway.rewrite = this::skipTime;
    gateway.answer("STATS", new SqlGateway.Answer(200, "{'ddl':'OK'}")); // only newer servers
    run("REFRESH MATERIALIZED VIEW {}_v STATS");
    assertEquals(List.of(), warnings);
    sql("ALTER MATERIALIZED VIEW {}_v SUSPEND WAL");
    run("REFRESH MATERIALIZED VIEW {}_v INCREMENTAL");
    assertWarnings(WarningCode.WAL_SUSPENDED, "'{}_v' is suspended");
    assertRejected("{}_v", "'{}_v' is suspended");
  }

  @Test
  void aFullRefreshThatBeginsDuringTheWaitIsAwaited() {
    createView("_v", "", "", "1h");
    assertEquals(1L, sumOf("_v"));
    AtomicInteger listings = new AtomicInteger();
    // After the first listing, the view is as a full refresh leaves it until its last commit.
    gateway.restate =
        query ->
            query.contains("materialized_views")
                    && List.of(2, 3).contains(listings.incrementAndGet())
                ? query.replace("refresh_base_table_txn", "-1L")
                : query;
    assertEquals(1L, sumOf("_v"));
    assertTrue(listings.get() > 3, listings::toString);
    assertEquals(List.of(), warnings);
  }

  @ParameterizedTest
  @ValueSource(strings = {"DOUBLE", "DECIMAL(20,2)"})
  void aViewWhoseTypesHaveChangedIsNotEmptiedByTheAdvice(String type) {
    createView("_v", "", "", "1h");
    assertEquals(1L, sumOf("_v"));
    keys = "allow=VIEW_LEFT_STALE;";
    run("ALTER TABLE {} ALTER COLUMN v TYPE " + type);
    assertTrue(warnings.get(0).message().contains("for its LONG column 'v'"), warnings::toString);
    pasteAdvice();
    waits = false;
    assertEquals(1L, sumOf("_v"));
  }

  /** On every release, FORCE DROP PARTITION leaves a view valid. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "'2026-01-11'|1M|101",
        "'2026-01-12'|1h|11",
        "'2026-01-10', '2026-01-11', '2026-01-12'|1h|"
      })
  void aChainThatStaysValidLosesTheRemovedRows(String days, String bucket, Long sum) {
    sql("INSERT INTO {} VALUES ('2026-01-11', 10), ('2026-01-12', 100)");
    createView("_v", "", "", bucket);
    createView("_w", "", "_v", "1y");
    assertEquals(111L, sumOf("_w"));
    run("ALTER TABLE {} FORCE DROP PARTITION LIST " + days);
    assertEquals(Arrays.asList(sum, sum), Arrays.asList(sumOf("_v"), sumOf("_w")));
    assertEquals(List.of(), warnings);
  }

  @Test
  void aViewThatStaysValidOutlivesTheOldestPartitions() {
    sql("INSERT INTO {} VALUES ('2026-01-11', 10)");
    createView("_v", "", "", "1h");
    assertEquals(11L, sumOf("_v"));
    gateway.rewrite = this::skipTime;
    run("ALTER TABLE {} FORCE DROP PARTITION LIST '2026-01-10'");
    assertEquals(List.of(11L, List.of()), List.of(sumOf("_v"), warnings));
  }

  /** QuestDB Enterprise omits the tables for which a user has no grant. */
  private String withoutBase(String query) {
    return query.replace(
        "FROM wal_tables()", "FROM (SELECT * FROM wal_tables() WHERE name != '" + table + "')");
  }

  @Test
  void aViewIsAwaitedAlthoughItsBaseIsHiddenAndAFeedGoesOn() {
    createView("_v", "", "", "1h");
    assertEquals(1L, sumOf("_v"));
    // The listing shows a base that is ahead of the view, and that gains a transaction each time.
    AtomicInteger listings = new AtomicInteger();
    gateway.restate =
        query ->
            query.contains("materialized_views")
                ? query.replace(" base_table_txn", " " + (1 + listings.incrementAndGet()) + "L")
                : withoutBase(query);
    gateway.rule =
        statement -> {
          if (statement.contains(POLL) && polls.incrementAndGet() == 3) {
            addRow();
          }
          return null;
        };
    assertEquals(List.of(2L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void theViewsOfATableAreAdvisedOneTtl() {
    createView("_y", "", "", "1y");
    sql("ALTER TABLE {} SET TTL 2 DAYS");
    server.awaitApplied(table);
    for (String base : List.of("", "WITH BASE {}")) {
      SfException error = assertThrows(SfException.class, () -> createView("_m", base, "", "1M"));
      assertTrue(error.detail().endsWith("SET TTL 732 DAYS"), error::detail);
    }
    keys = "allow=VIEW_HISTORY_LOST;";
    createView("_m", "", "", "1M");
  }

  @Test
  void aCurrentTableCostsOneRequestAndValuesNone() {
    server.awaitApplied(table);
    sumOf("");
    assertEquals(3, gateway.statements.size(), "the lookup, a probe and the query");
    gateway.statements.clear();
    gateway.rule =
        statement -> {
          server.awaitApplied(table); // or a busy server could cost the wait a second poll
          return null;
        };
    run("INSERT INTO {} VALUES (1, 1)");
    assertEquals(5, gateway.statements.size(), "the views, a probe, the INSERT and its wait");
    assertTrue(gateway.statements.get(2).contains("INSERT"), gateway.statements::toString);
  }

  @ParameterizedTest
  @ValueSource(strings = {"materialized_views", "wal_tables"})
  void aUserWhoMayNotAskGetsNoWarningAndNoError(String function) {
    createView("_v", "", "", "1h");
    assertEquals(1L, sumOf("_v"));
    gateway.answer(function, SqlGateway.Answer.error(400, "Access denied"));
    assertEquals(1L, sumOf("_v"));
    run("INSERT INTO {} SELECT * FROM {}");
    assertEquals(List.of(), warnings);
  }

  @Test
  void aStoppedChainIsNamedAndRestartsWithItsHistorySaved() {
    createView("_v", "REFRESH MANUAL", "", "1h");
    createView("_w", "", "_v", "1d");
    run("REFRESH MATERIALIZED VIEW {}_v INCREMENTAL");
    assertEquals(1L, sumOf("_w"));
    warnings.clear();
    sql("INSERT INTO {} VALUES ('2026-01-11', 0)");
    keys = "allow=VIEW_LEFT_STALE;";
    run("ALTER TABLE {} DROP PARTITION LIST '2026-01-10'");
    String copy = warnings.get(1).message().split("run: CREATE TABLE ")[1].split(" ")[0];
    assertEquals(WarningCode.VIEW_INVALID, warnings.get(0).code(), warnings::toString);
    sql("INSERT INTO {} VALUES ('2026-01-11', 5)");
    pasteAdvice();
    assertEquals(List.of(5L, 5L), List.of(sumOf("_v"), sumOf("_w")));
    assertEquals(List.of(List.of(1L)), run("SELECT sum(v) FROM " + copy));
    assertEquals(List.of(), warnings);
  }

  @Test
  void aViewThatJoinsADroppedTableIsNamedWithoutARefresh() {
    sql("CREATE TABLE {}_rates AS (SELECT 1L v, 2L rate FROM long_sequence(1))");
    run(
        "CREATE MATERIALIZED VIEW {}_v WITH BASE {} AS (SELECT a.ts, sum(r.rate) v FROM {} a JOIN"
            + " {}_rates r ON v SAMPLE BY 1h)");
    assertEquals(2L, sumOf("_v"));
    run("DROP TABLE {}_rates");
    assertEquals(-1, warnings.get(0).message().indexOf("REFRESH MATERIALIZED"), warnings::toString);
    assertWarnings(WarningCode.VIEW_INVALID, "'{}_v' can no longer be refreshed");
  }

  @ParameterizedTest
  @CsvSource({
    "1M, 3 DAYS, 63 DAYS",
    "1M, 30 DAYS, 90 DAYS",
    "1y, 365 DAYS, 1095 DAYS",
    "7d, 48h, 336 HOURS",
    "1M, 1 MONTH,",
    "1M, 31 DAYS,",
    "1d, 24 HOURS,"
  })
  void aTtlThatIsShorterThanABucketIsRejected(String bucket, String ttl, String advised) {
    createView("_v", "", "", bucket);
    String statement = "ALTER TABLE {} SET TTL " + ttl;
    if (advised != null) {
      SfException error = assertThrows(SfException.class, () -> run(statement));
      assertEquals(ErrorCode.VIEW_HISTORY_LOST, error.code());
      assertTrue(error.detail().endsWith("SET TTL " + advised), error::detail);
      run(error.detail().split("run: ")[1]);
      keys = "allow=VIEW_HISTORY_LOST;";
    }
    run(statement);
    assertEquals(List.of(), warnings);
  }
}
