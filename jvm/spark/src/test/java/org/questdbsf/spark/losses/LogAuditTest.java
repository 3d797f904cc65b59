package org.questdbsf.spark.losses;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.questdbsf.audit.LogAudit;
import org.questdbsf.audit.Mark;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.testserver.TestServer;

/** What a server's tables and logs say of a mark. */
class LogAuditTest {
  private static final long HOUR = 3_600_000;

  private final TestServer server = TestSpark.SERVER;
  private final SenderConfig config =
      SenderConfig.parse("ws::addr=127.0.0.1:" + server.port() + ";");
  private final LogAudit audit =
      new LogAudit(new SqlOverHttp(config.connectSettings()), config.endpoints().get(0));
  private final String table = TestSpark.uniqueTable();
  private Mark.Identity identity;
  private Mark second;

  @BeforeEach
  void twoTransactions() throws Exception {
    create();
    insert();
    insert();
    identity = audit.identify();
    Object[] row =
        server
            .query(
                "SELECT id, directoryName FROM tables() WHERE table_name = '%s'".formatted(table))
            .get(0);
    long id = ((Number) row[0]).longValue();
    second =
        new Mark("db", table, id, row[1].toString(), 2, System.currentTimeMillis(), identity, null);
  }

  private void create() {
    server.sql(
        "CREATE TABLE %s (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL".formatted(table));
  }

  private void insert() {
    server.sql("INSERT INTO %s VALUES (now())".formatted(table));
    server.awaitApplied(table);
  }

  private Mark like(long id, String directory, long transaction, long earlier, Mark.Identity of) {
    return new Mark("db", table, id, directory, transaction, second.atMillis() - earlier, of, null);
  }

  private Mark like(long transaction, long earlier, Mark.Identity of) {
    return like(second.tableId(), second.directory(), transaction, earlier, of);
  }

  private LogAudit.Result judge(Mark mark) throws Exception {
    LogAudit.Result result = new LogAudit.Result();
    audit.judge(List.of(mark), List.of(), identity, result);
    return result;
  }

  private String fate(Mark mark) throws Exception {
    LogAudit.Result result = judge(mark);
    return result.isUndecided(mark)
        ? "undecided"
        : result.lost().contains(mark)
            ? "lost"
            : result.obsolete().contains(mark) ? "obsolete" : "kept";
  }

  @Test
  void aTransactionInTheLogIsKeptThroughTruncateAndNewColumns() throws Exception {
    assertNotNull(identity.database());
    Mark confirmed = judge(second).confirmed().get(second);
    server.sql("TRUNCATE TABLE " + table);
    server.sql("ALTER TABLE %s ADD COLUMN more INT".formatted(table));
    assertEquals(List.of("kept", "kept"), List.of(fate(second), fate(confirmed)));
    assertEquals("lost", fate(confirmed.confirmed(confirmed.committedMicros() - 1, identity)));
  }

  @Test
  void eachTableIsJudgedByItsOwnLog() throws Exception {
    String other = TestSpark.uniqueTable();
    server.sql(
        "CREATE TABLE %s (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL".formatted(other));
    server.sql("INSERT INTO %s VALUES (now())".formatted(other));
    Object[] row =
        server
            .query(
                "SELECT id, directoryName FROM tables() WHERE table_name = '%s'".formatted(other))
            .get(0);
    long id = ((Number) row[0]).longValue();
    Mark first =
        new Mark("db", other, id, row[1].toString(), 1, System.currentTimeMillis(), identity, null);
    LogAudit.Result result = new LogAudit.Result();
    audit.judge(List.of(second, first), List.of(), identity, result);
    assertEquals(Set.of(second, first), result.confirmed().keySet());
  }

  @Test
  void aLogThatEndsEarlierOrHasReachedTheNumberLaterHasLostIt() throws Exception {
    assertEquals(
        List.of("lost", "lost"),
        List.of(fate(like(3, 0, identity)), fate(like(2, HOUR, identity))));
  }

  @Test
  void clocksThatDifferOrWereSetRaiseNoAlarm() throws Exception {
    Mark.Identity serverWasAhead = new Mark.Identity(identity.database(), HOUR);
    assertEquals("kept", fate(like(2, HOUR, serverWasAhead)));
    Mark.Identity serverWasBehind = new Mark.Identity(identity.database(), -HOUR);
    assertEquals("kept", fate(like(2, 0, serverWasBehind)));
  }

  @Test
  void aTableThatWasDroppedReplacedOrRenamedIsNoLoss() throws Exception {
    server.sql("RENAME TABLE %s TO %s_old".formatted(table, table));
    assertEquals("obsolete", fate(second));
    server.sql("DROP TABLE %s_old".formatted(table));
    assertEquals("undecided", fate(second));
    assertEquals("obsolete", fate(like(2, 8 * 24 * HOUR, identity)));
    create();
    assertEquals("obsolete", fate(second));
  }

  @Test
  void aServerFromBeforeTheTableHasLostIt() throws Exception {
    long later = second.tableId() + 1_000_000;
    assertEquals("lost", fate(like(later, "later", 1, 0, identity)), "its name has a lower id");
    assertEquals(
        "lost", fate(like(second.tableId(), "other", 1, 0, identity)), "its id was reused");
    server.sql("DROP TABLE " + table);
    assertEquals("lost", fate(like(2, 0, new Mark.Identity("another", 0))), "an empty server");
  }

  @Test
  void aSuspendedTableKeepsItsTransactionsAndIsNamed() throws Exception {
    server.sql("ALTER TABLE %s SUSPEND WAL".formatted(table));
    server.sql("INSERT INTO %s VALUES (now())".formatted(table));
    assertEquals("kept", fate(like(3, -HOUR, identity)));
    assertEquals(Set.of(table), audit.suspended(List.of(second)));
  }
}
