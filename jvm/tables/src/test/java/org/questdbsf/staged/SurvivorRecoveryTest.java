package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.fixture.Warnings;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.ending.InterruptHoldTest;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.recovery.UnfinishedRewrite;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.statement.StatementRun;

/** A rewrite that fails after its drop loses no survivor. */
class SurvivorRecoveryTest extends WithMeters {
  private static final Answer REFUSAL = Answer.error(400, "Access denied");
  private static final long AFTER = ALL - 24 * 101 + 24 * 2;
  private static final TimeRanges TWO_DAYS = times("2026-01-10T00:00:00Z", "2026-01-12T00:00:00Z");

  private String insert() {
    return INSERT + " INTO \"" + table + '"';
  }

  /** Fails a write just before its insert, or just after it. */
  private void fail(boolean afterInsert, Executable write) throws Exception {
    gateway.rule =
        statement -> {
          boolean isInsert = statement.contains(insert());
          return wasSent(insert()) && isInsert != afterInsert ? REFUSAL : null;
        };
    StagedFailure failure = assertThrows(StagedFailure.class, write);
    assertEquals(TargetState.INCOMPLETE, failure.state());
    assertTrue(failure.getMessage().contains("do not drop it"), failure::getMessage);
    gateway.rule = statement -> null;
    assertEquals(1, unfinished().size());
  }

  private void writeElsewhere() throws InterruptedException {
    delete(new Replaced.Times(times("2025-01-01T00:00:00Z", "2025-01-02T00:00:00Z")));
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void theNextWriteRestoresThemOnceBesideLaterRows(boolean hasKeys, boolean afterInsert)
      throws Exception {
    createMeters(hasKeys ? KEYS : "");
    fail(afterInsert, this::replaceLocalDay);
    sql("ALTER TABLE {} ADD COLUMN later INT");
    String late = hasKeys ? "2026-01-11T05:00" : "2026-01-11T05:30";
    sql("INSERT INTO {} (ts, k, v) VALUES ('%s', 'a', 6)".formatted(late));
    writeElsewhere();
    assertSum(AFTER + (hasKeys ? 5 : 6));
    assertEquals(List.of(), unfinished());
  }

  /** Fails a DELETE of meter 'a' after it has dropped the first two days. */
  private void failDelete() throws Exception {
    fail(false, this::deleteMeter);
  }

  private void deleteMeter() throws InterruptedException {
    delete(meter("a", TWO_DAYS));
  }

  /** Appends a row for each hour of a day in January. */
  private void reload(int day, String values) {
    sql(
        "INSERT INTO {} SELECT timestamp_sequence('2026-01-%s', 3600000000L), %s FROM long_sequence(24)"
            .formatted(day, values));
  }

  /** Runs the statement with which a message ends. */
  private void paste(String message) {
    Matcher statement = Pattern.compile(": ((INSERT|ALTER) .*);").matcher(message);
    assertTrue(statement.find(), message);
    sql(statement.group(1));
  }

  private String failedRerun() {
    return assertThrows(SfException.class, this::deleteMeter).getMessage();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void onlyTheRowsThatTheTableLacksAreRestored(String keys) throws Exception {
    createMeters(keys);
    sql("INSERT INTO {} SELECT * FROM {} WHERE k = 'b' AND ts < '2026-01-12'");
    failDelete();
    reload(10, "'b', 100, NULL"); // without keys, one of two identical rows
    reload(11, "'a', 1, 'reloaded'"); // rows that the rerun removes
    deleteMeter();
    assertSum(ALL - 48 + (keys.isEmpty() ? 4800 : 0));
    assertWarned(WarningCode.OVERWRITE_RECOVERED, "restored");
  }

  @Test
  void aPartitionWithOtherValuesStopsOnlyTheWritesThatOverlapIt() throws Exception {
    createMeters("");
    failDelete();
    reload(10, "'b', 100, 'reloaded'");
    assertTrue(failedRerun().contains("partitions from 2026-01-10T00:00:00Z to before 2026-01-11"));
    paste(unfinished().get(0));
    assertEquals(ALL - 48, sumOf(""));
    assertRefused(
        "has not finished", () -> commit(prepared(new Replaced.None()), "2026-01-10", 1, "c", 1));

    delete(meter("b", times("2026-01-11T00:00:00Z", "2026-01-12T00:00:00Z")));
    assertWarned(WarningCode.OVERWRITE_UNFINISHED, "other rows with their timestamps");
    writeElsewhere();
    assertEquals(ALL - 48 - 2400, sumOf(""), "the restored day is not restored again");
    Warnings.assertNone(warnings, WarningCode.TEMPORARY_TABLE_LEFT);

    delete(new Replaced.Times(times("2026-01-10T00:00:00Z", "2026-01-11T00:00:00Z")));
    assertSum(ALL - 48 - 4800);
  }

  @Test
  void keptRowsDoNotJoinThoseOfAnOverwriteThatFailedAfterItsInsert() throws Exception {
    createMeters("");
    failDelete();
    reload(10, "'b', 100, 'reloaded'");
    failedRerun();
    Replaced day = new Replaced.Times(times("2026-01-10T00:00:00Z", "2026-01-11T00:00:00Z"));
    Executable overwrite = () -> commit(prepared(day), "2026-01-10T00:30", 1, "c", 7);
    gateway.statements.clear();
    gateway.rule = sent -> wasSent(insert()) && !sent.contains(insert()) ? REFUSAL : null;
    assertThrows(StagedFailure.class, overwrite);
    gateway.rule = sent -> null;
    assertFalse(unfinished().get(0).contains(INSERT), unfinished().get(0));

    writeElsewhere();
    assertEquals(ALL - 48 - 2400 + 7, sumOf(""));
    assertWarned(WarningCode.OVERWRITE_UNFINISHED, "Run that write again");
    assertDoesNotThrow(overwrite);
    assertSum(ALL - 48 - 2400 + 7);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void theStatementOfTheWarningRestoresEachRowOnce(String keys) throws Exception {
    createMeters(keys);
    sql("INSERT INTO {} SELECT ts, 'c', 1000, NULL FROM {} WHERE k = 'b' AND ts < '2026-01-11'");
    failDelete();
    reload(10, "'b', 100, NULL");
    String warning = unfinished().get(0);
    paste(warning);
    paste(warning);
    assertEquals(ALL - 48 + 24_000, sumOf(""));
    writeElsewhere();
    assertSum(ALL - 48 + 24_000);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER COLUMN v TYPE DOUBLE",
        "DROP COLUMN note",
        "RENAME COLUMN v TO w",
        "RENAME COLUMN note TO remark",
        "DEDUP ENABLE UPSERT KEYS(ts, k)"
      })
  void theyAreRestoredIntoAnAlteredTable(String change) throws Exception {
    createMeters("");
    failDelete();
    sql("ALTER TABLE {} " + change);
    deleteMeter();
    String sum = "SELECT cast(sum(%s) AS long) FROM {}".formatted(change.endsWith("w") ? "w" : "v");
    assertEquals(ALL - 48, value(sum));
    assertEquals(List.of(), unfinished());
  }

  @ParameterizedTest
  @ValueSource(strings = {"ALTER COLUMN note TYPE INT", "DEDUP ENABLE UPSERT KEYS(ts)"})
  void theRerunFailsUntilItsAdviceIsFollowed(String change) throws Exception {
    createMeters("");
    sql("INSERT INTO {} VALUES ('2026-01-10', 'c', 7, '5')");
    failDelete();
    sql("ALTER TABLE {} " + change);
    String message = failedRerun();
    assertEquals(ALL - 48 * 101, sumOf(""));
    paste(message);
    deleteMeter();
    assertSum(ALL - 48 + 7);
  }

  @Test
  void noStatementIsAdvisedThatNewKeysWouldSpoil() throws Exception {
    createMeters("");
    sql("INSERT INTO {} VALUES ('2026-01-10', 'c', 7, '5')");
    failDelete();
    sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts)");
    paste(unfinished().get(0));
    deleteMeter();
    assertSum(ALL - 48 + 7);
  }

  @ParameterizedTest
  @CsvSource({"v, LONG", "note, VARCHAR"})
  void aNameThatHasPassedToANewColumnIsNotTrusted(String name, String type) throws Exception {
    createMeters("");
    sql("UPDATE {} SET note = 'old'");
    failDelete();
    String rename = " RENAME COLUMN " + name + " TO renamed";
    sql("ALTER TABLE {}" + rename);
    sql("ALTER TABLE {} ADD COLUMN " + name + " " + type);
    assertFalse(unfinished().get(0).contains(INSERT), unfinished().get(0));
    Matcher advice = Pattern.compile("drop it in table '(\\w+)'").matcher(failedRerun());
    assertTrue(advice.find());
    server.sql("ALTER TABLE " + advice.group(1) + rename);
    server.awaitApplied(advice.group(1));
    deleteMeter();
    Warnings.assertNone(warnings, WarningCode.RESTORED_VALUES_OUTDATED);
    assertEquals(240L - 48, value("SELECT count(renamed) FROM {}"));
    assertEquals(0L, value("SELECT count(" + name + ") FROM {}"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void theStatementAlsoStoresTheNewRowsWhichAFeedWouldHide(String keys) throws Exception {
    createMeters(keys);
    fail(false, this::replaceLocalDay);
    sql("INSERT INTO {} VALUES ('2026-01-11T05:30', 'c', 0, NULL)");
    String warning = unfinished().get(0);
    paste(warning);
    paste(warning);
    assertEquals(AFTER, sumOf(""));
    sql(
        "INSERT INTO {} SELECT timestamp_sequence('2026-01-12T05:30', 1), 'c', 0, NULL FROM"
            + " long_sequence(100)");
    writeElsewhere();
    assertSum(AFTER);
  }

  @Test
  void theStatementAddsNoNewRowBesideTheOldOnes() throws Exception {
    createMeters("");
    sql("CREATE TABLE {}_old AS (SELECT * FROM {} WHERE ts IN '2026-01-11;2d')");
    fail(
        false,
        () -> commit(prepared(new Replaced.Times(LOCAL_DAY)), "2026-01-12T05:30", 1, "c", 7));
    sql("INSERT INTO {} SELECT * FROM {}_old WHERE ts < '2026-01-13'");
    paste(unfinished().get(0));
    assertEquals(ALL, sumOf(""));
  }

  @Test
  void theStatementLeavesOutAPartitionThatHasItsOldRowsAgain() throws Exception {
    createMeters("");
    sql("CREATE TABLE {}_old AS (SELECT * FROM {} WHERE ts IN '2026-01-12')");
    fail(
        false,
        () -> commit(prepared(new Replaced.Times(LOCAL_DAY)), "2026-01-11T23:30", 2, "c", 7));
    sql("INSERT INTO {} SELECT * FROM {}_old");
    paste(unfinished().get(0));
    assertEquals(ALL - 101 + 7, sumOf(""));
  }

  @Test
  void aDropThatWasCutShortIsNotBlamedOnAnotherWriterAlone() throws Exception {
    createMeters("");
    gateway.rule =
        sent -> {
          if (!sent.contains(DROP)) {
            return null;
          }
          gateway.rule = later -> null;
          sql("ALTER TABLE {} DROP PARTITION LIST '2026-01-10'");
          return new Answer(504, "timeout");
        };
    assertRefused("a crash of the server may have cut it short", this::deleteMeter);
    deleteMeter();
    assertSum(ALL - 48);
  }

  private void failWholePartition() {
    createMeters("");
    gateway.answer(insert(), REFUSAL);
    assertRefused("may lack rows", () -> replaceThird("a"));
    gateway.rule = statement -> null;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ALTER TABLE {} ADD COLUMN later INT", "ALTER TABLE {} RENAME COLUMN k TO meter"})
  void aWholePartitionIsFilledAfterALaterChange(String change) throws Exception {
    failWholePartition();
    sql(change);
    writeElsewhere();
    assertSum(AFTER);
  }

  @Test
  void rowsThatAreNotRestoredUnderATtlAreKept() throws Exception {
    createMeters("");
    gateway.answer(insert(), REFUSAL);
    Replaced days = new Replaced.Times(times("2026-01-10T00:00:00Z", "2026-01-13T00:00:00Z"));
    assertRefused("may lack rows", () -> commit(prepared(days), "2026-01-12", 24, "a", 2));
    gateway.rule = statement -> null;
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    sql("ALTER TABLE {} ADD COLUMN later INT");
    writeElsewhere();
    assertWarned(WarningCode.OVERWRITE_UNFINISHED, "Its new rows are in table");
  }

  @ParameterizedTest
  @CsvSource({DROP + ", false", INSERT + " INTO \"{}\", true"})
  void lostStagedRowsMatterOnlyAfterTheDrop(String failed, boolean isGap) throws Exception {
    createMeters("");
    String words = failed.replace("{}", table);
    gateway.rule = sent -> wasSent(words) ? REFUSAL : null;
    assertThrows(StagedFailure.class, this::deleteMeter);
    gateway.rule = sent -> null;
    String staging =
        (String)
            value(
                "SELECT min(table_name) FROM tables() WHERE starts_with(table_name, '{}_staging')");
    server.sql("ALTER TABLE " + staging + " DROP PARTITION LIST '2026-01-11'");
    if (isGap) {
      assertTrue(failedRerun().contains("the server has lost rows of that table"));
    } else {
      deleteMeter();
      assertSum(ALL - 48);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", KEYS})
  void aLateRowAtTheTimeOfASnapshotDoesNotHideItsGap(String keys) throws Exception {
    createMeters(keys);
    DrivenWrite write = prepared(new Replaced.Times(THIRD));
    gateway.rule = sent -> sent.contains(insert()) ? REFUSAL : null;
    write.chooseNumbering(List.of("k", "v"), false);
    write.open();
    server.sql(
        "INSERT INTO %s (ts, k, v, _staged_row) SELECT '2026-01-12', 'm' || x, 1, x FROM long_sequence(3)"
            .formatted(write.stagingName()));
    assertRefused("may lack rows", () -> write.commit(new Committed(List.of(0L), 3, 0, 0, false)));
    write.close();
    sql("INSERT INTO {} VALUES ('2026-01-12', 'late', 0, NULL)");
    assertEquals(1, unfinished().size());
  }

  @Test
  void newRowsDoNotJoinAReloadedPartitionThatHadNoSurvivors() throws Exception {
    createMeters("");
    sql("CREATE TABLE {}_old AS (SELECT * FROM {} WHERE ts IN '2026-01-12')");
    failBesideWholePartition();
    sql("INSERT INTO {} SELECT * FROM {}_old");
    paste(unfinished().get(0));
    assertEquals(ALL - 101 + 7, sumOf(""));
    sql("INSERT INTO {} VALUES ('2026-01-11T05:30', 'late', 0, NULL)"); // as many rows as before
    writeElsewhere();
    assertEquals(ALL - 101 + 7, sumOf(""));
    assertWarned(WarningCode.OVERWRITE_UNFINISHED, "Its new rows are in table");
  }

  /** Fails an overwrite whose second partition has no survivors, and one new row at 00:30. */
  private void failBesideWholePartition() throws Exception {
    TimeRanges times = times("2026-01-11T23:00:00Z", "2026-01-13T00:00:00Z");
    fail(false, () -> commit(prepared(new Replaced.Times(times)), "2026-01-11T23:30", 2, "c", 7));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lateRowsDoNotKeepNewOnesFromAPartitionWithoutSurvivors(boolean pastes) throws Exception {
    createMeters("");
    failBesideWholePartition();
    sql( // so many that the partitions have not shrunk
        "INSERT INTO {} SELECT timestamp_sequence('2026-01-11T00:10', 1800000000L), 'late', 0, NULL"
            + " FROM long_sequence(96)");
    if (pastes) {
      paste(unfinished().get(0));
    }
    writeElsewhere();
    assertSum(ALL - 25 * 101 + 14);
  }

  @ParameterizedTest
  @ValueSource(strings = {"00:00", "00:30", "23:00"})
  void aRowThatMayBeAnOldOrUpdatedOneKeepsThemOutWithAWarning(String time) throws Exception {
    createMeters(KEYS);
    failBesideWholePartition();
    sql("INSERT INTO {} VALUES ('2026-01-12T" + time + "', 'late', 0, NULL)");
    writeElsewhere();
    assertEquals(ALL - 25 * 101 + 7, sumOf(""));
    assertWarned(WarningCode.OVERWRITE_UNFINISHED, "Its new rows are in table");
    assertEquals(1, unfinished().size());
  }

  @Test
  void aReloadWithoutItsNanosecondsDoesNotPassForLateRows() throws Exception {
    sql(
        "CREATE TABLE {} (ts TIMESTAMP_NS, k SYMBOL, v LONG, note VARCHAR) TIMESTAMP(ts) PARTITION"
            + " BY DAY WAL");
    sql(
        "INSERT INTO {} (ts, v) VALUES ('2026-01-11T01:00', 1), ('2026-01-11T23:10', 10),"
            + " ('2026-01-12T05:00:00.000000500Z', 100)");
    failBesideWholePartition();
    sql("INSERT INTO {} (ts, v) VALUES ('2026-01-12T05:00', 100)");
    writeElsewhere();
    assertEquals(108L, sumOf(""));
    assertWarned(WarningCode.OVERWRITE_UNFINISHED, "Its new rows are in table");
  }

  @Test
  void aWholePartitionThatCannotBeFilledIsNamed() throws Exception {
    failWholePartition();
    sql("INSERT INTO {} VALUES ('2026-01-12T05:30', 'c', 0, NULL)");
    for (int write = 0; write < 2; write++) {
      warnings.clear();
      writeElsewhere();
      assertEquals(unfinishedWarnings(), warnings);
      assertWarned(WarningCode.OVERWRITE_UNFINISHED, "Its new rows are in table");
    }
    replaceThird("a");
    assertSum(AFTER);
  }

  @Test
  void aViewKeepsTheRowsThatHaveExpiredSinceTheFailure() throws Exception {
    needsRealTime = true;
    createMeters("");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    fail(false, () -> delete(meter("a", TimeRanges.all())));
    sql("ALTER TABLE {} SET TTL 2 DAYS");
    writeElsewhere();
    assertEquals(24L * 101, value("SELECT v FROM {}_v WHERE ts = '2026-01-10'"));
    assertWarned(WarningCode.VIEW_INVALID, "its base can no longer produce");
  }

  @Test
  void theValuesOfALastColumnThatWasAddedAgainAreNamed() throws Exception {
    createMeters("");
    failDelete();
    sql("ALTER TABLE {} DROP COLUMN note");
    sql("ALTER TABLE {} ADD COLUMN note VARCHAR");
    deleteMeter();
    assertWarned(WarningCode.RESTORED_VALUES_OUTDATED);
  }

  @Test
  void onlyRowsOfTheirPartitionsOverlapThem() throws Exception {
    createMeters("");
    failDelete();
    SqlOverHttp client = gateway.client("", EngineContext.shared());
    TableDescription meters = new StagingSql(client, gateway.endpoint(), 60_000).require(table);
    sql("CREATE TABLE {}_other (LIKE {})");
    for (String day : List.of("2026-03-01", "2026-01-10")) {
      sql("INSERT INTO {}_other (ts) VALUES ('" + day + "')");
      assertEquals(
          day.equals("2026-01-10"),
          UnfinishedRewrite.overlaps(client, gateway.endpoint(), meters, table + "_other"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT v FROM %s", "UPDATE %s SET v = 0", "TRUNCATE TABLE %s"})
  void aStatementThatWouldMissThemIsRejected(String statement) throws Exception {
    createMeters("");
    failDelete();
    SenderConfig config = SenderConfig.parse("ws::addr=" + gateway.endpoint() + ";");
    String text = statement.formatted(table);
    SfException error =
        assertThrows(
            SfException.class,
            () -> StatementRun.run(text, config, EngineContext.shared(), true, warnings::add));
    assertEquals(ErrorCode.TABLE_SUSPENDED, error.code());
    assertTrue(error.detail().contains("may lack rows"), error::detail);
    writeElsewhere();
    assertSum(ALL - 48);
  }

  @Test
  void theyAreRestoredAlthoughOneWasSentAgain() throws Exception {
    createMeters("");
    fail(false, this::replaceLocalDay);
    sql("INSERT INTO {} VALUES ('2026-01-11T05:00', 'a', 1, 'old')");
    writeElsewhere();
    assertSum(AFTER);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE {} SET v = 6 WHERE k = 'a' AND ts = '2026-01-11T05:00'",
        "UPDATE {} SET note = 'new'",
        "ALTER TABLE {} DROP PARTITION LIST '2026-01-11'"
      })
  void nothingIsInsertedIfALaterChangeMayExplainTheDifference(String change) throws Exception {
    createMeters("");
    fail(true, this::replaceLocalDay);
    sql(change);
    Object before = sumOf("");
    writeElsewhere();
    assertEquals(before, sumOf(""));
    assertTrue(unfinished().get(0).contains("could not be restored"), unfinished()::toString);
  }

  @Test
  void aJobThatHasReadItsRowsIsToldHowToFinishWithoutARerun() throws Exception {
    createMeters("");
    DrivenWrite write = prepared(new Replaced.Times(LOCAL_DAY));
    write.guardReadRows(LOCAL_DAY, Map.of());
    gateway.answer(insert(), REFUSAL);
    assertRefused(
        "run a DELETE on the table that matches no row",
        () -> commit(write, "2026-01-11T23:00", 24, "a", 2));
    gateway.rule = statement -> null;
    delete(new Replaced.Times(TimeRanges.none()));
    assertSum(AFTER);
  }

  @Test
  void theMarkOfADeadWriteIsDroppedWithItsTables() throws Exception {
    createMeters("");
    DrivenWrite write = prepared(new Replaced.Times(LOCAL_DAY));
    write.guardReadRows(LOCAL_DAY, Map.of());
    gateway.rule = sent -> sent.contains(insert()) || sent.contains("DROP TABLE") ? REFUSAL : null;
    assertRefused("may lack rows", () -> commit(write, "2026-01-11T23:00", 24, "a", 2));
    gateway.rule = sent -> null;
    String marks =
        "SELECT count() FROM tables() WHERE starts_with(table_name, 'questdb_sf_read_%s_')"
            .formatted(value("SELECT id FROM tables() WHERE table_name = '{}'"));
    assertEquals(1L, value(marks));
    writeElsewhere();
    assertEquals(0L, value(marks));
  }

  @Test
  void theyAreKeptIfTheServerHasLostTheClaim() throws Exception {
    createMeters("");
    fail(false, this::replaceLocalDay);
    String staging =
        (String)
            value(
                "SELECT min(table_name) FROM tables() WHERE starts_with(table_name, '{}_staging')");
    server.sql("DROP TABLE " + staging + "_ready");
    writeElsewhere();
    assertWarned(WarningCode.OVERWRITE_UNFINISHED, "The rows are in table '" + staging);
    assertEquals(24L * 101 + 24 * 2, value("SELECT sum(v) FROM " + staging));
  }

  private void interruptBeforeDrop() {
    Thread job = Thread.currentThread();
    onceBefore(
        DROP,
        () -> {
          job.interrupt();
          assertTrueEventually(
              () -> InterruptHoldTest.isInGracePeriod(job), "the grace period runs");
        });
  }

  @Test
  void anInterruptAfterTheDropWaitsForTheInsert() throws Exception {
    createMeters("");
    interruptBeforeDrop();
    replaceLocalDay();
    assertTrue(Thread.interrupted());
    assertSum(AFTER);
  }

  @Test
  void anInterruptEndsADeleteBetweenTwoBatches() throws Exception {
    createMeters("");
    interruptBeforeDrop();
    assertRefused("may still have rows", () -> delete(meter("a", TimeRanges.all())));
    assertTrue(Thread.interrupted());
    assertSum(ALL - 48);
  }
}
