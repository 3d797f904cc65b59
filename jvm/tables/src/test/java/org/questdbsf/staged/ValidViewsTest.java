package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.error.ErrorCode.VIEW_HISTORY_LOST;
import static org.questdbsf.error.ErrorCode.VIEW_LEFT_STALE;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.request.Replaced;

/**
 * Views that stay valid and keep their rows when their base drops partitions, as from QuestDB 10.4
 * on. FORCE DROP PARTITION imitates that.
 */
class ValidViewsTest extends WithDays {
  private static final TimeRanges LAST = times("2026-01-14T00:00:00Z", "2026-01-15T00:00:00Z");
  private static final String DROP_OF_VIEW = "ALTER MATERIALIZED VIEW";

  @BeforeEach
  void keepViewsValid() {
    gateway.rewrite = body -> body.replaceAll("(?<=Information: QuestDB )[^,]+", "10.4.0");
    gateway.rule =
        statement -> {
          if (!statement.contains(DROP) || !statement.contains("TABLE \"" + table)) {
            return null;
          }
          String condition = statement.replaceFirst(".*" + DROP + "(.*) AND cast\\(now.*", "$1");
          String days =
              "SELECT name, timestamp_floor('d', minTimestamp) ts FROM table_partitions('%s') LIMIT 99"
                  .formatted(table);
          sql(
              queryApplied("SELECT name FROM (" + days + ") WHERE " + condition).stream()
                  .map(row -> "'" + row[0] + "'")
                  .collect(
                      Collectors.joining(",", "ALTER TABLE {} FORCE DROP PARTITION LIST ", "")));
          sql("ALTER TABLE {} SET PARAM maxUncommittedRows = 500000"); // the drop's transaction
          return new SqlGateway.Answer(200, "{'ddl':'OK'}");
        };
    create("");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "REFRESH MANUAL"})
  void onlyTheReplacedTimesAreRefreshedAndHistoryStays(String when) throws Exception {
    createView("_v", when, "SELECT ts, sum(v) v FROM {} SAMPLE BY 1h");
    createView("_w", when, "SELECT ts, sum(v) v FROM {}_v SAMPLE BY 1d");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    commit(prepared(new Replaced.Times(THIRD)), "2026-01-12T09:00", 1, "b", 5);
    assertEquals(List.of(101L, 101L, List.of()), List.of(sumOf("_v"), sumOf("_w"), warnings));
    assertFalse(wasSent("FULL"));
  }

  @Test
  void survivorsMayNotReturnToAPartlyExpiredBucket() throws Exception {
    createView(
        "_v",
        "",
        "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d ALIGN TO CALENDAR TIME ZONE 'America/New_York'");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    Replaced afternoon = new Replaced.Times(times("2026-01-11T12:00:00Z", "2026-01-12T00:00:00Z"));
    allow(VIEW_LEFT_STALE);
    assertRejected(VIEW_HISTORY_LOST, "again", () -> prepared(afternoon).delete());
  }

  @Test
  void anErasureMustNotNameTimesThatOnlyTheViewHas() throws Exception {
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    sql("INSERT INTO {} VALUES ('2026-01-10', 'b', 1000, ''), ('2026-01-12', 'b', 1000, '')");
    assertTrueEventually(() -> sumOf("_v").equals(2120L), "the view has the rows");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    RowFilter customer = new RowFilter("k = 'b'", "k = 'b'", Set.of("k"));
    Replaced always = new Replaced.Matching(TimeRanges.all(), customer);
    assertRejected(VIEW_HISTORY_LOST, "no longer produce", () -> prepared(always).delete());
    prepared(new Replaced.Matching(THIRD, customer)).delete();
    assertEquals(List.of(1120L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void aDynamicOverwriteOfAllDaysOfAValueKeepsTheHistory() throws Exception {
    sql("INSERT INTO {} VALUES ('2026-01-14', 'b', 1000, '')");
    partitionBy(List.of("k"));
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    Replaced.Touched mode = new Replaced.Touched(ZoneOffset.UTC, Replaced.Column.NAMED);
    commit(prepared(mode.naming(List.of("k"))), "2026-01-13", 1, "b", 5);
    assertEquals(List.of(101L, 125L, List.of()), List.of(sumOf(""), sumOf("_v"), warnings));
  }

  @Test
  void aDeletedDayLeavesTheViewIfARangeReachesIt() throws Exception {
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1h");
    prepared(new Replaced.Times(THIRD)).delete();
    assertEquals(List.of(96L, List.of()), List.of(sumOf("_v"), warnings));
    assertFalse(wasSent("FULL"));
  }

  /** QuestDB 10.4 refreshes no range in which the base has no partition. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDayThatNoRangeReachesTakesAFullRefresh(boolean history) throws Exception {
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1h");
    sql("ALTER TABLE {} SET TTL " + (history ? 3 : 30) + " DAYS");
    gateway.restate = query -> query.contains(" RANGE FROM ") ? "SELECT 1" : query;
    Executable delete = () -> prepared(new Replaced.Times(THIRD)).delete();
    if (history) {
      assertRejected(VIEW_HISTORY_LOST, "full refresh", delete);
      allow(VIEW_HISTORY_LOST);
    }
    assertDoesNotThrow(delete);
    assertEquals(List.of(history ? 72L : 96L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void onAnOlderServerAValidViewThatIgnoresRefreshesGetsAFullOne() throws Exception {
    gateway.rewrite = body -> body;
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1h");
    gateway.restate = query -> query.contains(" RANGE FROM ") ? "SELECT 1" : query;
    commit(prepared(new Replaced.Times(THIRD)), "2026-01-12T09:00", 1, "b", 5);
    assertEquals(List.of(101L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void aDeleteOfTheOldestRowsTakesThemFromTheViews() throws Exception {
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1h");
    createView("_m", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1M");
    // After FORCE DROP of the first partition, a server is wrong about the table's first time.
    gateway.restate =
        query -> query.contains(DROP) ? "ALTER TABLE " + table + " SET TTL 2 DAYS" : query;
    gateway.rule = statement -> null;
    prepared(new Replaced.Times(times(null, "2026-01-12T00:00:00Z"))).delete();
    assertEquals(List.of(72L, 72L), List.of(sumOf("_v"), sumOf("_m")));
  }

  @Test
  void rowsAfterTheLastOfTheBaseNeedAFullRefresh() throws Exception {
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1h");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    Executable shorter =
        () -> commit(prepared(new Replaced.Times(LAST)), "2026-01-14T00:00", 1, "b", 5);
    assertRejected(VIEW_HISTORY_LOST, "full refresh", shorter);
    allow(VIEW_LEFT_STALE);
    assertDoesNotThrow(shorter);
    assertEquals(124L, sumOf("_v"));
    assertWarned(WarningCode.VIEW_INVALID, "'{}_v' may show old rows");
    assertWarned(WarningCode.VIEW_INVALID, "erases the rows");
  }

  private void createLimitedView() throws InterruptedException {
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1h");
    sql("ALTER MATERIALIZED VIEW {}_v SET REFRESH LIMIT 50 YEARS");
    server.awaitApplied(table + "_v");
  }

  /** Whether a statement drops the view's only partition, which is a year. */
  private boolean dropsPartitionOfView(String query) {
    String start = "SELECT count() FROM (SELECT '2026-01-01'::timestamp ts FROM long_sequence(1))";
    return query.startsWith(DROP_OF_VIEW)
        && value(start + " WHERE " + query.replaceFirst(".*" + DROP, "")).equals(1L);
  }

  /** A full refresh of the view changes no row until its partition is dropped. */
  private void keepRowsInFullRefresh(boolean acceptsDrop) {
    AtomicBoolean dropped = new AtomicBoolean();
    AtomicInteger skipped = new AtomicInteger();
    String finish = "last_refresh_finish_timestamp";
    gateway.restate =
        query -> {
          if (acceptsDrop && dropsPartitionOfView(query)) {
            dropped.set(true);
            return "SELECT 1";
          }
          if (query.endsWith("_v\" FULL") && !dropped.get()) {
            return "SELECT " + skipped.incrementAndGet();
          }
          return query.replace(finish, "dateadd('u', %s, %s)".formatted(skipped.get(), finish));
        };
  }

  @ParameterizedTest
  @CsvSource({"false, 96", "true, 101"})
  void aViewWithALimitLosesTheNewestRowsAndSoDoesItsView(boolean overwrites, long sum)
      throws Exception {
    createLimitedView();
    createView("_w", "", "SELECT ts, sum(v) v FROM {}_v SAMPLE BY 1d");
    keepRowsInFullRefresh(/* acceptsDrop= */ true);
    if (overwrites) {
      commit(prepared(new Replaced.Times(LAST)), "2026-01-14T00:00", 1, "b", 5);
    } else {
      prepared(new Replaced.Times(LAST)).delete();
    }
    assertEquals(List.of(sum, sum, List.of()), List.of(sumOf("_v"), sumOf("_w"), warnings));
  }

  @Test
  void aViewWithALimitLosesTheOldestRowsAfterACrash() throws Exception {
    createLimitedView();
    keepRowsInFullRefresh(/* acceptsDrop= */ true);
    sql("ALTER TABLE {} SET TTL 3 DAYS"); // removes the first day, and leaves the view valid
    sql("ALTER TABLE {} SET TTL 0 DAYS"); // otherwise that day would be history
    StagingSql db =
        new StagingSql(gateway.client("", EngineContext.shared()), gateway.endpoint(), 60_000);
    new Views(db, table, warnings::add)
        .refreshAfterCrash(
            List.of(table + "_v"), times(null, "2026-01-11T00:00:00Z"), Views.Change.DELETES);
    assertEquals(List.of(96L, List.of()), List.of(sumOf("_v"), warnings));
  }

  /** The view is invalid after a full overwrite, so a copy stands for the rows that it keeps. */
  @Test
  void aViewWithALimitLosesTheRowsOfAnOverwrittenTable() throws Exception {
    createLimitedView();
    sql("CREATE TABLE {}_kept AS (SELECT * FROM {}_v) TIMESTAMP(ts)");
    AtomicBoolean dropped = new AtomicBoolean();
    gateway.restate =
        query -> {
          if (dropsPartitionOfView(query)) {
            dropped.set(true);
            return "SELECT 1";
          }
          return dropped.get() ? query : query.replace("_v\" s WHERE", "_kept\" s WHERE");
        };
    commit(prepared(new Replaced.All()), "2026-01-12", 24, "a", 2);
    assertEquals(List.of(true, 48L, List.of()), List.of(dropped.get(), sumOf("_v"), warnings));
  }

  @Test
  void aViewWithALimitIsNamedIfItsPartitionsCannotBeDropped() throws Exception {
    createLimitedView();
    createView("_w", "", "SELECT ts, sum(v) v FROM {}_v SAMPLE BY 1d");
    keepRowsInFullRefresh(/* acceptsDrop= */ false);
    prepared(new Replaced.Times(LAST)).delete();
    assertEquals(120L, sumOf("_v"));
    assertWarned(WarningCode.VIEW_INVALID, "ALTER MATERIALIZED VIEW \"{}_v\" DROP PARTITION WHERE");
    assertWarned(WarningCode.VIEW_INVALID, "'{}_w' may show old rows");
  }

  /**
   * One range refresh of the view fails, and each that succeeds clears the error.
   *
   * @param failing the number of that refresh, from 1; 0 for one before the write
   */
  private void failRangeRefresh(int failing) {
    AtomicReference<String> error = new AtomicReference<>(failing == 0 ? "'earlier'" : "NULL");
    AtomicInteger ranges = new AtomicInteger();
    gateway.restate =
        query -> {
          if (query.contains("_v\" RANGE FROM")) {
            boolean fails = ranges.incrementAndGet() == failing;
            error.set(fails ? "'out of memory'" : "NULL");
            return fails ? "SELECT 1" : query;
          }
          String column = "SELECT *, %s::string last_refresh_error FROM materialized_views()";
          return query.contains("_v'")
              ? query.replace("SELECT * FROM materialized_views()", column.formatted(error.get()))
              : query;
        };
  }

  @Test
  void aFailedRangeRefreshIsNamedWithTheStatementThatRepeatsIt() throws Exception {
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1h");
    createView("_w", "", "SELECT ts, sum(v) v FROM {}_v SAMPLE BY 1d");
    failRangeRefresh(1);
    commit(prepared(new Replaced.Times(THIRD)), "2026-01-12T09:00", 1, "b", 5);
    assertEquals(124L, sumOf("_v"));
    assertWarned(WarningCode.VIEW_INVALID, "(out of memory)");
    assertWarned(WarningCode.VIEW_INVALID, "'{}_w' may show old rows");
    sql(warnings.get(0).message().replaceFirst(".* run: ", ""));
    assertTrueEventually(() -> sumOf("_v").equals(101L), "the advice has repaired the view");
  }

  /** The refresh of the replaced day finds no row, and must still be seen to end. */
  @Test
  void theErrorOfAnEarlierRangeRefreshIsNoFailure() throws Exception {
    createView("_v", "", "SELECT ts, sum(v) v FROM {} WHERE k = 'a' SAMPLE BY 1h");
    failRangeRefresh(0);
    replaceThird("b");
    assertEquals(List.of(96L, List.of()), List.of(sumOf("_v"), warnings));
    assertTrue(wasSent("query_activity() WHERE query ="));
  }
}
