package org.questdbsf.net.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;

class PassingFailuresTest {
  private static final int HANG_UP = 0;
  private static final int PING = 9;

  /** The answers to the next requests. Later ones succeed. */
  private final Queue<Integer> statuses = new ConcurrentLinkedQueue<>();

  private final CompletableFuture<Integer> firstOpcode = new CompletableFuture<>();
  private final EngineContext context = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);
  private final RawServer proxy = new RawServer(this::answer);
  private final Endpoint host = proxy.endpoint();
  private final ConnectSettings settings = SenderConfig.parse("ws::addr=" + host).connectSettings();
  private final SqlOverHttp once = new SqlOverHttp(settings, context);
  private final SqlOverHttp sql = once.with(new Retry(30_000, 1, 1, () -> {}));

  PassingFailuresTest() throws IOException {}

  @AfterEach
  void close() throws Exception {
    context.close();
    proxy.close();
  }

  private void answer(RawServer.Peer peer) throws IOException {
    RawServer.Request request = peer.readRequest();
    int status = 404; // this proxy has no route for the newer path of SQL
    if (!request.line().contains("/api/v1/")) {
      status = statuses.isEmpty() ? 200 : statuses.remove();
    }
    if (status == 200 && request.line().contains("/read/v1")) {
      peer.write(RawServer.switching(request));
      firstOpcode.complete(peer.readFrame().opcode());
    } else if (status != HANG_UP) {
      String body = status == 200 ? "{\"columns\":[],\"dataset\":[]}" : "";
      String head = "HTTP/1.1 %s X\r\nConnection: close\r\nContent-Length: %s\r\n\r\n";
      peer.write(head.formatted(status, body.length()) + body);
    }
  }

  private SqlFailure failure(SqlOverHttp client, String statement, int status) {
    statuses.add(status);
    return assertThrows(SqlFailure.class, () -> client.query(host, statement));
  }

  private QueryConnection open() throws Exception {
    return once.upgrade(host, to -> QueryConnection.open(to, settings, 1024, context));
  }

  @Test
  void anAddressIsWrongOnlyUntilItHasWorked() throws Exception {
    assertTrue(failure(sql, "SELECT 1", 404).isNoSql());
    assertTrue(failure(sql, "SELECT 1", HANG_UP).isUnanswered());
    statuses.addAll(List.of(429, 502, 503, 200, 404, HANG_UP));
    sql.query(host, "SELECT 1");
    sql.queryAside(host, "SELECT 1");
    assertTrue(statuses.isEmpty());
  }

  @ParameterizedTest
  @ValueSource(ints = {HANG_UP, 502, 503, 504})
  void aChangeIsRepeatedOnlyIfItCannotHaveRun(int status) throws Exception {
    sql.query(host, "SELECT 1");
    statuses.addAll(List.of(404, 429));
    assertEquals(status, failure(sql, "DROP TABLE t", status).httpStatus());
  }

  @Test
  void anotherProcessLearnsWhatHasWorked() throws Exception {
    sql.query(host, "SELECT 1");
    try (EngineContext executor = new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION)) {
      SqlOverHttp there = new SqlOverHttp(settings, executor);
      assertTrue(failure(there, "SELECT 1", 404).isNoSql());
      there.server().learn(sql.server().worked());
      assertFalse(failure(there, "SELECT 1", 404).isNoSql());
    }
  }

  @Test
  void aFirstUpgradeMayPassOnlyIfSqlIsGoneToo() throws Exception {
    sql.query(host, "SELECT 1");
    statuses.addAll(List.of(404, 404, 404, 200, 404));
    assertEquals(
        ConnectFailure.Kind.TRANSPORT, assertThrows(ConnectFailure.class, this::open).kind());
    assertEquals(
        ConnectFailure.Kind.MISCONFIGURED, assertThrows(ConnectFailure.class, this::open).kind());
  }

  @Test
  void anIdleReadPingsAndProvesNothingAboutSql() throws Exception {
    open();
    assertEquals(PING, firstOpcode.get(30, TimeUnit.SECONDS));
    assertTrue(failure(sql, "SELECT 1", 404).isNoSql());
  }
}
