package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;

/** A write fails for what it may have undone, and for nothing else. */
class ConflictsTest extends WithDays {
  private static final Map<String, String> OTHERS =
      Map.of(
          "late row", "INSERT INTO {} VALUES ('2026-01-12T12:34', 'z', 1000, '')",
          "late upsert", "INSERT INTO {} VALUES ('2026-01-12T12:00', 'a', 1, 'new')",
          "update", "UPDATE {} SET note = '' WHERE ts = '2026-01-12T12:00'",
          "feed",
              "INSERT INTO {} VALUES ('2026-01-14T23:30', 'a', 400, ''), ('2026-01-15', 'a', 600,"
                  + " '')");

  /** Replaces the third day with rows that were computed from it. */
  private void repair(String key) throws InterruptedException {
    DrivenWrite write = prepared(new Replaced.Times(THIRD));
    write.guardReadRows(TimeRanges.all(), Map.of());
    commit(write, "2026-01-12", 24, key, 2);
  }

  @ParameterizedTest
  @CsvSource({
    "late row, b, SELECT _staged_row, keeps its rows, 1120",
    "late upsert, a, SELECT _staged_row, keeps its rows, 120",
    "update, b, SELECT _staged_row, keeps its rows, 120",
    "late row, b, false begun, keeps its rows, 1120",
    "late row, b, true begun, keeps its rows, 1120",
    "late upsert, b, true begun, keeps its rows, 120",
    "update, b, true begun, keeps its rows, 120",
    "late row, b, DROP PARTITION WHERE, may have been removed, 144",
    "late upsert, b, DROP PARTITION WHERE, may have been removed, 144",
    "late upsert, a, INSERT ATOMIC, may have been removed, 144",
    "update, a, INSERT ATOMIC, may have been removed, 144"
  })
  void aChangeOfWhatWasReadFailsTheWrite(
      String other, String key, String moment, String error, long sum) {
    create(KEYS);
    onceBefore(moment, () -> sql(OTHERS.get(other)));
    assertRefused(error, () -> repair(key));
    assertSum(sum);
  }

  @ParameterizedTest
  @CsvSource({
    "feed, b, SELECT _staged_row, false",
    "feed, b, true begun, false",
    "feed, b, DROP PARTITION WHERE, true",
    "feed, a, INSERT ATOMIC, false",
    "late row, a, INSERT ATOMIC, false",
    "late row, b, INSERT ATOMIC, false"
  })
  void aRowThatStaysFailsNothing(String other, String key, String moment, boolean unproven)
      throws Exception {
    create(KEYS);
    onceBefore(moment, () -> sql(OTHERS.get(other)));
    repair(key);
    assertSum(1144);
    assertEquals(unproven ? 1 : 0, warnings.size(), warnings::toString);
  }

  /** Commits a current row before each statement with these words, and maybe a late one too. */
  private void feedBefore(String words, String lateRow) {
    AtomicInteger fed = new AtomicInteger();
    gateway.rule =
        statement -> {
          if (statement.contains(words)) {
            sql(
                "INSERT INTO {} VALUES ('2026-02-01', 'f%s', 0, '')%s"
                    .formatted(fed.incrementAndGet(), lateRow));
          }
          return null;
        };
  }

  private void deleteInThreeBatches() throws InterruptedException {
    RowFilter old = new RowFilter("v = 1", "v = 1", Set.of("v"));
    prepared(new Replaced.Matching(TimeRanges.all(), old)).delete();
  }

  @Test
  void aFeedDuringTheChecksOfEachBatchIsProvenHarmless() throws Exception {
    create(KEYS);
    feedBefore("true begun", "");
    deleteInThreeBatches();
    assertSum(0);
    assertEquals(List.of(), warnings);
  }

  @Test
  void oneWarningCoversAllBatchesThatMayHaveLostARow() throws Exception {
    create("");
    feedBefore(table + "\" " + DROP, "");
    deleteInThreeBatches();
    assertEquals(1, warnings.size(), warnings::toString);
    assertWarned(
        WarningCode.CONCURRENT_WRITE, "from 2026-01-10T00:00:00Z to before 2026-01-15T00:00:00Z");
  }

  @Test
  void aLateRowThatACurrentOneConcealsIsNotLostInSilence() throws Exception {
    create("");
    feedBefore(DROP, ", ('2026-01-12T12:34', 'z', 1000, '')");
    repair("b");
    assertSum(144);
    assertWarned(
        WarningCode.CONCURRENT_WRITE, "from 2026-01-12T00:00:00Z to before 2026-01-13T00:00:00Z");
  }

  @Test
  void aTransactionJustAfterTheDropIsHarmless() throws Exception {
    create("");
    AtomicInteger afterDrop = new AtomicInteger();
    gateway.rule =
        statement -> {
          if (statement.contains("SELECT cast(now()")
              && wasSent(DROP)
              && afterDrop.getAndIncrement() == 0) {
            sql(OTHERS.get("feed"));
          }
          return null;
        };
    repair("b");
    assertSum(1144);
    assertEquals(List.of(), warnings);
  }

  @Test
  void twoTransactionsBesideAnUpsertAreNoUpdate() throws Exception {
    create(KEYS);
    onceBefore(
        INSERT,
        () -> {
          sql(OTHERS.get("feed"));
          sql(OTHERS.get("late row"));
        });
    repair("a");
    assertEquals(List.of(), warnings);
  }

  /** The server deletes the part of the log that has the other transaction. */
  @ParameterizedTest
  @CsvSource({"late row, may have been removed", "feed,"})
  void aLogThatBeginsAfterTheWindowProvesNothing(String other, String error) throws Exception {
    create("");
    onceBefore(
        DROP,
        () -> {
          sql(OTHERS.get(other));
          gateway.restate =
              query ->
                  query.replaceAll(
                      "(wal_transactions\\('" + table + "'\\))",
                      "(SELECT * FROM $1 WHERE sequencerTxn > 2)");
        });
    if (error == null) {
      repair("b");
      assertWarned(WarningCode.CONCURRENT_WRITE, "Others wrote");
    } else {
      assertRefused(error, () -> repair("b"));
    }
  }

  /**
   * A feed makes transactions 2 to 4. The fifth has a writer of its own, the sixth is the removal,
   * and three more follow it. No statement chooses a writer, so the gateway names them.
   */
  @ParameterizedTest
  @CsvSource({
    "feed, feed, '5, 7, 8, 9',",
    "late row, feed, 5, may have been removed",
    "late row, feed, '5, 7', may have been removed",
    "late row, late row, '5, 7, 8, 9', may have been removed"
  })
  void aNewWriterIsAStrangerUnlessItCarriesAFeedOn(
      String before, String after, String ofNewWriter, String error) throws Exception {
    create("");
    gateway.restate =
        query ->
            query.replace(
                "cast(walId AS long)",
                "CASE WHEN sequencerTxn IN (%s) THEN 9L WHEN sequencerTxn = 6 THEN 6L ELSE 1L END"
                    .formatted(ofNewWriter));
    List<Map.Entry<String, List<String>>> steps =
        new CopyOnWriteArrayList<>(
            List.of(
                Map.entry("SELECT _staged_row", List.of("feed")),
                Map.entry(DROP, List.of("feed", "feed", before)),
                Map.entry("DISTINCT", List.of(after, "feed", "feed"))));
    gateway.rule =
        statement -> {
          if (!steps.isEmpty() && statement.contains(steps.get(0).getKey())) {
            steps.remove(0).getValue().forEach(other -> sql(OTHERS.get(other)));
          }
          return null;
        };
    if (error == null) {
      repair("b");
      assertWarned(WarningCode.CONCURRENT_WRITE, "Others wrote");
    } else {
      assertRefused(error, () -> repair("b"));
    }
    assertEquals(List.of(), steps);
  }

  @Test
  void nothingIsRemovedUnderAnUnknownUnit() {
    create("");
    gateway.rewrite = body -> body.replace("/DAY/", "/4 HOURS/");
    assertRefused("partitioned by 4 HOURS, which this release", () -> replaceThird("a"));
    assertRefused("4 HOURS", () -> prepared(new Replaced.Times(THIRD)).delete());
    assertSum(120);
  }

  @Test
  void aReadOfOtherTimesConflictsWithNothing() throws Exception {
    create("");
    DrivenWrite write = prepared(new Replaced.Times(THIRD));
    write.guardReadRows(times(null, "2026-01-12T00:00:00Z"), Map.of());
    sql(OTHERS.get("late row"));
    commit(write, "2026-01-12", 24, "a", 2);
    assertSum(144);
  }

  @ParameterizedTest
  @ValueSource(strings = {DROP, INSERT})
  void aStatementThatWasTurnedAwayIsSentAgain(String words) throws Exception {
    create("");
    AtomicInteger refusals = new AtomicInteger(2);
    gateway.rule =
        statement ->
            statement.contains(words) && refusals.getAndDecrement() > 0
                ? SqlGateway.Answer.error(400, "Resource Group admission queue is full")
                : null;
    replaceThird("a");
    assertSum(144);
  }

  @Test
  void aSuspendedTableGetsNoRemoval() {
    create("");
    server.sql("ALTER TABLE " + table + " SUSPEND WAL");
    assertRefused("RESUME WAL", () -> prepared(new Replaced.Times(THIRD)).delete());
    sql("ALTER TABLE {} RESUME WAL");
    assertSum(120);
  }

  @Test
  void aDeleteNeedsNoGrantToCreateTables() throws Exception {
    create("");
    gateway.answer("CREATE TABLE", SqlGateway.Answer.error(400, "Access denied"));
    prepared(new Replaced.Times(THIRD)).delete();
    assertSum(96);
  }

  /** The statement arrives after the retry, which has taken its sender for dead. */
  @ParameterizedTest
  @CsvSource({"DROP PARTITION WHERE, b", "INSERT ATOMIC, a"})
  void aStalledWriteUndoesNothing(String step, String key) throws Exception {
    create(KEYS);
    CountDownLatch stalled = new CountDownLatch(1);
    CountDownLatch awake = new CountDownLatch(1);
    gateway.rule =
        statement -> {
          if (statement.contains(step) || stalled.getCount() == 0) {
            stalled.countDown();
            awake.await();
          }
          return null;
        };
    FutureTask<Void> first =
        new FutureTask<>(
            () -> assertRefused("another has taken over", () -> replaceThird(key)), null);
    new Thread(first).start();
    stalled.await();
    // It removes nothing of the first write's, whose rows the server could therefore still read.
    DrivenWrite retry = prepared(new Replaced.None(), "127.0.0.1:" + server.port());
    retry.close();
    sql("UPDATE {} SET v = 3 WHERE ts IN '2026-01-12'");
    awake.countDown();
    first.get();
    assertEquals(168L, value("SELECT sum(v) FROM {}"));
  }
}
