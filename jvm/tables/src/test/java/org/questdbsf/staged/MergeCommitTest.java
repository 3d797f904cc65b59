package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.WarningCode;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.RowMerge;
import org.questdbsf.staged.rows.Committed;

/** The upsert of a MERGE replaces the rows that it has updated, and no others. */
class MergeCommitTest extends WithDays {
  private static final String UPDATE = "'2026-01-12T05', 'a', 2, 'old'";
  private static final String NEW_ROW = "'2026-01-12T09', 'b', 2, 'new'";

  private static final String LATE = "INSERT INTO {} VALUES ('2026-01-12T05', 'a', 7, 'late')";
  private static final String OTHER_DAY = "INSERT INTO {} VALUES ('2026-01-10', 'a', 1, 'fed')";

  private Map<String, Long> kept = Map.of();

  /** Begins a merge that reads the third day. */
  private DrivenWrite reading() throws InterruptedException {
    DrivenWrite write = prepared(new Replaced.None());
    write.prepared().beginMerge();
    write.prepared().guardMergedRows(new Replaced.Times(THIRD), Map.of(), true);
    return write;
  }

  private void merge(DrivenWrite write, int updates, String... rows) throws InterruptedException {
    try {
      write
          .prepared()
          .expect(
              new RowMerge("MERGE", updates, rows.length - updates, RowMerge.Deletes.NONE, kept));
      write.chooseNumbering(List.of("k", "v", "note"), false);
      write.open();
      for (int i = 0; i < rows.length; i++) {
        server.sql("INSERT INTO %s VALUES (%s, %s)".formatted(write.stagingName(), rows[i], i));
      }
      write.commit(new Committed(List.of(0L), rows.length, 0, 0, false));
    } finally {
      write.close();
    }
  }

  private static void assertEnds(ErrorCode code, TargetState state, String fact, Executable write) {
    StagedFailure failure = assertThrows(StagedFailure.class, write);
    assertEquals(List.of(code, state), List.of(failure.code(), failure.state()), failure::detail);
    assertTrue(failure.detail().contains(fact), failure::detail);
  }

  /** Lets a feed write just before each attempt, so that it leaves no pause. */
  private void beforeEachInsert(UnaryOperator<String> writeOfFeed) {
    gateway.rule =
        statement -> {
          if (statement.contains(INSERT)) {
            sql(writeOfFeed.apply(statement));
          }
          return null;
        };
  }

  @Test
  void itMayNotShrinkABucketThatHasPartlyExpired() throws Exception {
    create(KEYS);
    createView("_d", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1d");
    createView("_v", "", "SELECT ts, sum(v) v FROM {} SAMPLE BY 1M");
    sql("ALTER TABLE {} SET TTL 3 DAYS");
    assertRejected(ErrorCode.VIEW_HISTORY_LOST, "'{}_v'", () -> merge(reading(), 1, UPDATE));
    sql("DROP MATERIALIZED VIEW {}_v");
    merge(reading(), 1, UPDATE);
    assertSum(97);
  }

  @Test
  void itIsOneTransactionBesideAFeed() throws Exception {
    create(KEYS);
    DrivenWrite write = reading();
    sql("INSERT INTO {} VALUES ('2026-01-12T05', 'c', 1, 'another key of the same time')");
    onceBefore(INSERT, () -> sql("INSERT INTO {} VALUES ('2026-01-12T06', 'a', 2, 'upserted')"));
    merge(write, 1, UPDATE, NEW_ROW);
    assertSum(125);
    assertEquals(4L, value("SELECT sequencerTxn FROM wal_tables() WHERE name = '{}'"));
    assertEquals(List.of(), warnings);
    assertFalse(wasSent(DROP));
    assertEquals(
        0L,
        value(
            "SELECT count() FROM tables() WHERE starts_with(table_name, 'questdb_sf_read_%s_')"
                .formatted(value("SELECT id FROM tables() WHERE table_name = '{}'"))));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          2 | '2026-01-12T05', 'a', 3, 'old'  | only 1 different
          1 | '2026-01-12T06', 'a', 3, 'new'  | replace 1 stored rows
          1 | '2026-01-12T06', null, 3, 'new' | replace 1 stored rows
          2 | '2026-01-12T07', 'a', 3, 'twin' | replace 1 stored rows
          2 | '2026-01-12T06', 'a ', 3, 'old' | alter one of the keys
          2 | '2026-01-12T06', 'a', 3, 'old ' | alter column 'note'
          """)
  void anyOtherEffectIsRejected(int updates, String row, String fact) throws Exception {
    create("");
    sql("INSERT INTO {} VALUES ('2026-01-12T06', null, 0, ''), ('2026-01-12T07', 'a', 0, 'twin')");
    sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, k)");
    kept = Map.of("note", (long) updates);
    assertEnds(
        ErrorCode.SPARK_UNSUPPORTED,
        TargetState.UNCHANGED,
        fact,
        () -> merge(reading(), updates, UPDATE, row));
    assertSum(120);
  }

  @Test
  void aChangeOfWhatTheSourceHasReadIsAConflict() throws Exception {
    create(KEYS);
    DrivenWrite write = prepared(new Replaced.None());
    write.prepared().beginMerge();
    write.prepared().guardMergedRows(new Replaced.Times(THIRD), Map.of(), false);
    sql("INSERT INTO {} VALUES ('2026-01-12T05', 'a', 1, 'corrected')");
    write.prepared().guardMergedRows(new Replaced.Times(THIRD), Map.of(), true);
    assertEnds(
        ErrorCode.TABLE_MISMATCH,
        TargetState.UNCHANGED,
        "since that read, which this one would undo. Beside a live feed, bound the timestamp",
        () -> merge(write, 1, UPDATE));
    assertSum(120);
  }

  @ParameterizedTest
  @CsvSource({
    "2026-01-12T05, a, false, 126",
    "2026-01-12T05, a, true, 126",
    "2026-01-12T09, b, false, 127",
    "2026-01-12T09, b, true, 127"
  })
  void aWriteOfOneOfItsKeysIsAConflict(String time, String key, boolean isLate, int sum)
      throws Exception {
    create(KEYS);
    DrivenWrite write = reading();
    String other = "INSERT INTO {} VALUES ('%s', '%s', 7, 'other')".formatted(time, key);
    if (isLate) { // after the checks of a table that is known to have a feed
      sql(OTHER_DAY);
      onceBefore(INSERT, () -> sql(other));
    } else {
      sql(other);
    }
    assertEnds(
        ErrorCode.TABLE_MISMATCH,
        TargetState.UNCHANGED,
        "changed a row that this MERGE would replace",
        () -> merge(write, 1, UPDATE, NEW_ROW));
    assertSum(sum);
  }

  @ParameterizedTest
  @CsvSource({"a, true", "c, false"})
  void aCopyOfManyRowsFindsTheSameConflicts(String key, boolean conflicts) throws Exception {
    create(KEYS);
    sql("INSERT INTO {} SELECT '2026-01-12T07', 'k' || x, 0, null FROM long_sequence(30000)");
    DrivenWrite write = reading();
    assertFalse(wasSent("md5"));
    sql("INSERT INTO {} VALUES ('2026-01-12T05', '%s', 1, 'other')".formatted(key));
    if (conflicts) {
      assertRefused("changed a row that this MERGE", () -> merge(write, 1, UPDATE));
    } else {
      merge(write, 1, UPDATE);
    }
    assertSum(conflicts ? 120 : 122);
  }

  @Test
  void theFirstWriteToAQuietTableIsNoticedAtTheLastMoment() throws Exception {
    create(KEYS);
    onceBefore(INSERT, () -> sql(LATE));
    assertEnds(
        ErrorCode.TABLE_MISMATCH,
        TargetState.UNCHANGED,
        "Run the write again",
        () -> merge(reading(), 1, UPDATE));
    assertSum(126);
  }

  @Test
  void withoutAPauseTheInsertStillComparesTheMatchedRows() throws Exception {
    create(KEYS);
    beforeEachInsert(insert -> insert.contains("sequencerTxn") ? OTHER_DAY : LATE);
    assertEnds(
        ErrorCode.TABLE_MISMATCH,
        TargetState.UNCHANGED,
        "changed a row that this MERGE would replace",
        () -> merge(reading(), 1, UPDATE));
    assertSum(126);
  }

  @Test
  void withoutAPauseAnUpsertingFeedCausesAWarning() throws Exception {
    create(KEYS);
    beforeEachInsert(insert -> OTHER_DAY);
    merge(reading(), 1, UPDATE);
    assertSum(121);
    assertWarned(WarningCode.CONCURRENT_WRITE, "MERGE on table '{}' has succeeded");
  }

  @Test
  void aSuspectedLossAfterTheCommitAdvisesNoRerun() throws Exception {
    create(KEYS);
    String append = "INSERT INTO {} VALUES (now(), 'a', 0, 'fed')";
    beforeEachInsert(insert -> insert.contains("sequencerTxn") ? append : OTHER_DAY);
    assertEnds(
        ErrorCode.FAILED_AFTER_COMMIT,
        TargetState.REPLACED,
        "so do not repeat it. However, another writer",
        () -> merge(reading(), 1, UPDATE));
    assertSum(121);
  }

  @Test
  void aFailedCheckAfterTheCommitAdvisesNoRerun() throws Exception {
    create(KEYS);
    String count = "count() FROM \"%s\"".formatted(table);
    onceBefore(INSERT, () -> gateway.answer(count, Answer.error(400, "out of memory")));
    assertEnds(
        ErrorCode.FAILED_AFTER_COMMIT,
        TargetState.REPLACED,
        "so do not repeat it. However, a later step failed",
        () -> merge(reading(), 1, UPDATE));
    assertEquals(121L, sumOf(""));
  }

  @Test
  void aLostAnswerIsNotRepeated() throws Exception {
    create(KEYS);
    gateway.answer(INSERT, new Answer(504, "timed out"));
    DrivenWrite write = reading();
    assertEnds(
        ErrorCode.OUTCOME_UNKNOWN,
        TargetState.UNKNOWN,
        write.stagingName(),
        () -> merge(write, 1, UPDATE));
    assertEquals(1, gateway.statements.stream().filter(sent -> sent.contains(INSERT)).count());
    assertEquals(2L, value("SELECT sum(v) FROM " + write.stagingName()));
  }

  @Test
  void noRowIsLeftOutForItsAge() throws Exception {
    create(KEYS);
    sql("ALTER TABLE {} SET TTL 30 DAYS");
    assertEnds(
        ErrorCode.VALUE_INVALID,
        TargetState.UNCHANGED,
        "TTL",
        () -> merge(reading(), 1, UPDATE, "'2025-01-01', 'a', 2, 'ancient'"));
    assertSum(120);
  }
}
