package org.questdbsf.spark.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.driver.DriverLedger;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.TaskReport.LaneReport;

/** Tasks that share a pool report each count exactly once, whichever asks first. */
@Timeout(300)
class TaskMetricsTest {
  private LanePools.Loan loan;
  private TaskMetrics first;
  private TaskMetrics second;

  @BeforeEach
  void borrow() throws InterruptedException {
    loan = Pools.borrow(Pools.settings(Pools.NOWHERE));
    first = new TaskMetrics(loan.pool());
    second = new TaskMetrics(loan.pool());
    Pools.publishRow(loan.lane());
  }

  @AfterEach
  void discard() {
    loan.pool().discard(loan.lane());
  }

  private static Map<String, Long> tab(TaskMetrics task, long rows, long dropped) {
    Map<String, String> labels =
        Arrays.stream(SfCustomMetrics.all())
            .collect(Collectors.toMap(CustomMetric::name, CustomMetric::description));
    return Arrays.stream(task.values(rows, 10 * rows, dropped))
        .collect(Collectors.toMap(value -> labels.get(value.name()), CustomTaskMetric::value));
  }

  private static long counted(TaskReport report, SfMetric metric) {
    return report.counted()[metric.ordinal()];
  }

  @Test
  void theSqlTabShowsEachMetricThatSparkKnows() {
    Set<String> known =
        Arrays.stream(SfCustomMetrics.all())
            .map(CustomMetric::description)
            .collect(Collectors.toSet());
    assertEquals(known, tab(first, 0, 0).keySet());
  }

  @Test
  void whatThePoolCountedGoesToTheTaskThatAsksFirstAndStays() {
    Map<String, Long> mine = tab(first, 5, 2);
    assertEquals(1, mine.get("frames written"));
    assertEquals(5, mine.get("rows written"));
    assertEquals(50, mine.get("bytes written"));
    assertEquals(2, mine.get("rows in dead letters"));
    assertEquals(0, tab(second, 0, 0).get("frames written"));
    assertEquals(1, tab(first, 6, 2).get("frames written"), "a task's values only grow");
  }

  @Test
  void whatAnAbortedTaskClaimedGoesToAnother() {
    assertEquals(1, tab(first, 5, 0).get("frames written"));
    first.abort();
    assertEquals(1, tab(second, 0, 0).get("frames written"));
    assertEquals(0, tab(first, 5, 0).get("frames written"));
    first.abort();
    first.abort();
    assertEquals(0, tab(second, 0, 0).get("frames sent"), "nothing is given back twice");
    assertEquals(1, tab(second, 0, 0).get("frames written"));
  }

  @Test
  void theDriverIsToldOnceAndApartFromTheSqlTab() {
    tab(first, 5, 0);
    TaskReport said = loan.pool().report(new TaskReport.Output(List.of(), 5, 50, 1));
    assertEquals(1, counted(said, SfMetric.FRAMES_WRITTEN));
    assertEquals(
        List.of(5L, 50L, 1L),
        List.of(said.output().rows(), said.output().bytes(), said.output().rowsDropped()));
    assertEquals(0, counted(loan.pool().report(TaskReport.Output.NONE), SfMetric.FRAMES_WRITTEN));
    assertEquals(1, said.gauges()[SfMetric.UNACKED_FRAMES.ordinal()]);
    LaneReport lane = said.lanes().get(0);
    assertEquals(loan.lane().slot(), lane.slot());
    assertEquals(1, lane.unackedFrames());
  }

  @Test
  void healthNamesTheServerThatIsAwayAndTheAttempts() throws Exception {
    TestSpark.await(
        () -> "a failed attempt in " + loan.pool().report().health(),
        () -> loan.pool().report().health().contains("attempts"));
    String health = loan.pool().report().health();
    assertTrue(
        health.matches("(connecting|reconnecting) since .*Z, host 127\\.0\\.0\\.1:1, .*: .*"),
        health);
    DriverLedger ledger = new DriverLedger(false);
    ledger.merge(loan.pool().report());
    assertFalse(ledger.health().equals("ok"), "the driver reads the same words");
  }

  @Test
  void withoutALaneAllIsWell() throws Exception {
    LanePools.Loan gone = Pools.borrow(Pools.settings(Pools.NOWHERE));
    gone.pool().discard(gone.lane());
    TaskReport said = gone.pool().report();
    assertEquals("ok", said.health());
    assertEquals(1, said.lanes().size(), "how the lane that left ended");
    assertEquals(
        "TaskReport[0 rows, " + said.executor().host() + ", executor " + said.executor().id() + "]",
        said.toString());
  }
}
