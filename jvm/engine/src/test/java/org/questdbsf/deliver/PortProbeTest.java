package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.fixture.Texts.assertNames;

import java.io.IOException;
import java.io.InputStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.fixture.RawServer.Peer;
import org.questdbsf.fixture.RawServer.Script;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.PortProbe;
import org.questdbsf.sender.Sender;

/** Tests which servers that hang up are a wrong port, and which are an outage. */
class PortProbeTest {
  private static void postgres(Peer peer) throws IOException {
    InputStream in = peer.socket.getInputStream();
    byte[] head = in.readNBytes(8);
    if (head.length == 8 && head[3] == 8) {
      peer.write("N");
      peer.endedByFin();
    }
  }

  private static void ilp(Peer peer) throws IOException {
    InputStream in = peer.socket.getInputStream();
    int next = in.read();
    while (next == '\n') {
      next = in.read();
    }
  }

  private static void assertRecognized(Script script, String name) throws Exception {
    try (RawServer server = new RawServer(script)) {
      var config =
          SenderConfig.parse("ws::addr=" + server.endpoint() + ";initial_connect_retry=on;");
      SfException thrown = assertThrows(SfException.class, Sender.builder(config)::build);
      assertEquals(ErrorCode.CONNECT_FAILED, thrown.code());
      assertNames(thrown.getMessage(), name, "9000");
    }
  }

  @Test
  void thePostgresPortEndsASenderThatWouldRetry() throws Exception {
    assertRecognized(PortProbeTest::postgres, "PostgreSQL");
  }

  @Test
  void theIlpPortEndsASenderThatWouldRetry() throws Exception {
    assertRecognized(PortProbeTest::ilp, "ILP");
  }

  @Test
  void aSilentPortIsSuspectedByItsNumberButStaysAnOutage() {
    var hosts = SenderConfig.parse("ws::addr=h:8812,h:9000;").connectSettings().endpoints();
    ConnectFailure failure = ConnectFailure.transport(hosts.get(0), "silent", null);
    assertEquals(ConnectFailure.Kind.TRANSPORT, failure.kind());
    assertNames(failure.getMessage(), "PostgreSQL", "9000");
    assertEquals("silent", ConnectFailure.transport(hosts.get(1), "silent", null).getMessage());
  }

  static Stream<Named<Script>> proxies() {
    return Stream.of(
        Named.of("closes at once", peer -> {}),
        Named.of("resets at once", Peer::reset),
        Named.of("closes after a byte", peer -> peer.socket.getInputStream().read()),
        Named.of("closes after a while", peer -> Thread.sleep(600)),
        Named.of(
            "skips blank lines and answers the rest",
            peer -> {
              ilp(peer);
              peer.write("HTTP/1.1 400 Bad Request\r\n\r\n");
            }));
  }

  @ParameterizedTest
  @MethodSource("proxies")
  void aProxyThatHangsUpStaysAnOutage(Script proxy) throws Exception {
    // The probe gives one connection twice the time that the other took, so make that time long.
    ManualClock clock = new ManualClock();
    Script slow =
        peer -> {
          clock.passMillis(RawServer.PATIENCE_MILLIS / 2);
          quietly(proxy, peer);
        };
    try (RawServer server = new RawServer(slow)) {
      var settings = SenderConfig.parse("ws::addr=" + server.endpoint() + ";").connectSettings();
      ConnectFailure failure = ConnectFailure.hangUp(server.endpoint(), "hung up", null);
      assertSame(failure, PortProbe.explain(failure, settings, clock));
    }
  }

  private static void quietly(Script script, Peer peer) throws Exception {
    try {
      script.serve(peer);
    } catch (IOException e) {
      // the probe has gone
    }
  }
}
