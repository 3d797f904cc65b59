package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.spark.write.task.ExactWrite.HELD;
import static org.questdbsf.spark.write.task.ExactWrite.STAGED;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.exact.BatchHistory;
import org.questdbsf.spark.write.task.CommitRelay.Fault;
import org.questdbsf.spark.write.task.ExactWrite.Target;

/** What a {@code txnVersion} skips, after other writers and statements have used its table. */
@Timeout(120)
class VersionedWritesTest extends ExactFixture {
  private static final Load A = new Load("a", 20_000, 10);
  private static final Load B = new Load("b", 20_000, 50);
  private static final Load LATER = new Load("later", 20_100, 0);

  @BeforeEach
  void createWiderTable() {
    server.sql("DROP TABLE " + table);
    server.sql("CREATE TABLE " + table + " " + Load.COLUMNS);
  }

  private long commit(ExactWrite write, long version) throws InterruptedException {
    return write.commit(AppendKey.PLAIN.withVersion(stream, version), new BatchHistory());
  }

  private long run(Load load, long version) throws Exception {
    return commit(load.into(target(HELD)), version);
  }

  private void assertShops(Map<String, Integer> rows) {
    assertEquals(
        rows,
        queryApplied("SELECT who, count() FROM " + table).stream()
            .collect(
                Collectors.toMap(row -> row[0].toString(), row -> ((Long) row[1]).intValue())));
  }

  @ParameterizedTest
  @ValueSource(longs = {HELD, STAGED})
  void floatsAndLoadTimesDoNotCount(long share) throws Exception {
    assertEquals(0, commit(A.into(target(share)), 2));
    assertEquals(Load.ROWS, commit(A.into(target(share)), 2));
    assertEquals(0, run(A, 1));
    assertShops(Map.of("a", 8));
    assertEquals(List.of(), temporaryTables(""));
  }

  @Test
  void otherRowsOfAUsedVersionAreRejected() throws Exception {
    run(A, 1);
    assertFails(ErrorCode.CONFIG_CONFLICT, () -> run(new Load("a", A.day(), 11), 1));
    assertFails(ErrorCode.CONFIG_CONFLICT, () -> commit(A.into(target(HELD), 1), 1));
    assertShops(Map.of("a", 4));
  }

  @Test
  void withoutAColumnToCompareOnlyEqualRowsAreSkipped() throws Exception {
    String[] all = {"ts", "who", "item", "v", "loaded"};
    commit(A.into(target(HELD), 1, all), 1);
    assertEquals(Load.ROWS, commit(A.into(target(HELD), 1, all), 1));
    assertFails(ErrorCode.CONFIG_CONFLICT, () -> commit(A.into(target(HELD), 2, all), 1));
  }

  @Test
  void rowsThatAreAllGoneAreSentAgainAndSomeAreLeftToTheUser() throws Exception {
    run(A, 1);
    run(LATER, 2);
    server.sql(A.drop(table, 2));
    assertEquals(0, run(A, 1));
    server.sql(A.drop(table, 1));
    String advice = assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> run(A, 1)).detail();
    assertTrue(advice.contains("another txnAppId") && advice.contains("keep the table"), advice);
    assertShops(Map.of("a", 2, "later", 4));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"v = -v", "v = 0, item = 9", "v = 0, item = 9 WHERE item = 1", "loaded = 0"})
  void updatedRowsCountAsStored(String change) throws Exception {
    run(B, 2);
    run(A, 1);
    server.sql("UPDATE %s SET %s".formatted(table, change));
    assertEquals(Load.ROWS, run(A, 1));
  }

  @Test
  void aShopIsReloadedBesideAnotherOneWithTheSameTimes() throws Exception {
    run(A, 1);
    run(B, 2);
    assertEquals(Load.ROWS, run(A, 1));
    delete("who = 'a'");
    assertEquals(0, run(A, 1));
    assertShops(Map.of("a", 4, "b", 4));
  }

  @Test
  void anotherClientsRowsDoNotPassForUpdatedOnes() throws Exception {
    run(A, 1);
    server.awaitApplied(table);
    server.sql("INSERT INTO %1$s SELECT ts, 'b', item, v, mean, loaded FROM %1$s".formatted(table));
    delete("who = 'a'");
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> run(A, 1));
  }

  @Test
  void updatedRowsDoNotPassForThoseOfADeletedLoad() throws Exception {
    run(B, 1);
    delete("true");
    run(A, 2);
    server.sql("UPDATE %s SET v = -v".formatted(table));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> run(A, 2));
  }

  @Test
  void updatedRowsAreNotSentAgainBecauseOneIsDeleted() throws Exception {
    run(A, 1);
    server.sql("UPDATE %s SET who = 'b', v = -v".formatted(table));
    delete("item = 0");
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> run(A, 1));
  }

  @Test
  void rowsOfAnotherVersionThatDifferInTheirLoadTimeDoNotCount() throws Exception {
    run(A, 1);
    run(A, 2);
    delete("true");
    assertEquals(0, run(A, 1));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> run(A, 2));
  }

  @Test
  void identicalRowsOfALaterVersionNeitherCountNorAreDuplicated() throws Exception {
    for (long version : List.of(1L, 2L, 2L, 1L)) {
      commit(A.into(target(HELD), 1), version);
    }
    assertShops(Map.of("a", 8));
    delete("true");
    commit(A.into(target(HELD), 1), 3);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> commit(A.into(target(HELD), 1), 1));
    assertShops(Map.of("a", 4));
  }

  @Test
  void anotherClientsRowsDoNotHideAPartialRemoval() throws Exception {
    run(A, 1);
    server.awaitApplied(table);
    server.sql(
        "INSERT INTO %1$s SELECT ts, 'b', item, -v, mean, loaded FROM %1$s".formatted(table));
    delete("who = 'a' AND item > 0");
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> run(A, 1));
  }

  @Test
  void aSkippedTransactionIsSentAgain() throws Exception {
    run(B, 1);
    server.awaitApplied(table);
    server.sql("ALTER TABLE %s SUSPEND WAL".formatted(table));
    run(A, 2);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> run(A, 2));
    server.sql("ALTER TABLE %s RESUME WAL FROM TXN 3".formatted(table));
    run(LATER, 3);
    assertEquals(0, run(A, 2));
    assertShops(Map.of("a", 4, "b", 4, "later", 4));
  }

  @Test
  void aComparisonThatTimesOutIsNotRepeatedForEver() throws Exception {
    run(A, 1);
    relay.timesOut = request -> request.contains("md5");
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> run(A, 1));
    assertShops(Map.of("a", 4));
  }

  /** A row of the feed makes the TTL remove one day of the load, or both. */
  @ParameterizedTest
  @CsvSource({"1048576,11,2", "1048576,50,0", "0,11,2"})
  void expiredRowsCountAsStored(long share, long feedDay, int left) throws Exception {
    server.sql("ALTER TABLE %s SET TTL 10 DAYS".formatted(table));
    server.awaitApplied(table);
    commit(A.into(target(share, "txnAppId", stream, "txnVersion", "1")), 1);
    long time = (A.day() + feedDay) * Load.DAY;
    server.sql("INSERT INTO %s VALUES (%sL, 'feed', 0, 0, 0, 0)".formatted(table, time));
    assertRowCount(left + 1);
    assertEquals(
        Load.ROWS, commit(A.into(target(share, "txnAppId", stream, "txnVersion", "1")), 1));
    assertRowCount(left + 1);
    RuntimeException ofNew =
        assertThrows(
            RuntimeException.class,
            () -> A.into(target(share, "txnAppId", stream, "txnVersion", "2")));
    assertTrue(ofNew.getMessage().contains("TTL"), ofNew::toString);
  }

  @Test
  void timesFromTheClockAreLookedUpByTheMarkerAndMayExpire() throws Exception {
    server.sql("ALTER TABLE %s SET TTL 10 DAYS".formatted(table));
    commit(A.into(target(HELD), 1, "ts"), 1);
    assertEquals(Load.ROWS, commit(new Load("a", A.day() + 3, 10).into(target(HELD), 1, "ts"), 1));
    run(LATER, 2);
    assertEquals(Load.ROWS, commit(new Load("a", LATER.day(), 10).into(target(HELD), 1, "ts"), 1));
    assertShops(Map.of("later", 4));
  }

  @ParameterizedTest
  @CsvSource({"1048576,1048576", "1048576,0", "0,0"})
  void overlappingRunsStoreAVersionOnce(long share, long otherShare) throws Exception {
    for (int round = 1; round <= 2; round++) {
      long version = round;
      CyclicBarrier together = new CyclicBarrier(2);
      List<FutureTask<Boolean>> runs = new ArrayList<>();
      for (long each : List.of(share, otherShare)) {
        ExactWrite write = new Load("a", A.day() + 2 * version, 0).into(target(each));
        runs.add(
            new FutureTask<>(() -> {
              together.await();
              try {
                return commit(write, version) == 0;
              } catch (SfException lost) {
                return false;
              }
            }));
      }
      runs.forEach(run -> new Thread(run).start());
      assertTrue(runs.get(0).get() ^ runs.get(1).get());
      assertShops(Map.of("a", round * Load.ROWS));
    }
  }

  @Test
  void aRunThatWasCutOffSkipsWhatItsRetryHasStored() throws Exception {
    ExactWrite retry =
        A.into(new Target(pools, "127.0.0.1:" + server.port(), HELD, "table", table));
    FutureTask<Long> retried = new FutureTask<>(() -> commit(retry, 1));
    relay.faults.add(Fault.DROP);
    relay.meanwhile = retried;
    assertEquals(Load.ROWS, run(A, 1));
    assertEquals(0, retried.get());
    assertShops(Map.of("a", 4));
  }

  @Test
  void theWritesOfOneMicroBatchDoNotSkipEachOther() throws Exception {
    for (int attempt = 0; attempt < 2; attempt++) {
      BatchHistory shared = new BatchHistory();
      for (int write = 0; write < 2; write++) {
        A.into(target(HELD)).commit(AppendKey.PLAIN.withVersion(stream, 1), shared);
      }
      assertShops(Map.of("a", 8));
    }
  }

  /**
   * The timer that ends the connection also gives the write's health. Lookups must not reset it.
   */
  @Test
  @Timeout(30)
  void aServerThatDoesNotAnswerTheIntentIsNoticed() throws Exception {
    ExactWrite write = A.into(target(HELD, "ack_timeout_millis", "2000"));
    relay.silencesNext.set(true);
    commit(write, 1);
    assertShops(Map.of("a", 4));
  }

  @Test
  void anUpsertRejectsAVersion() {
    server.sql("ALTER TABLE %s DEDUP ENABLE UPSERT KEYS(ts)".formatted(table));
    server.awaitApplied(table);
    assertFails(
        ErrorCode.CONFIG_CONFLICT, () -> A.into(target(HELD, "txnAppId", "a", "txnVersion", "1")));
  }
}
