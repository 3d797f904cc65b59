package org.questdbsf.spark.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.sql.connector.metric.CustomMetric;
import org.apache.spark.sql.connector.metric.CustomTaskMetric;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.Planned;
import org.questdbsf.spark.report.SfCustomMetrics;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;

/** Tasks that share a pool report each count exactly once, whichever asks first. */
@Timeout(Await.SECONDS)
class TaskMetricsTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  private final LaneSettings settings = Planned.stream("q");
  private final TaskLanes first = new TaskLanes(executor.pools, settings);
  private final TaskLanes second = new TaskLanes(executor.pools, settings);

  @BeforeEach
  void publishOneFrame() throws InterruptedException {
    executor.borrow(settings).publishRow();
  }

  private static Map<String, Long> tab(TaskLanes task, long rows, long dropped) {
    Map<String, String> labels =
        Arrays.stream(SfCustomMetrics.all())
            .collect(Collectors.toMap(CustomMetric::name, CustomMetric::description));
    return Arrays.stream(task.metrics(new TaskReport.Output(List.of(), rows, 10 * rows, dropped)))
        .collect(Collectors.toMap(value -> labels.get(value.name()), CustomTaskMetric::value));
  }

  @Test
  void theSqlTabShowsEachMetricThatHasALabel() {
    Set<String> known =
        Arrays.stream(SfMetric.values())
            .flatMap(metric -> metric.label().stream())
            .collect(Collectors.toSet());
    assertEquals(known, tab(first, 0, 0).keySet());
  }

  @Test
  void theFirstTaskToAskClaimsThePoolsCounts() {
    Map<String, Long> mine = tab(first, 5, 2);
    assertEquals(1, mine.get("frames written"));
    assertEquals(5, mine.get("rows written"));
    assertEquals(50, mine.get("bytes written"));
    assertEquals(2, mine.get("rows in dead letters"));
    assertEquals(0, tab(second, 0, 0).get("frames written"));
    assertEquals(1, tab(first, 6, 2).get("frames written"), "a task's values only grow");
  }

  @Test
  void theClaimOfAnAbortedTaskGoesToAnother() {
    assertEquals(1, tab(first, 5, 0).get("frames written"));
    first.abortMetrics();
    assertEquals(1, tab(second, 0, 0).get("frames written"));
    assertEquals(0, tab(first, 5, 0).get("frames written"));
    first.abortMetrics();
    first.abortMetrics();
    assertEquals(0, tab(second, 0, 0).get("frames sent"), "nothing is given back twice");
    assertEquals(1, tab(second, 0, 0).get("frames written"));
  }

  @Test
  void theSqlTabAndTheDriverBothGetEachCount() {
    assertEquals(1, executor.value(settings, SfMetric.FRAMES_WRITTEN));
    assertEquals(1, tab(first, 5, 0).get("frames written"));
    assertEquals(1, executor.value(settings, SfMetric.FRAMES_WRITTEN));
  }
}
