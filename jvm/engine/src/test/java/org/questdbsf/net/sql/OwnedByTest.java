package org.questdbsf.net.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Owner;
import org.questdbsf.runtime.EngineContext;

class OwnedByTest {
  private static String sent(String sql, String owner) {
    return OwnedBy.of(sql, Optional.of(new Owner(owner))).sql();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE IF NOT EXISTS t (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL",
        "create table \"a owned by b\" (LIKE t)",
        "CREATE ATOMIC TABLE t AS (SELECT ' OWNED BY ' AS x)",
        "CREATE BATCH 10 o3MaxLag 1s TABLE t AS (u) TIMESTAMP(ts)",
        "/* why */ CREATE VIEW v AS (SELECT 1)",
        "CREATE MATERIALIZED VIEW v AS (SELECT 1) PARTITION BY DAY",
        "CREATE LIVE VIEW v FLUSH EVERY 1s AS (SELECT 1)",
        "ALTER TABLE \"a b\" ADD COLUMN IF NOT EXISTS c DECIMAL(5, 2)",
        "alter table a.b add c INT, d INT",
      })
  void whatCreatesGetsTheOwnerAtItsEnd(String sql) {
    assertEquals(sql + " OWNED BY 'ops'", sent(sql, "ops"));
    assertEquals(sql + " OWNED BY 'ops'", sent(sql + "; -- done", "ops"));
    assertEquals(sql, OwnedBy.of(sql, Optional.empty()).sql());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE t (x INT) owned\nby others;",
        "ALTER TABLE t ADD COLUMN c INT OWNED BY 'others'",
        "CREATE OR REPLACE VIEW v AS (SELECT 1)",
        "CREATE GROUP g",
        "CREATE TABLE t (x INT",
        "ALTER TABLE t ALTER COLUMN c ADD INDEX",
        "ALTER TABLE t DROP COLUMN add ",
        "SHOW CREATE TABLE t",
        "-- CREATE TABLE t (x INT)",
      })
  void otherStatementsStayAsTheyAre(String sql) {
    assertEquals(sql, sent(sql, "ops"));
  }

  @Test
  void theQueryOfAViewGetsParentheses() {
    assertEquals(
        "CREATE VIEW v AS(SELECT x AS y FROM t) OWNED BY 'ops'",
        sent("CREATE VIEW v AS SELECT x AS y FROM t;", "ops"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          a-b.c_d~e  | 'a-b.c_d~e'  | a-b.c_d~e
          o'brien; * | "o'brien; *" | o%27brien%3B%20%2A
          é+"%7E     | 'é+"%7E'     | %C3%A9%2B%22%257E
          """)
  void theNameStaysText(String name, String inSql, String inHeader) {
    assertEquals("CREATE TABLE t (x INT) OWNED BY " + inSql, sent("CREATE TABLE t (x INT)", name));
    assertEquals(inHeader, new Owner(name).headerValue());
    assertFalse(Owner.isValid(name + "'\""));
    assertFalse(Owner.isValid(name + "\r\n"));
  }

  @Test
  void noMethodOfTheClientSkipsTheOwner() throws Exception {
    ConnectSettings settings = SenderConfig.parse("ws::addr=h;owned_by=ops;").connectSettings();
    Endpoint host = settings.endpoints().get(0);
    List<String> sent = new ArrayList<>();
    SqlOverHttp.Transport server =
        (endpoint, sql, millis) -> {
          sent.add(sql);
          return new SqlResult(List.of(), List.of(), List.of());
        };
    var client =
        new SqlOverHttp(settings.on(host), EngineContext.shared(), server)
            .within(1000)
            .answeredWithin(1000);
    String create = "CREATE TABLE t (x INT)";
    client.query(host, create);
    client.queryAside(host, create);
    client.lookUp(host, create, false);
    assertEquals(List.of(create + " OWNED BY 'ops'"), sent.stream().distinct().toList());
  }
}
