package org.questdbsf.statement;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SkippingClock;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.WalMetadata.Status;
import org.questdbsf.metadata.WalMetadata.Suspension;
import org.questdbsf.net.sql.SqlOnce;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.statement.SuspendedTable.Trace;

/** What becomes of a statement after the server has accepted it. */
class StatementOutcomeTest extends WithTestServer {
  private static final Pattern ADVICE =
      Pattern.compile("ALTER TABLE \\S+ RESUME WAL( FROM TXN \\d+)?");

  private final SqlGateway gateway = new SqlGateway();
  private final List<Warning> warnings = new ArrayList<>();
  private String keys = "addr=" + gateway.endpoint() + ";";
  private EngineContext context = EngineContext.shared();

  @BeforeEach
  void createTable() {
    run("CREATE TABLE $t (ts TIMESTAMP, raw VARCHAR, n LONG) TIMESTAMP(ts) PARTITION BY DAY WAL");
    run(
        "INSERT INTO $t VALUES ('2026-01-01', '1', 0), ('2026-01-02', 'n/a', 0), ('2026-01-03',"
            + " '7', 0)");
  }

  @AfterEach
  void closeGateway() {
    gateway.close();
  }

  private StatementResult run(String sql) {
    SenderConfig config = SenderConfig.parse("ws::" + keys);
    return StatementRun.run(sql.replace("$t", table), config, context, false, warnings::add);
  }

  private String fails(ErrorCode code, String sql) {
    SfException error = assertThrows(SfException.class, () -> run(sql), sql);
    assertEquals(code, error.code(), error.getMessage());
    return error.detail();
  }

  /** Writes a row past the gateway, and does not wait for it. */
  private void feed() {
    SenderConfig config = SenderConfig.parse("ws::addr=127.0.0.1:" + server.port() + ";");
    new ServerTables(config.connectSettings())
        .query("INSERT INTO " + table + " VALUES ('2026-01-04', '4', 1)");
  }

  private static String advice(String error) {
    Matcher found = ADVICE.matcher(error);
    assertTrue(found.find(), error);
    return found.group();
  }

  @Test
  void adviceSkipsOnlyTheFailedStatementBesideLiveFeeds() {
    AtomicInteger fed = new AtomicInteger();
    for (boolean live : List.of(false, true)) {
      for (String sql :
          List.of(
              "UPDATE $t SET n = 9 WHERE raw = 7",
              "UPDATE $t SET n = raw",
              "ALTER TABLE $t CONVERT PARTITION TO PARQUET LIST '2020-01-01'")) {
        gateway.rule =
            statement -> {
              if (live
                  && (statement.startsWith(sql.substring(0, 6))
                      || statement.contains("max(seq")
                      || statement.startsWith("SELECT suspended"))) {
                feed();
                fed.incrementAndGet();
              }
              return null;
            };
        String error = fails(ErrorCode.TABLE_SUSPENDED, sql);
        gateway.rule = statement -> null;
        assertNames(error, sql.startsWith("UPDATE") ? "inconvertible value" : "does not exist");
        feed();
        fed.incrementAndGet();
        run(advice(error));
        assertEquals(List.of(List.of((long) fed.get())), run("SELECT sum(n) FROM $t").rows(), sql);
      }
    }
  }

  @Test
  void updateOfAParquetPartitionIsSkippedByItsAdvice() {
    run("ALTER TABLE $t CONVERT PARTITION TO PARQUET LIST '2026-01-02'");
    String error = fails(ErrorCode.TABLE_SUSPENDED, "UPDATE $t SET n = n + 1");
    assertNames(error, "partition 2026-01-02, which is Parquet");
    run(advice(error));
    run("ALTER TABLE $t CONVERT PARTITION TO NATIVE LIST '2026-01-02'");
    run("UPDATE $t SET n = n + 1");
    assertEquals(List.of(List.of(3L)), run("SELECT sum(n) FROM $t").rows());
  }

  @Test
  void updateWithASubqueryOfAnotherTableIsNotSent() {
    run("ALTER TABLE $t ADD COLUMN k SYMBOL");
    run("UPDATE $t SET k = raw");
    run("CREATE TABLE $t_chosen AS (SELECT '7'::SYMBOL k FROM long_sequence(1))");
    String update = "UPDATE $t SET n = 1 WHERE k IN (%s)";
    String error = fails(ErrorCode.QUERY_FAILED, update.formatted("SELECT k FROM $t_chosen"));
    assertNames(error, "was not sent");
    run(update.formatted("'7'"));
    run("UPDATE $t SET n = n + 1 WHERE extract(day FROM ts) = 1");
    run("CREATE VIEW $t_own AS (SELECT k FROM $t)");
    run("CREATE VIEW $t_other AS (SELECT k FROM $t_chosen)");
    run("UPDATE $t SET n = n WHERE k IN (SELECT k FROM $t_own)");
    fails(ErrorCode.QUERY_FAILED, update.formatted("SELECT k FROM $t_other"));
    assertEquals(List.of(List.of(2L)), run("SELECT sum(n) FROM $t").rows());
  }

  @Test
  void insertIsRejectedIfItsRowsWouldShareTheirIds() {
    String insert = "INSERT INTO $t_ids (ts, n%s) SELECT 0::TIMESTAMP, n%s FROM $t";
    run(
        "CREATE TABLE $t_ids (ts TIMESTAMP, n LONG, sf_row_id UUID) TIMESTAMP(ts) PARTITION BY DAY"
            + " WAL DEDUP UPSERT KEYS(ts, sf_row_id)");
    run(insert.formatted(", sf_row_id", ", rnd_uuid4()"));
    run("INSERT INTO $t (ts, n) SELECT ts, n FROM $t");
    assertEquals(List.of(), warnings);
    assertEquals(List.of(List.of(3L)), run("SELECT count() FROM $t_ids").rows());
    for (String wrong :
        List.of(insert.formatted("", ""), "INSERT INTO $t_ids SELECT * FROM $t_ids")) {
      assertTrue(fails(ErrorCode.QUERY_FAILED, wrong).contains("rnd_uuid4()"));
    }
    run("INSERT INTO $t_ids SELECT ts, 7, sf_row_id FROM $t_ids"); // the upsert is asked for
    assertEquals(List.of(List.of(3L, 21L)), run("SELECT count(), sum(n) FROM $t_ids").rows());
  }

  @Test
  void renameKeepsARecordedTypeAndACopyWarns() {
    ServerTables tables = new ServerTables(SenderConfig.parse("ws::" + keys).connectSettings());
    run("ALTER TABLE $t ADD COLUMN due TIMESTAMP");
    RecordedTypes.record(tables, table, Map.of("due", new RecordedType("DATE", "UTC")));
    run("ALTER TABLE $t RENAME COLUMN n TO m");
    run("ALTER TABLE $t RENAME COLUMN due TO paid");
    assertEquals(List.of(), warnings);
    run("CREATE TABLE $t_copy AS (SELECT * FROM $t)");
    assertEquals(1, warnings.size(), warnings::toString);
    assertNames(warnings.get(0).toString(), WarningCode.SPARK_TYPE_NOT_RECORDED, "[paid]");
  }

  @Test
  void longUpdateKnowsItsTransactionToo() throws Exception {
    SenderConfig config = SenderConfig.parse("ws::addr=127.0.0.1:" + server.port() + ";");
    SqlOnce once =
        new SqlOnce(
            new SqlOverHttp(config.connectSettings()),
            config.endpoints().get(0),
            config.connectSettings(),
            60_000);
    assertEquals(2, once.run("UPDATE " + table + " SET n = 1").updated());
    assertEquals(3, once.run("UPDATE " + table + " ".repeat(40_000) + "SET n = 1").updated());
  }

  @Test
  void reportsNoSuccessJustBeforeTheSuspension() {
    AtomicInteger hidden = new AtomicInteger(3);
    gateway.rewrite =
        body ->
            body.contains("SELECT suspended")
                    && body.contains("[[true,")
                    && hidden.getAndDecrement() > 0
                ? body.replace("[[true,", "[[false,")
                : body;
    fails(ErrorCode.TABLE_SUSPENDED, "UPDATE $t SET n = 9 WHERE raw = 7");
    assertTrue(hidden.get() < 0);
  }

  @Test
  void advisesNoSkipBehindAnotherFailure() {
    run("ALTER TABLE $t SUSPEND WAL WITH 'DISK FULL', 'No space left'");
    String error = fails(ErrorCode.TABLE_SUSPENDED, "UPDATE $t SET n = 1");
    assertNames(error, "do not run it again", "DISK FULL", "No space left");
    run(advice(error));
    assertEquals(List.of(List.of(3L)), run("SELECT sum(n) FROM $t").rows());

    String skip = advice(fails(ErrorCode.TABLE_SUSPENDED, "UPDATE $t SET n = 9 WHERE raw = 7"));
    assertFalse(ADVICE.matcher(fails(ErrorCode.TABLE_SUSPENDED, "UPDATE $t SET n = 2")).find());
    run(skip);
    assertEquals(List.of(List.of(6L)), run("SELECT sum(n) FROM $t").rows());
  }

  @Test
  void blamesTheStatementOnlyOnEvidence() {
    String value = "inconvertible value: `no space` [VARCHAR -> INT]";
    assertEquals(5, blamed(new Suspension(4, 9, "", value), 4));
    assertEquals(5, blamed(new Suspension(5, 9, "", value), 3));
    assertEquals(5, blamed(new Suspension(5, 5, "", "overflow"), 4));
    assertEquals(-1, blamed(new Suspension(4, 9, "", value), 3)); // 4 may have failed
    assertEquals(-1, blamed(new Suspension(3, 9, "", value), 3));
    assertEquals(-1, blamed(new Suspension(5, 9, "", "overflow"), 4)); // 6 may have failed
    assertEquals(-1, blamed(new Suspension(4, 5, "DISK FULL", "no room"), 4));
    assertEquals(-1, blamed(new Suspension(4, 5, "", "could not open read-write"), 4));
    assertEquals(-1, blamed(new Suspension(5, 6, "", "error applying SQL [sql=UPDATE u"), 4));
  }

  /** The statement is transaction 5, and 4 was pending when it was sent. */
  private long blamed(Suspension stop, long succeeded) {
    return new SuspendedTable(
            new StatementText("UPDATE t SET n = raw"), gateway.endpoint(), "t", stop, text -> text)
        .ownFailure(new Trace(new Status("t", false, 3L, 4L), succeeded, 5, 5));
  }

  @Test
  void slowStatementIsNotCalledSuspended() throws Exception {
    SkippingClock clock = new SkippingClock();
    try (EngineContext skipping = new EngineContext(clock, EngineContext.shared().disk())) {
      context = skipping;
      gateway.rewrite =
          body -> {
            clock.skipSeconds(body.contains("SELECT suspended") ? 25 : 0);
            return body.replaceFirst("\\[\\[false,\\d,(\\d)]]", "[[false,1,$1]]");
          };
      String address = keys;
      for (int millis : new int[] {500, 90_000}) {
        keys = address + "ack_timeout_millis=" + millis + ";";
        assertNames(
            fails(ErrorCode.ROWS_NOT_VISIBLE, "UPDATE $t SET n = 1"),
            Math.max(millis, 60_000) + " ms (ack_timeout_millis)");
      }
    }
  }

  private String errorOf(String clause) {
    return fails(ErrorCode.QUERY_FAILED, "ALTER TABLE $t " + clause);
  }

  @Test
  void skippedPartitionsFailTheStatement() {
    assertNames(
        errorOf("DROP PARTITION LIST '2020-01-01', '2026-01-01'"),
        "not found: 2020-01-01",
        "not dropped: 2026-01-01");
    assertNames(errorOf("DETACH PARTITION WHERE ts >= '2026-01-03'"), "no partition was detached");
    assertNames(errorOf("DETACH PARTITION LIST '2026-01-03'"), "not detached: 2026-01-03");
    assertNames(errorOf("ATTACH PARTITION LIST '2020-01-01'"), "not attached: 2020-01-01");
    for (String done :
        List.of(
            "FORCE DROP PARTITION LIST '2020-01-01'",
            "ATTACH PARTITION LIST '2026-01-01'",
            "CONVERT PARTITION TO PARQUET WHERE ts >= '2026-01-03'",
            "DROP PARTITION WHERE ts < '2020-01-01'",
            "DROP PARTITION WHERE ts < dateadd('y', -50, now()) -- retention",
            "DETACH PARTITION WHERE (ts > '2026-01-03')",
            "CONVERT PARTITION TO NATIVE WHERE ts > 0",
            "CONVERT PARTITION TO NATIVE LIST '2026-01-01'",
            "DETACH PARTITION LIST '2026-01-02'",
            "DROP PARTITION LIST '2026-01-01T00:00:00.000000Z', '2020-01-01'",
            "DROP PARTITION LIST '2026-01-01'",
            "DROP PARTITION WHERE ts > 0")) {
      run("ALTER TABLE $t " + done);
    }
  }

  @Test
  void callsNoPartitionSkippedThatWasStillInTheWal() {
    for (String which : List.of("LIST '2026-01-04'", "WHERE ts >= '2026-01-04'")) {
      run("ALTER TABLE $t SUSPEND WAL");
      feed();
      gateway.rule =
          statement -> {
            if (statement.contains("DROP PARTITION")) {
              server.sql("ALTER TABLE " + table + " RESUME WAL");
            }
            return null;
          };
      run("ALTER TABLE $t DROP PARTITION " + which);
      assertEquals(List.of(List.of(3L)), run("SELECT count() FROM $t").rows());
    }
  }

  @Test
  void callsNoPartitionSkippedIfTheWalCannotBeSeen() {
    run("ALTER TABLE $t SUSPEND WAL");
    gateway.answer("wal_tables", SqlGateway.Answer.error(400, "Access denied"));
    assertDoesNotThrow(() -> run("ALTER TABLE $t DROP PARTITION LIST '2026-01-01'"));
  }

  @Test
  void definitionCanBeRunAgain() {
    run("DROP TABLE $t");
    run(
        "CREATE TABLE $t (\"order\" TIMESTAMP, \"a INT b\" SYMBOL INDEX, \"x$\" DECIMAL(5,2), é"
            + " DOUBLE[]) TIMESTAMP(\"order\") PARTITION BY DAY WAL DEDUP UPSERT KEYS(\"order\","
            + " \"a INT b\")");
    List<List<Object>> printed = run("SHOW CREATE TABLE $t").rows();
    run("DROP TABLE $t");
    run(Definition.runnable((String) printed.get(0).get(0)));
    assertEquals(printed, run("SHOW CREATE TABLE $t").rows());
  }
}
