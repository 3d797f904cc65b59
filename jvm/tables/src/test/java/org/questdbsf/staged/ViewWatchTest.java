package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.staged.recovery.UnfinishedRewrite;
import org.questdbsf.views.ViewWatch;

/** A write names each valid view that does not follow its rows. */
class ViewWatchTest extends WithDays {
  private final ManualClock clock = new ManualClock();
  private final ViewWatch watch = new ViewWatch(clock, warnings::add);

  private void look() throws Exception {
    watch.look(
        gateway.client("", EngineContext.shared()), gateway.endpoint(), Set.of(Names.fold(table)));
  }

  private void wrote(Instant oldest) {
    wrote(oldest, oldest);
  }

  private void wrote(Instant oldest, Instant newest) {
    watch.wrote(Map.of(Names.fold(table), new TimeSpan(micros(oldest), micros(newest))));
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }

  private void alterView(String change) {
    sql("ALTER MATERIALIZED VIEW {}_v " + change);
    server.awaitApplied(table + "_v");
  }

  private void assertHorizon(String horizon, String fact) {
    wrote(Instant.parse(horizon));
    assertEquals(List.of(), warnings);
    wrote(Instant.parse(horizon).minusSeconds(1));
    wrote(Instant.parse(horizon).minusSeconds(2));
    assertEquals(1, warnings.size(), warnings::toString);
    assertWarned(WarningCode.VIEW_ROWS_LOST, fact);
  }

  @Test
  void aRowInTheHistoryOfALiveViewIsNamed() throws Exception {
    create("");
    sql("CREATE TABLE {}_v AS (SELECT * FROM {}) TIMESTAMP(ts) PARTITION BY DAY WAL");
    server.awaitApplied(table + "_v");
    new ImitatedLiveView(gateway, table);
    sql("ALTER TABLE {} DROP PARTITION LIST '2026-01-10'");
    look();
    assertHorizon("2026-01-10T23:00:01Z", "Live view '{}_v'");
  }

  @Test
  void aRowInAPartlyExpiredBucketIsNamed() throws Exception {
    create("");
    createView(
        "_v",
        "",
        "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d ALIGN TO CALENDAR TIME ZONE 'Australia/Sydney'");
    sql("ALTER TABLE {} SET TTL 2 DAYS");
    look();
    assertHorizon("2026-01-12T13:00:00Z", "'{}_v'");
  }

  @ParameterizedTest
  @ValueSource(ints = {30, 0})
  void aRowInABucketThatExpiredUnderAShorterTtlIsNamed(int laterTtl) throws Exception {
    create("");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    sql("ALTER TABLE {} SET TTL 2 DAYS");
    sql("ALTER TABLE {} SET TTL " + laterTtl + " DAYS");
    look();
    if (laterTtl == 0) {
      wrote(Instant.parse("2020-01-01T00:00:00Z")); // before all buckets
    }
    assertHorizon("2026-01-12T00:00:00Z", "without the rows that '{}' no longer has");
  }

  @Test
  void aBackfillBeforeAllBucketsIsNotNamed() throws Exception {
    create("");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1w");
    look();
    wrote(Instant.parse("2020-01-01T00:00:00Z"), Instant.parse("2026-01-14T00:00:00Z"));
    assertEquals(List.of(), warnings);
  }

  @Test
  void aBatchThatExpiresItsOwnRowsIsNamed() throws Exception {
    create("");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1h");
    sql("ALTER TABLE {} SET TTL 7 DAYS");
    look();
    wrote(Instant.parse("2026-01-15T00:00:00Z"), Instant.parse("2026-01-22T23:00:00Z"));
    assertEquals(List.of(), warnings);
    wrote(Instant.parse("2026-01-15T00:00:00Z"), Instant.parse("2026-01-23T00:00:00Z"));
    assertWarned(
        WarningCode.VIEW_ROWS_LOST, "from 2026-01-15T00:00:00Z to before 2026-01-16T00:00:00Z");
  }

  @Test
  void aRowBeforeTheTtlOfABaseViewIsNamed() throws Exception {
    create("");
    sql(
        "CREATE MATERIALIZED VIEW {}_v AS (SELECT ts, sum(v) v FROM {} SAMPLE BY 1h) PARTITION BY"
            + " DAY");
    createView("_w", "", "SELECT ts, sum(v) v FROM {}_v SAMPLE BY 1d");
    alterView("SET TTL 1 DAY");
    look();
    assertHorizon("2026-01-13T00:00:00Z", "that the TTL of '{}_v' has removed");
  }

  @Test
  void aViewThatIsListedAsValidAndStaysBehindIsNamed() throws Exception {
    create("");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    for (String stride : List.of("", "", " - 1", " - 1")) {
      assertEquals(List.of(), warnings);
      gateway.restate =
          query -> query.replace("refresh_base_table_txn", "refresh_base_table_txn" + stride);
      clock.passMillis(60_000);
      look();
    }
    assertWarned(WarningCode.CHANGES_PENDING, "view '{}_v'");
  }

  /** Looks as an append does after its lookup. Returns whether it has listed the views. */
  private boolean listsAfterLookup(boolean isLookupNew) throws Exception {
    SqlOverHttp client = gateway.client("", EngineContext.shared());
    TableCache cache = TableCache.of(client, gateway.endpoint());
    long before = System.nanoTime();
    UnfinishedRewrite.watch(client, gateway.endpoint(), table);
    cache.state(table, TableCache.Purpose.WRITE, before, before);
    gateway.statements.clear();
    long since = isLookupNew ? before : System.nanoTime();
    watch.look(client, gateway.endpoint(), Names.fold(table), since);
    return !gateway.statements.isEmpty();
  }

  @Test
  void anAppendListsTheViewsOnlyIfOneMayReadItsTable() throws Exception {
    create("");
    sql("CREATE TABLE {}_base AS (SELECT ts, v FROM {}) TIMESTAMP(ts) PARTITION BY DAY WAL");
    server.awaitApplied(table + "_base");
    createView("_v", "", "SELECT ts, sum(v) v FROM {}_base SAMPLE BY 1d");
    assertTrue(listsAfterLookup(true));
    assertFalse(listsAfterLookup(true));
    assertTrue(listsAfterLookup(false));
    sql("DROP MATERIALIZED VIEW {}_v");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    assertTrue(listsAfterLookup(true));
    assertTrue(listsAfterLookup(true));
  }

  @Test
  void aTtlBelowABucketIsNamedAlsoIfTheRowPrecedesTheFirstLook() throws Exception {
    create("");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1M");
    sql("ALTER TABLE {} SET TTL 2 DAYS");
    wrote(Instant.parse("2026-01-14T05:00:00Z"));
    look();
    assertWarned(WarningCode.VIEW_ROWS_LOST, "'{}_v'");
  }
}
