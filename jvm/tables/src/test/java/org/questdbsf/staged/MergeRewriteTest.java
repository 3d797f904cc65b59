package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.RowMerge;
import org.questdbsf.staged.rows.Committed;

/** A MERGE that deletes rows changes exactly the rows with its keys, as one statement. */
class MergeRewriteTest extends WithMeters {
  /** Each is in a partition of its own. */
  private static final List<String> NEW_ROWS =
      List.of("'2026-01-11T05', 'a', 5, 'updated'", "'2026-01-14T05:30', 'a', 20, 'inserted'");

  private static final String DELETED = "'2026-01-12T05', 'b', null, null";
  private static final long MERGED = ALL + 4 + 20 - 100;

  /** Whether the first new row is no update, but an insert with the keys of a deleted row. */
  private boolean reinserts;

  private DrivenWrite reading() throws InterruptedException {
    DrivenWrite write = prepared(new Replaced.None());
    write.prepared().beginMerge();
    write.prepared().guardMergedRows(new Replaced.Times(TimeRanges.all()), Map.of(), true);
    return write;
  }

  /** Task 7 sends the new rows, and task 3 the deleted ones. The failed task 5 sends another. */
  private void merge(DrivenWrite write, List<String> newRows, String... deleted)
      throws InterruptedException {
    try {
      int updates = reinserts ? 0 : newRows.size() / 2;
      int inserts = newRows.size() - updates;
      var deletes = new RowMerge.Deletes(deleted.length, /* tasks= */ 1, reinserts ? 1 : 0);
      write.prepared().expect(new RowMerge("MERGE", updates, inserts, deletes, Map.of()));
      write.chooseNumbering(List.of("k", "v", "note"), false);
      write.open();
      stage(write, 7, newRows);
      stage(write, 5, List.of("'2026-01-12T06', 'b', null, null"));
      stage(write, 3, List.of(deleted));
      List<Long> tasks = newRows.isEmpty() ? List.of(3L) : List.of(7L, 3L);
      write.commit(new Committed(tasks, newRows.size() + deleted.length, 0, 0, true));
    } finally {
      write.close();
    }
  }

  private void stage(DrivenWrite write, long task, List<String> rows) {
    for (int i = 0; i < rows.size(); i++) {
      server.sql(
          "INSERT INTO %s VALUES (%s, %s)"
              .formatted(write.stagingName(), rows.get(i), (task << Integer.SIZE) + i));
    }
  }

  private static void assertEnds(ErrorCode code, TargetState state, String fact, Executable write) {
    StagedFailure failure = assertThrows(StagedFailure.class, write);
    assertEquals(List.of(code, state), List.of(failure.code(), failure.state()), failure::detail);
    assertTrue(failure.detail().contains(fact), failure::detail);
  }

  @Test
  void theViewFollowsAndOtherPartitionsMayHaveAFeed() throws Exception {
    needsRealTime = true;
    createMeters(KEYS);
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    DrivenWrite write = reading();
    sql("INSERT INTO {} VALUES ('2026-01-14T05:30', 'c', 1000, 'fed')");
    merge(write, NEW_ROWS, DELETED);
    assertSum(MERGED + 1000);
    assertEquals(241L, value("SELECT count() FROM {}"));
    assertEquals(MERGED + 1000, sumOf("_v"));
    assertEquals(List.of(), warnings);
  }

  @Test
  void deletesAloneWorkInBatchesAndFindANullKey() throws Exception {
    createMeters(KEYS);
    sql("INSERT INTO {} VALUES ('2026-01-10', null, 7, ''), ('2026-01-10T01', null, 3, '')");
    String[] deleted = {
      DELETED, "'2026-01-10', null, null, null", "'2026-01-14T23', 'a', null, null"
    };
    merge(reading(), List.of(), deleted);
    assertSum(ALL + 3 - 100 - 1);
    assertEquals(239L, value("SELECT count() FROM {}"));
    String drop = '"' + table + "\" " + DROP;
    assertEquals(2, gateway.statements.stream().filter(sent -> sent.contains(drop)).count());
  }

  @ParameterizedTest
  @CsvSource({
    "2026-01-12T05, b, 7, false",
    "2026-01-12T05, b, 7, true",
    "2026-01-11T05, a, 106, true",
    "2026-01-14T05:30, a, 107, true"
  })
  void aWriteOfOneOfItsKeysIsAConflict(String time, String key, int sum, boolean isLate)
      throws Exception {
    createMeters(KEYS);
    DrivenWrite write = reading();
    String other = "INSERT INTO {} VALUES ('%s', '%s', 7, 'other')".formatted(time, key);
    if (isLate) {
      onceBefore("row_number()", () -> sql(other));
    } else {
      sql(other);
    }
    assertEnds(
        ErrorCode.TABLE_MISMATCH,
        TargetState.UNCHANGED,
        "changed a row that this MERGE would replace",
        () -> merge(write, NEW_ROWS, DELETED));
    assertSum(ALL - 100 + sum);
  }

  @Test
  void aKeyThatIsUpdatedAndDeletedIsRejected() throws Exception {
    createMeters(KEYS);
    assertEnds(
        ErrorCode.SPARK_UNSUPPORTED,
        TargetState.UNCHANGED,
        "only 2 different",
        () -> merge(reading(), NEW_ROWS, "'2026-01-11T05', 'a', null, null"));
    assertSum(ALL);
  }

  @Test
  void anInsertMayReplaceOnlyADeletedRow() throws Exception {
    reinserts = true;
    createMeters(KEYS);
    List<String> newRows = List.of(NEW_ROWS.get(0), "'2026-01-14T05', 'a', 20, 'inserted'");
    assertEnds(
        ErrorCode.SPARK_UNSUPPORTED,
        TargetState.UNCHANGED,
        "replace 1 stored rows",
        () -> merge(reading(), newRows, DELETED));
    assertSum(ALL);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void afterAFailedInsertTheNextWriteFinishesTheWholeStatement(boolean reinserts) throws Exception {
    this.reinserts = reinserts;
    createMeters(KEYS);
    gateway.answer(INSERT + " INTO \"" + table + '"', new Answer(504, "timed out"));
    assertEnds(
        ErrorCode.OUTCOME_UNKNOWN,
        TargetState.INCOMPLETE,
        "may lack rows",
        () -> merge(reading(), NEW_ROWS, DELETED));
    gateway.rule = statement -> null;
    delete(meter("nobody", TimeRanges.all()));
    assertSum(MERGED);
    assertEquals(240L, value("SELECT count() FROM {}"));
  }

  @Test
  void aLateRowDoesNotHideAGapWithoutSurvivors() throws Exception {
    sql(
        "CREATE TABLE {} (ts TIMESTAMP, k SYMBOL, v LONG, note VARCHAR) TIMESTAMP(ts) PARTITION BY"
            + " DAY WAL "
            + KEYS);
    sql("INSERT INTO {} VALUES ('2026-01-11T05', 'a', 1, ''), ('2026-01-11T05', 'b', 1, '')");
    gateway.answer(INSERT + " INTO \"" + table + '"', new Answer(504, "timed out"));
    List<String> newRows = List.of(NEW_ROWS.get(0), "'2026-01-11T05', 'c', 1, 'inserted'");
    assertRefused(
        "may lack rows", () -> merge(reading(), newRows, "'2026-01-11T05', 'b', null, null"));
    gateway.rule = statement -> null;
    sql("INSERT INTO {} VALUES ('2026-01-11T05', 'z', 1, 'late')");
    assertRefused("would be incomplete", () -> execute("CREATE TABLE {}_2 AS (SELECT * FROM {})"));
  }
}
