package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.rows.Committed;

/** Survivors keep their order and their format, and what would harm them is found beforehand. */
class SurvivorFormTest extends WithMeters {
  private static final String BY_NOTE = "DEDUP UPSERT KEYS(ts, note)";

  /** Each transaction adds rows to the same two timestamps, with keys in no order. */
  private void createTies(int transactions) {
    create(BY_NOTE);
    for (int i = 0; i < transactions; i++) {
      sql(
          ("INSERT INTO {} SELECT dateadd('s', (x %% 2 + 1)::int, '2026-01-12'::timestamp), 'b',"
                  + " %1$s, md5(concat(x, '-%1$s')) FROM long_sequence(12)")
              .formatted(i));
    }
  }

  private String survivors() {
    return Arrays.deepToString(
        queryApplied("SELECT ts, v, note FROM " + table + " WHERE k = 'b'").toArray());
  }

  private long inserts() {
    String start = INSERT + " INTO \"" + table + '"';
    return gateway.statements.stream().filter(sent -> sent.contains(start)).count();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void tiesTakeOneInsertForEachTransactionThatBroughtThem(int transactions) throws Exception {
    createTies(transactions);
    String before = survivors();
    delete(meter("a", THIRD));
    assertEquals(before, survivors());
    assertEquals(transactions, inserts());
    assertEquals(List.of(), warnings);
  }

  @Test
  void newRowsJoinTiesThatKeepTheirOrder() throws Exception {
    createTies(2);
    String before = survivors();
    commit(prepared(meter("a", THIRD)), "2026-01-12T00:00:01", 3, "a", 5);
    assertEquals(before, survivors());
    assertSum(96 + 12 + 15);
    assertEquals(List.of(), warnings);
  }

  @Test
  void anOrderThatCostsTooManyInsertsIsReported() throws Exception {
    createTies(18);
    String before = survivors();
    delete(meter("a", THIRD));
    assertNotEquals(before, survivors());
    assertEquals(1, inserts());
    assertWarned(WarningCode.ROW_ORDER_CHANGED);
    assertSum(96 + 12 * 17 * 9);
  }

  @Test
  void aLostAnswerBetweenRoundsCostsNoRow() throws Exception {
    createTies(3);
    gateway.rule =
        sent ->
            sent.contains("_staged_position") && inserts() == 2 && sent.contains(INSERT)
                ? new Answer(0, "")
                : null;
    delete(meter("a", THIRD));
    assertSum(96 + 12 * 3);
    assertWarned(WarningCode.ROW_ORDER_CHANGED);
  }

  @Test
  void aRecoveryKeepsOrderAndFormatToo() throws Exception {
    createTies(3);
    sql("ALTER TABLE {} CONVERT PARTITION TO PARQUET LIST '2026-01-12'");
    String before = survivors();
    failAfterDrop();
    delete(meter("a", THIRD));
    assertEquals(before, survivors());
    assertEquals(1L, value("SELECT count() FROM table_partitions('{}') WHERE isParquet"));
    assertSum(96 + 12 * 3);
    Warnings.assertNone(warnings, WarningCode.ROW_ORDER_CHANGED);
  }

  /** The staging table numbers these symbols in their order, and the table the other way round. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRecoveryReportsAnOrderThatSymbolKeysHaveChanged(boolean isPasted) throws Exception {
    create(KEYS);
    sql("INSERT INTO {} (ts, k, v) VALUES ('2026-01-10', 'x', 0), ('2026-01-10', 'y', 0)");
    sql("INSERT INTO {} (ts, k, v) VALUES ('2026-01-12T00:00:01', 'y', 0)");
    sql("INSERT INTO {} (ts, k, v) VALUES ('2026-01-12T00:00:01', 'x', 0)");
    String last = "SELECT last(k) FROM {} WHERE ts = '2026-01-12T00:00:01'";
    assertEquals("x", value(last));
    failAfterDrop();
    if (isPasted) {
      String gap = unfinished().get(0);
      assertTrue(gap.contains("another order"), gap);
      sql(gap.substring(gap.indexOf(INSERT)));
    }
    delete(meter("a", THIRD));
    assertEquals("y", value(last));
    assertWarned(WarningCode.ROW_ORDER_CHANGED);
  }

  private void failAfterDrop() {
    gateway.answer(INSERT + " INTO \"" + table + '"', Answer.error(400, "no space"));
    assertRefused("do not drop it", () -> delete(meter("a", THIRD)));
    gateway.rule = sent -> null;
  }

  @Test
  void keysThatCameAfterTheFailureChangeNoStagedRow() throws Exception {
    createTies(1);
    String before = survivors();
    failAfterDrop();
    sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts)");
    assertRefused("DEDUP DISABLE", () -> delete(meter("a", THIRD)));
    sql("ALTER TABLE {} DEDUP DISABLE");
    delete(meter("a", THIRD));
    assertEquals(before, survivors());
  }

  @Test
  void rowsThatAnEarlierReleaseHasKeptAreRestoredOnlyByTheUser() throws Exception {
    createMeters("");
    failAfterDrop();
    Object claim =
        value("SELECT table_name FROM tables() WHERE table_name LIKE '{}_staging%ready'");
    server.sql(
        "CREATE TABLE %s AS (SELECT claim, alone, begun, rewritten FROM %s)"
            .formatted(claim.toString().replace("_ready", "_kept"), claim));
    server.sql("DROP TABLE " + claim);
    delete(meter("none", times(null, "2026-01-01T00:00:00Z")));
    assertEquals(ALL - 24 * 101, sumOf(""));
    sql(warnings.get(0).message().substring(warnings.get(0).message().indexOf(INSERT)));
    delete(meter("a", THIRD));
    assertSum(ALL - 24);
  }

  @Test
  void aStoppedDeleteStillGivesUpTheKeptRowsThatItReplaces() throws Exception {
    createMeters("");
    failAfterDrop();
    sql("INSERT INTO {} SELECT dateadd('d', 1, ts), 'b', 7, NULL FROM {} WHERE ts IN '2026-01-11'");
    DrivenWrite write = prepared(new Replaced.Times(THIRD));
    onceBefore(DROP, write::stop);
    write.delete();
    delete(meter("none", TimeRanges.all()));
    assertSum(ALL - 24 * 101);
  }

  @Test
  void parquetPartitionsAreParquetAgain() throws Exception {
    createMeters("");
    sql("ALTER TABLE {} CONVERT PARTITION TO PARQUET LIST '2026-01-10', '2026-01-12'");
    delete(meter("b", TimeRanges.all()));
    assertSum(120);
    assertEquals(
        "2026-01-10,2026-01-12",
        value("SELECT string_agg(name, ',') FROM table_partitions('{}') WHERE isParquet")
            .toString());
    assertEquals(List.of(), warnings);
  }

  @Test
  void aRejectedConversionGivesItsStatement() throws Exception {
    createMeters("");
    sql("ALTER TABLE {} CONVERT PARTITION TO PARQUET LIST '2026-01-12'");
    gateway.answer("CONVERT PARTITION", Answer.error(400, "no"));
    delete(meter("b", THIRD));
    sql(warnings.get(0).message().split("run: ")[1]);
    assertEquals(1L, value("SELECT count() FROM table_partitions('{}') WHERE isParquet"));
    assertSum(ALL - 2400);
  }

  @Test
  void duplicateKeysInTheLastBatchFailBeforeTheFirst() throws Exception {
    createMeters("");
    sql("INSERT INTO {} VALUES ('2026-01-10T05:00', 'a', 5, '')");
    sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, k)");
    assertRefused("older than the keys", () -> delete(meter("b", TimeRanges.all())));
    assertFalse(wasSent(DROP));
    assertSum(ALL + 5);
  }

  /** The server imitates a memory limit that allows no sort and no window over a whole slice. */
  @Test
  void repeatedKeysAreResolvedInPartsBeforeTheDrop() throws Exception {
    create(KEYS);
    DrivenWrite write = prepared(new Replaced.Times(THIRD));
    write.chooseNumbering(List.of("k", "v"), false);
    write.open();
    for (int number : new int[] {7, 300, 2}) {
      server.sql(
          "INSERT INTO %s (ts, k, v, _staged_row) VALUES ('2026-01-12', NULL, %2$s, %2$s)"
              .formatted(write.stagingName(), number));
    }
    gateway.rule =
        sent ->
            sent.contains("ORDER BY s._staged_row") || sent.contains("(s._staged_row) OVER")
                ? Answer.error(400, "query memory limit exceeded")
                : null;
    write.commit(new Committed(List.of(0L), 3, 0, 0, false));
    write.close();
    assertSum(96 + 300);
  }
}
