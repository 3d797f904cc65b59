package org.questdbsf.spark.write.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.spark.write.task.ExactWrite.HELD;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.fixture.Database;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.spark.write.lane.Destinations;
import org.questdbsf.spark.write.task.CommitRelay;
import org.questdbsf.spark.write.task.ExactFixture;
import org.questdbsf.spark.write.task.ExactWrite;
import org.questdbsf.spark.write.task.OneTask;
import org.questdbsf.swap.SwapNames;
import org.questdbsf.testserver.Release;

/** Another table takes the name while an append is under way. */
@Timeout(120)
class SwappedTableTest extends ExactFixture {
  private static final List<Long> ROWS = values(0, 6);

  private volatile String old = table + "_old";
  private SqlOverHttp sql;

  @AfterEach
  void dropOldTable() {
    server.sql("DROP TABLE IF EXISTS " + old);
  }

  private void swap() {
    server.sql("RENAME TABLE %s TO %s".formatted(table, old));
    server.sql("CREATE TABLE " + table + " " + ExactWrite.COLUMNS);
  }

  /** The server shows that it has the first frame by the WAL that it opens. */
  private void afterFirstFrame(CommitRelay.Work change) {
    Object directory =
        server.query("SELECT directoryName FROM tables() WHERE table_name = '" + table + "'")
            .get(0)[0];
    Path wal = server.root().resolve("db/" + directory + "/wal1");
    relay.betweenFrames =
        () -> {
          Database.assertTrueEventually(() -> Files.exists(wal), "the first frame");
          change.run();
        };
  }

  private void append() throws Exception {
    write(HELD, "frame_rows", "2").task(ROWS).commit();
  }

  private Object oldRows() {
    server.awaitApplied(old);
    return server.query("SELECT count() FROM " + old).get(0)[0];
  }

  @Test
  void allRowsGoToTheNewTableIfTheOldOneHasNone() throws Exception {
    server.script().like(Release.V10_0);
    afterFirstFrame(this::swap);
    append();
    assertRows(ROWS);
    assertEquals(0L, oldRows());
  }

  @ParameterizedTest
  @EnumSource(names = {"V10_1", "V10_2"})
  void rowsInTheRenamedTableFailTheWrite(Release release) throws Exception {
    server.script().like(release);
    afterFirstFrame(this::swap);
    String message = assertFails(ErrorCode.OUTCOME_UNKNOWN, this::append).getMessage();
    assertTrue(message.contains("'" + old + "'"), message);
    assertRows();
    assertEquals(2L, oldRows());
    append();
    assertRows(ROWS);
  }

  @Test
  void aSecondRenameDoesNotHideThoseRows() throws Exception {
    String last = old;
    old = table + "_tmp";
    afterFirstFrame(() -> {
      swap();
      relay.betweenFrames =
          () -> {
            server.awaitRows(old, 2);
            server.sql("RENAME TABLE %s TO %s".formatted(old, last));
            old = last;
          };
    });
    assertFails(ErrorCode.OUTCOME_UNKNOWN, this::append);
    assertRows();
  }

  @Test
  void theOldTableOfAnOverwriteDoesNotCount() throws Exception {
    old = SwapNames.withChecksum(SwapNames.prefix(table) + "abcdef") + SwapNames.OLD;
    afterFirstFrame(this::swap);
    append();
    assertRows(ROWS);
  }

  @ParameterizedTest
  @EnumSource
  void aRecreatedTableGetsAllRows(Release release) throws Exception {
    server.script().like(release);
    afterFirstFrame(() -> {
      server.sql("DROP TABLE " + table);
      server.sql("CREATE TABLE " + table + " " + ExactWrite.COLUMNS);
    });
    append();
    assertRows(ROWS);
  }

  private Destinations directTask() throws Exception {
    Map<String, String> options =
        Map.of(
            "addr",
            relay.addr(),
            "table",
            table,
            "timestamp",
            "ts",
            "atomic",
            "off",
            "frame_rows",
            "2");
    OneTask task = OneTask.creatingTable(ExactWrite.SCHEMA, options);
    sql = new SqlOverHttp(task.settings().config().connectSettings());
    return task.runTask(ROWS.stream().map(ExactWrite::row).toList()).destinations();
  }

  @Test
  void tasksThatWroteToDifferentTablesFailWithoutALookup() throws Exception {
    List<Destinations> before = List.of(directTask(), directTask());
    SplitAppend.rejectIfSplit(sql, before, /* asks= */ true);
    swap();
    Destinations after = directTask();
    SplitAppend.rejectIfSplit(sql, List.of(after), /* asks= */ true);
    assertFails(
        ErrorCode.TABLE_MISMATCH,
        () -> SplitAppend.rejectIfSplit(sql, List.of(before.get(0), after), /* asks= */ false));
  }

  @ParameterizedTest
  @EnumSource
  void aSwapWithinATaskFailsOnEachRelease(Release release) throws Exception {
    server.script().like(release);
    relay.betweenFrames =
        () -> {
          server.awaitRows(table, 2);
          swap();
        };
    List<Destinations> task = List.of(directTask());
    assertFails(
        ErrorCode.TABLE_MISMATCH, () -> SplitAppend.rejectIfSplit(sql, task, /* asks= */ true));
  }
}
