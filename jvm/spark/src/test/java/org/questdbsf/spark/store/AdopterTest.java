package org.questdbsf.spark.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.deadletter.executor.FrameDeadLetters;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.pool.TaskLanes;
import org.questdbsf.spark.write.pool.TestExecutor;
import org.questdbsf.testserver.TestServer;

/** How pools report the work of their adopter. */
@Timeout(Await.TEST_SECONDS)
class AdopterTest {
  @RegisterExtension final TestExecutor executor = new TestExecutor();
  @TempDir Path dir;

  @Test
  void poolsThatShareAnAdopterCountItOnce() {
    SenderConfig config =
        SenderConfig.parse("ws::addr=127.0.0.1:1;drain_orphans=on;sf_dir=" + dir + ";");
    LaneSettings run = Planned.stream("q", Planned.store(dir));
    var letters = new FrameDeadLetters(executor.clock).ofAdopter(run, EngineContext.shared());
    try (Adopter adopter =
        new Adopter(executor.engine(), run, config, letters, null, null, () -> {})) {
      SfException error = new SfException(ErrorCode.DISK_FAILED, "unreadable");
      adopter.assignTo("second");
      IntStream.range(0, 300).forEach(n -> adopter.failed("slot", error, n < 7));
      assertEquals(new MetricValues(), adopter.takeCounts("first"));
      assertEquals(
          new MetricValues()
              .add(SfMetric.ERROR_NOTIFICATIONS_DROPPED, 44)
              .add(SfMetric.DRAINERS_FAILED, 7),
          adopter.takeCounts("second"));
      adopter.assignTo("first");
      adopter.drained("slot", 9);
      assertEquals(
          new MetricValues().add(SfMetric.DRAINERS_SUCCEEDED, 1), adopter.takeCounts("first"));
      assertEquals(256, adopter.takeEvents("query").size());
    }
  }

  /** The slot's last owner, or {@code slots drain}, may have emptied it unknown to the driver. */
  @Test
  void anEmptySlotIsReportedWithTheDiskOfItsLane() throws Exception {
    LaneSettings first = Planned.stream("first", Planned.store(dir));
    executor.borrow(first);
    Snapshot before = executor.pools.report(first).orElseThrow().snapshot();
    executor.pools.closeLanes();
    executor.pass(Duration.ofSeconds(1));
    LaneSettings next = Planned.stream("next", Planned.store(dir, "drain_orphans", "own"));
    executor.pools.getOrCreatePool(next);
    Supplier<Snapshot> now = () -> executor.pools.report(next).orElseThrow().snapshot();
    Await.until("the scan", () -> !now.get().slots(SlotStatus.State.DRAINED).isEmpty());
    assertEquals(
        before.slots().get(0).slot(), now.get().slots(SlotStatus.State.DRAINED).get(0).slot());
    assertTrue(
        before.slots().get(0).incarnation()
            < now.get().slots(SlotStatus.State.DRAINED).get(0).incarnation());
    assertNotNull(before.disk());
    assertEquals(before.disk(), now.get().disk());
  }

  @Test
  void aPoolStaysOpenWhileItsAdopterDrains() throws Exception {
    executor.borrow(Planned.stream("ended", Planned.store(dir))).publishRow();
    executor.pools.closeLanes();
    LaneSettings draining = Planned.stream("draining", Planned.store(dir, "drain_orphans", "own"));
    LaneSettings idle = Planned.stream("idle", Planned.store(dir));
    executor.pools.getOrCreatePool(draining);
    executor.pools.getOrCreatePool(idle);
    Await.until("a drainer", () -> executor.value(draining, SfMetric.DRAINERS_ACTIVE) == 1);
    executor.pass(Duration.ofHours(2));
    assertTrue(executor.pools.report(draining).isPresent());
    assertFalse(executor.pools.report(idle).isPresent());
  }

  @Test
  void adoptedRowsThatAreTooOldCountAsExpired() throws Exception {
    TestServer server = TestServer.shared();
    server.sql(
        "CREATE TABLE adopted_old (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY TTL 2 DAYS"
            + " WAL");
    server.sql("INSERT INTO adopted_old VALUES (0, '2020-01-01')");
    server.awaitApplied("adopted_old");
    executor.borrow(keepingLetters("ended", "127.0.0.1:1", "off")).publishRow("adopted_old");
    executor.pools.closeLanes();

    LaneSettings next = keepingLetters("next", "127.0.0.1:" + server.port(), "own");
    executor.pools.getOrCreatePool(next);

    executor.awaitInTime("the drop", () -> executor.value(next, SfMetric.ROWS_DROPPED) == 1);
    assertEquals(1, executor.snapshot(next).metrics().expiredRows());
  }

  private LaneSettings keepingLetters(String query, String addr, String drainOrphans) {
    return Planned.stream(
        query,
        Planned.store(
            dir,
            "addr",
            addr,
            "target_id",
            "db",
            "table",
            "adopted_old",
            "drain_orphans",
            drainOrphans,
            "on_row_error",
            "dead_letter",
            "dead_letter_dir",
            dir.resolve(".letters").toString()));
  }

  /** Lets something happen in the middle of any code that reads the clock on the test's thread. */
  private static final class InterruptingClock implements Clock {
    private final Thread test = Thread.currentThread();
    private int readingsLeft;
    private Runnable event;

    void atReading(int number, Runnable happening) {
      readingsLeft = number;
      event = happening;
    }

    @Override
    public long nanoTime() {
      if (Thread.currentThread() == test && --readingsLeft == 0) {
        event.run();
      }
      return SYSTEM.nanoTime();
    }

    @Override
    public long epochMillis() {
      return SYSTEM.epochMillis();
    }

    @Override
    public Instant now() {
      return SYSTEM.now();
    }
  }

  @Test
  void aDrainThatEndsDuringAReportIsInItsSlotsAndItsCountersOrInNeither() throws Exception {
    InterruptingClock clock = new InterruptingClock();
    LaneSettings run = Planned.stream("q", Planned.store(dir, "drain_orphans", "own"));
    try (EngineContext engine = new EngineContext(clock, DiskIo.PRODUCTION);
        LanePools pools = new LanePools(engine, SlotLogs::new)) {
      TaskLanes task = new TaskLanes(pools, run);
      new TestExecutor.Loan(task, task.borrow()).publishRow(); // its age needs the clock
      Adopter adopter = DiskLog.adopterOf(pools.getOrCreatePool(run)).orElseThrow();
      long listed = 0;
      for (int reading = 1; reading <= 10; reading++) {
        clock.atReading(reading, () -> adopter.drained("orphan", 0));
        Snapshot snapshot = pools.report(run).orElseThrow().snapshot();
        listed =
            snapshot.slots(SlotStatus.State.DRAINED).stream()
                .filter(status -> status.slot().endsWith("orphan"))
                .count();
        assertEquals(listed, snapshot.metrics().get(SfMetric.DRAINERS_SUCCEEDED));
      }
      assertTrue(listed > 2, "drains have ended at the start, the middle and the end of a report");
    }
  }
}
