package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.fixture.Logs;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

/** Tests the table check behind gateways, and on servers with other settings and editions. */
class ConfiguredServersTest extends WithTestServer {
  private static final long NEWEST = TimeUnit.DAYS.toMicros(100);

  private final TableSpec any = TableSpec.builder(table).build();
  private final SqlGateway gateway = new SqlGateway();
  private final EngineContext context = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);

  @AfterEach
  void stop() throws Exception {
    context.close();
    gateway.close();
  }

  private void create(int ttlHours) {
    server.sql(
        "CREATE TABLE %s (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY HOUR %s WAL"
            .formatted(table, ttlHours == 0 ? "" : "TTL " + ttlHours + " HOURS"));
    server.sql("INSERT INTO %s VALUES (%s)".formatted(table, NEWEST));
    server.awaitApplied(table);
  }

  private TableCheck admit(TableSpec spec, String keys) throws Exception {
    TableCheck check = new TableCheck(gateway.client(keys, context));
    check.require(spec);
    check.admitAsOfRun(gateway.endpoint(), /* backfilled= */ true);
    return check;
  }

  private AdmissionDenied denial() {
    return assertThrows(AdmissionDenied.class, () -> admit(any, ""));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "200|<html>Sign in</html>",
        "200|{'status':'ok'}",
        "200|{'error':'sign in'}",
        "302|<html>Moved</html>",
        "400|{'error':'Invalid metadata in the request'}",
        "426|upgrade required"
      })
  void theAnswerOfAGatewayMeansNoSql(int status, String body) throws Exception {
    gateway.answer("tables()", new Answer(status, body));
    assertEquals(ErrorCode.CONFIG_MISSING, denial().error().code());
    TableSpec strict = TableSpec.builder(table).mustExist(true).build();
    AdmissionDenied e = assertThrows(AdmissionDenied.class, () -> admit(strict, ""));
    assertTrue(e.terminal());
    assertFalse(e.getMessage().contains("DROP"), e.getMessage());
  }

  @Test
  void anErrorAfterTheFirstRowsIsAFailure() {
    gateway.answer(
        "tables()",
        new Answer(200, "{'query':'q','columns':[],'dataset':[],'error':'out of memory'}"));
    assertFalse(denial().terminal());
  }

  @Test
  void aCutResultWhoseRestDoesNotMatchIsAFailure() {
    gateway.answer("tables()", new Answer(200, "{'columns':[],'dataset':[[],[]],'count':3}"));
    assertNames(denial().getMessage(), "http.security.max.response.rows");
  }

  @Test
  void sqlWithoutAnAnswerNamesTheLimitOfConnections() {
    gateway.answer("", new Answer(0, ""));
    AdmissionDenied e = denial();
    assertFalse(e.terminal());
    assertNames(e.getMessage(), ConnectionLimit.SETTING);
  }

  @Test
  void sqlGoesToItsPathOrNowhere() throws Exception {
    assertTrue(admit(any, "sql_path=off;").facts(table).isEmpty());
    assertEquals(Set.of(), gateway.paths);
    create(0);
    assertTrue(admit(any, "sql_path=/qdb/exec;").facts(table).isPresent());
    assertEquals(Set.of("/qdb/exec"), gateway.paths);
  }

  @Test
  void aUserWhoMayNotSelectLosesOnlyTheFloor() throws Exception {
    create(1);
    gateway.answer("max(", new Answer(403, "{'query':'q','error':'Access denied','position':0}"));
    TableCheck check = admit(TableSpec.builder(table).mustExist(true).build(), "");
    assertTrue(check.facts(table).isPresent());
    assertEquals(RetentionFloor.NONE, check.retentionFloor(table).micros(NEWEST));
  }

  @ParameterizedTest
  @CsvSource({
    "QuestDB Enterprise 4.0, 0, 2 days, 47",
    "QuestDB Enterprise 4.0, 0, 1w, 167",
    "QuestDB Enterprise 4.0, 5, 2 days, 5",
    "QuestDB 10.0.0, 0, 2 days,"
  })
  void theRequestedTtlStandsInForAStoragePolicy(String build, int shown, String ttl, Long hours)
      throws Exception {
    create(shown);
    gateway.rewrite = body -> body.replaceAll("(Build Information: )[^,]*", "$1" + build);
    RetentionFloor floor =
        admit(TableSpec.builder(table).ttl(ttl).build(), "").retentionFloor(table);
    long expected = hours == null ? RetentionFloor.NONE : NEWEST - TimeUnit.HOURS.toMicros(hours);
    assertEquals(expected, floor.micros(NEWEST));
  }

  @ParameterizedTest
  @ValueSource(strings = {"FORTNIGHT", ""})
  void anUnknownUnitMattersOnlyInATtlThatIsSet(String unit) throws Exception {
    create(0);
    gateway.rewrite = body -> body.replace("/0/HOUR/", "/0/" + unit + "/");
    assertEquals(unit, admit(any, "").facts(table).orElseThrow().retention().unit());
    gateway.rewrite = body -> body.replace("/0/HOUR/", "/2/" + unit + "/");
    AdmissionDenied e = denial();
    assertTrue(e.terminal());
    assertEquals(ErrorCode.TABLE_MISMATCH, e.error().code());
    assertNames(e.getMessage(), table, "unit '" + unit + "'", "Upgrade");
  }

  @Test
  void aUserWhoMayNotListPartitionsStillWrites() throws Exception {
    create(0);
    gateway.answer("table_partitions", Answer.error(403, "Access denied"));
    assertNames(
        Logs.of(() -> assertTrue(admit(any, "").facts(table).isPresent())), table, "partitions");
  }

  /** Rows sent to it would be acknowledged and lost. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "Invalid metadata at fd=1. Duplicate column [name=timestamp] at 3",
        "Invalid column: type"
      })
  void aTableThatCannotBeReadIsRefused(String words) {
    create(0);
    gateway.answer("table_columns", Answer.error(400, words));
    AdmissionDenied e = denial();
    assertTrue(e.terminal());
    assertEquals(ErrorCode.TABLE_MISMATCH, e.error().code());
    assertNames(e.getMessage(), table, words);
    assertEquals(words.startsWith("Invalid metadata"), e.getMessage().contains("a backup"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"Resource Group admission queue is full", "an error of a later release"})
  void anErrorThatIsNotKnownToLastIsRetried(String words) {
    create(0);
    for (String part : List.of("table_columns", "tables()")) {
      gateway.answer(part, Answer.error(400, words));
      AdmissionDenied e = denial();
      assertFalse(e.terminal());
      assertNames(e.getMessage(), words);
      assertEquals(words.contains("later"), e.getMessage().contains("may be permanent"));
    }
  }

  /**
   * Sent unchecked, its rows would recreate it, without keys. Servers may list a table for a moment
   * after it was dropped.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTableDroppedDuringItsLookupIsMissing(boolean stillListed) {
    create(0);
    gateway.rule =
        statement -> {
          if (!stillListed && !statement.contains("tables()")) {
            server.sql("DROP TABLE IF EXISTS " + table);
          }
          return statement.contains("table_columns")
              ? Answer.error(400, "table does not exist")
              : null;
        };
    AdmissionDenied e = denial();
    assertEquals(ErrorCode.TABLE_MISSING, e.error().code());
    assertTrue(e.terminal());
  }

  @Test
  void aTableRecreatedDuringItsLookupIsLookedUpAgain() throws Exception {
    create(0);
    gateway.rule =
        statement -> {
          if (statement.contains("table_columns") && !statement.contains("UNION")) {
            server.sql("DROP TABLE " + table);
            create(7);
            gateway.rule = later -> null;
          }
          return statement.contains("table_columns")
              ? Answer.error(400, "table does not exist")
              : null;
        };
    assertEquals(7, admit(any, "").facts(table).orElseThrow().retention().value());
  }

  @ParameterizedTest
  @CsvSource({"V,a view", "M,a materialized view", "L,a live view", "X,an object of type X"})
  void viewsAreRefused(String type, String called) {
    create(0);
    gateway.rewrite = body -> body.replace("/T/", "/" + type + "/");
    AdmissionDenied e = denial();
    assertTrue(e.terminal());
    assertEquals(ErrorCode.TABLE_MISMATCH, e.error().code());
    assertNames(e.getMessage(), "it is " + called + ", which is read-only");
  }

  /** A lookup decides OKs only if it sees every table of the connection. */
  @Test
  void oneTableWithoutSqlEndsTheChecksAndKeepsTheRelease() throws Exception {
    create(0);
    TableCheck check = admit(any, "");
    assertTrue(check.admit(gateway.endpoint()).checksAll());
    check.require(TableSpec.leftToServer(table + "_new", List.of(), null));
    gateway.answer("table_columns", Answer.error(403, "Access denied"));
    TableWatch watch = check.admit(gateway.endpoint());
    assertFalse(watch.checksAll());
    assertTrue(watch.release().isPresent());
  }
}
