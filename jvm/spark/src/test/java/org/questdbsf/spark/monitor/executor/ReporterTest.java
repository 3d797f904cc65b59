package org.questdbsf.spark.monitor.executor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.commons.lang3.SerializationUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.report.EventQueue;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.lane.Lane;
import org.questdbsf.spark.write.lane.PoolHistory;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.pool.TaskLanes;
import org.questdbsf.spark.write.pool.TestExecutor;
import org.questdbsf.spark.write.pool.TestExecutor.Loan;
import org.questdbsf.status.SenderState;

/** What an executor reports, against a server that is down. */
@Timeout(Await.TEST_SECONDS)
class ReporterTest {
  private static final SfMetric FRAMES = SfMetric.FRAMES_WRITTEN;

  @RegisterExtension final TestExecutor executor = new TestExecutor();
  private final ReportedPools reported = executor.pools.reported();
  private final ReportPublisher publisher = executor.pools.publisher();
  private final LaneSettings settings = Planned.stream("q");
  private final List<TaskReport> received = new CopyOnWriteArrayList<>();

  private static SfEvent event(String message) {
    return SfEvent.ofDeadLetters("q", message);
  }

  private static List<String> messages(List<SfEvent> events) {
    return events.stream().map(SfEvent::message).toList();
  }

  private Health awaitOutage(LaneSettings of) throws InterruptedException {
    executor.awaitInTime("a failed attempt", () -> executor.snapshot(of).health().attempts() > 0);
    return executor.snapshot(of).health();
  }

  @Test
  void snapshotsAreCumulativeAndNumbered() throws Exception {
    Loan loan = executor.borrow(settings).publishRow();
    Snapshot first = executor.snapshot(settings);
    assertEquals(1, first.metrics().get(SfMetric.UNACKED_FRAMES));
    assertEquals(List.of(loan.lane().report()), lanes(first));
    loan.publishRow().abort();
    Snapshot second = executor.snapshot(settings);
    assertEquals(
        List.of(1L, 2L), List.of(first.metrics().get(FRAMES), second.metrics().get(FRAMES)));
    assertEquals(first.series(), second.series());
    assertTrue(second.number() > first.number());
    assertEquals(0, second.metrics().get(SfMetric.UNACKED_FRAMES));
    assertEquals(2, lanes(second).get(0).unackedFrames(), "how the closed lane ended");
    assertEquals(Health.OK, second.health());
  }

  @Test
  void batchWritesThatSharePoolsDivideTheirCounts() throws Exception {
    LaneSettings first = Planned.batch("first");
    LaneSettings second = Planned.batch("second");
    Loan earlier = executor.borrow(first).publishRow().publishRow();
    earlier.giveBack();
    assertEquals(2, executor.value(first, FRAMES));
    assertSame(earlier.lane(), executor.borrow(second).publishRow().lane());
    assertEquals(1, executor.value(second, FRAMES));
    assertEquals(2, executor.value(first, FRAMES));
    assertEquals(3, reported.value(FRAMES));
  }

  @Test
  void aRestartedStreamCountsFromZeroAndReportsItsOldPoolToo() throws Exception {
    Loan old = executor.borrow(settings).publishRow();
    awaitOutage(settings);
    LaneSettings other = Planned.stream("other");
    executor.pools.getOrCreatePool(other);
    assertEquals(Health.OK, executor.snapshot(other).health());

    LaneSettings restarted = Planned.run(true, new RunId("q", 2), "frame_rows", "7");
    executor.pools.getOrCreatePool(restarted);
    Snapshot snapshot = executor.snapshot(restarted);
    assertEquals(0, snapshot.metrics().get(FRAMES));
    assertEquals(1, snapshot.metrics().get(SfMetric.UNACKED_FRAMES));
    assertEquals(List.of(old.lane().report()), lanes(snapshot));
    assertEquals(SenderState.Kind.RECONNECTING, snapshot.health().kind());
    assertEquals(
        new RunId("q", 2), executor.snapshot(settings).run(), "a late task of the old run");
  }

  @Test
  void aForgottenRunBeginsAnotherSeries() throws Exception {
    executor.borrow(settings).publishRow().abort();
    Snapshot before = executor.snapshot(settings);
    executor.pass(Duration.ofHours(2));
    executor.borrow(settings).publishRow();
    Snapshot after = executor.snapshot(settings);
    assertNotEquals(before.series(), after.series());
    assertEquals(1, after.metrics().get(FRAMES));
    assertEquals(2, reported.value(FRAMES));
  }

  /** Each JVM counts on from the clock of the host, not from its own start. */
  @Test
  void incarnationsFollowTheClock() {
    long first = Lane.nextRisingId(executor.engine());
    assertEquals(first + 1, Lane.nextRisingId(executor.engine()));
    executor.pass(Duration.ofMillis(1));
    assertEquals(executor.clock.epochMillis() << 16, Lane.nextRisingId(executor.engine()));
  }

  @Test
  void healthNamesTheServerThatIsDown() throws Exception {
    executor.borrow(settings).publishRow();
    Health health = awaitOutage(settings);
    assertEquals(SenderState.Kind.RECONNECTING, health.kind());
    assertEquals("127.0.0.1:1", health.host());
    assertNotNull(health.cause());
  }

  @Test
  void theOutputOfTasksCountsOnTheExecutorButNotInSnapshots() {
    TaskLanes task = new TaskLanes(executor.pools, settings);
    task.report(new TaskReport.Output(List.of(), 5, 100, 2));
    Snapshot snapshot = task.report(new TaskReport.Output(List.of(), 6, 10, 0)).snapshot();
    assertEquals(new MetricValues(), snapshot.metrics());
    assertEquals(11, reported.value(SfMetric.ROWS_WRITTEN));
    assertEquals(110, reported.value(SfMetric.BYTES_WRITTEN));
    assertEquals(2, reported.value(SfMetric.ROWS_DROPPED));
  }

  @Test
  void theProgressOfClosedLanesIsBoundedAndTheirCountersAreNot() throws Exception {
    Lane lane = executor.borrow(settings).publishRow().lane();
    PoolHistory history = new PoolHistory();
    IntStream.range(0, 300).forEach(n -> history.closed(lane));
    assertEquals(256, history.closedLanes().size());
    assertEquals(300, history.addAndGetCounters(new MetricValues()).get(FRAMES));
  }

  @Test
  void eventsAreReportedOnceAndTheOldestAreDropped() {
    TaskLanes task = new TaskLanes(executor.pools, settings);
    IntStream.range(0, 300).forEach(n -> task.enqueue(event("event " + n)));
    TaskReport report = task.report(TaskReport.Output.NONE);
    assertEquals(44, report.snapshot().metrics().get(SfMetric.ERROR_NOTIFICATIONS_DROPPED));
    assertEquals(
        IntStream.range(44, 300).mapToObj(n -> "event " + n).toList(), messages(report.events()));
    assertEquals(List.of(), task.report(TaskReport.Output.NONE).events());
  }

  @Test
  void eventsThatArePutBackStayInOrderAndBounded() {
    EventQueue<Integer> queue = new EventQueue<>();
    for (int n = 0; n < 300; n++) {
      List<Integer> lost = queue.take();
      queue.add(n);
      queue.putBack(lost);
    }
    assertEquals(44, queue.takeDropped());
    assertEquals(IntStream.range(44, 300).boxed().toList(), queue.take());
  }

  @Test
  void withoutAChannelEventsWaitForACommit() {
    TaskLanes task = new TaskLanes(executor.pools, settings);
    publisher.connect(received::add);
    publisher.disconnect();
    task.enqueue(event("one"));
    publisher.publishAll();
    assertEquals(List.of("one"), messages(task.report(TaskReport.Output.NONE).events()));
  }

  @Test
  void aPoolWithoutLanesIsPublishedOnlyWhenSomethingChanged() throws Exception {
    executor.borrow(settings).publishRow().abort();
    publisher.connect(received::add);
    publisher.publishAll();
    publisher.publishAll();
    assertEquals(1, received.size());
    executor.borrow(settings).publishRow().abort();
    publisher.publishAll();
    assertEquals(2, received.get(received.size() - 1).snapshot().metrics().get(FRAMES));
  }

  @Test
  void aLostReportIsPartOfTheNext() throws Exception {
    Loan loan = executor.borrow(settings).publishRow();
    loan.abort();
    loan.task().enqueue(event("one"));
    publisher.connect(report -> {
      throw new IOException("the driver is away");
    });
    publisher.publishAll();
    publisher.connect(received::add);
    publisher.publishAll();
    TaskReport copy = SerializationUtils.clone(received.get(0)); // as Spark carries it
    assertEquals(new RunId("q", 1), copy.snapshot().run());
    assertEquals(1, copy.snapshot().metrics().get(FRAMES));
    assertEquals(List.of("one"), messages(copy.events()));
  }

  private static List<SlotStatus> lanes(Snapshot snapshot) {
    return snapshot.slots().stream().filter(SlotStatus::isLane).toList();
  }
}
