package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.questdbsf.exact.AppendKey.Kind.FOREACH_BATCH;
import static org.questdbsf.exact.AppendKey.Kind.SINK;
import static org.questdbsf.spark.write.task.ExactWrite.HELD;
import static org.questdbsf.spark.write.task.ExactWrite.STAGED;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
import org.questdbsf.exact.BatchHistory;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.losses.CommitHistory;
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
    CommitHistory run = newRun();
    plan(0, "a");
    return run;
  }

  private void delete(String condition) {
    server.sql(
        "CREATE TABLE kept AS (SELECT * FROM %s WHERE NOT (%s))".formatted(applied(), condition));
    server.sql("TRUNCATE TABLE " + table);
    server.sql("INSERT INTO %s SELECT * FROM kept".formatted(table));
    server.sql("DROP TABLE kept");
  }

  private String applied() {
    server.awaitApplied(table);
    return table;
  }

  @Test
  void theLastBatchIsSkippedWhateverItsValuesAndTheNextIsStored() throws Exception {
    sink(firstRun(), 0, ROWS);
    CommitHistory run = newRun();
    assertEquals(OTHERS.size(), sink(run, 0, OTHERS));
    plan(1, "b");
    sink(run, 1, ROWS);
    assertRows(ROWS, ROWS);
    assertEquals(List.of(), temporaryTables(""));
  }

  @Test
  void aStatementWhileTheTasksRunLeavesTheMarkerAsProof() throws Exception {
    ExactWrite first = write(HELD).task(ROWS);
    server.sql("TRUNCATE TABLE " + table);
    commit(first, firstRun(), 0, FOREACH_BATCH, 7);
    assertEquals(OTHERS.size(), foreach(newRun(), 7, OTHERS));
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
    commit(write(share).task(ROWS), newRun(), 0, SINK, 0);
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
    for (int restart = 0; restart < 2; restart++) { // the first one has read the staging table
      assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(newRun(), 0, ROWS));
    }
    Files.delete(alert());
    sink(newRun(), 0, ROWS);
    relay.deliverDelayed();
    assertRows(ROWS, ROWS);
  }

  @Test
  void removedRowsAreSentAndSurvivingRowsAreSkipped() throws Exception {
    insertCopies(OTHERS);
    sink(firstRun(), 0, ROWS);
    delete("v = 8");
    CommitHistory skipping = newRun();
    assertEquals(ROWS.size(), sink(skipping, 0, ROWS));
    assertEquals(List.of(), skipping.of(0).history().takeRestoredTables());
    delete("v < 5");
    CommitHistory sending = newRun();
    assertEquals(0, sink(sending, 0, ROWS));
    assertEquals(List.of(Names.fold(table)), sending.of(0).history().takeRestoredTables());
    assertRows(ROWS, OTHERS.subList(0, 3));
  }

  @Test
  void partlyStoredBatchCannotBeSkipped() throws Exception {
    sink(firstRun(), 0, ROWS);
    delete("v = 3");
    SfException error = assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(newRun(), 0, ROWS));
    assertFalse(error.detail().contains("rename"), error::detail);
    skipAlert();
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(newRun(), 0, ROWS));
    Files.delete(alert());
    sink(newRun(), 0, ROWS);
    assertRows(ROWS, ROWS.subList(0, 3));
  }

  private void skipAlert() throws IOException {
    Files.move(alert(), Path.of(alert().toString().replace(".txt", ".skip")));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void rewoundOrCopiedCheckpointStopsUntilItsAlertIsDeleted(boolean isRewound) throws Exception {
    CommitHistory run = firstRun();
    sink(run, 0, ROWS);
    plan(isRewound ? 1 : 0, "b");
    if (isRewound) {
      sink(run, 1, OTHERS);
    }
    for (int restart = 0; restart < 2; restart++) {
      assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(newRun(), 0, ROWS));
    }
    Files.delete(alert());
    sink(newRun(), 0, ROWS);
    assertEquals(ROWS.size(), sink(newRun(), 0, ROWS));
    assertRows(ROWS, ROWS, isRewound ? OTHERS : List.of());
  }

  @Test
  void unfinishedBatchOfAnOlderReleaseIsSentIfNoneOfItsRowsIsThere() throws Exception {
    insertCopies(OTHERS);
    plan(0, "a");
    sink(newRun(), 0, ROWS);
    assertRows(ROWS, OTHERS);
  }

  @Test
  void unfinishedBatchOfAnOlderReleaseIsLeftToTheUserIfItsRowsAreThere() throws Exception {
    insertCopies(ROWS);
    plan(0, "a");
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(newRun(), 0, ROWS));
    skipAlert();
    sink(newRun(), 0, ROWS);
    assertRows(ROWS);
  }

  @Test
  void eachMarkerOfForeachBatchIsUsedOnce() throws Exception {
    foreach(firstRun(), 0, ROWS);
    CommitHistory run = newRun();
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
    CommitHistory second = newRun();
    assertEquals(OTHERS.size(), foreach(second, 7, OTHERS));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(second, 0, OTHERS));
    assertRows(ROWS, ROWS);
  }

  @Test
  void addingSenderIdDoesNotHideTheEarlierWrite() throws Exception {
    foreach(firstRun(), 0, ROWS);
    assertEquals(ROWS.size(), foreach(newRun(), 7, ROWS));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(newRun(), 7, OTHERS));
    skipAlert();
    foreach(newRun(), 7, OTHERS);
    assertRows(ROWS);
  }

  @Test
  void writeWithFewerOrMoreRowsIsNotSentOverTheStoredOnes() throws Exception {
    foreach(firstRun(), 0, ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(newRun(), 0, List.of(1L, 2L)));
    skipAlert();
    foreach(newRun(), 0, List.of(1L, 2L));
    SfException more =
        assertFails(
            ErrorCode.OUTCOME_UNKNOWN, () -> foreach(newRun(), 0, List.of(1L, 1L, 2L, 3L, 4L)));
    assertFalse(more.detail().contains("rename"), more::detail);
    assertRows(ROWS);
  }

  @Test
  void writeWithOtherValuesAndAnotherCountIsLeftToTheUser() throws Exception {
    foreach(firstRun(), 0, ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(newRun(), 0, List.of(9L)));
    assertRows(ROWS);
    Files.delete(alert());
    CommitHistory run = newRun();
    foreach(run, 0, List.of(9L));
    foreach(run, 0, List.of(7L, 8L));
    foreach(run, 0, ROWS);
    assertRows(ROWS, List.of(7L, 8L, 9L));
  }

  @Test
  void renamedSenderIdDoesNotHideTheEarlierWrite() throws Exception {
    foreach(firstRun(), 7, ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(newRun(), 8, ROWS));
    skipAlert();
    CommitHistory run = newRun();
    foreach(run, 8, ROWS);
    foreach(run, 9, OTHERS);
    assertRows(ROWS, OTHERS);
  }

  @Test
  void namedWriteThatHasGrownCannotBeSkipped() throws Exception {
    foreach(firstRun(), 7, List.of(1L, 2L));
    SfException error = assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(newRun(), 7, ROWS));
    assertFalse(error.detail().contains("rename"), error::detail);
    delete("v < 100");
    foreach(newRun(), 7, ROWS);
    assertRows(ROWS);
  }

  private void versioned(CommitHistory run, long batch) throws Exception {
    CommitHistory.Batch known = run.of(batch);
    AppendKey plain = new AppendKey(FOREACH_BATCH, stream, batch, 0, known.input());
    run.writesUnmarked();
    write(HELD)
        .task(ROWS)
        .commit(AppendKey.ofVersion(stream, batch), known.history().ofVersion(plain));
  }

  @Test
  void addingAVersionDoesNotHideTheEarlierWrite() throws Exception {
    foreach(firstRun(), 0, ROWS);
    for (int restart = 0; restart < 2; restart++) {
      assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> versioned(newRun(), 0));
    }
    skipAlert();
    versioned(newRun(), 0);
    assertRows(ROWS);
  }

  @Test
  void removingAVersionDoesNotHideTheEarlierWrite() throws Exception {
    versioned(firstRun(), 0);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(newRun(), 0, ROWS));
    skipAlert();
    CommitHistory run = newRun();
    foreach(run, 0, ROWS);
    plan(1, "b");
    run.of(1);
    commit(write(HELD).task(ROWS), newRun(), 1, FOREACH_BATCH, 0);
    assertRows(ROWS, ROWS);
  }

  @Test
  void aDirectRunBetweenExactOnesIsNotRepeatedBlindly() throws Exception {
    sink(firstRun(), 0, OTHERS);
    plan(1, "b");
    newRun().writesDirectly();
    insertCopies(ROWS.subList(0, 2));
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(newRun(), 1, ROWS));
    assertRows(OTHERS, ROWS.subList(0, 2));
  }

  @Test
  void oneAnswerServesTheWritesOfItsAlertUntilTheBatchEnds() throws Exception {
    CommitHistory first = firstRun();
    foreach(first, 0, ROWS);
    foreach(first, 0, ROWS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(newRun(), 0, OTHERS));
    skipAlert();
    CommitHistory last = newRun();
    foreach(last, 0, OTHERS);
    foreach(last, 0, OTHERS);
    assertRows(ROWS, ROWS);
  }

  @Test
  void rewindIsNoticedAfterBatchWithoutRows() throws Exception {
    CommitHistory first = firstRun();
    plan(1, "b");
    plan(2, "c");
    sink(first, 2, ROWS);
    CommitHistory rewound = newRun();
    rewound.of(0);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(rewound, 1, OTHERS));
  }

  @Test
  void sharedSenderIdCostsNoRows() throws Exception {
    foreach(firstRun(), 7, ROWS);
    CommitHistory second = newRun();
    foreach(second, 7, OTHERS);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> foreach(second, 7, ROWS));
    Files.delete(alert());
    CommitHistory third = newRun();
    foreach(third, 7, OTHERS);
    foreach(third, 7, ROWS);
    assertRows(ROWS, OTHERS);
  }

  @Test
  void versionIsSkippedOnlyForTheSameRows() throws Exception {
    BatchHistory none = new BatchHistory(false, false, null);
    for (long version : List.of(2L, 2L, 1L)) {
      write(HELD)
          .task(ROWS)
          .commit(AppendKey.ofVersion(stream, version), none.ofVersion(AppendKey.PLAIN));
    }
    assertFails(
        ErrorCode.CONFIG_CONFLICT,
        () ->
            write(HELD)
                .task(OTHERS)
                .commit(AppendKey.ofVersion(stream, 2), none.ofVersion(AppendKey.PLAIN)));
    assertRows(ROWS, ROWS);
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
    while (!runFunction(newRun(), last)) {
      Files.delete(alert());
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
