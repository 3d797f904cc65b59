package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.driver.DriverLedger;
import org.questdbsf.spark.lane.Lane;
import org.questdbsf.spark.lane.LanePool;
import org.questdbsf.spark.lane.LanePools;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.Planned;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.SchemaCheck;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.table.TableSpec.OnMissingTable;

/** Tests how suspended tables are counted across lanes and executors. */
@Timeout(300)
class SuspendedTablesTest {
  private static final SfMetric GAUGE = SfMetric.SUSPENDED_TABLES;

  private static LaneSettings settings(String table) {
    SfOptions options =
        SfOptions.of(
            Map.of(
                "addr",
                "127.0.0.1:" + TestSpark.SERVER.port(),
                "table",
                table,
                "timestamp",
                "ts",
                "max_lanes",
                "2"));
    RowPlan plan = SchemaCheck.plan(options, StructType.fromDDL("id long, ts timestamp"), null);
    return Planned.settings(options, plan, true, table, table, OnMissingTable.FAIL);
  }

  private static void publish(Lane lane, String table) throws InterruptedException {
    TableBlock block = lane.sender().newBlock(table);
    block.column("id", QwpType.LONG).putLong(1);
    block.designated(QwpType.TIMESTAMP).putLong(1);
    block.endRow();
    lane.sender().awaitAcked(lane.sender().publish(block));
  }

  @Test
  void aTableThatTwoLanesSeeIsOneAndGoesWithTheLastOfThem() throws Exception {
    TestSpark.create("seen_twice", "");
    TestSpark.SERVER.sql("ALTER TABLE seen_twice SUSPEND WAL");
    LaneSettings settings = settings("seen_twice");
    List<LanePools.Loan> loans = List.of(LanePools.borrow(settings), LanePools.borrow(settings));
    LanePool pool = loans.get(0).pool();
    for (LanePools.Loan loan : loans) {
      publish(loan.lane(), "seen_twice");
      assertEquals(1, pool.gauges()[GAUGE.ordinal()]);
    }
    assertEquals(1, LanePools.value(GAUGE));
    pool.discard(loans.get(0).lane());
    assertEquals(1, pool.gauges()[GAUGE.ordinal()]);
    pool.discard(loans.get(1).lane());
    assertEquals(0, pool.gauges()[GAUGE.ordinal()]);
    TestSpark.SERVER.sql("ALTER TABLE seen_twice RESUME WAL");
    TestSpark.SERVER.awaitRows("seen_twice", 2);
  }

  @Test
  void theHighestOfExecutorsTellsAndWhoIsSilentIsForgotten() {
    ManualClock clock = new ManualClock();
    DriverLedger ledger = new DriverLedger(false, clock);
    ledger.merge(said("1", 2));
    ledger.merge(said("2", 1));
    assertEquals(2, ledger.value(GAUGE));
    clock.pass(TimeUnit.SECONDS.toNanos(59));
    ledger.merge(said("2", 1));
    assertEquals(2, ledger.value(GAUGE));
    clock.pass(TimeUnit.SECONDS.toNanos(2));
    assertEquals(1, ledger.value(GAUGE));
    ledger.merge(said("2", 0));
    assertEquals(0, ledger.value(GAUGE));
  }

  private static TaskReport said(String executor, long suspended) {
    long[] gauges = new long[SfMetric.values().length];
    gauges[GAUGE.ordinal()] = suspended;
    long[] none = new long[gauges.length];
    return new TaskReport(
        new ExecutorId("host", executor),
        0,
        TaskReport.Output.NONE,
        List.of(),
        List.of(),
        none,
        gauges,
        "ok",
        List.of());
  }
}
