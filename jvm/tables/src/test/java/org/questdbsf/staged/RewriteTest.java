package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.commit.Rewrite;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Replaced;

/** Rows that share a partition with removed rows survive. */
class RewriteTest extends WithMeters {
  private static final long AFTER_LOCAL_DAY = ALL - 24 * 101 + 24 * 2;

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void aLocalDayIsReplacedWithFewerRows(String keys) throws Exception {
    needsRealTime = true;
    createMeters(keys);
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    replaceLocalDay();
    assertSum(AFTER_LOCAL_DAY);
    assertEquals(AFTER_LOCAL_DAY, sumOf("_v"));
    assertEquals(96L, value("SELECT count() FROM {} WHERE note = 'old'"));
    assertEquals(List.of(), warnings);
  }

  @Test
  void oneMeterIsReplacedAlsoWherePartitionsHadNoneOfItsRows() throws Exception {
    createMeters("");
    sql("INSERT INTO {} VALUES ('2026-01-11T05:00', 'c', 7, '')");
    commit(prepared(meter("c", TimeRanges.all())), "2026-01-11", 72, "c", 2);
    assertSum(ALL + 72 * 2);
    List<String> drops = gateway.statements.stream().filter(sent -> sent.contains(DROP)).toList();
    assertEquals(1, drops.size());
    assertTrue(
        drops
            .get(0)
            .contains(times("2026-01-11T00:00:00Z", "2026-01-12T00:00:00Z").sql(described())),
        drops::toString);
  }

  private TableDescription described() throws Exception {
    SqlOverHttp sql = gateway.client("", EngineContext.shared());
    return new StagingSql(sql, gateway.endpoint(), 60_000).require(table);
  }

  @Test
  void oneMeterWithAllItsKeysIsUpserted() throws Exception {
    createMeters(KEYS);
    commit(prepared(meter("a", THIRD)), "2026-01-12", 24, "a", 2);
    assertSum(ALL + 24);
    assertFalse(wasSent(DROP));
  }

  @Test
  void aDeleteKeepsRowsForWhichItsConditionIsNullAndWorksInBatches() throws Exception {
    createMeters("");
    sql("INSERT INTO {} SELECT ts, 'c', NULL, NULL FROM {} WHERE k = 'a'");
    List<Long> staged = new CopyOnWriteArrayList<>();
    DrivenWrite write =
        prepared(
            new Replaced.Matching(TimeRanges.all(), new RowFilter("v > 5", "v > 5", Set.of("v"))));
    gateway.rule =
        statement -> {
          if (statement.contains('"' + table + "\" " + DROP)) {
            staged.add((Long) value("SELECT count() FROM " + write.stagingName()));
          }
          return null;
        };
    write.delete();
    assertSum(120);
    assertEquals(240L, value("SELECT count() FROM {}"));
    assertEquals(List.of(96L, 96L, 48L), staged);
  }

  @Test
  void survivorsKeepEveryValueAndTheirOrder() throws Exception {
    String values =
        "rnd_boolean() a, rnd_byte() b, rnd_short() c, rnd_char() d, rnd_int(0, 9, 2) e,"
            + " rnd_long(0, 9, 2) f, rnd_float(2) g, rnd_double(2) h, rnd_symbol('', 'ü', NULL) i,"
            + " rnd_str('', 'ß', NULL) j, rnd_varchar('', 'é', NULL) k, rnd_uuid4() l,"
            + " rnd_long256() m, rnd_ipv4() n, rnd_geohash(17) o, rnd_bin(1, 5, 2) p,"
            + " rnd_date(0, 99999, 2) q, rnd_double_array(2, 2, 3) r, rnd_decimal(30, 4, 2) s,"
            + " cast(x * 1001 AS timestamp_ns) t, x";
    sql(
        "CREATE TABLE {} AS (SELECT cast(x / 10 AS timestamp_ns) ts, %s FROM long_sequence(200)) TIMESTAMP(ts) PARTITION BY HOUR WAL"
            .formatted(values));
    String rest =
        "SELECT ts, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, base64(p, 9), q, cast(r AS"
            + " varchar), s, t, x FROM "
            + table
            + " WHERE x != 7";
    String before = Arrays.deepToString(queryApplied(rest).toArray());
    delete(new Replaced.Matching(TimeRanges.all(), new RowFilter("x = 7", "x = 7", Set.of("x"))));
    assertEquals(199L, value("SELECT count() FROM {}"));
    assertEquals(before, Arrays.deepToString(queryApplied(rest).toArray()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"('2026-01-11T05:30', 'c', 5, '')", "('2026-01-11T05:00', 'a', 6, '')"})
  void aWriterInASharedPartitionFailsTheWriteBeforeAnyChange(String row) throws Exception {
    createMeters(KEYS);
    afterCopy(() -> sql("INSERT INTO {} VALUES " + row));
    StagedFailure failure = assertThrows(StagedFailure.class, this::replaceLocalDay);
    assertEquals(TargetState.UNCHANGED, failure.state());
    assertTrue(failure.getMessage().contains("another writer is writing"), failure::getMessage);
    assertTrue(failure.advice().contains("pause it"), failure::advice);
    assertSum(ALL + 5);
  }

  /** Runs steps once the survivors are copied. */
  private void afterCopy(Executable steps) {
    onceBefore("md5(", steps);
  }

  @Test
  void aFeedIntoOtherPartitionsIsNoObstacle() throws Exception {
    createMeters(KEYS);
    AtomicLong fed = new AtomicLong();
    gateway.rule =
        statement -> {
          if (statement.contains("md5(")
              || statement.contains(INSERT)
              || statement.contains(DROP)) {
            sql(
                "INSERT INTO {} VALUES ('2026-01-14T23:30', 'f%s', 1, '')"
                    .formatted(fed.incrementAndGet()));
          }
          return null;
        };
    replaceLocalDay();
    assertSum(AFTER_LOCAL_DAY + fed.get());
  }

  @Test
  void aCorrectionAfterTheDropIsNotUndoneInSilence() throws Exception {
    createMeters(KEYS);
    onceBefore(
        INSERT + " INTO \"" + table + '"',
        () -> sql("INSERT INTO {} VALUES ('2026-01-11T05:00', 'a', 6, '')"));
    StagedFailure failure = assertThrows(StagedFailure.class, this::replaceLocalDay);
    assertEquals(TargetState.REPLACED, failure.state());
    assertTrue(failure.advice().contains("do not repeat"), failure::advice);
  }

  @Test
  void aCorrectionJustAfterTheDropStays() throws Exception {
    createMeters(KEYS);
    AtomicBoolean done = new AtomicBoolean();
    gateway.rule =
        statement -> {
          // The second count of merged rows opens the window of the insert.
          if (wasSent(DROP)
              && statement.contains("SELECT wal_dedup_row")
              && !done.getAndSet(true)) {
            sql("INSERT INTO {} VALUES ('2026-01-11T05:00', 'a', 6, '')");
          }
          return null;
        };
    replaceLocalDay();
    assertSum(AFTER_LOCAL_DAY + 5);
  }

  @Test
  void aColumnThatIsAddedBeforeTheCopyFailsTheWrite() throws Exception {
    createMeters("");
    onceBefore(
        "/ 100000 * 100",
        () -> {
          sql("ALTER TABLE {} ADD COLUMN later INT");
          sql("UPDATE {} SET later = 1");
        });
    assertRefused("was altered", this::replaceLocalDay);
    assertEquals(240L, value("SELECT sum(later) FROM {}"));
  }

  @Test
  void aCopyThatDiffersFailsTheWriteBeforeAnyChange() throws Exception {
    createMeters("");
    gateway.restate =
        statement ->
            statement.contains("row_number()")
                ? statement.replaceFirst("s\\.\"note\"", "''")
                : statement;
    assertRefused("differs", this::replaceLocalDay);
    assertSum(ALL);
  }

  @Test
  void survivorsThatTheKeysWouldMergeFailTheWrite() throws Exception {
    createMeters("");
    sql("INSERT INTO {} VALUES ('2026-01-11T05:00', 'a', 5, '')");
    sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, k)");
    assertRefused("1 rows that must stay have the deduplication keys", this::replaceLocalDay);
    assertSum(ALL + 5);
  }

  @Test
  void newRowsMustMatchAndLeaveTheKeysOfOtherRows() throws Exception {
    createMeters(KEYS);
    assertRefused(
        "3 new rows do not match",
        () -> commit(prepared(meter("a", THIRD)), "2026-01-12", 3, "b", 2));
    Replaced small = new Replaced.Matching(THIRD, new RowFilter("v < 5", "v < 5", Set.of("v")));
    assertRefused(
        "3 new rows have the deduplication keys",
        () -> commit(prepared(small), "2026-01-12", 3, "b", 2));
    assertSum(ALL);
  }

  @Test
  void aTableWithoutALogIsNotRewritten() {
    server.sql(
        "CREATE TABLE %s AS (SELECT timestamp_sequence('2026-01-10', 3600000000L) ts FROM long_sequence(120)) TIMESTAMP(ts) PARTITION BY DAY BYPASS WAL"
            .formatted(table));
    assertRefused(
        "needs a table with a write-ahead log", () -> delete(new Replaced.Times(LOCAL_DAY)));
    assertEquals(120L, server.query("SELECT count() FROM " + table).get(0)[0]);
  }

  @Test
  void aJobFailsIfItsReadMayHaveMissedSurvivors() throws Exception {
    createMeters("");
    DrivenWrite near =
        prepared(new Replaced.Times(times("2026-01-10T23:00:00Z", "2026-01-11T23:00:00Z")));
    DrivenWrite far =
        prepared(new Replaced.Times(times("2026-01-14T00:00:00Z", "2026-01-15T00:00:00Z")));
    near.guardReadRows(TimeRanges.all(), Map.of());
    far.guardReadRows(TimeRanges.all(), Map.of());
    replaceLocalDay();
    assertRefused("may have missed rows", () -> commit(near, "2026-01-11", 1, "a", 1));
    commit(far, "2026-01-14", 1, "a", 1);
    assertSum(AFTER_LOCAL_DAY - 24 * 101 + 1);
    String marks =
        "SELECT count() FROM tables() WHERE starts_with(table_name, 'questdb_sf_read_%s_')";
    assertEquals(0L, value(marks.formatted(described().id())));
  }

  @Test
  void parallelBackfillsOfLocalDaysSucceedWithoutWarnings() throws Exception {
    needsRealTime = true;
    createMeters("");
    List<Callable<Void>> jobs = new ArrayList<>();
    for (int day = 10; day < 13; day++) {
      String first = "2026-01-%sT23:00".formatted(day);
      TimeRanges times = times(first + ":00Z", "2026-01-%sT23:00:00Z".formatted(day + 1));
      jobs.add(() -> {
        commit(prepared(new Replaced.Times(times)), first, 24, "a", 2);
        return null;
      });
    }
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<Void> job : threads.invokeAll(jobs)) {
        job.get();
      }
    } finally {
      threads.shutdown();
    }
    assertSum(ALL - 72 * 101 + 72 * 2);
    assertEquals(List.of(), warnings);
  }

  @Test
  void batchesHaveAFewPartitionsAndBeginWithTheNewest() {
    List<TimeRanges> days =
        LongStream.range(0, 1000)
            .mapToObj(day ->
                TimeRanges.of(
                    Instant.ofEpochSecond(day * 86_400), Instant.ofEpochSecond((day + 1) * 86_400)))
            .toList();
    List<TimeRanges> batches = new Rewrite(days, TimeRanges.none()).batches(day -> 1);
    assertEquals(TimeRanges.union(days.subList(968, 1000)), batches.get(0));
    assertEquals(TimeRanges.union(days), TimeRanges.union(batches));
    assertEquals(1000, new Rewrite(days, TimeRanges.none()).batches(day -> 6_000_000).size());
    assertEquals(1, new Rewrite(days.subList(0, 2), TimeRanges.none()).batches(day -> 1).size());
  }
}
