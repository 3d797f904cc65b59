package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.ScriptServer;
import org.questdbsf.fixture.Senders;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.decode.QwpMessage;
import org.questdbsf.sender.Sender;
import org.questdbsf.table.AdmissionCheck;
import org.questdbsf.table.TableWatch;

class CrowdedServerTest {
  @Test
  void aRefusalBesideAWorkingConnectionNamesTheLimit() throws Exception {
    try (ScriptServer server =
            new ScriptServer((session, sequence, message) -> session.ok(sequence));
        Sender working = Senders.builder(server.address(), "initial_connect_retry=on;").build()) {
      server.stopListening();
      SfException e =
          assertThrows(
              SfException.class,
              () -> Senders.builder(server.address(), "initial_connect_retry=off;").build());
      assertNames(e.getMessage(), ConnectionLimit.SETTING);
    }
  }

  @Test
  @Timeout(60)
  void aSenderThatTookTheLastPlaceGivesItUpAndSendsWhenThereIsRoom() throws Exception {
    // Only giving way can end the wait for SQL within this test's time.
    String patient = "auth_timeout_ms=600000;";
    CountDownLatch thirdUpgrade = new CountDownLatch(1);
    ScriptServer.Script script =
        new ScriptServer.Script() {
          @Override
          public ScriptServer.Upgrade upgrade(int connection) {
            if (connection == 2) {
              thirdUpgrade.countDown();
              return ScriptServer.Upgrade.refuse(503);
            }
            return ScriptServer.Upgrade.accept();
          }

          @Override
          public void message(ScriptServer.Session session, long sequence, QwpMessage message) {
            session.ok(sequence);
          }
        };
    try (ScriptServer server = new ScriptServer(script)) {
      server.limitConnections(2);
      Sender first = Senders.open(server, "initial_connect_retry=on;");
      try (Sender last = Senders.open(server, patient)) {
        long fsn = Senders.publish(last, "t", 0, 1);
        thirdUpgrade.await();
        server.limitConnections(3);
        last.awaitAcked(fsn);
        assertEquals(1, server.transactions.get("t"));
      } finally {
        first.close();
      }
    }
  }

  /** Lookups that get an answer only while the server has room for them. */
  private record NeedsRoom(ScriptServer server, int limit, AtomicInteger failing, AtomicBoolean due)
      implements AdmissionCheck, TableWatch {
    @Override
    public void admit(Endpoint endpoint) {}

    @Override
    public TableWatch watch() {
      return this;
    }

    @Override
    public boolean identifiesTables(Endpoint endpoint) {
      return true;
    }

    @Override
    public boolean isDue(boolean quiet, long time) {
      return due.getAndSet(false);
    }

    @Override
    public Lookup lookUp(Endpoint endpoint, Query query) throws InterruptedException {
      Database.assertTrueEventually(() -> server.open.size() < limit, "room for SQL");
      boolean fails = failing.getAndDecrement() > 0;
      return new Lookup(fails ? LookupResult.UNKNOWN : LookupResult.SAME, query.since());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void aSenderWhoseOkWaitsForSqlMakesRoomAndSendsNothingTwice(int failures) throws Exception {
    AtomicBoolean due = new AtomicBoolean();
    try (ScriptServer server =
            new ScriptServer((session, sequence, message) -> session.ok(sequence));
        Sender other = Senders.open(server, "initial_connect_retry=on;");
        Sender sender =
            Senders.builder(server.address(), "")
                .admission(new NeedsRoom(server, 2, new AtomicInteger(failures), due))
                .build()) {
      sender.awaitAcked(Senders.publish(sender, "t", 0, 1));
      Database.assertTrueEventually(() -> server.connections() == 3, "a new connection");
      assertEquals(1, server.transactions.get("t"));
      assertEquals(0, sender.counters().reconnectAttempts());

      due.set(true); // a lookup before the next frame
      sender.awaitAcked(Senders.publish(sender, "t", 1, 2));
      assertEquals(2, server.transactions.get("t"));
    }
  }
}
