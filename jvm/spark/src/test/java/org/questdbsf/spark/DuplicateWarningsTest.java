package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Texts.assertNames;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.spark.SparkException;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.function.FilterFunction;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.spark.driver.SfHandlers;
import org.questdbsf.spark.driver.SfRegistration;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.WriteSummary;
import org.questdbsf.testserver.CutRule;

/** Tests that a batch write with atomic=off reports the duplicates of its retries. */
@ExtendWith(TestSpark.class)
class DuplicateWarningsTest {
  private static final int ROWS = 2000;

  private final String table = TestSpark.uniqueTable();
  private final List<SfEvent> events = new CopyOnWriteArrayList<>();
  private final SfRegistration handler = SfHandlers.add(events::add, false, 100);

  @AfterEach
  void removeHandler() {
    handler.close();
  }

  /** Rows whose first task fails at one id, in so many attempts, after its lane has sent rows. */
  private Dataset<Row> failing(long atId, int attempts) {
    String name = table;
    FilterFunction<Row> fails =
        row -> {
          if (row.getLong(0) == atId && TaskContext.get().attemptNumber() < attempts) {
            String own = "select count() from " + name + " where id < " + atId;
            Await.until("stored rows", () -> atId == 0 || TestSpark.number(own) > 0);
            throw new IllegalStateException("the source is unavailable");
          }
          return true;
        };
    return TestSpark.rows(ROWS).filter(fails);
  }

  private DataFrameWriter<Row> writer(Dataset<Row> rows) {
    return TestSpark.batch(rows, TestSpark.SERVER.port(), table)
        .option("frame_rows", 100)
        .option("atomic", "off");
  }

  private WriteSummary summary() throws InterruptedException {
    Await.until("the end", () -> events.stream().anyMatch(this::isEnd));
    return events.stream().filter(this::isEnd).findFirst().orElseThrow().write();
  }

  private boolean isEnd(SfEvent event) {
    return event.write() != null && event.write().target().contains(table);
  }

  private List<Warning> warnings() {
    return events.stream()
        .filter(event -> event.kind() == SfEvent.Kind.WARNING && event.message().contains(table))
        .map(event -> new Warning(WarningCode.valueOf(event.warningCode()), event.message()))
        .toList();
  }

  /** Asserts one warning, whose bound is the summary's, covers the duplicates and is not loose. */
  private void assertReported(long duplicates, long most, String cause) throws Exception {
    long bound = summary().possibleDuplicates();
    assertTrue(0 < duplicates && duplicates <= bound && bound <= most, duplicates + ", " + bound);
    assertEquals(List.of(WarningCode.POSSIBLE_DUPLICATES), Warnings.codes(warnings()));
    assertNames(warnings().get(0).message(), cause, "up to " + bound + " duplicates", "atomic=off");
  }

  private void assertExactAndQuiet() throws InterruptedException {
    assertEquals(0, summary().possibleDuplicates());
    assertEquals(List.of(), warnings());
    assertEquals(ROWS, TestSpark.count(table));
  }

  @Test
  void retriesAreReportedWithTheRowsThatWereSent() throws Exception {
    TestSpark.create(table, "");
    writer(failing(450, 1)).save();
    assertReported(TestSpark.count(table) - ROWS, 450, "retried");
  }

  @Test
  void rowsWithoutATimestampAreNotAdvisedToGetKeys() throws Exception {
    TestSpark.create(table, "");
    TestSpark.SERVER.script().drop(new CutRule(0, null, 1, 2));
    TestSpark.rows(ROWS)
        .drop("ts")
        .write()
        .format("questdb-sf")
        .mode("append")
        .option("addr", "127.0.0.1:" + TestSpark.SERVER.port())
        .option("table", table)
        .option("server_timestamp", "on")
        .option("frame_rows", 100)
        .option("atomic", "off")
        .save();
    assertReported(TestSpark.count(table) - ROWS, 2 * ROWS, "lost connection");
    assertEquals(-1, warnings().get(0).message().indexOf("keys"), warnings()::toString);
  }

  @Test
  void retriesThatRepeatNothingAreNotReported() throws Exception {
    TestSpark.create(table, "");
    writer(failing(0, 1)).save();
    assertExactAndQuiet();
  }

  @Test
  void tablesWithKeysAreNotReported() throws Exception {
    TestSpark.create(table, "");
    TestSpark.SERVER.sql("ALTER TABLE " + table + " DEDUP ENABLE UPSERT KEYS(ts, id)");
    TestSpark.SERVER.awaitApplied(table);
    writer(failing(450, 1)).save();
    assertExactAndQuiet();
  }

  @Test
  void lostConnectionsAreReportedAndTheAdviceWorks() throws Exception {
    TestSpark.create(table, "");
    TestSpark.SERVER.script().drop(new CutRule(0, null, 1, 2));
    writer(TestSpark.rows(ROWS)).save();
    assertReported(TestSpark.count(table) - ROWS, 2 * ROWS, "lost connection");

    events.clear();
    TestSpark.SERVER.sql("TRUNCATE TABLE " + table);
    TestSpark.SERVER.script().drop(new CutRule(0, null, 1, 2));
    TestSpark.batch(TestSpark.rows(ROWS), TestSpark.SERVER.port(), table)
        .option("frame_rows", 100)
        .save();
    assertExactAndQuiet();
  }

  @Test
  void failedWritesReportWhatTheirRerunDuplicates() throws Exception {
    TestSpark.create(table, "");
    assertThrows(SparkException.class, writer(failing(450, 3))::save);
    assertReported(TestSpark.count(table), 3 * 450 + ROWS / 2, "rerun");
  }
}
