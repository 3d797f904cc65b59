package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.questdbsf.error.ErrorCode.VIEW_HISTORY_LOST;
import static org.questdbsf.error.ErrorCode.VIEW_LEFT_STALE;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.WarningCode;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.request.Replaced;

/** A view that joins a table with a TTL has history once its query gives other results. */
class JoinedViewsTest extends WithDays {
  @Test
  void aChangedJoinedTableIsNoHistory() throws Exception {
    create("");
    sql("CREATE TABLE {}_rates AS (SELECT 'a'::SYMBOL k, 1L rate FROM long_sequence(1))");
    createView(
        "_v",
        "WITH BASE {}",
        "SELECT a.ts, sum(a.v * r.rate) v FROM {} a JOIN {}_rates r ON k SAMPLE BY 1M");
    sql("UPDATE {}_rates SET rate = 2");
    replaceThird("a");
    assertEquals(List.of(288L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void aJoinedTableWithATtlIsHistory() throws Exception {
    create("");
    sql("CREATE TABLE {}_rates AS (SELECT ts, v rate FROM {}) TIMESTAMP(ts) PARTITION BY DAY WAL");
    server.awaitApplied(table + "_rates");
    createView(
        "_v",
        "WITH BASE {}",
        "SELECT a.ts, sum(a.v * r.rate) v FROM {} a JOIN {}_rates r ON ts SAMPLE BY 1d");
    sql("ALTER TABLE {}_rates SET TTL 90 DAYS");
    server.awaitApplied(table + "_rates");
    replaceThird("a");
    assertEquals(List.of(144L, List.of()), List.of(sumOf("_v"), warnings), "nothing has expired");
    sql("ALTER TABLE {}_rates SET TTL 2 DAYS");
    server.awaitApplied(table + "_rates");
    assertRejected(VIEW_HISTORY_LOST, "joins table '{}_rates'", () -> replaceThird("a"));
  }

  private void joinRates(String join, String rows) throws InterruptedException {
    create("");
    createRates(join, rows);
  }

  private void createRates(String join, String rows) throws InterruptedException {
    sql(
        "CREATE TABLE {}_rates (ts TIMESTAMP, k SYMBOL, rate LONG) TIMESTAMP(ts) PARTITION BY DAY"
            + " WAL");
    changeRates("INSERT INTO {}_rates VALUES " + rows);
    sql(
        "CREATE MATERIALIZED VIEW {}_v WITH BASE {} AS (SELECT a.ts, sum(a.v * r.rate) v -- a"
            + " day's\n"
            + " FROM {} a "
            + join
            + " {}_rates r ON k WHERE a.k != 'x' SAMPLE BY 1d)");
    assertTrueEventually(() -> value("SELECT count() FROM {}_v").equals(5L), "the view is filled");
  }

  private void changeRates(String statement) {
    sql(statement);
    server.awaitApplied(table + "_rates");
  }

  /** The view has the rate 1, and its query now the rate 2. */
  private void expireRate(String keys) throws InterruptedException {
    create(keys);
    createRates("JOIN", "('2025-12-01', 'a', 1), ('2026-01-10', 'b', 1)");
    changeRates("ALTER TABLE {}_rates SET TTL 30 DAYS");
    changeRates("INSERT INTO {}_rates VALUES ('2026-01-10', 'a', 2)");
  }

  @Test
  void anUpsertMayRefreshOnlyTheNewestBucket() throws Exception {
    expireRate(KEYS);
    assertRejected(VIEW_HISTORY_LOST, "'{}_rates' no longer has", () -> replaceThird("a"));
    TimeRanges newest = times("2026-01-14T00:00:00Z", "2026-01-15T00:00:00Z");
    commit(prepared(new Replaced.Times(newest)), "2026-01-14", 24, "a", 1);
    assertEquals(List.of(144L, List.of()), List.of(sumOf("_v"), warnings));
  }

  /** Each view has other rows once the rate of the key 'a' has expired. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{}|FROM {} a WHERE k IN (SELECT k FROM {}_rates) SAMPLE BY 1d",
        "{}|, first(r.id) id FROM {} a LEFT JOIN {}_rates r ON k SAMPLE BY 1d",
        "{}_days|FROM {}_days a JOIN {}_rates r ON k SAMPLE BY 1d ALIGN TO CALENDAR WITH OFFSET"
            + " '05:00'",
        "{}|FROM {} a JOIN {}_plain r ON k SAMPLE BY 1d"
      })
  void otherKindsOfJoinRejectAnUpsert(String base, String query) throws Exception {
    create(KEYS);
    createView("_days", "", "SELECT ts, k, sum(v) v FROM {} SAMPLE BY 1d");
    sql(
        "CREATE TABLE {}_rates (ts TIMESTAMP, k SYMBOL, id UUID) TIMESTAMP(ts) PARTITION BY DAY TTL"
            + " 9 DAYS WAL");
    changeRates("INSERT INTO {}_rates VALUES ('2025-12-01', 'a', rnd_uuid4())");
    sql("CREATE VIEW {}_plain AS (SELECT * FROM {}_rates)");
    createView("_v", "WITH BASE " + base, "SELECT a.ts, sum(a.v) v " + query);
    changeRates("INSERT INTO {}_rates VALUES ('2026-01-01', 'b', NULL)");
    TimeRanges noon = times("2026-01-12T12:00:00Z", "2026-01-12T13:00:00Z");
    assertRejected(
        VIEW_HISTORY_LOST,
        "'{}_rates'",
        () -> commit(prepared(new Replaced.Times(noon)), "2026-01-12T12:00", 1, "a", 1));
  }

  @Test
  void aDeleteOfAllRowsEmptiesThatView() throws Exception {
    expireRate("");
    prepared(new Replaced.Times(TimeRanges.all())).delete();
    assertEquals(List.of(0L, List.of()), List.of(value("SELECT count() FROM {}_v"), warnings));
  }

  @Test
  void aPartlyDeletedBucketKeepsItsExpiredRate() throws Exception {
    expireRate("");
    TimeRanges untilNoon = times("2026-01-01T00:00:00Z", "2026-01-13T12:00:00Z");
    assertRejected(
        VIEW_HISTORY_LOST, "'{}_rates'", () -> prepared(new Replaced.Times(untilNoon)).delete());
  }

  /** The rates have filled their TTL, but none that the view reads has expired. */
  private void fillTtl() throws InterruptedException {
    joinRates("ASOF JOIN", "('2026-01-04', 'a', 1), ('2026-01-14', 'a', 1)");
    changeRates("ALTER TABLE {}_rates SET TTL 10 DAYS");
  }

  @ParameterizedTest
  @CsvSource({"2026-01-14T23:30, 9", "2026-01-10T23:30, 1"})
  void rowsThatArriveDuringTheComparisonAreNoHistory(String time, int rows) throws Exception {
    fillTtl();
    AtomicInteger fed = new AtomicInteger();
    gateway.rule =
        statement -> {
          if (statement.contains("ASOF JOIN") && fed.get() < rows) {
            sql("INSERT INTO {} VALUES ('" + time + "', 'a', 1, '')");
            fed.incrementAndGet();
          }
          return null;
        };
    replaceThird("a");
    assertEquals(144L + fed.get(), sumOf("_v"));
  }

  @Test
  void aViewWithAnUnusualCommentIsRefreshed() throws Exception {
    create("");
    createView("_v", "", "SELECT ts, /* 's3://lake/*.csv' */ sum(v) v FROM {} SAMPLE BY 1d");
    replaceThird("a");
    assertEquals(List.of(144L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void aRecoveryLeavesThatView() throws Exception {
    expireRate("");
    sql("ALTER TABLE {} DROP PARTITION LIST '2026-01-12'");
    StagingSql db =
        new StagingSql(gateway.client("", EngineContext.shared()), gateway.endpoint(), 60_000);
    new Views(db, table, warnings::add)
        .refreshAfterCrash(List.of(table + "_v"), THIRD, Views.Change.REPLACES);
    assertEquals(120L, sumOf("_v"));
    assertWarned(WarningCode.VIEW_INVALID, "joins table '{}_rates'");
  }

  @Test
  void aJoinedTableKeepsTheColumnsThatTheViewReads() throws Exception {
    fillTtl();
    assertRejected(
        VIEW_LEFT_STALE, "its query fails", () -> execute("ALTER TABLE {}_rates DROP COLUMN rate"));
    execute("ALTER TABLE {} DROP COLUMN note");
    assertEquals(List.of(120L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void bucketsBeforeTheViewsOwnTtlAreNoHistory() throws Exception {
    create(KEYS);
    createRates("ASOF JOIN", "('2026-01-04', 'a', 1)");
    changeRates("ALTER TABLE {}_rates SET TTL 90 DAYS");
    sql("DROP MATERIALIZED VIEW {}_v");
    sql(
        "CREATE MATERIALIZED VIEW {}_v WITH BASE {} AS (SELECT a.ts, sum(a.v * r.rate) v FROM {} a"
            + " JOIN {}_rates r ON k SAMPLE BY 1d) PARTITION BY DAY TTL 2 DAYS");
    assertTrueEventually(() -> Long.valueOf(72).equals(sumOf("_v")), "the view is filled");
    TimeRanges days = times("2026-01-11T00:00:00Z", "2026-01-13T00:00:00Z");
    commit(prepared(new Replaced.Times(days)), "2026-01-11", 48, "a", 1);
    assertEquals(List.of(), warnings);
  }
}
