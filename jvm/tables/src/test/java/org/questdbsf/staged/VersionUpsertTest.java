package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.VersionColumn;

/** An append with a version column never replaces a row that has a higher version. */
class VersionUpsertTest extends WithDays {
  private static final String DEFINITION =
      " (ts TIMESTAMP, k SYMBOL, v %s, note VARCHAR%s) TIMESTAMP(ts) PARTITION BY DAY WAL ";

  private String type = "LONG";

  private void createWith(String... rows) {
    sql("CREATE TABLE {}" + DEFINITION.formatted(type, "") + KEYS);
    for (String row : rows) {
      sql("INSERT INTO {} VALUES (0, %s, 'old')".formatted(row));
    }
  }

  /** Takes each row's key and version, and gives the n-th the note n. Counts the outdated ones. */
  private long upsert(DrivenWrite write, String... rows) throws InterruptedException {
    String filled = "filled_" + UUID.randomUUID().toString().replace("-", "");
    server.sql("CREATE TABLE " + filled + DEFINITION.formatted(type, ", _staged_row LONG"));
    StringBuilder insert = new StringBuilder("INSERT INTO " + filled + " VALUES ");
    for (int i = 0; i < rows.length; i++) {
      insert.append("(0, %s, '%s', %2$s), ".formatted(rows[i], i));
    }
    server.sql(insert + "(0, 'of a failed task', NULL, NULL, 4294967296)");
    LongAdder outdated = new LongAdder();
    write
        .prepared()
        .upsertNewest(filled, Set.of(0L), rows.length, new VersionColumn("v", outdated::add));
    return outdated.sum();
  }

  private long upsert(String... rows) throws InterruptedException {
    return upsert(prepared(new Replaced.None()), rows);
  }

  private void assertNotes(String notes) {
    List<Object[]> rows = queryApplied("SELECT note FROM %s ORDER BY k".formatted(table));
    assertEquals(notes, String.join(" ", rows.stream().map(row -> (String) row[0]).toList()));
    assertEquals(List.of(), warnings);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          LONG           | -10                  | -9
          SHORT          | 9::short             | 10::short
          DOUBLE         | 1e-12                | 2e-12
          DECIMAL(38,2)  | 9.99m                | 10.00m
          TIMESTAMP_NS   | 1000::timestamp_ns   | 1001::timestamp_ns
          DATE           | 1::date              | 2::date
          SYMBOL         | '10'                 | '9'
          STRING         | '～'                 | '😀'
          """)
  void comparesInTheOrderOfSpark(String stored, String low, String high) throws Exception {
    type = stored;
    createWith("'a', " + high, "'b', " + high, "'c', " + low);
    assertEquals(
        1, upsert("'a', " + low, "'b', " + high, "'c', " + high, "'d', " + high, "'d', " + low));
    assertNotes("old 1 2 3");
  }

  @Test
  void nullIsKeyAndLowestVersion() throws Exception {
    createWith("NULL, 2", "'a', -5", "'b', NULL", "'c', NULL");
    assertEquals(
        2, upsert("NULL, 1", "'a', NULL", "'b', -5", "'c', NULL", "'d', 1", "'d', 1", "'d', NULL"));
    assertNotes("old old 2 3 5");
  }

  @Test
  void comparesAgainAfterAnOrdinaryWriter() throws Exception {
    createWith("'a', 1");
    onceBefore(INSERT, () -> server.sql("INSERT INTO " + table + " VALUES (0, 'a', 3, 'rival')"));
    assertEquals(1, upsert("'a', 2", "'b', 2"));
    assertNotes("rival 1");
  }

  @Test
  void goesOnBesideFeedWithoutPause() throws Exception {
    createWith("'a', 2");
    gateway.rule =
        statement -> {
          if (statement.contains(INSERT)) {
            server.sql("INSERT INTO " + table + " VALUES (0, 'z', 1, 'feed')");
          }
          return null;
        };
    assertEquals(1, upsert("'a', 1", "'b', 1"));
    assertNotes("old 1 feed");
  }

  @Test
  void goesOnAfterNewColumn() throws Exception {
    createWith("'a', 1");
    DrivenWrite write = prepared(new Replaced.None());
    sql("ALTER TABLE {} ADD COLUMN more LONG");
    assertEquals(0, upsert(write, "'a', 2"));
    assertNotes("0");
  }

  @Test
  void secondAppendWaitsForTheLock() throws Exception {
    createWith("'a', 1");
    DrivenWrite second = prepared(new Replaced.None());
    FutureTask<Long> rival = new FutureTask<>(() -> upsert(second, "'a', 2"));
    CountDownLatch gaveWay = new CountDownLatch(1);
    gateway.rule =
        statement -> {
          if (statement.contains("DROP TABLE")
              && statement.contains(second.stagingName() + "_ready")) {
            gaveWay.countDown();
          } else if (statement.contains(INSERT) && !statement.contains(second.stagingName())) {
            new Thread(rival).start();
            assertTrue(gaveWay.await(20, TimeUnit.SECONDS));
          }
          return null;
        };
    assertEquals(0, upsert("'a', 3"));
    assertEquals(1, rival.get());
    assertSum(3);
  }

  @Test
  void rejectedInsertLeavesNoTable() {
    createWith("'a', 1");
    gateway.answer(INSERT, Answer.error(400, "out of memory"));
    assertRefused("was not changed", () -> upsert("'a', 2"));
    assertSum(1);
  }
}
