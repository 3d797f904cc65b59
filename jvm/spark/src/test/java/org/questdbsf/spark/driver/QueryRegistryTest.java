package org.questdbsf.spark.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.plan.Planned;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot.LaneReport;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.status.SenderState;

/** Which runs the driver knows, and what a restart carries over. */
@Timeout(Await.SECONDS)
class QueryRegistryTest {
  private static final String[] STORE = Planned.store(Path.of("/sf"));
  private static final SfMetric ACKED = SfMetric.FRAMES_ACKED;

  @RegisterExtension final TestDriver driver = new TestDriver();
  private final QueryRegistry registry = driver.registry;

  private static Reports acked(long fsn) {
    return new Reports("1").lane(new LaneReport("slot", 1, 9, fsn));
  }

  private WriteRun restart(String... options) {
    return driver.begin(Planned.run(true, new RunId("q", 2), options));
  }

  @Test
  void theViewsAreBoundedButKeepAnOrphanedSlot() {
    WriteRun first = driver.begin(Planned.stream("q", STORE));
    acked(-1).wrote(37, new TaskReport.Part("slot", 1, 9, 37)).to(first.ledger());
    first.ledger().executorRemoved("1");
    driver.end(first);
    for (int i = 0; i < 50; i++) {
      driver.end(driver.begin(Planned.stream("later " + i)));
    }
    List<WriteView> views = registry.views(false);
    assertEquals(21, views.size());
    WriteView oldest = views.get(20);
    assertEquals(
        List.of("q", true, false), List.of(oldest.id(), oldest.isActive(), oldest.running()));
    assertEquals(
        "[{\"slot\":\"slot\",\"connection\":\"orphaned\",\"undelivered_rows\":37}]",
        oldest.counters().at("/executors/1/lanes").toString());
  }

  @Test
  void anOutageKeepsItsStartWhenAMicroBatchBeginsToWait() {
    DriverLedger ledger = driver.begin(Planned.stream("q")).ledger();
    Instant lost = driver.clock.now();
    ledger.driverFails(new Health(SenderState.Kind.RECONNECTING, lost, "why", "db", 1));
    driver.clock.pass(TimeUnit.MINUTES.toNanos(5));
    ledger.driverWaits(
        new Health(SenderState.Kind.RECONNECTING, driver.clock.now(), "why", "db", 1));
    assertEquals(0, ledger.value(SfMetric.OLDEST_UNACKED_MILLIS));
    assertEquals("reconnecting since " + lost, ledger.verdict().health().split(",")[0]);
  }

  @Test
  void aRestartedStreamKeepsItsBacklog() {
    WriteRun first = driver.begin(Planned.stream("q", STORE));
    // Tasks are committed in the order of their partitions, not of their frames.
    acked(-1)
        .wrote(37, new TaskReport.Part("slot", 1, 9, 30), new TaskReport.Part("slot", 1, 4, 7))
        .to(first.ledger());
    driver.end(first);
    DriverLedger second = restart(STORE).ledger();
    assertEquals(37, second.undeliveredRows());
    registry.receive(acked(4).build());
    assertEquals(30, second.undeliveredRows());
    registry.receive(acked(9).build());
    assertEquals(0, second.undeliveredRows());
  }

  @Test
  void aStreamRestartedWithOtherOptionsKeepsItsBacklog() {
    WriteRun first = driver.begin(Planned.stream("q", STORE));
    acked(-1).wrote(30, new TaskReport.Part("slot", 1, 9, 30)).to(first.ledger());
    DriverLedger inMemory = restart().ledger();
    acked(-1).wrote(5, new TaskReport.Part("memory", 2, 0, 5)).to(inMemory);
    assertEquals(30, inMemory.undeliveredRows());
    acked(9).to(inMemory);
    assertEquals(0, inMemory.undeliveredRows());
  }

  @Test
  void aRestartedStreamCountsOnlyWhatItsExecutorsGainSinceTheRestart() {
    driver.begin(Planned.stream("q"));
    registry.receive(new Reports("1").at(1, 1).with(ACKED, 100).build());
    DriverLedger second = restart().ledger();
    registry.receive(new Reports("1").at(1, 2).with(ACKED, 103).build());
    assertEquals(3, second.value(ACKED));
    registry.receive(new Reports("1").run(2).at(3, 4).with(ACKED, 20).build());
    assertEquals(23, second.value(ACKED));
    assertEquals(123, registry.value(ACKED));
    registry.receive(new Reports("2").at(1, 1).with(ACKED, 5000).build());
    assertEquals(23, second.value(ACKED), "an earlier run's series that the driver does not know");
  }

  @Test
  void aRunningQueryIsNeverEvicted() {
    WriteRun stopped = driver.begin(Planned.stream("q"));
    restart();
    driver.end(stopped); // Spark announces it late
    for (int n = 0; n < 300; n++) {
      driver.end(driver.begin(Planned.batch("batch " + n)));
    }
    assertNotNull(registry.json("q"));
    assertNotNull(registry.json("batch 44"));
    assertNull(registry.json("batch 43"));
  }

  @Test
  void theWritesOfAForeachBatchAddUpAfterTheyAreEvicted() throws Exception {
    for (int n = 0; n < 300; n++) {
      WriteRun run = driver.begin(Planned.batch("write " + n));
      run.setEnclosingStream("stream");
      new Reports("1").wrote(10).to(run.ledger());
      driver.end(run);
    }
    JsonNode json = new ObjectMapper().readTree(registry.json("stream"));
    assertEquals(3000, json.at("/total/rows_written").asLong());
    assertEquals(10, json.at("/executors/1/rows_written").asLong());
    assertEquals("ack", json.at("/commit_on").asText());
    assertEquals(3000, registry.value(SfMetric.ROWS_WRITTEN));
    assertNull(registry.json("another"));
  }

  @Test
  void eventsOfAnUnknownQueryStillReachHandlers() throws Exception {
    BlockingQueue<SfEvent> events = driver.events();
    SfEvent event = SfEvent.ofDeadLetters("q", "late");
    registry.receive(new Reports("1").build(event));
    assertEquals(event, events.take());
  }

  @Test
  void theSharedRegistryCannotBeClosed() {
    assertThrows(IllegalStateException.class, QueryRegistry.shared()::close);
  }
}
