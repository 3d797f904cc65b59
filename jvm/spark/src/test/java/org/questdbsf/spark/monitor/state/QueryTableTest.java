package org.questdbsf.spark.monitor.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.status.SenderState;

/** Which runs the driver knows, and what a restart carries over. */
@Timeout(Await.TEST_SECONDS)
class QueryTableTest {
  private static final String[] STORE = Planned.store(Path.of("/sf"));
  private static final SfMetric ACKED = SfMetric.FRAMES_ACKED;

  private final TestDriver driver = new TestDriver();

  private static Reports acked(long fsn) {
    return new Reports("1").lane("slot", 1, 9, fsn);
  }

  private TestDriver.Write restart(String... options) {
    return driver.begin(Planned.run(true, new RunId("q", 2), options));
  }

  @Test
  void theViewsAreBoundedButKeepAnOrphanedSlot() {
    TestDriver.Write first = driver.begin(Planned.stream("q", STORE));
    acked(-1).wrote(37, new TaskReport.Part("slot", 1, 9, 37)).to(first);
    driver.executorRemoved("1");
    driver.end(first);
    for (int i = 0; i < 50; i++) {
      driver.end(driver.begin(Planned.stream("later " + i)));
    }
    List<QuerySnapshot> views =
        driver.ask(state -> state.queries().listed(true).stream().map(state::snapshot).toList());
    assertEquals(21, views.size());
    QuerySnapshot oldest = views.get(20);
    assertEquals(
        List.of("q", true, false), List.of(oldest.id(), oldest.isActive(), oldest.running()));
    assertEquals(
        "[{\"slot\":\"slot\",\"connection\":\"orphaned\",\"undelivered_rows\":37}]",
        oldest.counters().at("/executors/1/lanes").toString());
  }

  @Test
  void anOutageKeepsItsStartWhenAMicroBatchBeginsToWait() {
    TestDriver.Write write = driver.begin(Planned.stream("q"));
    Instant lost = driver.clock.now();
    write.driverFailed(new Health(SenderState.Kind.RECONNECTING, lost, "why", "db", 1), false);
    driver.clock.pass(TimeUnit.MINUTES.toNanos(5));
    write.driverFailed(
        new Health(SenderState.Kind.RECONNECTING, driver.clock.now(), "why", "db", 1), true);
    assertEquals(0, write.value(SfMetric.OLDEST_UNACKED_MILLIS));
    assertEquals("reconnecting since " + lost, write.verdict().health().split(",")[0]);
  }

  @Test
  void aRestartedStreamKeepsItsBacklog() {
    TestDriver.Write first = driver.begin(Planned.stream("q", STORE));
    // Tasks are committed in the order of their partitions, not of their frames.
    acked(-1)
        .wrote(37, new TaskReport.Part("slot", 1, 9, 30), new TaskReport.Part("slot", 1, 4, 7))
        .to(first);
    driver.end(first);
    TestDriver.Write second = restart(STORE);
    assertEquals(37, second.undeliveredRows());
    driver.receive(acked(4).build());
    assertEquals(30, second.undeliveredRows());
    driver.receive(acked(9).build());
    assertEquals(0, second.undeliveredRows());
  }

  @Test
  void aStreamRestartedWithOtherOptionsKeepsItsBacklog() {
    TestDriver.Write first = driver.begin(Planned.stream("q", STORE));
    acked(-1).wrote(30, new TaskReport.Part("slot", 1, 9, 30)).to(first);
    TestDriver.Write inMemory = restart();
    acked(-1).wrote(5, new TaskReport.Part("memory", 2, 0, 5)).to(inMemory);
    assertEquals(30, inMemory.undeliveredRows());
    acked(9).to(inMemory);
    assertEquals(0, inMemory.undeliveredRows());
  }

  @Test
  void aRestartedStreamCountsOnlyWhatItsExecutorsGainSinceTheRestart() {
    driver.begin(Planned.stream("q"));
    driver.receive(new Reports("1").at(1, 1).with(ACKED, 100).build());
    TestDriver.Write second = restart();
    driver.receive(new Reports("1").at(1, 2).with(ACKED, 103).build());
    assertEquals(3, second.value(ACKED));
    driver.receive(new Reports("1").run(2).at(3, 4).with(ACKED, 20).build());
    assertEquals(23, second.value(ACKED));
    assertEquals(123, driver.total(ACKED));
    driver.receive(new Reports("2").at(1, 1).with(ACKED, 5000).build());
    assertEquals(23, second.value(ACKED), "an earlier run's series that the driver does not know");
  }

  @Test
  void aRunningQueryIsNeverEvicted() {
    TestDriver.Write stopped = driver.begin(Planned.stream("q"));
    restart();
    driver.end(stopped); // Spark announces it late
    for (int n = 0; n < 300; n++) {
      driver.end(driver.begin(Planned.batch("batch " + n)));
    }
    assertNotNull(driver.find("q"));
    assertNotNull(driver.find("batch 44"));
    assertNull(driver.find("batch 43"));
  }

  @Test
  void theWritesOfAForeachBatchAddUpAfterTheyAreEvicted() throws Exception {
    for (int n = 0; n < 300; n++) {
      TestDriver.Write run = driver.beginInForeachBatch("stream", Planned.batch("write " + n));
      new Reports("1").wrote(10).to(run);
      driver.end(run);
    }
    JsonNode json = driver.ask(state -> state.snapshot(driver.find("stream"))).counters();
    assertEquals(3000, json.at("/total/rows_written").asLong());
    assertEquals(3000, json.at("/executors/1/rows_written").asLong());
    assertEquals("ack", json.at("/commit_on").asText());
    assertEquals(3000, driver.total(SfMetric.ROWS_WRITTEN));
    assertNull(driver.find("another"));
  }

  @Test
  void eventsOfAnUnknownQueryStillReachHandlers() throws Exception {
    BlockingQueue<SfEvent> events = driver.events();
    SfEvent event = SfEvent.ofDeadLetters("q", "late");
    driver.receive(new Reports("1").build(event));
    assertEquals(event, events.take());
  }

  private void writeElsewhere() {
    for (int n = 0; n < 600; n++) {
      driver.end(driver.begin(Planned.batch("batch " + n, "table", "other")));
    }
  }

  @Test
  void aFailedStreamStaysInTheGaugeUntilAnotherTakesItsPlace() {
    driver.begin(Planned.stream("q")).apply((state, own) -> state.streamEnded(own.query, "why"));
    writeElsewhere();
    assertEquals(11, driver.total(SfMetric.HEALTH_CODE));
    driver.end(driver.begin(Planned.stream("new checkpoint")));
    writeElsewhere();
    assertEquals(0, driver.total(SfMetric.HEALTH_CODE));
    assertNotNull(driver.find("q"));
    for (int n = 0; n < 256; n++) {
      driver.end(driver.begin(Planned.stream("stream " + n)));
    }
    assertNull(driver.find("q"));
  }

  @Test
  void theTableOfAnEvictedWriteIsKeptUntilAWaitHasSeenIt() {
    TestDriver.Write first = driver.begin(Planned.batch("first"));
    new Reports("1").wrote(1).to(first);
    driver.end(first);
    writeElsewhere();
    assertNull(driver.find("first"));
    var unconfirmed = driver.ask(state -> state.queries().unconfirmed(Caller.APPLICATION, null));
    assertEquals(Set.of("t"), unconfirmed.evicted().get(0).tables());
    driver.post(state -> state.queries().confirmed(unconfirmed));
    assertEquals(
        List.of(),
        driver.ask(state -> state.queries().unconfirmed(Caller.APPLICATION, null)).evicted());
  }
}
