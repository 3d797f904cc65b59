package org.questdbsf.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Texts.assertNames;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;

/** Tests the table check behind gateways, and on servers with other settings and editions. */
class ConfiguredServersTest {
  private static final long NEWEST = TimeUnit.DAYS.toMicros(100);
  private static final TableSpec ANY = TableSpec.builder("t").build();

  private record Answer(int status, String body) {}

  /** By a part of the statement. Without one, the server hangs up. */
  private final Map<String, Answer> answers = new ConcurrentHashMap<>();

  private final List<String> paths = new CopyOnWriteArrayList<>();
  private HttpServer server;
  private Endpoint endpoint;

  @BeforeEach
  void start() throws Exception {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          paths.add(exchange.getRequestURI().getPath());
          for (Map.Entry<String, Answer> one : answers.entrySet()) {
            if (exchange.getRequestURI().getQuery().contains(one.getKey())) {
              byte[] body = one.getValue().body.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
              exchange.sendResponseHeaders(one.getValue().status, body.length);
              exchange.getResponseBody().write(body);
            }
          }
          exchange.close();
        });
    server.start();
    endpoint = new Endpoint("127.0.0.1", server.getAddress().getPort());
    listTable(0);
    answers.put(
        "table_columns",
        row("column,type,upsertKey,designated", "'ts','TIMESTAMP',false,true", ""));
    answers.put("max(", row("newest", Long.toString(NEWEST), ""));
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private void listTable(int ttlHours) {
    answers.put(
        "tables()", row("table_name,table_suspended,ttlValue", "'t',false," + ttlHours, ""));
  }

  private static Answer row(String names, String values, String more) {
    String columns = names.replaceAll("\\w+", "{'name':'$0','type':'STRING'}");
    return new Answer(
        200, "{'query':'q','columns':[%s],'dataset':[[%s]]%s}".formatted(columns, values, more));
  }

  private TableCheck admit(TableSpec spec, String keys) throws Exception {
    SenderConfig config = SenderConfig.parse("ws::addr=" + endpoint + ";" + keys);
    TableCheck check = new TableCheck(new SqlOverHttp(config.connectSettings()));
    check.require(spec);
    check.admit(endpoint);
    return check;
  }

  private AdmissionDenied denial() {
    return assertThrows(AdmissionDenied.class, () -> admit(ANY, ""));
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
    answers.put("tables()", new Answer(status, body));
    assertTrue(admit(ANY, "").facts("t").isEmpty());
    TableSpec strict = TableSpec.builder("t").mustExist(true).build();
    AdmissionDenied e = assertThrows(AdmissionDenied.class, () -> admit(strict, ""));
    assertTrue(e.terminal());
    assertFalse(e.getMessage().contains("DROP"), e.getMessage());
  }

  @Test
  void anErrorAfterTheFirstRowsIsAFailure() {
    answers.put(
        "tables()", row("table_name,table_suspended", "'t',false", ",'error':'out of memory'"));
    assertFalse(denial().terminal());
  }

  @Test
  void aCutResultWhoseRestDoesNotMatchIsAFailure() {
    answers.put("tables()", row("table_name", "'t'],['u'", ",'count':3"));
    assertNames(denial().getMessage(), "http.security.max.response.rows");
  }

  @Test
  void sqlWithoutAnAnswerNamesTheLimitOfConnections() {
    answers.clear();
    AdmissionDenied e = denial();
    assertFalse(e.terminal());
    assertNames(e.getMessage(), ConnectionLimit.SETTING);
  }

  @Test
  void sqlGoesToItsPathOrNowhere() throws Exception {
    assertTrue(admit(ANY, "sql_path=off;").facts("t").isEmpty());
    assertEquals(List.of(), paths);
    assertTrue(admit(ANY, "sql_path=/qdb/exec;").facts("t").isPresent());
    assertEquals(List.of("/qdb/exec", "/qdb/exec"), paths);
  }

  @Test
  void aUserWhoMayNotSelectLosesOnlyTheFloor() throws Exception {
    listTable(1);
    answers.put("max(", new Answer(403, "{'query':'q','error':'Access denied','position':0}"));
    TableCheck check = admit(TableSpec.builder("t").mustExist(true).build(), "");
    assertTrue(check.facts("t").isPresent());
    assertEquals(RetentionFloor.NONE, check.retentionFloor("t").micros(NEWEST));
  }

  @ParameterizedTest
  @CsvSource({
    "QuestDB Enterprise 4.0, 0, 2 days, 48",
    "QuestDB Enterprise 4.0, 0, 1w, 168",
    "QuestDB Enterprise 4.0, 5, 2 days, 5",
    "QuestDB 10.0.0, 0, 2 days,"
  })
  void theRequestedTtlStandsInForAStoragePolicy(String build, int shown, String ttl, Long hours)
      throws Exception {
    listTable(shown);
    answers.put("build()", row("build", "'Build Information: " + build + "'", ""));
    RetentionFloor floor = admit(TableSpec.builder("t").ttl(ttl).build(), "").retentionFloor("t");
    long expected = hours == null ? RetentionFloor.NONE : NEWEST - TimeUnit.HOURS.toMicros(hours);
    assertEquals(expected, floor.micros(NEWEST));
  }
}
