package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Texts.assertNames;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.Logs;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

/** Tests the table check against a server whose /exec returns an error status. */
class TableCheckWithoutSqlTest {
  private final AtomicInteger requests = new AtomicInteger();

  /** Not the shared one, which may have warned about an earlier server on the same port. */
  private final EngineContext context = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);

  private HttpServer server;
  private Endpoint endpoint;
  private volatile int status;

  /** What the first requests are answered with, before the status is. */
  private volatile List<String> bodies = List.of();

  @BeforeEach
  void start() throws Exception {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          int n = requests.getAndIncrement();
          if (n < bodies.size()) {
            byte[] body = bodies.get(n).getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(bodies.get(n).contains("error") ? 400 : 200, body.length);
            exchange.getResponseBody().write(body);
          } else {
            exchange.sendResponseHeaders(status, -1);
          }
          exchange.close();
        });
    server.start();
    endpoint = new Endpoint("127.0.0.1", server.getAddress().getPort());
  }

  @AfterEach
  void stop() throws Exception {
    context.close();
    server.stop(0);
  }

  private TableCheck check(TableSpec spec) {
    return check(spec, "/exec");
  }

  private TableCheck check(TableSpec spec, String sqlPath) {
    SenderConfig config = SenderConfig.parse("ws::addr=" + endpoint + ";sql_path=" + sqlPath);
    TableCheck check = new TableCheck(new SqlOverHttp(config.connectSettings(), context));
    check.require(spec);
    return check;
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 204, 302, 400, 401, 403, 404, 405, 426})
  void blockedSqlIsRejectedUnlessItIsOff(int code) throws Exception {
    status = code;
    TableSpec any = TableSpec.builder("t").build();
    AdmissionDenied blocked = assertThrows(AdmissionDenied.class, () -> check(any).admit(endpoint));
    assertTrue(blocked.terminal());
    assertEquals(ErrorCode.CONFIG_MISSING, blocked.error().code());
    assertNames(blocked.getMessage(), "HTTP " + code, "sql_path=off");
    assertTrue(requests.get() <= 4, "it asks at both paths, with and without the columns at most");
    TableCheck plain = check(any, "off");
    plain.admit(endpoint);
    assertTrue(plain.facts("t").isEmpty());
    assertEquals(RetentionFloor.NONE, plain.retentionFloor("t").micros(0));

    List<TableSpec> asked =
        List.of(
            TableSpec.builder("t").mustExist(true).build(),
            TableSpec.builder("t").requireDedup(true).build(),
            TableSpec.builder("t").updateKeys(List.of("ts")).build(),
            TableSpec.builder("t")
                .designated("ts", QwpType.TIMESTAMP)
                .onMissing(OnMissingTable.CREATE)
                .build());
    for (TableSpec spec : asked) {
      AdmissionDenied e = assertThrows(AdmissionDenied.class, () -> check(spec).admit(endpoint));
      assertTrue(e.terminal());
      assertTrue(e.getMessage().contains("HTTP " + code), e.getMessage());
      assertNames(e.getMessage(), "/exec");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {408, 429, 500, 503})
  void aServerInTroubleIsAskedAgainLater(int code) {
    status = code;
    AdmissionDenied e =
        assertThrows(
            AdmissionDenied.class, () -> check(TableSpec.builder("t").build()).admit(endpoint));
    assertFalse(e.terminal());
  }

  /** What a server says of a moment must not let rows go unchecked for as long as a connection. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "table busy [reason=unknown]",
        "timeout, query aborted [fd=17]",
        "global RSS memory limit exceeded [usage=2]",
        "No space left [size=4096, fd=17]"
      })
  void aStatementThatFailsForAMomentIsAskedAgainLater(String words) {
    status = 500;
    bodies = Collections.nCopies(2, "{\"error\":\"" + words + "\",\"position\":0}");
    AdmissionDenied e =
        assertThrows(
            AdmissionDenied.class, () -> check(TableSpec.builder("t").build()).admit(endpoint));
    assertFalse(e.terminal());
    assertTrue(e.getMessage().contains(words), e.getMessage());
    assertTrue(e.getMessage().contains("will retry"), e.getMessage());
  }

  /** Where the table is not there the server would make it, with two columns of that name. */
  @ParameterizedTest
  @ValueSource(strings = {"timestamp", "TimeStamp"})
  void theNameOfTheServersTimestampIsRefused(String name) throws Exception {
    TableSpec.Builder spec = TableSpec.builder("t").column(name, QwpType.VARCHAR);
    for (OnMissingTable missing : List.of(OnMissingTable.FAIL, OnMissingTable.BY_SERVER)) {
      TableSpec asked = spec.onMissing(missing).build();
      AdmissionDenied e =
          assertThrows(
              AdmissionDenied.class,
              () -> {
                TableCheck check = check(asked, "off");
                check.admit(endpoint);
                TableCompatibility.verifyRows(endpoint, asked, check.facts("t").orElse(null));
              });
      assertTrue(e.terminal());
      assertEquals(ErrorCode.TABLE_MISMATCH, e.error().code());
      for (String part : List.of("table 't'", "'" + name + "'", "Rename")) {
        assertTrue(e.getMessage().contains(part), e.getMessage());
      }
    }
    check(TableSpec.builder("t").column("time_stamp", QwpType.LONG).build(), "off").admit(endpoint);
    check(TableSpec.builder("t").designated("timestamp", QwpType.TIMESTAMP).build(), "off")
        .admit(endpoint);
  }

  @Test
  void uncheckedTablesAreLoggedOncePerServer() throws Exception {
    String said =
        Logs.of(() -> {
          TableCheck check = check(TableSpec.builder("first").build(), "off");
          check.admit(endpoint);
          check.require(TableSpec.builder("second").build());
          check.admit(endpoint);
        });
    List<String> lines = Warnings.logged(said, WarningCode.TABLE_NOT_CHECKED);
    assertEquals(
        1, lines.stream().filter(line -> line.contains(endpoint.toString())).count(), said);
    assertTrue(said.contains("types, designated timestamp"), said);
  }
}
