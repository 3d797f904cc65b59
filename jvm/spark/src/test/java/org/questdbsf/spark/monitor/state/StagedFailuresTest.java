package org.questdbsf.spark.monitor.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.report.Verdict.State;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.staged.ending.TargetState;

/** The health and the advice after a staged write has failed. */
class StagedFailuresTest {
  private static final String CONFLICT = "TABLE_MISMATCH: another writer.";
  private static final String ADVICE = "Pause that writer.";

  private final TestDriver driver = new TestDriver();
  private final UUID run = UUID.randomUUID();
  private int writes;

  private static WriteFailure conflict(TargetState table) {
    return new WriteFailure(CONFLICT, table, ADVICE);
  }

  private static WriteFailure failedDelete() {
    return new WriteFailure(
        CONFLICT, TargetState.UNCHANGED, ADVICE, /* isOfDelete= */ true, /* isOutage= */ false);
  }

  private TestDriver.Write inBatch(long batch, String table) {
    RunId id = new RunId("write " + writes, ++writes);
    TestDriver.Write write =
        driver.beginInForeachBatch("s", Planned.run(false, id, "table", table));
    write.apply((state, handle) -> state.batchBegan(handle, batch));
    return write;
  }

  private static TestDriver.Write fail(TestDriver.Write write, WriteFailure failure) {
    write.apply((state, handle) -> state.writeFailed(handle, failure, null));
    return write;
  }

  private WriteSpec deletion() {
    String id = "delete " + writes;
    var options = Planned.batch(id, "table", "t").options();
    return new WriteSpec(
        new RunId(id, ++writes), id, WriteSpec.Kind.BATCH, options, null, WriteSpec.Lanes.NONE);
  }

  @Test
  void itsOwnAdviceReplacesAllOther() {
    TestDriver.Write write = driver.begin(Planned.batch("q"));
    assertEquals(ADVICE, fail(write, conflict(TargetState.REPLACED)).verdict().advice());
  }

  @Test
  void aFailedTaskLeavesNothingToDuplicate() {
    var failure = WriteFailure.ofStaged("VALUE_INVALID: why.", null, TargetState.UNCHANGED);
    String advice = fail(driver.begin(Planned.batch("q")), failure).verdict().advice();
    assertTrue(advice.startsWith("Fix the value") && advice.contains("no duplicates"), advice);
    assertFalse(advice.contains("duplicated"), advice);
  }

  @ParameterizedTest
  @CsvSource({CONFLICT + ", true", "KeyError: 7, false"})
  void aStreamThatDiesOfItGetsItsAdvice(String cause, boolean isOwn) {
    TestDriver.Write write = fail(inBatch(0, "t"), conflict(TargetState.UNCHANGED));
    driver.post(state -> state.streamEnded(write.handle.query, cause));
    assertEquals(isOwn, write.verdict().advice().startsWith(ADVICE));
    assertEquals(isOwn, !write.verdict().advice().contains("duplicated"));
  }

  @ParameterizedTest
  @CsvSource({"UNCHANGED, OK", "INCOMPLETE, FAILED", "UNKNOWN, FAILED"})
  void aStopHidesOnlyAWriteThatHasChangedNothing(TargetState table, State expected) {
    TestDriver.Write write = fail(inBatch(0, "t"), conflict(table));
    driver.post(state -> state.streamEnded(write.handle.query, null));
    assertEquals(expected, write.verdict().state());
    assertEquals(expected, write.snapshot().visibility().fatalVerdict().state());
  }

  @Test
  void onlyAStagedWriteToTheTableEndsTheDoubt() {
    TestDriver.Write write = fail(inBatch(0, "t"), conflict(TargetState.INCOMPLETE));
    driver.end(inBatch(1, "t"));
    driver.end(inBatch(5, "other"));
    assertEquals(State.FAILED, write.snapshot().visibility().fatalVerdict().state());
    driver.post(state -> state.unregistered().endedIn(run, driver.find("s"), deletion(), 5, null));
    assertEquals(Verdict.OK, write.verdict());
  }

  @ParameterizedTest
  @CsvSource({"UNCHANGED", "UNKNOWN"})
  void noDeletionHidesAFailedWrite(TargetState table) {
    TestDriver.Write write = fail(inBatch(0, "t"), conflict(table));
    driver.post(state ->
        state.unregistered().endedIn(run, driver.find("s"), deletion(), 0, failedDelete()));
    driver.post(state -> state.unregistered().endedIn(run, driver.find("s"), deletion(), 0, null));
    assertEquals(State.FAILED, write.verdict().state());
  }

  @Test
  void noDeletionEndsTheAlertForAFailedAppend() {
    fail(driver.begin(Planned.batch("q", "table", "t")), WriteFailure.of(CONFLICT));
    driver.post(state -> state.unregistered().ended(deletion(), null));
    assertEquals(State.FAILED.code(), driver.total(SfMetric.HEALTH_CODE));
  }

  @Test
  void aDeletionCountsBeforeItsStreamHasWritten() {
    WriteFailure failure = conflict(TargetState.INCOMPLETE);
    driver.post(state -> state.unregistered().endedIn(run, null, deletion(), 0, failure));
    Verdict death = Advice.failed(Instant.EPOCH, CONFLICT, true);
    for (Verdict end : new Verdict[] {Verdict.OK, death}) {
      Verdict found = driver.ask(state -> state.unregistered().fatalVerdict(run, null, end));
      assertTrue(found.advice().startsWith(ADVICE), found::toString);
    }
    TestDriver.Write write = inBatch(0, "other");
    driver.post(state -> state.unregistered().handOver(run, write.handle.query));
    assertEquals(State.FAILED, write.verdict().state());
  }

  @Test
  void aSuccessfulDeletionEndsTheAlertForAFailedOne() {
    driver.post(state -> state.unregistered().ended(deletion(), failedDelete()));
    assertEquals(State.FAILED.code(), driver.total(SfMetric.HEALTH_CODE));
    driver.post(state -> state.unregistered().ended(deletion(), null));
    assertEquals(State.OK.code(), driver.total(SfMetric.HEALTH_CODE));
  }
}
