package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.questdbsf.exact.AppendKey.Kind.FOREACH_BATCH;
import static org.questdbsf.exact.AppendKey.Kind.SINK;
import static org.questdbsf.spark.write.task.ExactWrite.HELD;
import static org.questdbsf.spark.write.task.ExactWrite.STAGED;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.write.history.CommitHistory;
import org.questdbsf.spark.write.task.CommitRelay.Fault;

/** Exactly-once writes that a later run, or another process, makes again. */
@Timeout(120)
class RepeatedWritesTest extends ExactFixture {
  private static final List<Long> ROWS = List.of(1L, 1L, 2L, 3L);
  private static final List<Long> OTHERS = List.of(5L, 6L, 7L, 8L);

  private long sink(CommitHistory run, long batch, List<Long> values) throws Exception {
    return commit(write(HELD).task(values), run, batch, SINK, 0);
  }

  private long foreach(CommitHistory run, long writer, List<Long> values) throws Exception {
    return commit(write(HELD).task(values), run, 0, FOREACH_BATCH, writer);
  }

  private CommitHistory firstRun() throws IOException {
    CommitHistory run = checkpoint.newRun();
    checkpoint.plan(0, "a");
    return run;
  }

  @Test
  void theLastBatchIsSkippedWhateverItsValuesAndTheNextIsStored() throws Exception {
    sink(firstRun(), 0, ROWS);
    CommitHistory run = checkpoint.newRun();
    assertEquals(OTHERS.size(), sink(run, 0, OTHERS));
    checkpoint.plan(1, "b");
    sink(run, 1, ROWS);
    assertRows(ROWS, ROWS);
    assertEquals(List.of(), temporaryTables(""));
  }

  @Test
  void aStatementWhileTheTasksRunLeavesTheMarkerAsProof() throws Exception {
    ExactWrite first = write(HELD).task(ROWS);
    server.sql("TRUNCATE TABLE " + table);
    commit(first, firstRun(), 0, FOREACH_BATCH, 7);
    assertEquals(OTHERS.size(), foreach(checkpoint.newRun(), 7, OTHERS));
    assertRows(ROWS);
  }

  @ParameterizedTest
  @MethodSource("org.questdbsf.spark.write.commit.ExactCommitTest#faults")
  void restartSettlesTheCommitOfDeadDriver(Fault fault, long share) throws Exception {
    insertCopies(ROWS);
    relay.faults.add(fault);
    relay.meanwhile = () -> relay.down(true);
    ExactWrite dying = write(share, "reconnect_max_duration_millis", "300").task(ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> commit(dying, firstRun(), 0, SINK, 0));
    relay.down(false);
    commit(write(share).task(ROWS), checkpoint.newRun(), 0, SINK, 0);
    relay.deliverDelayed();
    assertRows(ROWS, ROWS);
    assertEquals(List.of(), temporaryTables("append"));
  }

  @Test
  void anotherWritersLoadNeverPassesForTheInsertOfDeadDriver() throws Exception {
    relay.faults.add(Fault.DELAY);
    relay.meanwhile = () -> relay.down(true);
    ExactWrite dying = write(STAGED, "reconnect_max_duration_millis", "300").task(ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> commit(dying, firstRun(), 0, SINK, 0));
    insertCopies(ROWS);
    relay.down(false);
    sink(checkpoint.newRun(), 0, ROWS);
    relay.deliverDelayed();
    assertRows(ROWS, ROWS);
  }

  @Test
  void removedRowsAreSentAndSurvivingRowsAreSkipped() throws Exception {
    insertCopies(OTHERS);
    sink(firstRun(), 0, ROWS);
    delete("v = 8");
    CommitHistory skipping = checkpoint.newRun();
    assertEquals(ROWS.size(), sink(skipping, 0, ROWS));
    assertEquals(List.of(), skipping.of(0).history().takeRestoredTables());
    delete("v < 5");
    CommitHistory sending = checkpoint.newRun();
    assertEquals(0, sink(sending, 0, ROWS));
    assertEquals(List.of(Names.fold(table)), sending.of(0).history().takeRestoredTables());
    assertRows(ROWS, OTHERS.subList(0, 3));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void partlyStoredBatchIsLeftToTheUser(boolean skips) throws Exception {
    sink(firstRun(), 0, ROWS);
    delete("v = 3");
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(checkpoint.newRun(), 0, ROWS));
    checkpoint.answer(skips);
    sink(checkpoint.newRun(), 0, ROWS);
    assertRows(skips ? List.of() : ROWS, ROWS.subList(0, 3));
  }

  @Test
  void otherOffsetsStopTheStreamUntilItsAlertIsDeleted() throws Exception {
    sink(firstRun(), 0, ROWS);
    checkpoint.plan(0, "b");
    for (int restart = 0; restart < 2; restart++) {
      assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(checkpoint.newRun(), 0, ROWS));
    }
    checkpoint.answer(/* skips= */ false);
    sink(checkpoint.newRun(), 0, ROWS);
    assertEquals(ROWS.size(), sink(checkpoint.newRun(), 0, ROWS));
    assertRows(ROWS, ROWS);
  }

  /** Runs micro-batches of one row each from a number on, as a file source plans them. */
  private void runFrom(long first, long... values) throws Exception {
    CommitHistory run = checkpoint.newRun();
    for (int i = 0; i < values.length; i++) {
      checkpoint.plan(first + i, "file " + (first + i));
      sink(run, first + i, List.of(values[i]));
    }
  }

  @Test
  void aRestoredCheckpointSkipsEachEqualBatch() throws Exception {
    runFrom(0, 1, 2, 3);
    runFrom(1, 2, 3, 4);
    assertRows(values(1, 5));
  }

  @Test
  void aSkipOfOtherRowsCoversOneBatch() throws Exception {
    runFrom(0, 1, 2, 3);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> runFrom(1, 7));
    checkpoint.answer(/* skips= */ true);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> runFrom(1, 7, 8));
    assertRows(values(1, 4));
  }

  @Test
  void sendingOtherRowsVoidsAllLaterBatches() throws Exception {
    runFrom(0, 1, 2, 3);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> runFrom(0, 7));
    checkpoint.answer(/* skips= */ false);
    runFrom(0, 7);
    runFrom(1, 8);
    runFrom(2, 3);
    assertRows(List.of(1L, 2L, 3L, 3L, 7L, 8L));
  }

  @Test
  void unfinishedBatchOfAnOlderReleaseIsSentIfNoneOfItsRowsIsThere() throws Exception {
    insertCopies(OTHERS);
    checkpoint.plan(0, "a");
    sink(checkpoint.newRun(), 0, ROWS);
    assertRows(ROWS, OTHERS);
  }

  @Test
  void unfinishedBatchOfAnOlderReleaseIsLeftToTheUserIfItsRowsAreThere() throws Exception {
    insertCopies(ROWS);
    checkpoint.plan(0, "a");
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(checkpoint.newRun(), 0, ROWS));
    checkpoint.answer(/* skips= */ true);
    sink(checkpoint.newRun(), 0, ROWS);
    assertRows(ROWS);
  }

  @Test
  void eachMarkerOfForeachBatchIsUsedOnce() throws Exception {
    foreach(firstRun(), 0, ROWS);
    CommitHistory run = checkpoint.newRun();
    commit(write(STAGED).task(List.of(3L, 1L)).task(List.of(2L, 1L)), run, 0, FOREACH_BATCH, 0);
    foreach(run, 0, List.of(9L));
    foreach(run, 0, ROWS);
    assertRows(ROWS, ROWS, List.of(9L));
  }

  @Test
  void otherValuesAreSkippedOnlyUnderTheirOwnSenderId() throws Exception {
    CommitHistory first = firstRun();
    foreach(first, 0, ROWS);
    foreach(first, 7, ROWS);
    CommitHistory second = checkpoint.newRun();
    assertEquals(OTHERS.size(), foreach(second, 7, OTHERS));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(second, 0, OTHERS));
    assertRows(ROWS, ROWS);
  }

  @Test
  void addingSenderIdDoesNotHideTheEarlierWrite() throws Exception {
    foreach(firstRun(), 0, ROWS);
    assertEquals(ROWS.size(), foreach(checkpoint.newRun(), 7, ROWS));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(checkpoint.newRun(), 7, OTHERS));
    checkpoint.answer(/* skips= */ true);
    foreach(checkpoint.newRun(), 7, OTHERS);
    assertRows(ROWS);
  }

  @Test
  void writeWithFewerOrMoreRowsIsNotSentOverTheStoredOnes() throws Exception {
    foreach(firstRun(), 0, ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(checkpoint.newRun(), 0, List.of(1L, 2L)));
    assertFails(
        ErrorCode.OUTCOME_UNKNOWN,
        () -> foreach(checkpoint.newRun(), 0, List.of(1L, 1L, 2L, 3L, 4L)));
    checkpoint.answer(/* skips= */ true);
    foreach(checkpoint.newRun(), 0, List.of(1L, 2L));
    assertRows(ROWS);
  }

  @Test
  void writeWithOtherValuesAndAnotherCountIsLeftToTheUser() throws Exception {
    foreach(firstRun(), 0, ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(checkpoint.newRun(), 0, List.of(9L)));
    assertRows(ROWS);
    checkpoint.answer(/* skips= */ false);
    CommitHistory run = checkpoint.newRun();
    foreach(run, 0, List.of(9L));
    foreach(run, 0, List.of(7L, 8L));
    foreach(run, 0, ROWS);
    assertRows(ROWS, List.of(7L, 8L, 9L));
  }

  @Test
  void renamedSenderIdDoesNotHideTheEarlierWrite() throws Exception {
    foreach(firstRun(), 7, ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(checkpoint.newRun(), 8, ROWS));
    checkpoint.answer(/* skips= */ true);
    CommitHistory run = checkpoint.newRun();
    foreach(run, 8, ROWS);
    foreach(run, 9, OTHERS);
    assertRows(ROWS, OTHERS);
  }

  @Test
  void namedWriteThatHasGrownIsSentOnceItsRowsAreGone() throws Exception {
    foreach(firstRun(), 7, List.of(1L, 2L));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(checkpoint.newRun(), 7, ROWS));
    delete("v < 100");
    foreach(checkpoint.newRun(), 7, ROWS);
    assertRows(ROWS);
  }

  private void versioned(CommitHistory run, long batch) throws Exception {
    CommitHistory.Batch known = run.of(batch);
    AppendKey plain = known.key(FOREACH_BATCH, stream, 0);
    run.writesUnmarked();
    write(HELD).task(ROWS).commit(plain.withVersion(stream, batch), known.history());
  }

  @Test
  void addingAVersionDoesNotHideTheEarlierWrite() throws Exception {
    foreach(firstRun(), 0, ROWS);
    for (int restart = 0; restart < 2; restart++) {
      assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> versioned(checkpoint.newRun(), 0));
    }
    checkpoint.answer(/* skips= */ true);
    versioned(checkpoint.newRun(), 0);
    assertRows(ROWS);
  }

  @Test
  void removingAVersionDoesNotHideTheEarlierWrite() throws Exception {
    versioned(firstRun(), 0);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(checkpoint.newRun(), 0, ROWS));
    checkpoint.answer(/* skips= */ true);
    CommitHistory run = checkpoint.newRun();
    foreach(run, 0, ROWS);
    checkpoint.plan(1, "b");
    run.of(1);
    commit(write(HELD).task(ROWS), checkpoint.newRun(), 1, FOREACH_BATCH, 0);
    assertRows(ROWS, ROWS);
  }

  @Test
  void aDirectRunBetweenExactOnesIsNotRepeatedBlindly() throws Exception {
    sink(firstRun(), 0, OTHERS);
    checkpoint.plan(1, "b");
    checkpoint.newRun().writesDirectly();
    insertCopies(ROWS.subList(0, 2));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(checkpoint.newRun(), 1, ROWS));
    assertRows(OTHERS, ROWS.subList(0, 2));
  }

  @Test
  void oneAnswerServesTheWritesOfItsAlertUntilTheBatchEnds() throws Exception {
    CommitHistory first = firstRun();
    foreach(first, 0, ROWS);
    foreach(first, 0, ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(checkpoint.newRun(), 0, OTHERS));
    checkpoint.answer(/* skips= */ true);
    CommitHistory last = checkpoint.newRun();
    foreach(last, 0, OTHERS);
    foreach(last, 0, OTHERS);
    assertRows(ROWS, ROWS);
  }

  @Test
  void rewindIsNoticedAfterBatchWithoutRows() throws Exception {
    CommitHistory first = firstRun();
    checkpoint.plan(1, "b");
    checkpoint.plan(2, "c");
    sink(first, 2, ROWS);
    CommitHistory rewound = checkpoint.newRun();
    rewound.of(0);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(rewound, 1, OTHERS));
  }

  @Test
  void sharedSenderIdCostsNoRows() throws Exception {
    foreach(firstRun(), 7, ROWS);
    CommitHistory second = checkpoint.newRun();
    foreach(second, 7, OTHERS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(second, 7, ROWS));
    checkpoint.answer(/* skips= */ false);
    CommitHistory third = checkpoint.newRun();
    foreach(third, 7, OTHERS);
    foreach(third, 7, ROWS);
    assertRows(ROWS, OTHERS);
  }

  /**
   * Each attempt of the function takes its own branches, and all but the last die early. The user
   * answers each alert by sending. Whatever the last attempt wrote after its last delete must be
   * there.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void foreachBatchNeverSkipsWhatIsNotStored(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    List<List<Long>> choices = List.of(ROWS, ROWS, OTHERS, List.of(1L, 2L), List.of(1L), List.of());
    List<List<Long>> steps = random.ints(4, 0, choices.size()).mapToObj(choices::get).toList();
    runFunction(firstRun(), steps.subList(0, 1 + random.nextInt(steps.size())));
    List<List<Long>> last = new ArrayList<>(steps);
    Collections.swap(last, random.nextInt(steps.size()), random.nextInt(steps.size()));
    last.add(random.nextInt(steps.size()), choices.get(random.nextInt(choices.size())));
    while (!runFunction(checkpoint.newRun(), last)) {
      checkpoint.answer(/* skips= */ false);
    }
    List<Long> missing = new ArrayList<>();
    last.subList(last.lastIndexOf(List.of()) + 1, last.size()).forEach(missing::addAll);
    queryApplied("SELECT v FROM " + table).forEach(row -> missing.remove(row[0]));
    assertEquals(List.of(), missing, () -> steps + " then " + last);
  }

  /**
   * An empty step deletes the rows of the others. Returns false if an alert has stopped the
   * function.
   */
  private boolean runFunction(CommitHistory run, List<List<Long>> steps) throws Exception {
    try {
      for (List<Long> step : steps) {
        if (step.isEmpty()) {
          delete("v < 100");
        } else {
          foreach(run, 0, step);
        }
      }
      return true;
    } catch (SfException e) {
      assertEquals(ErrorCode.OUTCOME_UNKNOWN, e.code(), e::getMessage);
      return false;
    }
  }
}
