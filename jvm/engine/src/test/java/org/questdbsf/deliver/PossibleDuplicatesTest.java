package org.questdbsf.deliver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.Logs;
import org.questdbsf.fixture.Senders;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.sender.Sender;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.testserver.CutRule;
import org.questdbsf.testserver.NackRule;

/** Tests which repeated rows a sender reports as possible duplicates. */
class PossibleDuplicatesTest extends WithTestServer {
  private SenderCounters counters;

  /** Sends one frame of 40 rows, and returns the log. */
  private String send(String keys) throws Exception {
    server.sql(
        "CREATE TABLE %s (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL %s"
            .formatted(table, keys));
    String address = "127.0.0.1:" + server.port();
    return Logs.of(() -> {
      try (Sender sender = Senders.builder(address, "on_internal_error=retry;").build()) {
        sender.awaitAcked(Senders.publish(sender, table, 0, 40));
        counters = sender.counters();
      }
    });
  }

  @Test
  void rowsWhoseAcknowledgementWasLostAreReported() throws Exception {
    server.script().drop(new CutRule(0, null, 1, 1));
    String log = send("");
    assertRowCount(80);
    assertEquals(40, counters.snapshot().get("possible_duplicates"));
    assertTrue(log.contains("table '" + table + "' may have up to 40 duplicates"), log);
  }

  @Test
  void tablesWithKeysAreNotReported() throws Exception {
    server.script().drop(new CutRule(0, null, 1, 1));
    assertRepeatedWithoutDuplicates(send("DEDUP UPSERT KEYS(ts)"));
  }

  @Test
  void rejectedRowsAreNotReported() throws Exception {
    server.script().nack(NackRule.once(0x06, "busy"));
    assertRepeatedWithoutDuplicates(send(""));
  }

  private void assertRepeatedWithoutDuplicates(String log) {
    assertRowCount(40);
    assertEquals(40, counters.rowsReplayed());
    assertEquals(0, counters.possibleDuplicates());
    assertFalse(log.contains("duplicates"), log);
  }
}
