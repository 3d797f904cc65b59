package org.questdbsf.spark.monitor.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.CauseKind;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.status.SenderState.Kind;

/** The driver's view of executors that come and go, and of reports in any order. */
@Timeout(Await.TEST_SECONDS)
class DriverStateTest {
  private static final SfMetric SENT = SfMetric.FRAMES_SENT;
  private static final SfMetric UNACKED = SfMetric.UNACKED_FRAMES;

  private final TestDriver driver = new TestDriver();
  private final TestDriver.Write write =
      driver.begin(Planned.stream("q", Planned.store(Path.of("/sf"))));

  @Test
  void theNewestSnapshotCountsWhateverIsRepeatedOrLate() {
    Reports newest = new Reports("1").at(1, 3).with(SENT, 9);
    newest.to(write);
    newest.to(write);
    new Reports("1")
        .at(1, 2)
        .with(SENT, 4)
        .with(UNACKED, 1)
        .health(Kind.RECONNECTING)
        .wrote(5)
        .to(write);
    assertEquals(9, write.value(SENT));
    assertEquals(0, write.value(UNACKED));
    assertEquals("ok", write.verdict().health());
    assertEquals(5, write.value(SfMetric.ROWS_WRITTEN), "a late task's output still counts");
  }

  @Test
  void seriesAndExecutorsAddUp() {
    new Reports("1").at(1, 2).with(SENT, 9).to(write);
    new Reports("1").at(3, 4).with(SENT, 20).to(write);
    new Reports("2").at(1, 2).with(SENT, 300).to(write);
    assertEquals(329, write.value(SENT));
  }

  @Test
  void endedSeriesStillCountButAreNotFollowedAnyMore() {
    IntStream.range(1, 101).forEach(n -> new Reports("1").at(n, n).with(SENT, 2).to(write));
    new Reports("1").at(1, 101).with(SENT, 5).to(write);
    assertEquals(200, write.value(SENT));
    new Reports("1").at(99, 102).with(SENT, 5).to(write);
    assertEquals(203, write.value(SENT));
  }

  /** The executor that adopts a slot may be older than the one that filled it. */
  @Test
  void rowsOfAnAdoptedSlotAreDeliveredWhicheverExecutorAdoptedIt() {
    new Reports("2").wrote(100, new TaskReport.Part("/sf/a", 5, 9, 100)).to(write);
    new Reports("1").drained("/sf/a", 4).to(write);
    assertEquals(100, write.undeliveredRows(), "drained before this lane filled it");
    new Reports("1").drained("/sf/a", 6).to(write);
    assertEquals(0, write.undeliveredRows());
  }

  /** A task's report waits for its batch, and an idle executor does not repeat its own. */
  @Test
  void anAdoptionThatIsReportedBeforeTheCommitCounts() {
    new Reports("1").drained("/sf/a", 6).to(write);
    new Reports("1").wrote(100, new TaskReport.Part("/sf/a", 5, 9, 100)).to(write);
    assertEquals(0, write.undeliveredRows());
    new Reports("1").wrote(30, new TaskReport.Part("/sf/a", 7, 2, 30)).to(write);
    assertEquals(30, write.undeliveredRows(), "a later lane on the slot");
  }

  @Test
  void tasksOfOneLaneAreDeliveredByTheirFramesInAnyOrderOfCommits() {
    new Reports("1").wrote(100, new TaskReport.Part("/sf/a", 5, 9, 100)).to(write);
    new Reports("1").wrote(30, new TaskReport.Part("/sf/a", 5, 4, 30)).to(write);
    new Reports("1").lane("/sf/a", 5, 9, 8).to(write);
    assertEquals(Map.of("h:/sf/a", 100L), write.snapshot().undeliveredBySlot());
  }

  /** A scan of all executors or lanes allocates, so bytes count the work, whatever the load. */
  @Test
  void aTaskCostsTheDriverTheSameAmongMoreExecutors() {
    int shown = driver.verdictsShown;
    long few = bytesForEachTask(100);
    long many = bytesForEachTask(2000);
    assertTrue(many < 3 * few, many + " bytes against " + few);
    assertEquals(shown + 2, driver.verdictsShown);
    assertEquals(2100, write.undeliveredRows());
  }

  private long bytesForEachTask(int executors) {
    List<TaskReport> batch =
        IntStream.range(0, executors)
            .mapToObj(n ->
                new Reports("host" + n, "e" + n)
                    .wrote(1, new TaskReport.Part("/sf/a", 5, executors, 1))
                    .drained("/sf/b", 1)
                    .build())
            .toList();
    ThreadMXBean thread = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = thread.getCurrentThreadAllocatedBytes();
    write.commit(batch.toArray(TaskReport[]::new));
    return (thread.getCurrentThreadAllocatedBytes() - before) / executors;
  }

  @Test
  void aSlotThatTwoExecutorsOfAHostSeeCountsOnce() {
    for (SfMetric metric : List.of(SfMetric.FAILED_SLOTS, SfMetric.STRANDED_SLOTS)) {
      new Reports("one", "1").with(metric, 2).to(write);
      new Reports("one", "2").with(metric, 2).to(write);
      new Reports("two", "3").with(metric, 1).to(write);
      assertEquals(3, write.value(metric));
    }
    new Reports("one", "1").with(UNACKED, 2).to(write);
    new Reports("one", "2").with(UNACKED, 2).to(write);
    assertEquals(4, write.value(UNACKED), "lanes are each executor's own");
  }

  @Test
  void suspendedTablesAreTheMaximumOfTheReportsOfTheLastMinute() {
    SfMetric suspended = SfMetric.SUSPENDED_TABLES;
    new Reports("1").with(suspended, 2).to(write);
    driver.clock.pass(TimeUnit.SECONDS.toNanos(59));
    new Reports("2").with(suspended, 1).to(write);
    assertEquals(2, write.value(suspended));
    driver.clock.pass(TimeUnit.SECONDS.toNanos(2));
    assertEquals(1, write.value(suspended));
    new Reports("2").to(write);
    assertEquals(0, write.value(suspended));
  }

  /** Programs read this text. */
  @Test
  void healthIsThatOfTheWorstExecutor() {
    assertEquals("ok", write.verdict().health());
    new Reports("1").health(Kind.UNANSWERED).to(write);
    new Reports("2").health(Kind.FAILED).to(write);
    new Reports("3").health(Kind.RECONNECTING).to(write);
    new Reports("4").to(write);
    assertEquals(
        "failed since 1970-01-01T00:00:00Z, host db:9000, 3 attempts: why (executor 2)",
        write.verdict().health());
  }

  @Test
  void anOutageAtTheStartLastsUntilAFrameIsSentAndEachChangeIsOneEvent() throws Exception {
    BlockingQueue<SfEvent> events = driver.events();
    write.apply(
        (state, own) -> state.writeChecked(own, own.spec, "started", "down", CauseKind.OTHER));
    assertEquals("started", events.take().message());
    String atStart = "reconnecting since " + driver.clock.now() + ": down";
    assertEquals(atStart, write.verdict().health());
    new Reports("1").at(1, 1).to(write);
    assertEquals(atStart + " (executor 1)", write.verdict().health());
    new Reports("1").at(1, 2).health(Kind.RECONNECTING).to(write);
    new Reports("1").at(1, 3).with(SENT, 1).to(write);
    assertEquals(List.of(atStart, "ok"), List.of(events.take().message(), events.take().message()));
  }

  @Test
  void idleLanesThatCloseWhileTheDriverWaitsAnnounceNoRecovery() throws Exception {
    BlockingQueue<SfEvent> events = driver.events();
    new Reports("1").at(1, 1).with(SENT, 4).health(Kind.RECONNECTING).to(write);
    write.driverFailed(
        new Health(Kind.RECONNECTING, driver.clock.now(), "down", "db:9000", 1), true);
    new Reports("1").at(1, 2).with(SENT, 4).to(write);
    new Reports("2").health(Kind.FAILED).to(write);
    assertEquals(
        List.of("reconnecting", "failed"),
        events.stream().map(event -> event.message().split(" ")[0]).toList());
    write.apply(DriverState::serverAnswered);
    assertEquals(1, write.value(SfMetric.RECONNECTS_SUCCEEDED));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void anOutageAtTheStartEndsWithAReconnectOnlyAfterAnEarlierAnswer(int framesSent) {
    new Reports("1").at(1, 1).with(SENT, framesSent).to(write);
    write.apply(
        (state, own) -> state.writeChecked(own, own.spec, "started", "down", CauseKind.OTHER));
    write.driverFailed(
        new Health(Kind.RECONNECTING, driver.clock.now(), "down", "db:9000", 1), true);
    write.apply(DriverState::serverAnswered);
    assertEquals(framesSent, write.value(SfMetric.RECONNECTS_SUCCEEDED));
  }

  @Test
  void closingALaneWhoseRowsWaitedDoesNotEndTheOutage() {
    new Reports("1").at(1, 1).with(SENT, 4).with(UNACKED, 1).health(Kind.RECONNECTING).to(write);
    new Reports("1").at(1, 2).with(SENT, 4).health(Kind.FAILED).to(write);
    new Reports("1").at(1, 3).with(SENT, 4).to(write);
    assertEquals("failed", write.verdict().health().split(" ")[0]);
    new Reports("1").at(1, 4).with(SENT, 5).to(write);
    assertEquals("ok", write.verdict().health());
  }

  @Test
  void theWaitOnTheDriverHasAnAgeUntilAServerAnswers() {
    var since = driver.clock.now().minusSeconds(7);
    write.driverFailed(new Health(Kind.RECONNECTING, since, "down", "db:9000", 1), true);
    assertEquals(7000, write.value(SfMetric.OLDEST_UNACKED_MILLIS));
    write.apply(DriverState::serverAnswered);
    assertEquals(0, write.value(SfMetric.OLDEST_UNACKED_MILLIS));
    assertEquals("ok", write.verdict().health());
  }

  @Test
  void rowsOfARemovedExecutorKeepTheirAgeAndTheirAlertUntilTheirSlotIsDrained() throws Exception {
    SfMetric oldest = SfMetric.OLDEST_UNACKED_MILLIS;
    BlockingQueue<SfEvent> events = driver.events();
    new Reports("1").with(oldest, 4000).wrote(7, new TaskReport.Part("/sf/a", 5, 9, 7)).to(write);
    driver.clock.pass(TimeUnit.SECONDS.toNanos(1));
    driver.executorRemoved("1");
    driver.clock.pass(TimeUnit.SECONDS.toNanos(60));
    new Reports("elsewhere", "2").drained("/sf/a", 6).to(write);
    assertEquals(65_000, driver.total(oldest));
    assertEquals(write.verdict().health(), events.take().message());
    assertTrue(
        write.verdict().health().matches("orphaned since .* 7 rows .* h:/sf/a.*slots drain.*"));

    // A task that it finished may be committed later.
    new Reports("1").wrote(3, new TaskReport.Part("/sf/b", 5, 9, 3)).to(write);
    assertTrue(events.take().message().contains(" 10 rows "));
    new Reports("3").drained("/sf/a", 6).to(write);
    assertTrue(write.verdict().health().matches("orphaned since .* 3 rows .* h:/sf/b.*"));
    assertEquals(0, write.value(oldest));
    new Reports("3").lane("/sf/b", 6, -1, -1).to(write);
    assertEquals(List.of("ok", "ok"), List.of(write.verdict().health(), events.take().message()));
    assertEquals(0, write.undeliveredRows());
  }

  /** A new pod has another address, and the volume of an earlier one. */
  @Test
  void anOrphanedSlotMayBeDrainedFromAnotherHostWithItsDisk() {

    new Reports("pod1", "1").disk("x").wrote(7, new TaskReport.Part("/sf/a", 5, 9, 7)).to(write);
    driver.executorRemoved("1");
    new Reports("pod2", "2").disk("y").drained("/sf/a", 6).to(write);
    assertEquals(7, write.undeliveredRows());
    new Reports("pod3", "3").disk("x").drained("/sf/a", 6).to(write);
    assertEquals(0, write.undeliveredRows());
    assertEquals("ok", write.verdict().health());
  }

  @Test
  void aRemovedExecutorLeavesOnlyItsCounters() {
    new Reports("1").at(1, 1).with(SENT, 4).with(UNACKED, 5).health(Kind.UNANSWERED).to(write);
    new Reports("2").with(UNACKED, 1).to(write);
    driver.executorRemoved("1");
    assertEquals("ok", write.verdict().health());
    assertEquals(List.of(4L, 1L), List.of(write.value(SENT), write.value(UNACKED)));
    // A task that it finished may be committed later.
    new Reports("1").at(1, 2).with(SENT, 8).with(UNACKED, 5).health(Kind.UNANSWERED).to(write);
    assertEquals("ok", write.verdict().health());
    assertEquals(List.of(8L, 1L), List.of(write.value(SENT), write.value(UNACKED)));
  }
}
