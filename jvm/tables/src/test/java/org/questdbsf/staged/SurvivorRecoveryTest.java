package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.fixture.Database.assertTrueEventually;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.fixture.SqlGateway.Answer;
import org.questdbsf.staged.ending.StagedFailure;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.server.TimeRanges;

/** A rewrite that fails after its drop loses no survivor. */
class SurvivorRecoveryTest extends WithMeters {
  private static final Answer REFUSAL = Answer.error(400, "Access denied");
  private static final long AFTER = ALL - 24 * 101 + 24 * 2;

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
    sql("INSERT INTO {} (ts, k, v) VALUES ('2026-01-11T05:00', 'a', 6)");
    writeElsewhere();
    assertSum(AFTER + (hasKeys ? 5 : 6));
    assertEquals(List.of(), unfinished());
  }

  @Test
  void theyAreRestoredAlthoughOtherRowsHaveTheirTimestamps() throws Exception {
    createMeters("");
    fail(false, () -> delete(meter("a", THIRD)));
    sql(
        "INSERT INTO {} SELECT timestamp_sequence('2026-01-12', 3600000000L), 'a', 2, '' FROM"
            + " long_sequence(24)");
    sql("INSERT INTO {} VALUES ('2026-01-12T05:00', 'c', 7, '')");
    writeElsewhere();
    assertSum(ALL + 24 + 7);
  }

  @Test
  void theyAreRestoredAlthoughOneWasSentAgain() throws Exception {
    createMeters("");
    fail(false, this::replaceLocalDay);
    sql("INSERT INTO {} VALUES ('2026-01-11T05:00', 'a', 1, 'old')");
    writeElsewhere();
    assertSum(AFTER + 1);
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
    assertWarned(staging);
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
