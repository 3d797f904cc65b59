package org.questdbsf.spark.write.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TestExecutor;
import org.questdbsf.spark.write.pool.TestExecutor.Loan;
import org.questdbsf.testserver.NackRule;

/** Gauges that need a server. */
@ExtendWith(TestSpark.class)
@Timeout(Await.TEST_SECONDS)
class GaugesTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  private final String table = TestSpark.uniqueTable();
  private final String addr = "127.0.0.1:" + TestSpark.SERVER.port();
  @TempDir Path dir;

  @Test
  void aSuspendedTableCountsOnceUntilItsLastLaneCloses() throws Exception {
    TestSpark.create(table, "");
    TestSpark.SERVER.sql("ALTER TABLE " + table + " SUSPEND WAL");
    LaneSettings settings = Planned.stream("q", "addr", addr, "table", table, "max_lanes", "2");
    List<Loan> loans = List.of(executor.borrow(settings), executor.borrow(settings));
    for (Loan loan : loans) {
      executor.awaitInTime("an acknowledgement", loan.publishRow(table).lane()::drained);
      assertEquals(1, executor.pools.reported().value(SfMetric.SUSPENDED_TABLES));
    }
    List<SfEvent> events = executor.pools.report(settings).orElseThrow().events();
    assertEquals(List.of(SfEvent.Kind.TABLE), events.stream().map(SfEvent::kind).toList());
    loans.get(0).abort();
    assertEquals(1, executor.value(settings, SfMetric.SUSPENDED_TABLES));
    loans.get(1).abort();
    assertEquals(0, executor.value(settings, SfMetric.SUSPENDED_TABLES));
  }

  @Test
  void aFailedSlotCountsUntilItsMarkIsCleared() throws Exception {
    TestSpark.create(table, "");
    TestSpark.SERVER.script().nack(NackRule.always(0x03, "no"));
    LaneSettings settings = Planned.stream("q", Planned.store(dir, "addr", addr, "table", table));
    Loan loan = executor.borrow(settings).publishRow(table);
    executor.awaitInTime("the lane fails", loan.lane()::failed);
    loan.giveBack();
    assertEquals(1, executor.value(settings, SfMetric.FAILED_SLOTS));
    PoolHistory history = executor.pools.getOrCreatePool(settings).history();
    Await.until("the lane is closed", () -> !history.closedLanes().isEmpty());
    history.recheckFailedFiles();
    assertEquals(1, executor.value(settings, SfMetric.FAILED_SLOTS));
    Files.delete(Path.of(loan.lane().slot(), ".failed"));
    executor.awaitInTime(
        "0 failed slots", () -> executor.value(settings, SfMetric.FAILED_SLOTS) == 0);
  }

  @Test
  void aPoolWithoutLanesPublishesWhatItsAdopterDrained() throws Exception {
    TestSpark.create(table, "");
    TestSpark.SERVER.script().holdAcks(true);
    String[] orphaned = Planned.store(dir, "addr", addr, "table", table);
    String slot =
        executor.borrow(Planned.stream("ended", orphaned)).publishRow(table).lane().slot();
    executor.pools.closeLanes();
    TestSpark.SERVER.script().reset();
    AtomicReference<Snapshot> firstWithDrain = new AtomicReference<>();
    executor
        .pools
        .publisher()
        .connect(report -> {
          if (report.snapshot().metrics().get(SfMetric.DRAINERS_SUCCEEDED) == 1) {
            firstWithDrain.compareAndSet(null, report.snapshot());
          }
        });
    executor.pools.getOrCreatePool(
        Planned.stream(
            "q", Planned.store(dir, "addr", addr, "table", table, "drain_orphans", "own")));
    executor.awaitInTime(
        "the drain is published",
        () -> {
          executor.pools.publisher().publishAll();
          return firstWithDrain.get() != null;
        });
    assertEquals(slot, firstWithDrain.get().slots(SlotStatus.State.DRAINED).get(0).slot());
  }
}
