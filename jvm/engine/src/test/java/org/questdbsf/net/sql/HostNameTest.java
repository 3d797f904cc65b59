package org.questdbsf.net.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.check.CheckReport;
import org.questdbsf.check.ServerCheck;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

/** An imitation of QuestDB 10.3, which answers 403 to a host name that it does not allow. */
class HostNameTest {
  private static final String SETTING = "http.allowed.hosts";

  /** A statement too long for a URL, which goes over the read path. */
  private static final String LONG_STATEMENT = "SELECT 1" + " ".repeat(40_000);

  /** So many of the next requests get 403. */
  private final AtomicInteger refusals = new AtomicInteger();

  private volatile String text =
      "host name rejected: the name is not listed in " + SETTING + "\r\n";
  private final EngineContext context = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);
  private final RawServer server = RawServer.atAnAddressOfItsOwn(this::answer);
  private final Endpoint host = server.endpoint();
  private final SenderConfig config = SenderConfig.parse("ws::addr=" + host);
  private final ConnectSettings settings = config.connectSettings();
  private final SqlOverHttp sql = new SqlOverHttp(settings, context);
  private final Retry patience = new Retry(20_000, 1, 1, () -> {});

  HostNameTest() throws IOException {}

  @AfterEach
  void close() throws Exception {
    context.close();
    server.close();
  }

  private void answer(RawServer.Peer peer) throws IOException {
    peer.readRequest();
    boolean refuses = refusals.getAndDecrement() > 0;
    String body = refuses ? text : "{\"columns\":[],\"dataset\":[]}";
    String head = "HTTP/1.1 %s X\r\nConnection: close\r\nContent-Length: %s\r\n\r\n";
    peer.write(head.formatted(refuses ? 403 : 200, body.length()) + body);
  }

  private <E extends Exception> E refused(Class<E> type, Executable request) {
    refusals.set(1);
    return assertThrows(type, request);
  }

  private List<ConnectFailure> upgrades() {
    return List.of(
        refused(
            ConnectFailure.class,
            () -> QwpConnection.open(host, settings, ConnectionEvents.IGNORED, context)),
        refused(ConnectFailure.class, () -> QueryConnection.open(host, settings, 1024, context)));
  }

  private static void assertAdvises(String message) {
    assertTrue(message.contains(SETTING + ", or use its IP address"), message);
    assertFalse(message.contains("password"), message);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyPathWaitsExactlyIfTheAddressHasWorked(boolean worked) throws Exception {
    if (worked) {
      sql.query(host, "SELECT 1");
    }
    Kind expected = worked ? Kind.TRANSPORT : Kind.MISCONFIGURED;
    for (ConnectFailure upgrade : upgrades()) {
      assertEquals(expected, upgrade.kind());
      assertAdvises(upgrade.getMessage());
      assertEquals(CauseKind.OTHER, upgrade.causeKind());
    }
    for (String statement : List.of("SELECT 1", LONG_STATEMENT)) {
      SqlFailure e = refused(SqlFailure.class, () -> sql.query(host, statement));
      assertEquals(expected, e.on(host).kind());
      assertAdvises(e.describe());
      assertEquals(CauseKind.OTHER, e.causeKind());
      assertFalse(e.isNoSql() || e.isDenied() || e.isExpiredLogin() || e.isPermanent());
      assertFalse(e.isUnanswered(), "which would blame the server's connection limit");
    }
  }

  @Test
  void aRefusedChangeHasNotRunAndIsRepeated() throws Exception {
    sql.query(host, "SELECT 1");
    refusals.set(3);
    sql.with(patience).query(host, "DROP TABLE t");
    assertEquals(-1, refusals.get());
  }

  @Test
  void aLookupAtANewAddressFailsAtOnce() {
    ServerTables tables = new ServerTables(sql, List.of(host), patience);
    SfException e = refused(SfException.class, () -> tables.query("SELECT 1"));
    assertEquals(ErrorCode.CONNECT_FAILED, e.code());
    assertAdvises(e.getMessage());
  }

  @Test
  void anyOther403IsARefusedLogin() {
    text = "{\"query\":\"SELECT 'host name rejected'\",\"error\":\"Access denied\"}";
    upgrades().forEach(upgrade -> assertEquals(Kind.AUTH, upgrade.kind()));
    assertTrue(refused(SqlFailure.class, () -> sql.query(host, "SELECT 1")).isDenied());
  }

  @Test
  void theCheckAdvisesTheSettingAndNoLogin() throws Exception {
    refusals.set(Integer.MAX_VALUE);
    CheckReport report = new CheckReport();
    new ServerCheck(config, report).servers();
    String json = report.toJson();
    assertAdvises(json);
    assertTrue(json.contains("list " + host.host() + " in " + SETTING), json);
    assertFalse(json.contains("sql_path") || json.contains("proxy"), json);
  }
}
