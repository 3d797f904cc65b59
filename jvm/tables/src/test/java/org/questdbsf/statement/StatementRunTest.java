package org.questdbsf.statement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.fixture.Texts.assertNames;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.runtime.EngineContext;

class StatementRunTest extends WithTestServer {
  private final SqlGateway gateway = new SqlGateway();
  private String keys = "addr=" + gateway.endpoint() + ";";

  @AfterEach
  void closeGateway() {
    gateway.close();
  }

  private List<List<Object>> run(String sql) {
    return StatementRun.run(sql, SenderConfig.parse("ws::" + keys), EngineContext.shared()).rows();
  }

  private SfException fails(ErrorCode code, String sql) {
    SfException error = assertThrows(SfException.class, () -> run(sql), sql);
    assertEquals(code, error.code(), error.getMessage());
    return error;
  }

  private long sent(String part) {
    return gateway.statements.stream().filter(one -> one.contains(part)).count();
  }

  private void createTable() {
    run("CREATE TABLE " + table + " (ts TIMESTAMP, n INT) TIMESTAMP(ts) PARTITION BY DAY WAL");
  }

  @Test
  void neverRepeatsWhatWasSent() {
    List<Answer> lost =
        List.of(
            new Answer(0, ""),
            new Answer(502, "bad gateway"),
            new Answer(504, "timeout"),
            new Answer(200, "{'columns':[{'name':'a','type':'INT'}],'dataset':[[1],"),
            new Answer(200, "<html>"),
            Answer.error(500, "internal"),
            Answer.error(400, "Timeout expired on waiting for the async command execution result"));
    for (String sql : List.of("SELECT 'once'", "DROP TABLE once")) {
      for (Answer answer : lost) {
        gateway.answer("once", answer);
        fails(ErrorCode.OUTCOME_UNKNOWN, sql);
      }
    }
    gateway.answer("once", new Answer(429, "slow down"));
    fails(ErrorCode.CONNECT_FAILED, "DROP TABLE once");
    gateway.answer("once", Answer.error(403, "Write permission denied"));
    fails(ErrorCode.SERVER_REJECTED, "DROP TABLE once");
    gateway.answer("once", Answer.error(403, "Access denied for writer [DROP TABLE]"));
    fails(ErrorCode.AUTH_FAILED, "DROP TABLE once");
    gateway.answer("once", Answer.error(400, "table busy"));
    fails(ErrorCode.QUERY_FAILED, "DROP TABLE once");
    assertEquals(2L * lost.size() + 4, sent("once"));
  }

  @Test
  void timeoutLeavesTheOutcomeUnknown() {
    keys += "ack_timeout_millis=1000;";
    gateway.rule =
        statement -> {
          new CountDownLatch(statement.contains("once") ? 1 : 0).await();
          return null;
        };
    assertNames(
        fails(ErrorCode.OUTCOME_UNKNOWN, "DROP TABLE once").getMessage(), "ack_timeout_millis");
  }

  @Test
  void waitsAndFailsOverUntilItIsSent() throws Exception {
    AtomicInteger outage = new AtomicInteger(2);
    gateway.rule = statement -> outage.getAndDecrement() > 0 ? new Answer(503, "down") : null;
    assertEquals(List.of(List.of("once")), run("SELECT 'once'"));
    assertEquals(1, sent("once"));
    try (RawServer dead = RawServer.atAnAddressOfItsOwn(RawServer.Peer::reset)) {
      keys = "addr=" + dead.endpoint() + ";reconnect_max_duration_millis=1;";
      fails(ErrorCode.CONNECT_FAILED, "DROP TABLE once");
      keys = "addr=" + dead.endpoint() + ",127.0.0.1:" + server.port() + ";";
      assertEquals(List.of(List.of(2)), run("SELECT 2"));
    }
  }

  @Test
  void sendsNoUrlThatTheGatewayWouldReject() {
    gateway.rule =
        statement ->
            statement.isEmpty() || statement.length() > 3000 ? new Answer(414, "too long") : null;
    assertEquals(1, run("SELECT 'short', '" + "x".repeat(2500) + "'").size());
    keys += "reconnect_max_duration_millis=1;";
    // This gateway has no WebSocket, so the statement cannot be sent at all.
    fails(ErrorCode.CONNECT_FAILED, "SELECT 'once', '" + "x".repeat(4000) + "'");
    assertEquals(0, sent("once"));
  }

  @Test
  void runsLongStatements() {
    keys = "addr=127.0.0.1:" + server.port() + ";";
    createTable();
    run("INSERT INTO " + table + " VALUES " + "(1, 2),".repeat(4000) + "(1, 2)");
    String padding = " ".repeat(40_000);
    assertEquals(List.of(List.of(4001L)), run("SELECT count() FROM" + padding + table));
    String error =
        fails(ErrorCode.QUERY_FAILED, "SELECT" + padding + "\nnope FROM " + table).detail();
    assertNames(error, "line 2, column 1", "SELECT >>>nope");
  }

  @Test
  void keepsValuesExact() {
    String text = "é😀 +&%#?;";
    assertEquals(
        List.of(
            Arrays.asList(
                9007199254740993L,
                Instant.parse("2023-11-14T22:13:20.123456789Z"),
                Instant.parse("1969-12-31T23:59:59.999999Z"),
                new BigDecimal("1.50"),
                Arrays.asList(0.1 + 0.2, null),
                1.2345678e-5f,
                null,
                "0x" + "0".repeat(63) + "1",
                text)),
        run(
            "SELECT 9007199254740993, -- it's here\n 1700000000123456789::TIMESTAMP_NS,"
                + " (-1)::TIMESTAMP, 1.50m, ARRAY[0.1 + 0.2, null], 0.000012345678f, 0 / 0.0,"
                + " 0x01::LONG256, '"
                + text
                + "';"));
    fails(ErrorCode.TYPE_UNSUPPORTED, "SELECT rnd_bin(4, 4, 0)");
    for (String misprinted :
        List.of(
            "1965-01-01T23:59:59.999999Z",
            "1697-01-00T00:00:00.000000Z",
            "0001-11-11T00:00:00.000000Z")) {
      gateway.rewrite = body -> body.replace("1970-01-01T00:00:00.000000Z", misprinted);
      fails(ErrorCode.VALUE_INVALID, "SELECT 0::TIMESTAMP");
    }
  }

  @Test
  void neverReturnsPartOfTheRows() {
    gateway.rewrite = body -> body.replace("\"count\":3}", "\"count\":4}");
    fails(ErrorCode.LIMIT_EXCEEDED, "SELECT x FROM long_sequence(3)");
    keys = "addr=127.0.0.1:" + server.port() + ";";
    assertEquals(100_000, run("SELECT x FROM long_sequence(100000)").size());
    fails(ErrorCode.LIMIT_EXCEEDED, "SELECT x FROM long_sequence(100001)");
    String endless = "SELECT x, lpad('', 1000) FROM long_sequence(1000000000000)";
    assertNames(fails(ErrorCode.LIMIT_EXCEEDED, endless).getMessage(), "spark.read");
  }

  @Test
  void showsThePositionButNoSecret() {
    keys += "username=admin;password=of-the-connection;";
    String sql = "SELECT 'of-the-connection', -- why\r\n  '😀', nope FROM long_sequence(1)";
    assertNames(
        fails(ErrorCode.QUERY_FAILED, sql).getMessage(),
        "line 2, column 8",
        "SELECT '***', '😀', >>>nope");
    fails(ErrorCode.TABLE_MISSING, "SELECT * FROM " + table);
    for (Answer echo :
        List.of(Answer.error(400, "bad token [hunter2]"), new Answer(502, "GET %27hunter2%27"))) {
      gateway.answer("hunter2", echo);
      SfException error =
          assertThrows(SfException.class, () -> run("CREATE USER u WITH PASSWORD 'hunter2'"));
      assertFalse(error.getMessage().contains("hunter2"), error.getMessage());
      assertNull(error.getCause());
    }
  }

  @Test
  void selectsEveryControlCharacter() {
    keys = "addr=127.0.0.1:" + server.port() + ";";
    StringBuilder text = new StringBuilder("a");
    IntStream.range(0, 0xa0).filter(c -> c != '\'').forEach(c -> text.append((char) c));
    run("CREATE TABLE " + table + " (v VARCHAR, s STRING, y SYMBOL, c CHAR)");
    run("INSERT INTO %1$s VALUES ('%2$s', '%2$s', '%2$s', '\t')".formatted(table, text));
    String stored = text.toString();
    for (int padding : List.of(1, 40_000)) {
      assertEquals(
          List.of(List.of(stored, stored, stored, "\t")),
          run("SELECT * FROM" + " ".repeat(padding) + table));
    }
  }

  @Test
  void failedInsertSaysWhetherRowsMayBeStored() {
    createTable();
    String select =
        " INTO %s SELECT x::timestamp, (CASE WHEN x = 9 THEN 'n/a' ELSE '7' END)::varchar FROM "
            .formatted(table);
    for (String sql :
        List.of(
            "INSERT BATCH 2" + select + "long_sequence(10)",
            "WITH w AS (SELECT x FROM long_sequence(10)) INSERT" + select + "w")) {
      assertNames(fails(ErrorCode.QUERY_FAILED, sql).detail(), "may have been", "INSERT ATOMIC");
    }
    for (String sql :
        List.of(
            "INSERT ATOMIC" + select + "long_sequence(10)",
            "INSERT" + select + "nope(10)",
            "INSERT INTO " + table + " (ts, n) VALUES (1, 'n/a')")) {
      String error = fails(ErrorCode.QUERY_FAILED, sql).detail();
      assertFalse(error.contains("may have been"), error);
    }
  }

  @Test
  void returnsOnlyWhenTheTableShowsTheChange() {
    createTable();
    run("INSERT INTO " + table + " VALUES (1, 1)");
    run("ALTER TABLE " + table + " SUSPEND WAL");
    fails(ErrorCode.TABLE_SUSPENDED, "ALTER TABLE " + table + " ADD COLUMN m INT");
    fails(ErrorCode.TABLE_SUSPENDED, "UPDATE " + table + " SET n = n + 1");
    run("ALTER TABLE " + table + " RESUME WAL");
    assertEquals(List.of(Arrays.asList(2, null)), run("SELECT n, m FROM " + table));
  }
}
