package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.error.ErrorCode.TABLE_SUSPENDED;
import static org.questdbsf.error.ErrorCode.VIEW_HISTORY_LOST;
import static org.questdbsf.error.ErrorCode.VIEW_LEFT_STALE;

import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.LiveHistory;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;

/** A read of a live view is current or fails, and a statement leaves it right or is rejected. */
class LiveViewsTest extends WithDays {
  private static final String READ = "SELECT * FROM {}_v";

  private ImitatedLiveView view;

  @BeforeEach
  void createTableAndView() {
    create("");
    sql("CREATE TABLE {}_v AS (SELECT * FROM {}) TIMESTAMP(ts) PARTITION BY DAY WAL");
    server.awaitApplied(table + "_v");
    view = new ImitatedLiveView(gateway, table);
  }

  private void delete(String condition) throws InterruptedException {
    RowFilter filter = new RowFilter(condition, condition, Set.of());
    prepared(new Replaced.Matching(TimeRanges.all(), filter)).delete();
  }

  @ParameterizedTest
  @ValueSource(strings = {"active", "seeding"})
  void aReadWaitsForTheFlush(String status) {
    view.status = status;
    view.processed = status.equals("active") ? 0 : view.processed;
    AtomicInteger listings = new AtomicInteger();
    gateway.rule =
        statement -> {
          if (statement.contains("lag_seqtxn") && listings.incrementAndGet() == 4) {
            view.status = "active";
            view.processed = 1;
          }
          return null;
        };
    execute(READ);
    assertTrue(listings.get() > 4);
  }

  @ParameterizedTest
  @ValueSource(strings = {"invalid", "state_unreadable"})
  void aReadOfAStoppedViewFails(String status) {
    view.status = status;
    String error = assertRejected(TABLE_SUSPENDED, "Live view '{}_v' is inv", () -> execute(READ));
    execute(error.split("run: ")[1]);
    assertEquals(120L, sumOf("_v_copy"));
  }

  @Test
  void aReadFailsIfTheViewStopsDuringItsWait() {
    onceBefore("suspended", () -> view.status = "invalid");
    assertRejected(TABLE_SUSPENDED, "is invalid", () -> execute(READ));
  }

  @Test
  void aReadOfASuspendedViewFails() {
    sql("ALTER TABLE {}_v SUSPEND WAL");
    view.processed = 0;
    assertRefused("run ALTER LIVE VIEW", () -> execute(READ));
  }

  @Test
  void aReadDoesNotWaitForADistantFlush() {
    view.flushMinutes = 60;
    execute(READ);
    view.processed = 0;
    assertRejected(TABLE_SUSPENDED, "next flush, in 3599 seconds", () -> execute(READ));
  }

  @Test
  void whatStopsTheViewOrPassesItByIsRejected() {
    for (String statement :
        List.of(
            "ALTER TABLE {} DROP COLUMN k",
            "ALTER TABLE {} RENAME COLUMN \"V\" TO w",
            "ALTER TABLE {} ALTER COLUMN k TYPE VARCHAR",
            "ALTER TABLE {} DROP PARTITION LIST '2026-01-12'",
            "ALTER TABLE {} ATTACH PARTITION LIST '2026-01-01'",
            "ALTER TABLE {} SET TYPE BYPASS WAL",
            "UPDATE {} SET note = 'new'",
            "TRUNCATE TABLE {}",
            "RENAME TABLE {} TO {}_other",
            "DROP TABLE IF EXISTS {}")) {
      assertRejected(VIEW_LEFT_STALE, "Live view '{}_v'", () -> execute(statement));
    }
    assertRejected(
        VIEW_LEFT_STALE,
        "a new table takes the name",
        () -> {
          DrivenWrite swap = prepared(new Replaced.All());
          swap.defineTable(null);
          commit(swap, "2026-01-10", 120, "a", 2);
        });
  }

  @Test
  void whatTheViewFollowsRunsWithoutAWarning() throws Exception {
    execute("UPDATE {} SET v = 2 WHERE v = 3");
    replaceThird("b");
    execute("ALTER TABLE {} DROP COLUMN note");
    execute("ALTER TABLE {} ADD COLUMN w INT");
    execute("ALTER TABLE {} DROP COLUMN w");
    assertEquals(List.of(), warnings);
  }

  @Test
  void aRemovedRowNeedsRowsOnBothSides() throws Exception {
    for (String time : List.of("= '2026-01-12T00:00'", "= '2026-01-12T23:00'", "< '2026-01-11'")) {
      assertRejected(VIEW_LEFT_STALE, "keep its results", () -> delete("ts " + time));
    }
    Replaced day = new Replaced.Times(THIRD);
    assertRejected(VIEW_LEFT_STALE, "23:00", () -> commit(prepared(day), "2026-01-12", 23, "a", 1));
    delete("ts = '2026-01-12T01:00'");
    assertSum(119);
    assertWarned(WarningCode.VIEW_INVALID, "may show old rows"); // an imitation cannot follow
  }

  @Test
  void aRowThatTheViewDoesNotReadMayGo() throws Exception {
    view.query = view.query.replace("FROM t", "FROM t x WHERE x.k != 'b'");
    sql("INSERT INTO {} VALUES ('2026-01-12T23:30', 'b', 1, '')");
    delete("k = 'b'");
    assertEquals(List.of(120L, List.of()), List.of(sumOf(""), warnings));
  }

  @Test
  void aFrameOfRowsNeedsEachKeyAgain() throws Exception {
    view.query = "SELECT ts, sum(v) OVER (PARTITION BY k ORDER BY ts ROWS 3 PRECEDING) v FROM t";
    assertRejected(VIEW_LEFT_STALE, "a key", () -> replaceThird("b"));
    replaceThird("a");
    sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, k)");
    replaceThird("b");
    assertEquals(List.of(), warnings);
  }

  @Test
  void anInsertThatBeginsAtTheNewestRowWouldRepeatIt() {
    for (String name : List.of("{}", "{}_v")) {
      sql("INSERT INTO " + name + " VALUES ('2026-01-15', 'a', 1, ''), ('2026-01-15', 'b', 1, '')");
    }
    server.awaitApplied(table + "_v");
    assertRejected(VIEW_LEFT_STALE, "twice", () -> delete("k = 'b'"));
  }

  @Test
  void laterReleasesAreNotKnownToFollowARemoval() throws Exception {
    gateway.rewrite = body -> body.replaceAll("(?<=Information: QuestDB )[^,]+", "10.3.0");
    assertRejected(VIEW_LEFT_STALE, "keep its results", () -> replaceThird("a"));
    allow(VIEW_LEFT_STALE);
    replaceThird("a");
    assertWarned(WarningCode.VIEW_INVALID, "Live view '{}_v' may show old rows");
  }

  @Test
  void historyRejectsWhatWouldEraseIt() throws Exception {
    sql("ALTER TABLE {} DROP PARTITION LIST '2026-01-10', '2026-01-11'");
    Replaced hour = new Replaced.Times(times("2026-01-10T05:00:00Z", "2026-01-10T06:00:00Z"));
    assertRejected(
        VIEW_HISTORY_LOST, "erase", () -> commit(prepared(hour), "2026-01-10T05:00", 1, "a", 1));
    for (String clause : List.of("ADD COLUMN w INT", "DROP COLUMN note", "SET TTL 90 DAYS")) {
      assertRejected(VIEW_HISTORY_LOST, "cannot alter", () -> execute("ALTER TABLE {} " + clause));
    }
    assertRejected(VIEW_HISTORY_LOST, "first partition", () -> replaceThird("a"));
    assertRejected(VIEW_HISTORY_LOST, "no checkpoint", () -> delete("ts = '2026-01-13T01:00'"));
    assertRejected(VIEW_HISTORY_LOST, "by SQL", () -> execute("INSERT INTO {} (ts) VALUES (0)"));
    commit(prepared(new Replaced.None()), "2026-01-15", 1, "a", 1); // no row of it is late
    sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, k)"); // the overwrite becomes an upsert
    assertRejected(VIEW_HISTORY_LOST, "first partition", () -> replaceThird("a"));
    allow(VIEW_HISTORY_LOST);
    execute("ALTER TABLE {} DROP COLUMN note");
  }

  @Test
  void noStatementGivesAViewHistoryThatTheServerMayErase() {
    for (String clause : List.of("SET TTL 90 DAYS", "DROP PARTITION LIST '2026-01-10'")) {
      assertRejected(VIEW_HISTORY_LOST, "going to", () -> execute("ALTER TABLE {} " + clause));
    }
    sql("ALTER TABLE {} SET TTL 90 DAYS");
    for (String clause : List.of("ADD COLUMN w INT", "DEDUP ENABLE UPSERT KEYS(ts, k)")) {
      assertRejected(VIEW_HISTORY_LOST, "going to", () -> execute("ALTER TABLE {} " + clause));
    }
    String second = "CREATE LIVE VIEW {}_w FLUSH EVERY 1s START FROM NOW AS SELECT ts FROM {}";
    assertRejected(VIEW_HISTORY_LOST, "beside the TTL", () -> execute(second));
    execute("INSERT INTO {} (ts) VALUES ('2026-01-12')");
    execute("ALTER TABLE {} SET TTL 0 DAYS");
    execute("ALTER TABLE {} ADD COLUMN w INT");
  }

  @Test
  void aLaterReleaseKeepsHistory() {
    gateway.rewrite = body -> body.replaceAll("(?<=Information: QuestDB )[^,]+", "10.3.0");
    execute("ALTER TABLE {} DROP PARTITION LIST '2026-01-10'");
    execute("ALTER TABLE {} SET TTL 90 DAYS");
    assertDoesNotThrow(() -> admit("w", Allowed.NONE));
    assertEquals(List.of(), warnings);
  }

  @ParameterizedTest
  @ValueSource(strings = {"DROP PARTITION LIST '2026-01-10'", "SET TTL 90 DAYS"})
  void noFrameAddsAColumnBesideHistory(String clause) throws Exception {
    admit("w", Allowed.NONE);
    sql("ALTER TABLE {} " + clause);
    admit("v", Allowed.NONE);
    AdmissionDenied denied = assertThrows(AdmissionDenied.class, () -> admit("w", Allowed.NONE));
    assertEquals(
        List.of(true, VIEW_HISTORY_LOST), List.of(denied.terminal(), denied.error().code()));
    admit("w", new Allowed(Set.of(VIEW_HISTORY_LOST)));
  }

  private void admit(String column, Allowed lifted) throws AdmissionDenied, InterruptedException {
    TableCheck check = new TableCheck(gateway.client("", EngineContext.shared()));
    check.require(TableSpec.builder(table).column(column, QwpType.LONG).build().allowing(lifted));
    check.admit(gateway.endpoint());
  }

  @Test
  void historyEndsWithTheLastRowThatTheTableLacks() throws Exception {
    assertEquals(Long.MIN_VALUE, history().endMicros());
    sql("ALTER TABLE {} DROP PARTITION LIST '2026-01-10', '2026-01-11'");
    assertEquals(value("SELECT '2026-01-11T23:00'::timestamp::long"), history().endMicros());
    assertEquals(value("SELECT max(ts)::long FROM {}"), history().newestMicros());
    assertEquals(history().endMicros(), history().forStream().newestMicros());
    gateway.rewrite = body -> body.replaceAll("(?<=Information: QuestDB )[^,]+", "10.3.0");
    assertEquals(history().endMicros(), history().newestMicros());
  }

  private LiveHistory history() throws Exception {
    SqlOverHttp sql = gateway.client("", EngineContext.shared());
    TableDescription base = new StagingSql(sql, gateway.endpoint(), 60_000).require(table);
    return LiveHistory.of(sql, gateway.endpoint(), base).orElseThrow();
  }

  @Test
  void aMaterializedBaseGetsNoFullRefresh() throws Exception {
    createView("_m", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    view.base = table + "_m";
    assertRejected(VIEW_LEFT_STALE, "full refresh", () -> replaceThird("a"));
    for (String statement :
        List.of("REFRESH MATERIALIZED VIEW {}_m FULL", "DROP MATERIALIZED VIEW {}_m")) {
      assertRejected(VIEW_LEFT_STALE, "Live view '{}_v'", () -> execute(statement));
    }
  }

  @Test
  void aStoppedViewRejectsNothing() throws Exception {
    view.status = "invalid";
    delete("ts < '2026-01-11'");
    execute("ALTER TABLE {} DROP COLUMN k");
    assertWarned(WarningCode.VIEW_INVALID, "Live view '{}_v' is invalid");
  }

  @Test
  void aServerWithoutLiveViewsIsNotAskedForThem() throws Exception {
    gateway.restate = statement -> statement;
    delete("ts < '2026-01-11'");
    assertFalse(wasSent("live_views()"));
  }
}
