package org.questdbsf.spark.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.TaskReport.LaneReport;

/** Tests which queries can be looked up on the driver. */
class QueryRegistryTest {
  private static DriverLedger beginStoring(String queryId) {
    Map<String, String> options =
        Map.of(
            "addr", "h:1", "table", "t", "timestamp", "ts", "commit_on", "store", "sf_dir", "/sf");
    QueryRun run = new QueryRun(SfOptions.of(options), () -> {});
    run.usesLanes(queryId);
    QueryRegistry.begin(queryId, run);
    return run.ledger();
  }

  private static TaskReport report(long ackedFsn, TaskReport.Part... parts) {
    long[] none = new long[SfMetric.values().length];
    List<LaneReport> lanes = List.of(new LaneReport("slot", 1, 9, ackedFsn));
    return new TaskReport(
        new ExecutorId("h", "1"),
        0,
        new TaskReport.Output(List.of(parts), 0, 0, 0),
        lanes,
        List.of(),
        none,
        none,
        "ok",
        List.of());
  }

  @Test
  void aRestartedStreamKeepsItsBacklog() {
    DriverLedger first = beginStoring("restarted");
    // Tasks are committed in the order of their partitions, not of their frames.
    first.merge(
        report(-1, new TaskReport.Part("slot", 1, 9, 30), new TaskReport.Part("slot", 1, 4, 7)));
    QueryRegistry.end("restarted", first, "stopped");
    DriverLedger second = beginStoring("restarted");
    assertEquals(37, second.undeliveredRows());
    second.merge(report(4));
    assertEquals(30, second.undeliveredRows());
    second.merge(report(9));
    assertEquals(0, second.undeliveredRows());
    QueryRegistry.end("restarted", second, "stopped");
  }

  @Test
  void aStreamRestartedWithOtherOptionsKeepsItsBacklog() {
    beginStoring("changed").merge(report(-1, new TaskReport.Part("slot", 1, 9, 30)));
    Map<String, String> options = Map.of("addr", "h:1", "table", "t", "timestamp", "ts");
    QueryRun inMemory = new QueryRun(SfOptions.of(options), () -> {});
    inMemory.usesLanes("other lanes");
    QueryRegistry.begin("changed", inMemory);
    DriverLedger second = inMemory.ledger();
    second.merge(report(-1, new TaskReport.Part("memory", 2, 0, 5)));
    assertEquals(30, second.undeliveredRows());
    second.merge(report(9));
    assertEquals(0, second.undeliveredRows());
    QueryRegistry.end("changed", second, "stopped");
  }

  @Test
  void aRunningQueryStaysWhateverIsWrittenBesideIt() {
    Map<String, String> options = Map.of("addr", "h:1", "table", "t", "timestamp", "ts");
    QueryRun run = new QueryRun(SfOptions.of(options), () -> {});
    QueryRegistry.begin("running", run);
    for (int n = 0; n < 300; n++) {
      QueryRegistry.begin("batch " + n, run);
      QueryRegistry.end("batch " + n, run.ledger(), "stopped");
    }
    assertNotNull(QueryRegistry.counters("running"));
    assertNotNull(QueryRegistry.counters("batch 299"), "the last ones can still be asked");
    assertNull(QueryRegistry.counters("batch 0"), "and there is a bound");
    QueryRegistry.end("running", run.ledger(), "stopped");
  }

  /** Of a stream with foreachBatch, also when most of its writes are no longer known. */
  @Test
  void whatTheWritesOfAStreamCountedAddsUp() {
    Map<String, String> options = Map.of("addr", "h:1", "table", "t", "timestamp", "ts");
    for (int n = 0; n < 300; n++) {
      QueryRun run = new QueryRun(SfOptions.of(options), () -> {});
      run.setStreamId("stream");
      QueryRegistry.begin("write " + n, run);
      long[] none = new long[SfMetric.values().length];
      run.ledger()
          .merge(
              new TaskReport(
                  new ExecutorId("h", "1"),
                  0,
                  new TaskReport.Output(List.of(), 10, 100, 0),
                  List.of(),
                  List.of(),
                  none,
                  none,
                  "ok",
                  List.of()));
      QueryRegistry.end("write " + n, run.ledger(), "committed");
    }
    String counters = QueryRegistry.counters("stream");
    assertTrue(counters.contains("\"rows_written\":3000,"), counters);
    assertNull(QueryRegistry.counters("another"));
  }
}
