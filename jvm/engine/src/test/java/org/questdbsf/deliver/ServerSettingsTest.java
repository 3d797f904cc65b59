package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.Logs;
import org.questdbsf.fixture.Senders;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.Sender;

/** A plain sender against a server whose settings are not the defaults. */
class ServerSettingsTest extends WithTestServer {
  /** The shared context may have given its warnings already. */
  private final EngineContext context =
      new EngineContext(Clock.SYSTEM, EngineContext.shared().disk());

  @BeforeEach
  void createTableWithoutKeys() {
    server.sql(
        "CREATE TABLE "
            + table
            + " (n LONG, s SYMBOL, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
  }

  @AfterEach
  void closeContext() throws Exception {
    context.close();
  }

  private Sender open(String keys) throws InterruptedException {
    String address = "127.0.0.1:" + server.port();
    return Senders.builder(address, "auto_flush=off;" + keys).context(context).build();
  }

  private void write(Sender sender, int from, int to) throws InterruptedException {
    for (int n = from; n < to; n++) {
      Senders.writeRow(sender, table, n);
    }
    sender.flush();
  }

  @Test
  void framesThatTheServerCommitsEarlyArriveOnce() throws Exception {
    server.script().apply("{\"like\": \"10.0\", \"max_uncommitted_rows\": 50}");
    String log =
        Logs.of(() -> {
          try (Sender sender = open("")) {
            for (int from = 0; from < 400; from += 100) {
              write(sender, from, from + 10);
              write(sender, from + 10, from + 100);
              assertTrue(sender.drain(30_000));
            }
            assertEquals(0, sender.counters().framesReplayed());
          }
        });
    assertRowCount(400);
    assertEquals(1, Warnings.logged(log, WarningCode.ACK_INCOMPLETE).size(), log);
  }

  @Test
  void rowsWaitForASuspendedTable() throws Exception {
    server.script().apply("{\"deny_suspended_writes\": true}");
    server.sql("ALTER TABLE " + table + " SUSPEND WAL");
    try (Sender sender = open("max_frame_rejections=2;poison_min_escalation_window_millis=0;")) {
      write(sender, 0, 10);
      assertTrueEventually(() -> sender.counters().serverErrors() > 3, "more than a poison frame");
      server.sql("ALTER TABLE " + table + " RESUME WAL");
      assertTrue(sender.drain(30_000));
    }
    assertRowCount(10);
  }
}
