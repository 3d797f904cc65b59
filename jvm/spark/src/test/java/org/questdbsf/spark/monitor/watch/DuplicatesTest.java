package org.questdbsf.spark.monitor.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.questdbsf.spark.monitor.watch.Duplicates.Attempt;
import org.questdbsf.spark.report.SentRows;

/** Tests the bound for the duplicates of a batch. Task 1 commits partition 0 with 100 rows. */
class DuplicatesTest {
  private static final Set<Long> COMMITTED = Set.of(1L);
  private static final Set<Long> ABORTED = Set.of();

  private static SentRows sent(long task, int attempt, long once, long again) {
    Map<String, Long> repeated = again == 0 ? Map.of() : Map.of("t", again);
    return new SentRows(task, 0, attempt, Map.of("t", once), repeated);
  }

  private static Attempt told(SentRows rows) {
    return new Attempt(rows.taskId(), rows.partition(), List.of(rows));
  }

  private static long bound(Set<Long> committed, SentRows report, Attempt... seen) {
    return Duplicates.of(committed, List.of(report), List.of(seen)).byTable().getOrDefault("t", 0L);
  }

  @Test
  void oneAttemptRepeatsOnlyWhatItsConnectionsDid() {
    assertEquals(0, bound(COMMITTED, sent(1, 0, 100, 0)));
    assertEquals(30, bound(COMMITTED, sent(1, 0, 100, 30)));
    assertEquals(0, bound(COMMITTED, sent(1, 0, 100, 0), new Attempt(1, 0, null)), "a late event");
  }

  @Test
  void otherAttemptsCountWithWhatTheyHaveSent() {
    SentRows last = sent(1, 1, 100, 0);
    assertEquals(0, bound(COMMITTED, last, new Attempt(2, 0, List.of()), told(last)));
    assertEquals(65, bound(COMMITTED, last, told(sent(2, 0, 60, 5)), told(last)));
  }

  @Test
  void attemptsThatTellNothingCountWithAllRowsOfTheirPartition() {
    SentRows first = sent(1, 0, 100, 0);
    assertEquals(100, bound(COMMITTED, first, new Attempt(2, 0, null)));
    assertEquals(0, bound(COMMITTED, first, new Attempt(2, 7, null)), "another partition");
    assertEquals(200, bound(COMMITTED, sent(1, 2, 100, 0)), "their events were dropped");
  }

  @Test
  void everyRowOfAnAbortedBatchCountsOnce() {
    SentRows finished = sent(1, 0, 100, 5);
    assertEquals(145, bound(ABORTED, finished, told(finished), told(sent(2, 0, 40, 0))));
    assertEquals(
        1, Duplicates.of(ABORTED, List.of(), List.of(new Attempt(2, 0, null))).unbounded());
  }
}
