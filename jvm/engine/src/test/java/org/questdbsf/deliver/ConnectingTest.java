package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.net.ServerSocket;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.questdbsf.admission.AdmissionCheck;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.admission.TableWatch.Query;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.RawServer.Request;
import org.questdbsf.fixture.Recorder;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.ScriptServer.Session;
import org.questdbsf.fixture.ScriptServer.Upgrade;
import org.questdbsf.fixture.Senders;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.status.SenderState;

/** Tests connecting, and running without a connection. */
class ConnectingTest {
  private static Recorder accepting() {
    return Recorder.accepting();
  }

  /** An address where nobody listens. */
  private static String nobody() throws Exception {
    try (ServerSocket socket = new ServerSocket(0)) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  @Test
  void offFailsAfterOneRoundOverAllHosts() throws Exception {
    Recorder refusing = accepting();
    refusing.upgrades = connection -> Upgrade.refuse(503);
    try (ScriptServer server = new ScriptServer(refusing)) {
      SenderBuilder builder =
          Senders.builder(nobody() + "," + server.address(), "initial_connect_retry=off;");
      SfException thrown = assertThrows(SfException.class, builder::build);
      assertEquals(ErrorCode.CONNECT_FAILED, thrown.code());
      assertTrue(thrown.getMessage().contains("503"), thrown.getMessage());
      assertEquals(1, server.connections());
    }
  }

  @Test
  void onWaitsForTheServer() throws Exception {
    Recorder script = accepting();
    script.upgrades = connection -> connection < 3 ? Upgrade.refuse(503) : Upgrade.accept();
    try (ScriptServer server = new ScriptServer(script);
        Sender sender = Senders.open(server, "initial_connect_retry=on;")) {
      assertEquals(4, server.connections());
      assertEquals(3, sender.counters().reconnectAttempts(), "the first one is none");
      assertEquals(SenderState.Kind.OK, sender.state().kind());
      assertEquals(0, sender.counters().reconnectsSucceeded());
    }
  }

  @Test
  void onEndsWithItsBudget() throws Exception {
    SenderBuilder builder =
        Senders.builder(nobody(), "initial_connect_retry=on;reconnect_max_duration_millis=200;");
    SfException thrown = assertThrows(SfException.class, builder::build);
    assertEquals(ErrorCode.OUTAGE_BUDGET_EXHAUSTED, thrown.code());
    assertFalse(thrown.getMessage().contains("PROTOCOL_VIOLATION"), thrown.getMessage());
  }

  @Test
  void asyncTakesRowsBeforeThereIsAServer() throws Exception {
    String address = nobody();
    try (Sender sender = Senders.builder(address, "sql_path=off;").build()) {
      Senders.publish(sender, "t", 0, 5);
      assertTrueEventually(
          () ->
              sender.state().kind() == SenderState.Kind.RECONNECTING
                  && sender.state().attempts() > 1,
          "reconnecting");
      assertEquals(address, sender.state().host());
      Recorder script = accepting();
      int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
      try (ScriptServer server = new ScriptServer(port, script)) {
        sender.awaitAcked(0);
        script.database.assertComplete("t", 5);
        assertTrue(sender.oldestUnackedMillis() == 0);
      }
    }
  }

  @Test
  void theBudgetIsOfOneOutage() throws Exception {
    Recorder script = accepting();
    SenderError error;
    try (ScriptServer server = new ScriptServer(script)) {
      Sender sender = Senders.open(server, "reconnect_max_duration_millis=300;");
      Senders.publish(sender, "t", 0, 1);
      sender.awaitAcked(0);
      server.close();
      SfException thrown = assertThrows(SfException.class, () -> sender.awaitAcked(1));
      assertEquals(ErrorCode.OUTAGE_BUDGET_EXHAUSTED, thrown.code());
      error = sender.terminalError().orElseThrow();
      assertEquals(Category.OUTAGE, error.category());
      sender.close();
    }
  }

  @Test
  void theSinkHasNoBudget() throws Exception {
    SenderConfig config =
        SenderConfig.of(
            ConnectString.parse("ws::addr=" + nobody() + ";reconnect_initial_backoff_millis=1;"),
            ConfigPreset.SINK);
    assertEquals(0, config.reconnectMaxDurationMillis());
    DeliveryParts<?> parts = Sender.builder(config);
    assertEquals(ConfigPreset.SINK, parts.policyDefaults);
  }

  @Test
  void aRefusedCredentialEndsThePlainSenderAtOnce() throws Exception {
    for (int status : new int[] {401, 403}) {
      Recorder script = accepting();
      script.upgrades = connection -> Upgrade.refuse(status);
      try (ScriptServer server = new ScriptServer(script)) {
        Sender sender = Senders.open(server, "");
        assertEquals(
            ErrorCode.AUTH_FAILED,
            assertThrows(SfException.class, () -> sender.awaitAcked(0)).code());
        assertEquals(Category.SECURITY_ERROR, sender.terminalError().orElseThrow().category());
        assertEquals(1, server.connections());
        sender.close();
      }
    }
  }

  @Test
  void theSinkAsksForThreeRounds() throws Exception {
    Recorder script = accepting();
    script.upgrades = connection -> Upgrade.refuse(401);
    try (ScriptServer first = new ScriptServer(script);
        ScriptServer second = new ScriptServer(script)) {
      Sender sender =
          Senders.builder(first.address() + "," + second.address(), "")
              .policyDefaults(ConfigPreset.SINK)
              .errorHandler(error -> {})
              .build();
      assertEquals(
          ErrorCode.AUTH_FAILED,
          assertThrows(SfException.class, () -> sender.awaitAcked(0)).code());
      assertEquals(3, first.connections());
      assertEquals(3, second.connections());
      sender.close();
    }
  }

  @Test
  void theSinkGoesOnWhileOneHostSaysSomethingElse() throws Exception {
    Recorder refusing = accepting();
    refusing.upgrades = connection -> Upgrade.refuse(401);
    Recorder late = accepting();
    late.upgrades = connection -> connection < 6 ? Upgrade.refuse(503) : Upgrade.accept();
    try (ScriptServer first = new ScriptServer(refusing);
        ScriptServer second = new ScriptServer(late);
        Sender sender =
            Senders.builder(first.address() + "," + second.address(), "")
                .policyDefaults(ConfigPreset.SINK)
                .build()) {
      Senders.publish(sender, "t", 0, 1);
      sender.awaitAcked(0);
    }
  }

  @Test
  void replicasAreLeftForThePrimary() throws Exception {
    Recorder replica = accepting();
    replica.upgrades = connection -> Upgrade.refuse(421, "X-QuestDB-Role", "REPLICA");
    Recorder primary = accepting();
    try (ScriptServer first = new ScriptServer(replica);
        ScriptServer second = new ScriptServer(primary);
        Sender sender =
            Senders.builder(first.address() + "," + second.address(), "initial_connect_retry=off;")
                .build()) {
      for (int n = 0; n < 3; n++) {
        Senders.publish(sender, "t", n, n + 1);
        sender.awaitAcked(n);
        server(second);
      }
      primary.database.assertComplete("t", 3);
      assertEquals(1, first.connections(), "the healthy one is asked first from then on");
    }
  }

  private static void server(ScriptServer server) throws InterruptedException {
    server.run(() -> server.open.forEach(Session::reset));
  }

  @Test
  void anotherHostTakesOver() throws Exception {
    Recorder one = accepting();
    Recorder two = accepting();
    try (ScriptServer second = new ScriptServer(two)) {
      ScriptServer first = new ScriptServer(one);
      try (Sender sender = Senders.builder(first.address() + "," + second.address(), "").build()) {
        Senders.publish(sender, "t", 0, 1);
        sender.awaitAcked(0);
        first.close();
        Senders.publish(sender, "t", 1, 2);
        sender.awaitAcked(1);
        assertEquals(List.of(1L), two.database.all("t"));
        assertEquals(1, sender.counters().reconnectsSucceeded());
      }
    }
  }

  @Test
  void reconnectsArePacedAlsoWhenEachUpgradeSucceeds() throws Exception {
    Recorder script = new Recorder((session, sequence, n, message) -> session.closeWith(1000, ""));
    try (ScriptServer server = new ScriptServer(script)) {
      SenderBuilder builder = Senders.builder(server.address(), "");
      builder.pacer(new ReconnectPacer(ReconnectPacer.MAX_PER_SECOND));
      long began = System.nanoTime();
      try (Sender sender = builder.build()) {
        Senders.publish(sender, "t", 0, 1);
        assertTrueEventually(() -> server.connections() > 30, "enough to measure");
        Long[] at = server.upgradeNanos.toArray(new Long[0]);
        // The server may see an attempt late, but sees it before the next one begins.
        long beforeAttempt = began;
        for (int i = 0; i + 20 < at.length; i++) {
          assertTrue(at[i + 20] - beforeAttempt >= 1_000_000_000L, "21 connections in a second");
          beforeAttempt = at[i];
        }
        sender.discard();
      }
    }
  }

  @Test
  void admissionIsCheckedBeforeAnythingIsSent() throws Exception {
    Recorder script = accepting();
    AtomicBoolean added = new AtomicBoolean();
    List<String> log = new CopyOnWriteArrayList<>();
    boolean[] open = {false};
    TableWatch watch =
        new TableWatch() {
          @Override
          public OptionalLong dueSince(String table, boolean quiet, long now) {
            return added.get() ? OptionalLong.of(now) : OptionalLong.empty();
          }

          @Override
          public Request request(Query query, long now) {
            added.set(false);
            log.add("more after " + script.all());
            return TableWatch.super.request(query, now);
          }
        };
    AdmissionCheck admission =
        (endpoint, lostAt, notices) -> {
          log.add("admit after " + script.all());
          if (!open[0]) {
            open[0] = true;
            throw new AdmissionDenied(
                false, new SfException(ErrorCode.CONNECT_FAILED, "/exec is not up yet"));
          }
          return watch;
        };
    try (ScriptServer server = new ScriptServer(script);
        Sender sender = Senders.builder(server.address(), "").admission(admission).build()) {
      Senders.publish(sender, "t", 0, 1);
      sender.awaitAcked(0);
      added.set(true);
      Senders.publish(sender, "u", 1, 2);
      sender.awaitAcked(1);
      assertEquals(List.of("admit after []", "admit after []", "more after [0]"), log);
    }
  }

  @Test
  void aPermanentDenialOfAdmissionEndsTheSender() throws Exception {
    Recorder script = accepting();
    AdmissionCheck admission =
        (endpoint, lostAt, notices) -> {
          throw new AdmissionDenied(
              true, new SfException(ErrorCode.TABLE_MISMATCH, "table t has no keys"));
        };
    try (ScriptServer server = new ScriptServer(script)) {
      Sender sender = Senders.builder(server.address(), "").admission(admission).build();
      SfException thrown = assertThrows(SfException.class, () -> sender.awaitAcked(0));
      assertEquals(ErrorCode.TABLE_MISMATCH, thrown.code());
      assertTrue(thrown.getMessage().contains("has no keys"), thrown.getMessage());
      assertTrue(script.all().isEmpty());
      sender.close();
    }
  }

  @Test
  void aServerThatSaysNothingIsPingedAndThenLeft() throws Exception {
    ManualClock clock = new ManualClock();
    // A PING is due after a second. The rest of the timeout passes when that PING has arrived.
    Recorder silent = new Recorder((session, sequence, n, message) -> clock.passMillis(1000));
    silent.onPing = () -> clock.passMillis(1500);
    silent.pong = false;
    Recorder alive = accepting();
    try (EngineContext context = clock.newContext();
        ScriptServer first = new ScriptServer(silent);
        ScriptServer second = new ScriptServer(alive);
        Sender sender =
            Senders.builder(first.address() + "," + second.address(), "ack_timeout_millis=2500;")
                .context(context)
                .build()) {
      Senders.publish(sender, "t", 0, 1);
      sender.awaitAcked(0);
      alive.database.assertComplete("t", 1);
      assertEquals(1, silent.pings.size());
      assertFalse(silent.all().isEmpty());
    }
  }

  @Test
  void acknowledgementsHeldBackComeWithThePing() throws Exception {
    ScriptServer[] holder = new ScriptServer[1];
    Recorder lazy = new Recorder((session, sequence, n, message) -> {});
    lazy.onPing = () -> holder[0].open.forEach(s -> s.ok(s.received() - 1));
    try (ScriptServer server = new ScriptServer(lazy);
        Sender sender = Senders.open(server, "")) {
      holder[0] = server;
      for (int n = 0; n < 3; n++) {
        Senders.publish(sender, "t", n, n + 1);
      }
      sender.awaitAcked(2);
      assertEquals(1, lazy.connections.size());
      assertTrue(sender.counters().ackLatencyMaxMillis() >= 900, "latency is counted");
    }
  }
}
