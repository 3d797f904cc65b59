package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.Recorder;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.sender.Sender;
import org.questdbsf.testserver.CutRule;
import org.questdbsf.testserver.Release;

/** The tiers of {@code request_durable_ack}. */
class DurableTiersTest extends WithTestServer {
  private static Sender open(String address, String tiers) throws InterruptedException {
    String keys = "durable_ack_keepalive_interval_millis=10;initial_connect_retry=off;";
    return Senders.builder(address, keys + "request_durable_ack=" + tiers + ";").build();
  }

  @ParameterizedTest
  @ValueSource(strings = {"on", "local", "replicated", "local,replicated", "Replicated,LOCAL"})
  void aFrameIsKeptAndSentAgainUntilTheStrongestTierConfirmsIt(String tiers) throws Exception {
    server.script().like(Release.V10_2).grantDurableAcks(true).holdDurableAcks(true);
    try (Sender sender = open("127.0.0.1:" + server.port(), tiers)) {
      Senders.publish(sender, table, 0, 1);
      server.awaitRows(table, 1);
      // The close frame follows the OK and any weaker confirmation.
      server.script().close(new CutRule(1001, "going away", 0, 1));
      Database.assertTrueEventually(() -> sender.counters().reconnectsSucceeded() == 1, "back");
      assertEquals(-1, sender.ackedFsn());
      server.script().holdDurableAcks(false);
      sender.awaitAcked(0);
      server.awaitRows(table, 2);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "on, local",
    "local, enabled",
    "local, replicated",
    "local, ''",
    "replicated, local",
    "'local,replicated', local",
    "'local,replicated', replicated"
  })
  void aPartialOrOtherGrantIsRefused(String asked, String granted) throws Exception {
    Recorder script = new Recorder((session, sequence, n, message) -> session.okNaming(sequence));
    script.upgrades = connection -> ScriptServer.Upgrade.accept("X-QWP-Durable-Ack", granted);
    try (ScriptServer other = new ScriptServer(script)) {
      SfException error = assertThrows(SfException.class, () -> open(other.address(), asked));
      assertEquals(ErrorCode.DURABLE_ACK_UNAVAILABLE, error.code());
      assertTrue(error.getMessage().contains("ack=" + asked + ")"), error.getMessage());
    }
  }
}
