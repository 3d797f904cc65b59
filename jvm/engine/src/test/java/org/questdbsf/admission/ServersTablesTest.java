package org.questdbsf.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.questdbsf.admission.ConnectionTables.Schedule;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.Database;
import org.questdbsf.fixture.Senders;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.sender.Sender;

/**
 * Tests tables that are missing at the check and left for the server to create. Others may recreate
 * such a table and write more to it than the old one had. Only the table's identity then reveals
 * that the server discarded a frame.
 */
class ServersTablesTest extends WithTestServer {
  private static final int OTHERS = 20;

  /** Looks tables up only if an OK is undecided. */
  private static Schedule blind() {
    return new Schedule(Long.MAX_VALUE, Long.MAX_VALUE, 0);
  }

  private static TableSpec leftToServer(String name) {
    List<TableSpec.Column> columns =
        TableSpec.builder(name)
            .column(Database.NUMBER, QwpType.LONG)
            .column(Senders.SYMBOL, QwpType.SYMBOL)
            .build()
            .columns();
    return TableSpec.leftToServer(name, columns, QwpType.TIMESTAMP);
  }

  private Sender open(String... tables) throws Exception {
    String address = "127.0.0.1:" + server.port();
    SenderConfig config = SenderConfig.parse("ws::addr=" + address);
    SqlOverHttp sql = new SqlOverHttp(config.connectSettings());
    TableCheck check = new TableCheck(sql, new SuspendedTables(), blind());
    for (String name : tables) {
      check.require(leftToServer(name));
    }
    return Senders.builder(address, "").admission(check).policyDefaults(ConfigPreset.SINK).build();
  }

  private void create() {
    server.sql(
        "CREATE TABLE "
            + table
            + " (n LONG, s SYMBOL, timestamp TIMESTAMP) TIMESTAMP(timestamp) PARTITION BY DAY WAL");
  }

  private void isReplacedByOneWithMoreTransactions() {
    server.sql("DROP TABLE " + table);
    create();
    for (int n = 0; n < OTHERS; n++) {
      server.sql("INSERT INTO " + table + " (n, timestamp) VALUES (" + (1000 + n) + ", " + n + ")");
    }
  }

  private void assertNothingIsLost(Sender sender) throws Exception {
    isReplacedByOneWithMoreTransactions();
    // One acknowledgement for all: the first frame is lost, the others make up the number.
    server.script().holdAcks(true);
    for (int n = 100; n < 104; n++) {
      Senders.publish(sender, table, n, n + 1);
    }
    server.awaitRows(table, OTHERS + 3);
    server.script().reset();
    sender.awaitAcked(sender.publishedFsn());
    List<Object[]> rows = queryApplied("SELECT DISTINCT n FROM " + table + " ORDER BY n");
    List<Long> expected =
        LongStream.concat(LongStream.range(100, 104), LongStream.range(1000, 1000 + OTHERS))
            .boxed()
            .toList();
    assertEquals(expected, rows.stream().map(row -> (Long) row[0]).toList());
  }

  @Test
  void aTableThatTheServerMadeIsKnownFromItsFirstRowsOn() throws Exception {
    try (Sender sender = open(table)) {
      sender.awaitAcked(Senders.publish(sender, table, 0, 1));
      assertNothingIsLost(sender);
    }
  }

  @Test
  void oneThatIsNotThereHidesNothingOfOthers() throws Exception {
    create();
    try (Sender sender = open(table, table + "_other")) {
      sender.awaitAcked(Senders.publish(sender, table, 0, 1));
      assertNothingIsLost(sender);
    }
  }

  @Test
  void aTableThatTheServerRecreatedIsKnownToo() throws Exception {
    create();
    try (Sender sender = open(table)) {
      sender.awaitAcked(Senders.publish(sender, table, 0, 1));
      server.sql("DROP TABLE " + table);
      sender.awaitAcked(Senders.publish(sender, table, 1, 2));
      sender.awaitAcked(Senders.publish(sender, table, 2, 3));
      assertNothingIsLost(sender);
    }
  }
}
