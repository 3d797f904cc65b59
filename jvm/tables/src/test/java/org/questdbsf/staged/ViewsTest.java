package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.error.ErrorCode.VIEW_HISTORY_LOST;
import static org.questdbsf.error.ErrorCode.VIEW_LEFT_STALE;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.views.BucketLength;

/** A materialized view follows its table, or the statement is rejected. */
class ViewsTest extends WithDays {
  private void sampledView(String suffix, String base, String bucket) throws InterruptedException {
    createView(suffix, "", "SELECT ts, sum(v) v FROM {}%s SAMPLE BY %s".formatted(base, bucket));
  }

  @ParameterizedTest
  @CsvSource({"a, 1h", "b, 1h", "b, 1M", "b, 1d ALIGN TO CALENDAR TIME ZONE 'America/New_York'"})
  void aViewWithoutHistoryIsRightWhenTheWriteEnds(String key, String bucket) throws Exception {
    create(KEYS);
    sql("ALTER TABLE {} SET TTL 90 DAYS");
    sampledView("_v", "", bucket);
    sampledView("_w", "_v", "1y");
    replaceThird(key);
    assertEquals(List.of(144L, 144L, List.of()), List.of(sumOf("_v"), sumOf("_w"), warnings));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1h|SET TTL 3 DAYS",
        "1M|SET TTL 3 DAYS",
        "1d|DROP PARTITION LIST '2026-01-11'",
        "1M|DROP PARTITION LIST '2026-01-11'"
      })
  void historyRejectsARewriteUnlessTheViewIsLeft(String bucket, String loss) throws Exception {
    create("");
    sampledView("_v", "", bucket);
    sql("ALTER TABLE {} " + loss);
    assertTrueEventually(
        () ->
            loss.contains("TTL")
                || "invalid"
                    .equals(
                        value(
                            "SELECT view_status FROM materialized_views() WHERE view_name ="
                                + " '{}_v'")),
        "the server has noticed");
    assertRejected(VIEW_HISTORY_LOST, "allow=VIEW_LEFT_STALE", () -> replaceThird("a"));
    allow(VIEW_LEFT_STALE);
    replaceThird("a");
    assertFalse(wasSent("REFRESH"));
    assertEquals(120L, sumOf("_v"));
    assertWarned(WarningCode.VIEW_INVALID, "'{}_v' is invalid");

    String[] advice = warnings.get(warnings.size() - 1).message().split("run: ")[1].split("; ");
    Stream.of(advice).forEach(server::sql);
    sql("INSERT INTO {} VALUES ('2026-01-14T01:00', 'c', 1000, '')");
    assertTrueEventually(() -> sumOf("").equals(sumOf("_v")), "the view follows again");
    assertEquals(120L, value("SELECT sum(v) FROM " + advice[0].split(" ")[2]));
  }

  @Test
  void anInvalidViewWithoutHistoryIsRevived() throws Exception {
    create("");
    sampledView("_v", "", "1h");
    sql("UPDATE {} SET v = 0 WHERE ts IN '2026-01-10'");
    replaceThird("a");
    assertEquals(120L, sumOf("_v"));
    assertTrue(wasSent("REFRESH") && warnings.isEmpty());
  }

  @Test
  void aViewWhoseTypesHaveChangedIsNotEmptied() throws Exception {
    create("");
    sampledView("_v", "", "1h");
    sql("ALTER TABLE {} ALTER COLUMN v TYPE DOUBLE");
    assertTrueEventually(
        () ->
            "invalid"
                .equals(
                    value("SELECT view_status FROM materialized_views() WHERE view_name = '{}_v'")),
        "the server has noticed");
    allow(VIEW_HISTORY_LOST);
    assertRejected(VIEW_LEFT_STALE, "DOUBLE for its LONG column 'v'", () -> deleteBefore(11));
  }

  private void deleteBefore(int day) throws InterruptedException {
    prepared(new Replaced.Times(times(null, "2026-01-" + day + "T00:00:00Z"))).delete();
  }

  @Test
  void givenUpHistoryLeavesEachViewOfAChain() throws Exception {
    create("");
    sampledView("_v", "", "1h");
    sampledView("_w", "_v", "1d");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    allow(VIEW_HISTORY_LOST);
    replaceThird("a");
    assertEquals(List.of(120L, 120L, List.of()), List.of(sumOf("_v"), sumOf("_w"), warnings));
    assertEquals(0L, value("SELECT count() FROM {}_w WHERE ts IN '2026-01-10'"));
  }

  @Test
  void aRewriteWhoseNewRowsMakeOthersExpireIsRejected() throws Exception {
    create("");
    sampledView("_v", "", "1d");
    sql("ALTER TABLE {} SET TTL 4 DAYS");
    Replaced days = new Replaced.Times(times("2026-01-14T00:00:00Z", "2026-01-16T00:00:00Z"));
    assertRejected(
        VIEW_HISTORY_LOST, "oldest rows", () -> commit(prepared(days), "2026-01-14", 25, "a", 1));
    commit(prepared(days), "2026-01-14", 24, "a", 2);
    assertEquals(List.of(144L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @ParameterizedTest
  @ValueSource(strings = {"_saved_history", "_saved_history_1", "_kept_20260101000000000_2"})
  void aDeleteWaitsUntilAnOldCopyIsRenamedAndMakesNone(String copy) throws Exception {
    create("");
    sampledView("_v", "", "1h");
    sql("CREATE TABLE {}_v" + copy + " AS (SELECT * FROM {}_v)");
    String error = assertRejected(ErrorCode.TABLE_MISMATCH, copy, () -> deleteBefore(11));
    execute(error.split("run: ")[1]);
    deleteBefore(11);
    assertEquals(List.of(96L, List.of()), List.of(sumOf("_v"), warnings));
    assertEquals(3L, value("SELECT count() FROM tables() WHERE starts_with(table_name, '{}')"));
  }

  @ParameterizedTest
  @CsvSource({"REFRESH MANUAL", "REFRESH EVERY 1h"})
  void aViewThatTheServerLeavesFollowsAnUpsert(String when) throws Exception {
    create(KEYS);
    createView("_v", when, "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    replaceThird("a");
    assertEquals(List.of(144L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void rowsBeforeARefreshLimitAreHistory() throws Exception {
    create(KEYS);
    sampledView("_v", "", "1M");
    sql("ALTER MATERIALIZED VIEW {}_v SET REFRESH LIMIT 7 DAYS");
    server.awaitApplied(table + "_v");
    assertRejected(VIEW_HISTORY_LOST, "REFRESH LIMIT", () -> replaceThird("b"));
    assertRejected(VIEW_HISTORY_LOST, "REFRESH LIMIT", () -> deleteBefore(11));
    replaceThird("a");
    assertEquals(List.of(120L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void aViewThatCannotBeReadRejectsADelete() throws Exception {
    create("");
    sampledView("_v", "", "1d");
    gateway.answer("_v\" s WHERE", SqlGateway.Answer.error(400, "Access denied"));
    assertRejected(VIEW_LEFT_STALE, "could not be compared", () -> deleteBefore(11));
  }

  @Test
  void aRefreshLimitMayCountFromTheNewestRow() throws Exception {
    create(KEYS);
    sampledView("_v", "", "1d");
    sql("ALTER TABLE {} SET TTL 2 DAYS");
    sql("ALTER TABLE {} SET TTL 30 DAYS");
    Replaced hour = new Replaced.Times(times("2026-01-11T05:00:00Z", "2026-01-11T06:00:00Z"));
    sql("ALTER MATERIALIZED VIEW {}_v SET REFRESH LIMIT 7 DAYS");
    server.awaitApplied(table + "_v");
    assertRejected(
        VIEW_HISTORY_LOST, "again", () -> commit(prepared(hour), "2026-01-11T05:00", 1, "b", 2));
    sql("ALTER MATERIALIZED VIEW {}_v SET REFRESH LIMIT 1 DAY");
    server.awaitApplied(table + "_v");
    commit(prepared(hour), "2026-01-11T05:00", 1, "b", 2);
    assertEquals(120L, sumOf("_v"));
  }

  @Test
  void aPartitionThatIsOnlyPartlyBackfilledLeavesHistory() throws Exception {
    create("");
    sampledView("_v", "", "1h");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    sql("ALTER TABLE {} SET TTL 30 DAYS");
    sql("INSERT INTO {} VALUES ('2026-01-10', 'a', 1, '')");
    assertRejected(VIEW_HISTORY_LOST, "can no longer produce", () -> replaceThird("a"));
  }

  @Test
  void anExpiredBucketMayBeReloadedOnlyInFull() throws Exception {
    create(KEYS);
    sampledView("_v", "", "1d");
    sql("ALTER TABLE {} SET TTL 2 DAYS");
    sql("ALTER TABLE {} SET TTL 30 DAYS");
    Replaced hour = new Replaced.Times(times("2026-01-11T05:00:00Z", "2026-01-11T06:00:00Z"));
    assertRejected(
        VIEW_HISTORY_LOST, "again", () -> commit(prepared(hour), "2026-01-11T05:00", 1, "b", 2));
    Replaced day = new Replaced.Times(times("2026-01-11T00:00:00Z", "2026-01-12T00:00:00Z"));
    commit(prepared(day), "2026-01-11T05:00", 1, "b", 2);
    assertEquals(List.of(98L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @Test
  void longNamesThatBeginAlikeGetTheirOwnCopies() throws Exception {
    create("");
    String suffix = "_" + "v".repeat(100);
    sampledView(suffix + 1, "", "1d");
    sampledView(suffix + 2, "", "1d");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    gateway.restate = query -> query.replace("last_refresh_finish_timestamp", "0::timestamp");
    allow(VIEW_LEFT_STALE);
    replaceThird("a");
    for (Warning warning : warnings) {
      server.sql(warning.message().split("run: ")[1].split("; ")[0]);
    }
    assertEquals(2L, value("SELECT count() FROM tables() WHERE table_name ~ '^{}_v.*_copy'"));
  }

  @Test
  void rowsBeforeTheTtlOfABaseViewAreHistory() throws Exception {
    create(KEYS);
    sql(
        "CREATE MATERIALIZED VIEW {}_v AS (SELECT ts, sum(v) v FROM {} SAMPLE BY 1h) PARTITION BY"
            + " DAY");
    sampledView("_w", "_v", "1d");
    sql("ALTER MATERIALIZED VIEW {}_v SET TTL 1 DAY");
    server.awaitApplied(table + "_v");
    assertRejected(VIEW_HISTORY_LOST, "that '{}_v' no longer has", () -> replaceThird("a"));
  }

  @Test
  void aBucketWithOnlyTextsCanHaveHistory() throws Exception {
    create(KEYS);
    sql("UPDATE {} SET note = 'first' WHERE ts = '2026-01-10'");
    sql(
        "CREATE MATERIALIZED VIEW {}_v AS (SELECT ts, first(note) f, max(v) v FROM {} SAMPLE BY"
            + " 1M)");
    assertTrueEventually(() -> value("SELECT count() FROM {}_v").equals(1L), "the view is filled");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    assertRejected(VIEW_HISTORY_LOST, "again", () -> replaceThird("a"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SELECT ts, count_distinct(timestamp_floor('d', ts)) FROM t SAMPLE BY 1M",
        "SELECT ts, max(v) FROM (SELECT ts, sum(v) v FROM t SAMPLE BY 1h) SAMPLE BY 1M",
        "SELECT ts, '--' x, max(v) FROM t SAMPLE BY 1M /* it's not SAMPLE BY 1d */ -- SAMPLE BY 1h",
        "SELECT timestamp_floor('M', ts) ts, max(v) FROM t"
      })
  void theLengthOfABucketIsThatOfTheOutermostQuery(String query) {
    assertEquals(ChronoUnit.MONTHS, BucketLength.of(query).orElseThrow().unit());
  }

  @Test
  void onlyGivingUpTheHistoryLetsAnUpsertIntoItsBucket() throws Exception {
    create(KEYS);
    sampledView("_v", "", "1M");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    allow(VIEW_LEFT_STALE);
    assertRejected(VIEW_HISTORY_LOST, "without the rows that '{}'", () -> replaceThird("a"));
    allow(VIEW_HISTORY_LOST);
    replaceThird("a");
    assertEquals(List.of(120L, 120L, List.of()), List.of(sumOf(""), sumOf("_v"), warnings));
  }

  @Test
  void aMonthThatHasChangedItsClocksIsNoHistory() throws Exception {
    create("");
    sql("TRUNCATE TABLE {}");
    sql("INSERT INTO {} VALUES ('2026-03-31', 'a', 1, ''), ('2026-04-02', 'a', 1, '')");
    sampledView("_v", "", "1M ALIGN TO CALENDAR TIME ZONE 'Europe/Berlin'");
    TimeRanges day = times("2026-04-02T00:00:00Z", "2026-04-03T00:00:00Z");
    commit(prepared(new Replaced.Times(day)), "2026-04-02", 1, "b", 5);
    assertEquals(List.of(6L, List.of()), List.of(sumOf("_v"), warnings));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE {} SET v = 2 WHERE ts IN '2026-01-13'",
        "ALTER TABLE {} DROP COLUMN note",
        "ALTER TABLE {} RENAME COLUMN \"note\" TO remark",
        "ALTER TABLE {} ALTER COLUMN note TYPE SYMBOL CAPACITY 64",
        "ALTER TABLE {} DROP PARTITION LIST '2026-01-13'",
        "TRUNCATE TABLE {}"
      })
  void aStatementIsFollowedUnlessThatErasesHistory(String statement) throws Exception {
    create("");
    sampledView("_v", "", "1d");
    sampledView("_w", "_v", "1M");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    assertRejected(VIEW_HISTORY_LOST, "'{}_v'", () -> execute(statement));
    sql("ALTER TABLE {} SET TTL 90 DAYS");
    sql("INSERT INTO {} SELECT '2026-01-10'::timestamp, 'a', 24, 'old' FROM long_sequence(1)");
    execute(statement);
    assertEquals(Arrays.asList(sumOf(""), List.of()), Arrays.asList(sumOf("_w"), warnings));
    execute("INSERT INTO {} (ts, v) VALUES ('2026-01-14', 1000)");
    assertTrueEventually(() -> sumOf("").equals(sumOf("_w")), "the views go on");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "ALTER TABLE {} DROP COLUMN v|VIEW_LEFT_STALE|its query fails",
        "ALTER TABLE {} RENAME COLUMN v TO w|VIEW_LEFT_STALE|its query fails",
        "ALTER TABLE {} ALTER COLUMN v TYPE DECIMAL(20,2)|VIEW_LEFT_STALE|its LONG column 'v'",
        "ALTER TABLE {} DROP PARTITION WHERE ts < '2026-01-12'|VIEW_HISTORY_LOST|oldest rows"
      })
  void aStatementThatNoHarmlessRefreshCanFollowIsRejected(
      String statement, ErrorCode code, String fact) throws Exception {
    create("");
    sampledView("_v", "", "1d");
    assertRejected(code, fact, () -> execute(statement));
    allow(VIEW_LEFT_STALE);
    execute(statement);
    assertEquals(120L, sumOf("_v"));
    assertWarned(WarningCode.VIEW_INVALID, "'{}_v'");
  }

  @Test
  void aTableKeepsTheNameThatItsViewReads() throws Exception {
    create("");
    sampledView("_v", "", "1d");
    assertRejected(VIEW_LEFT_STALE, "the old name", () -> execute("RENAME TABLE {} TO {}_new"));
  }

  @Test
  void aNewDefinitionMustServeTheViews() throws Exception {
    create("");
    sampledView("_v", "", "1d");
    DrivenWrite write = prepared(new Replaced.All());
    write.defineTable(
        "CREATE TABLE %s (ts TIMESTAMP, k SYMBOL, v DOUBLE) TIMESTAMP(ts) PARTITION BY DAY WAL"
            .formatted(write.stagingName()));
    assertRejected(
        VIEW_LEFT_STALE, "DOUBLE for its LONG", () -> commit(write, "2026-01-12", 1, "a", 1));
  }
}
