package org.questdbsf.spark.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.Credentials;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Server;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.status.SenderState;
import org.questdbsf.testserver.TestServer;
import org.questdbsf.testserver.TestServerOptions;

/** The server and the file of a secret disagree. */
@Timeout(Await.TEST_SECONDS)
class RotationTest {
  private static final TestServer SERVER =
      TestServer.start(TestServerOptions.defaults().withToken("right"));

  private final ManualClock clock = new ManualClock();
  private final EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION);
  private final String addr = "127.0.0.1:" + SERVER.port();
  private Path file;
  private String reference;
  private SenderConfig sink;
  private Endpoint host;

  @BeforeEach
  void writeSecret(@TempDir Path dir) throws Exception {
    file = Files.writeString(dir.resolve("secret"), "right");
    reference = "${file:" + file + "}";
    sink = sinkWith("token", reference);
    host = sink.endpoints().get(0);
  }

  @AfterEach
  void reset() throws Exception {
    SERVER.script().reset();
    context.close();
  }

  @AfterAll
  static void stop() {
    SERVER.close();
  }

  private SenderConfig sinkWith(String key, String value) {
    return SenderSettings.of(
        SfOptions.of(Map.of("addr", addr, "table", "t", key, value)), true, "s", 1);
  }

  private void connect(SenderConfig config) throws Exception {
    QwpConnection.open(host, config.connectSettings(), ConnectionEvents.IGNORED, context).close();
  }

  private boolean isAwaited(SenderConfig config) {
    return assertThrows(ConnectFailure.class, () -> connect(config)).awaitsRotation();
  }

  private void pass(int seconds) {
    clock.pass(Duration.ofSeconds(seconds).toNanos());
  }

  @Test
  void aRefusedSecretIsTriedAgainOnlyAfterAPause() throws Exception {
    connect(sink);
    SERVER.script().refuse(401, Map.of(), 1);
    assertTrue(isAwaited(sink));
    pass(14);
    assertTrue(isAwaited(sink));
    pass(1);
    connect(sink);
  }

  @Test
  void aChangedFileIsTriedAtOnceAlsoAfterItWasMissing() throws Exception {
    SqlOverHttp sql = new SqlOverHttp(sink.connectSettings(), context);
    sql.query(host, "SELECT 1");
    Files.delete(file);
    assertTrue(isAwaited(sink));
    Files.writeString(file, "wrong");
    assertTrue(isAwaited(sink));
    SqlFailure refusal = assertThrows(SqlFailure.class, () -> sql.query(host, "SELECT 1"));
    assertTrue(refusal.isExpiredLogin() && refusal.on(host).awaitsRotation());
    Files.writeString(file, "right");
    sql.query(host, "SELECT 1");
    connect(sink);
  }

  @Test
  void aRotationEndsForAllPathsAtOnce() throws Exception {
    SqlOverHttp sql = new SqlOverHttp(sink.connectSettings(), context);
    sql.query(host, "SELECT 1");
    Files.writeString(file, "wrong");
    assertTrue(isAwaited(sink));
    assertThrows(SqlFailure.class, () -> sql.query(host, "SELECT 1"));
    Files.writeString(file, "right");
    sql.query(host, "SELECT 1");
    pass(200);
    Files.writeString(file, "wrong again");
    assertTrue(isAwaited(sink));
    pass(200);
    assertTrue(isAwaited(sink));
  }

  @Test
  void refusedSqlKeepsNoRowsAway() throws Exception {
    SqlOverHttp sql = new SqlOverHttp(sink.connectSettings(), context);
    sql.query(host, "SELECT 1");
    SERVER.script().httpStatus(401);
    assertThrows(SqlFailure.class, () -> sql.query(host, "SELECT 1"));
    connect(sink);
  }

  @Test
  void aLaneWaitsFiveMinutesAndALaterRotationGetsItsOwn() throws Exception {
    connect(sink);
    Files.writeString(file, "wrong");
    assertTrue(isAwaited(sink));
    long began = clock.nanoTime();
    Sender lane = Sender.builder(sink).context(context).build();
    Await.until(
        "five rounds",
        () -> {
          clock.pass(Duration.ofMillis(100).toNanos());
          return lane.state().attempts() > 5;
        });
    clock.pass(began + Duration.ofSeconds(299).toNanos() - clock.nanoTime());
    assertTrue(isAwaited(sink));
    Await.until(
        "the end",
        () -> {
          clock.pass(Duration.ofMillis(100).toNanos());
          return lane.state().kind() == SenderState.Kind.FAILED;
        });
    assertEquals(ErrorCode.AUTH_FAILED, assertThrows(SfException.class, lane::checkError).code());
    lane.discard();
    pass(3600);
    assertTrue(isAwaited(sink));
  }

  @Test
  void aFirstLoginIsAwaitedOnlyIfItHasWorkedInAnotherProcess() throws Exception {
    Files.writeString(file, "wrong");
    assertFalse(isAwaited(sink));
    Server.of(sink.connectSettings(), context).learn(Map.of(host, Set.of("/write/v4")));
    assertTrue(isAwaited(sink));
  }

  @Test
  void aLiteralSecretAndAPlainSenderAreNotAwaited() throws Exception {
    SenderConfig plain = SenderConfig.parse("ws::addr=" + addr + ";token=" + reference + ";");
    for (SenderConfig config : List.of(sinkWith("token", "right"), plain)) {
      connect(config);
      SERVER.script().refuse(401, Map.of(), 1);
      assertFalse(isAwaited(config));
    }
  }

  @Test
  void aConnectStringIsReadAgainWhileItNamesTheSameServer() throws Exception {
    Files.writeString(file, "ws::addr=" + addr + ";token=first;create_table=on;");
    SenderConfig config = sinkWith("connect_string", reference);
    Credentials login = config.credentials();
    assertTrue(login.rotates());
    assertFalse(config.toString().contains("first"));
    Files.writeString(file, "ws::addr=" + addr + ";token=second;create_table=on;");
    assertEquals("Bearer second", login.authorization());
    assertEquals(login, sinkWith("connect_string", reference).credentials());
    for (String text : List.of("ws::addr=elsewhere;token=third;", "ws:", "")) {
      Files.writeString(file, text);
      assertEquals("Bearer second", login.authorization());
    }
    Files.delete(file);
    assertEquals("Bearer second", login.authorization());
  }
}
