package org.questdbsf.spark.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;

/** An executor's live state is discarded when the executor is gone. */
@Timeout(600)
class GoneExecutorsTest {
  private static TaskReport unhealthy(String executor) {
    long[] gauges = new long[SfMetric.values().length];
    gauges[SfMetric.OLDEST_UNACKED_MILLIS.ordinal()] = 25_000;
    long[] counted = new long[SfMetric.values().length];
    counted[SfMetric.FRAMES_SENT.ordinal()] = 4;
    return new TaskReport(
        new ExecutorId("h", executor),
        0,
        TaskReport.Output.NONE,
        List.of(),
        List.of(),
        counted,
        gauges,
        "unanswered since 12:00",
        List.of());
  }

  private static void removed(String executor) throws Exception {
    TestSpark.SESSION
        .sparkContext()
        .listenerBus()
        .post(new SparkListenerExecutorRemoved(System.currentTimeMillis(), executor, "lost"));
    TestSpark.SESSION.sparkContext().listenerBus().waitUntilEmpty();
  }

  @Test
  void sparkSaysWhichExecutorIsGone() throws Exception {
    QueryRegistry.listenForRemovedExecutors(TestSpark.SESSION.sparkContext());
    QueryRegistry.listenForRemovedExecutors(TestSpark.SESSION.sparkContext());
    Map<String, String> options = Map.of("addr", "h:1", "table", "t", "timestamp", "ts");
    QueryRun run = new QueryRun(SfOptions.of(options), () -> {});
    QueryRegistry.begin("with executors", run);
    DriverLedger ledger = run.ledger();
    ledger.merge(unhealthy("8"));
    ledger.merge(unhealthy("9"));
    removed("8");
    assertTrue(ledger.health().endsWith("(executor 9)"), ledger::health);
    removed("9");
    assertEquals("ok", ledger.health());
    assertEquals(0, ledger.value(SfMetric.OLDEST_UNACKED_MILLIS));
    assertEquals(8, ledger.value(SfMetric.FRAMES_SENT), "what it counted stays");
    ledger.merge(unhealthy("9"));
    assertEquals("ok", ledger.health(), "a task that it finished may be committed later");
    assertEquals(0, ledger.value(SfMetric.OLDEST_UNACKED_MILLIS));
    assertEquals(12, ledger.value(SfMetric.FRAMES_SENT));
    QueryRegistry.end("with executors", ledger, "stopped");
  }
}
