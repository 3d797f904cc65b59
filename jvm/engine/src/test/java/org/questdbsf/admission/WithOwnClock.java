package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.Senders;
import org.questdbsf.fixture.SkippingClock;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sender.Sender;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.slot.io.DiskIo;

/** Gives each test senders whose clock it can move ahead. */
abstract class WithOwnClock extends WithTestServer {
  final SkippingClock clock = new SkippingClock();
  final EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION);
  final String other = table + "_other";
  @TempDir Path dir;
  private long next;

  @AfterEach
  void closeContext() throws Exception {
    context.close();
  }

  SenderBuilder builder(String keys) {
    return Senders.builder(
            "127.0.0.1:" + server.port(), "initial_connect_retry=on;auto_flush=off;" + keys)
        .context(context);
  }

  String slot() {
    return "sf_dir=" + dir + ";sf_min_free_bytes=0;sender_id=own;";
  }

  TableSpec.Builder spec(String name) {
    return TableSpec.builder(name)
        .column(Database.NUMBER, QwpType.LONG)
        .column(Senders.SYMBOL, QwpType.SYMBOL)
        .designated("ts", QwpType.TIMESTAMP);
  }

  void create(String name) {
    server.sql(spec(name).onMissing(OnMissingTable.CREATE).build().createDdl());
  }

  boolean exists(String name) {
    return !server.query("SELECT id FROM tables() WHERE table_name = '" + name + "'").isEmpty();
  }

  /** Publishes a frame with one row, and returns its FSN. */
  long publish(Sender sender, String name) throws InterruptedException {
    return Senders.publish(sender, name, next, ++next);
  }

  void deliver(Sender sender, String name) throws InterruptedException {
    sender.awaitAcked(publish(sender, name));
  }

  /** Asserts the number of rows, and that each is there once, with its symbol. */
  void assertOnce(String name, long rows) {
    server.awaitApplied(name);
    String counts = "SELECT count(), count_distinct(n) FROM " + name + " WHERE s = 's' || n % 1000";
    assertEquals(List.of(rows, rows), List.of(server.query(counts).get(0)));
  }
}
