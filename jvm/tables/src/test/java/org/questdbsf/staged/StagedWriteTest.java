package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.fixture.WithTestServer;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.rows.Committed;

/** Staged writes whose rows SQL puts into the staging table, in place of tasks. */
class StagedWriteTest extends WithTestServer {
  private static final TimeRanges FIRST_DAY = TimeRanges.of(null, Instant.ofEpochSecond(86_400));

  private final SqlGateway gateway = new SqlGateway();
  private final ConnectSettings settings =
      SenderConfig.parse("ws::addr=" + gateway.endpoint() + ";").connectSettings();

  @BeforeEach
  void create() {
    server.sql(
        "CREATE TABLE " + table + " (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL");
    server.sql("INSERT INTO " + table + " VALUES (0, 100000), ('1970-01-02', 1000)");
  }

  @AfterEach
  void end() {
    gateway.close();
  }

  /** Stages 30 rows of the value 1, seven for each time. */
  private DrivenWrite staged(Replaced replaced) throws InterruptedException {
    DrivenWrite write = new DrivenWrite(settings, table, replaced, 60_000);
    write.prepare();
    write.chooseNumbering(List.of("v"), false);
    write.open();
    server.sql(
        "INSERT INTO "
            + write.stagingName()
            + " SELECT (x / 7)::timestamp, 1, x FROM long_sequence(30)");
    return write;
  }

  private static Void commit(DrivenWrite write, long rows, long bytes) throws InterruptedException {
    try {
      write.commit(new Committed(List.of(0L), rows, bytes, 0, false));
      return null;
    } finally {
      write.close();
    }
  }

  private void assertSum(long sum) {
    ServerTables tables = new ServerTables(settings);
    assertEquals(List.of(List.of(sum)), tables.query("SELECT sum(v) FROM " + table).rows());
    assertEquals(
        List.of(), tables.list().stream().filter(name -> name.startsWith(table + "_")).toList());
  }

  @Test
  void manyBytesAreCutIntoTransactions() throws Exception {
    commit(staged(new Replaced.Times(FIRST_DAY)), 30, 1L << 30);
    assertEquals(
        3, gateway.statements.stream().filter(sql -> sql.contains("INSERT ATOMIC")).count());
    assertSum(1030);
  }

  @Test
  void aMissingRowReplacesNothing() throws Exception {
    DrivenWrite write = staged(new Replaced.All());
    assertEquals(
        ErrorCode.TABLE_MISMATCH,
        assertThrows(SfException.class, () -> commit(write, 31, 0)).code());
    assertSum(101_000);
  }

  @Test
  void twoWritesOfOneRangeTakeTurns() throws Exception {
    DrivenWrite one = staged(new Replaced.Times(FIRST_DAY));
    DrivenWrite other = staged(new Replaced.Times(FIRST_DAY));
    FutureTask<Void> beside = new FutureTask<>(() -> commit(other, 30, 0));
    new Thread(beside).start();
    commit(one, 30, 0);
    beside.get();
    assertSum(1030);
  }

  @Test
  @Tag("nightly")
  void onlyOneOfTwoRerunsFinishesADeadWrite() throws Exception {
    DrivenWrite dead = staged(new Replaced.Times(FIRST_DAY));
    gateway.answer("INSERT ATOMIC", SqlGateway.Answer.error(400, "No space left"));
    assertThrows(SfException.class, () -> commit(dead, 30, 0));
    gateway.rule = statement -> null;
    Callable<Void> rerun = () -> commit(staged(new Replaced.Times(FIRST_DAY)), 30, 0);
    FutureTask<Void> beside = new FutureTask<>(rerun);
    new Thread(beside).start();
    rerun.call();
    beside.get();
    assertSum(1030);
  }
}
