package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.Recorder;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.ScriptServer.Session;
import org.questdbsf.fixture.Senders;
import org.questdbsf.net.ws.ServerReply.TableTxn;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.SenderError;
import org.questdbsf.reject.UnansweredDisconnects;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.status.SenderState;

/** Tests servers that receive frames and respond, but never acknowledge them. */
class UnacknowledgedTest {
  private final ManualClock clock = new ManualClock();

  /** PONGs, PINGs and repeated OKs are no progress. */
  @Test
  void aServerThatTalksAndNeverAcknowledgesIsLeft() throws Exception {
    byte[] unknown = {2, 0, 0};
    for (Consumer<Session> talk :
        List.<Consumer<Session>>of(
            session -> {}, session -> session.raw(unknown), session -> session.okNaming(0))) {
      Recorder talker =
          new Recorder((session, sequence, n, message) -> {
            if (n == 0) {
              session.ok(sequence);
            } else {
              talkOn(session, talk);
            }
          });
      Recorder alive = Recorder.accepting();
      try (EngineContext context = clock.newContext();
          ScriptServer first = new ScriptServer(talker);
          ScriptServer second = new ScriptServer(alive);
          Sender sender =
              Senders.builder(first.address() + "," + second.address(), "ack_timeout_millis=700;")
                  .context(context)
                  .build()) {
        Senders.publish(sender, "t", 0, 1);
        sender.awaitAcked(0);
        Senders.publish(sender, "t", 1, 2);
        sender.awaitAcked(1);
        assertEquals(List.of(1L), alive.database.all("t").stream().distinct().toList());
      }
    }
  }

  /** It has acknowledged; making rows durable may take longer than an acknowledgement. */
  @Test
  void aServerThatIsSlowToMakeRowsDurableIsNotLeft() throws Exception {
    String keys =
        "ack_timeout_millis=1000;request_durable_ack=on;durable_ack_keepalive_interval_millis=10;";
    Recorder slow =
        new Recorder((session, sequence, n, message) -> {
          session.ok(sequence);
          clock.passMillis(10);
        });
    slow.upgrades = c -> ScriptServer.Upgrade.accept("X-QWP-Durable-Ack", "enabled");
    try (EngineContext context = clock.newContext();
        ScriptServer server = new ScriptServer(slow);
        Sender sender = Senders.builder(server.address(), keys).context(context).build()) {
      Senders.publish(sender, "t", 0, 1);
      // Only a sender that has read the OK pings after 10 ms.
      assertTrueEventually(() -> slow.pings.size() == 1, "the first PING");
      clock.passMillis(2000);
      assertTrueEventually(
          () -> slow.pings.size() > 1 || slow.connections.size() > 1, "a PING or a reconnect");
      server.run(() -> server.open.forEach(session -> session.durable(new TableTxn("t", 1))));
      sender.awaitAcked(0);
      assertEquals(1, slow.connections.size());
      assertEquals(0, sender.counters().framesReplayed());
    }
  }

  /** Nor does a sender wait indefinitely for a server that makes nothing durable. */
  @Test
  void aServerThatMakesNothingDurableIsLeftInTheEnd() throws Exception {
    Recorder recorder = new Recorder((session, sequence, n, message) -> session.ok(sequence));
    recorder.upgrades = c -> ScriptServer.Upgrade.accept("X-QWP-Durable-Ack", "enabled");
    try (ScriptServer server = new ScriptServer(recorder);
        Sender sender =
            Senders.builder(
                    server.address(),
                    "ack_timeout_millis=100;request_durable_ack=on;close_flush_timeout_millis=1;")
                .build()) {
      Senders.publish(sender, "t", 0, 1);
      Database.assertTrueEventually(() -> recorder.connections.size() > 1, "another connection");
      assertEquals(-1, sender.ackedFsn());
      Senders.assertCloseAbandons(sender);
    }
  }

  /** Talks until the connection ends. The sender's time passes only meanwhile. */
  private void talkOn(Session session, Consumer<Session> talk) {
    talk.accept(session);
    clock.passMillis(20);
    session.later(
        20,
        () -> {
          if (session.isOpen()) {
            talkOn(session, talk);
          }
        });
  }

  @Test
  void aServerThatNeverAcknowledgesIsReportedAndExhaustsTheBudget() throws Exception {
    AtomicReference<Sender> watched = new AtomicReference<>();
    List<SenderState.Kind> states = new CopyOnWriteArrayList<>();
    Recorder silent =
        new Recorder((session, sequence, n, message) -> {
          states.add(watched.get().state().kind());
          clock.passMillis(50);
        });
    List<SenderError> told = new CopyOnWriteArrayList<>();
    try (EngineContext context = clock.newContext();
        ScriptServer server = new ScriptServer(silent)) {
      Sender sender =
          Senders.builder(
                  server.address(), "ack_timeout_millis=50;reconnect_max_duration_millis=1000;")
              .errorHandler(told::add)
              .context(context)
              .build();
      watched.set(sender);
      Senders.publish(sender, "t", 0, 1);
      SfException end = assertThrows(SfException.class, () -> sender.awaitAcked(0));
      assertEquals(ErrorCode.OUTAGE_BUDGET_EXHAUSTED, end.code());
      assertTrue(states.contains(SenderState.Kind.REJECTING), states.toString());
      assertNames(end.getMessage(), "50 ms");
      assertTrue(
          silent.all().size() >= UnansweredDisconnects.FIRST_REPORT, silent.all().toString());
      assertEquals(Category.OUTAGE, sender.terminalError().orElseThrow().category());
      Senders.assertCloseAbandons(sender);
    }
  }
}
