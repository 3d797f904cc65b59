package org.questdbsf.spark.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.plan.Planned;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot.LaneReport;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.status.SenderState.Kind;

/** The driver's view of executors that come and go, and of reports in any order. */
@Timeout(Await.SECONDS)
class DriverLedgerTest {
  private static final SfMetric SENT = SfMetric.FRAMES_SENT;
  private static final SfMetric UNACKED = SfMetric.UNACKED_FRAMES;

  @RegisterExtension final TestDriver driver = new TestDriver();
  private final DriverLedger ledger =
      driver.begin(Planned.stream("q", Planned.store(Path.of("/sf")))).ledger();

  @Test
  void theNewestSnapshotCountsWhateverIsRepeatedOrLate() {
    Reports newest = new Reports("1").at(1, 3).with(SENT, 9);
    newest.to(ledger);
    newest.to(ledger);
    new Reports("1")
        .at(1, 2)
        .with(SENT, 4)
        .with(UNACKED, 1)
        .health(Kind.RECONNECTING)
        .wrote(5)
        .to(ledger);
    assertEquals(9, ledger.value(SENT));
    assertEquals(0, ledger.value(UNACKED));
    assertEquals("ok", ledger.verdict().health());
    assertEquals(5, ledger.value(SfMetric.ROWS_WRITTEN), "a late task's output still counts");
  }

  @Test
  void seriesAndExecutorsAddUp() {
    new Reports("1").at(1, 2).with(SENT, 9).to(ledger);
    new Reports("1").at(3, 4).with(SENT, 20).to(ledger);
    new Reports("2").at(1, 2).with(SENT, 300).to(ledger);
    assertEquals(329, ledger.value(SENT));
  }

  @Test
  void endedSeriesStillCountButAreNotFollowedAnyMore() {
    IntStream.range(1, 101).forEach(n -> new Reports("1").at(n, n).with(SENT, 2).to(ledger));
    new Reports("1").at(1, 101).with(SENT, 5).to(ledger);
    assertEquals(200, ledger.value(SENT));
    new Reports("1").at(99, 102).with(SENT, 5).to(ledger);
    assertEquals(203, ledger.value(SENT));
  }

  /** The executor that adopts a slot may be older than the one that filled it. */
  @Test
  void rowsOfAnAdoptedSlotAreDeliveredWhicheverExecutorAdoptedIt() {
    new Reports("2").wrote(100, new TaskReport.Part("/sf/a", 5, 9, 100)).to(ledger);
    new Reports("1").adopted(new LaneReport("/sf/a", 4, 9, 9)).to(ledger);
    assertEquals(100, ledger.undeliveredRows(), "drained before this lane filled it");
    new Reports("1").adopted(new LaneReport("/sf/a", 6, 9, 9)).to(ledger);
    assertEquals(0, ledger.undeliveredRows());
  }

  /** A task's report waits for its batch, and an idle executor does not repeat its own. */
  @Test
  void anAdoptionThatIsReportedBeforeTheCommitCounts() {
    new Reports("1").adopted(new LaneReport("/sf/a", 6, 9, 9)).to(ledger);
    new Reports("1").wrote(100, new TaskReport.Part("/sf/a", 5, 9, 100)).to(ledger);
    assertEquals(0, ledger.undeliveredRows());
    new Reports("1").wrote(30, new TaskReport.Part("/sf/a", 7, 2, 30)).to(ledger);
    assertEquals(30, ledger.undeliveredRows(), "a later lane on the slot");
  }

  @Test
  void tasksOfOneLaneAreDeliveredByTheirFramesInAnyOrderOfCommits() {
    new Reports("1").wrote(100, new TaskReport.Part("/sf/a", 5, 9, 100)).to(ledger);
    new Reports("1").wrote(30, new TaskReport.Part("/sf/a", 5, 4, 30)).to(ledger);
    new Reports("1").lane(new LaneReport("/sf/a", 5, 9, 8)).to(ledger);
    assertEquals(Map.of("h:/sf/a", 100L), ledger.undeliveredBySlot());
  }

  /** A scan of all executors or lanes allocates, so bytes count the work, whatever the load. */
  @Test
  void aTaskCostsTheDriverTheSameAmongMoreExecutors() {
    AtomicInteger shown = new AtomicInteger();
    ledger.onVerdict(verdict -> shown.incrementAndGet());
    long few = bytesForEachTask(100);
    long many = bytesForEachTask(2000);
    assertTrue(many < 3 * few, many + " bytes against " + few);
    assertEquals(2, shown.get());
    assertEquals(2100, ledger.undeliveredRows());
  }

  private long bytesForEachTask(int executors) {
    List<TaskReport> batch =
        IntStream.range(0, executors)
            .mapToObj(
                n ->
                    new Reports("host" + n, "e" + n)
                        .wrote(1, new TaskReport.Part("/sf/a", 5, executors, 1))
                        .adopted(new LaneReport("/sf/b", 1, 9, 9))
                        .build())
            .toList();
    ThreadMXBean thread = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = thread.getCurrentThreadAllocatedBytes();
    ledger.commit(batch);
    return (thread.getCurrentThreadAllocatedBytes() - before) / executors;
  }

  @Test
  void aSlotThatTwoExecutorsOfAHostSeeCountsOnce() {
    for (SfMetric metric : List.of(SfMetric.FAILED_SLOTS, SfMetric.STRANDED_SLOTS)) {
      new Reports("one", "1").with(metric, 2).to(ledger);
      new Reports("one", "2").with(metric, 2).to(ledger);
      new Reports("two", "3").with(metric, 1).to(ledger);
      assertEquals(3, ledger.value(metric));
    }
    new Reports("one", "1").with(UNACKED, 2).to(ledger);
    new Reports("one", "2").with(UNACKED, 2).to(ledger);
    assertEquals(4, ledger.value(UNACKED), "lanes are each executor's own");
  }

  @Test
  void suspendedTablesAreTheMaximumOfTheReportsOfTheLastMinute() {
    SfMetric suspended = SfMetric.SUSPENDED_TABLES;
    new Reports("1").with(suspended, 2).to(ledger);
    driver.clock.pass(TimeUnit.SECONDS.toNanos(59));
    new Reports("2").with(suspended, 1).to(ledger);
    assertEquals(2, ledger.value(suspended));
    driver.clock.pass(TimeUnit.SECONDS.toNanos(2));
    assertEquals(1, ledger.value(suspended));
    new Reports("2").to(ledger);
    assertEquals(0, ledger.value(suspended));
  }

  /** Programs read this text. */
  @Test
  void healthIsThatOfTheWorstExecutor() {
    assertEquals("ok", ledger.verdict().health());
    new Reports("1").health(Kind.UNANSWERED).to(ledger);
    new Reports("2").health(Kind.FAILED).to(ledger);
    new Reports("3").health(Kind.RECONNECTING).to(ledger);
    new Reports("4").to(ledger);
    assertEquals(
        "failed since 1970-01-01T00:00:00Z, host db:9000, 3 attempts: why (executor 2)",
        ledger.verdict().health());
  }

  @Test
  void anOutageAtTheStartLastsUntilAFrameIsSentAndEachChangeIsOneEvent() throws Exception {
    BlockingQueue<SfEvent> events = driver.events();
    ledger.unreachableAtStart("down");
    String atStart = "reconnecting since " + driver.clock.now() + ": down";
    assertEquals(atStart, ledger.verdict().health());
    new Reports("1").at(1, 1).to(ledger);
    assertEquals(atStart + " (executor 1)", ledger.verdict().health());
    new Reports("1").at(1, 2).health(Kind.RECONNECTING).to(ledger);
    new Reports("1").at(1, 3).with(SENT, 1).to(ledger);
    assertEquals(List.of(atStart, "ok"), List.of(events.take().message(), events.take().message()));
  }

  @Test
  void idleLanesThatCloseWhileTheDriverWaitsAnnounceNoRecovery() throws Exception {
    BlockingQueue<SfEvent> events = driver.events();
    new Reports("1").at(1, 1).with(SENT, 4).health(Kind.RECONNECTING).to(ledger);
    ledger.driverWaits(new Health(Kind.RECONNECTING, driver.clock.now(), "down", "db:9000", 1));
    new Reports("1").at(1, 2).with(SENT, 4).to(ledger);
    new Reports("2").health(Kind.FAILED).to(ledger);
    for (String expected : List.of("reconnecting", "reconnecting", "failed")) {
      assertEquals(expected, events.take().message().split(" ")[0]);
    }
    ledger.serverAnswered();
    assertEquals(1, ledger.value(SfMetric.RECONNECTS_SUCCEEDED));
  }

  @Test
  void closingALaneWhoseRowsWaitedDoesNotEndTheOutage() {
    new Reports("1").at(1, 1).with(SENT, 4).with(UNACKED, 1).health(Kind.RECONNECTING).to(ledger);
    new Reports("1").at(1, 2).with(SENT, 4).health(Kind.FAILED).to(ledger);
    new Reports("1").at(1, 3).with(SENT, 4).to(ledger);
    assertEquals("failed", ledger.verdict().health().split(" ")[0]);
    new Reports("1").at(1, 4).with(SENT, 5).to(ledger);
    assertEquals("ok", ledger.verdict().health());
  }

  @Test
  void theWaitOnTheDriverHasAnAgeUntilAServerAnswers() {
    var since = driver.clock.now().minusSeconds(7);
    ledger.driverWaits(new Health(Kind.RECONNECTING, since, "down", "db:9000", 1));
    assertEquals(7000, ledger.value(SfMetric.OLDEST_UNACKED_MILLIS));
    ledger.serverAnswered();
    assertEquals(0, ledger.value(SfMetric.OLDEST_UNACKED_MILLIS));
    assertEquals("ok", ledger.verdict().health());
  }

  @Test
  void rowsOfARemovedExecutorKeepTheirAgeAndTheirAlertUntilTheirSlotIsDrained() throws Exception {
    SfMetric oldest = SfMetric.OLDEST_UNACKED_MILLIS;
    BlockingQueue<SfEvent> events = driver.events();
    new Reports("1").with(oldest, 4000).wrote(7, new TaskReport.Part("/sf/a", 5, 9, 7)).to(ledger);
    driver.clock.pass(TimeUnit.SECONDS.toNanos(1));
    ledger.executorRemoved("1");
    driver.clock.pass(TimeUnit.SECONDS.toNanos(60));
    new Reports("elsewhere", "2").adopted(new LaneReport("/sf/a", 6, 9, 9)).to(ledger);
    assertEquals(65_000, driver.registry.value(oldest));
    assertEquals(ledger.verdict().health(), events.take().message());
    assertTrue(
        ledger.verdict().health().matches("orphaned since .* 7 rows .* h:/sf/a.*slots drain.*"));

    // A task that it finished may be committed later.
    new Reports("1").wrote(3, new TaskReport.Part("/sf/b", 5, 9, 3)).to(ledger);
    assertTrue(events.take().message().contains(" 10 rows "));
    new Reports("3").adopted(new LaneReport("/sf/a", 6, 9, 9)).to(ledger);
    assertTrue(ledger.verdict().health().matches("orphaned since .* 3 rows .* h:/sf/b.*"));
    assertEquals(0, ledger.value(oldest));
    new Reports("3").lane(new LaneReport("/sf/b", 6, -1, -1)).to(ledger);
    assertEquals(List.of("ok", "ok"), List.of(ledger.verdict().health(), events.take().message()));
    assertEquals(0, ledger.undeliveredRows());
  }

  /** A new pod has another address, and the volume of an earlier one. */
  @Test
  void anOrphanedSlotMayBeDrainedFromAnotherHostWithItsDisk() {
    LaneReport drained = new LaneReport("/sf/a", 6, 9, 9);
    new Reports("pod1", "1").disk("x").wrote(7, new TaskReport.Part("/sf/a", 5, 9, 7)).to(ledger);
    ledger.executorRemoved("1");
    new Reports("pod2", "2").disk("y").adopted(drained).to(ledger);
    assertEquals(7, ledger.undeliveredRows());
    new Reports("pod3", "3").disk("x").adopted(drained).to(ledger);
    assertEquals(0, ledger.undeliveredRows());
    assertEquals("ok", ledger.verdict().health());
  }

  @Test
  void aRemovedExecutorLeavesOnlyItsCounters() {
    new Reports("1").at(1, 1).with(SENT, 4).with(UNACKED, 5).health(Kind.UNANSWERED).to(ledger);
    new Reports("2").with(UNACKED, 1).to(ledger);
    ledger.executorRemoved("1");
    assertEquals("ok", ledger.verdict().health());
    assertEquals(List.of(4L, 1L), List.of(ledger.value(SENT), ledger.value(UNACKED)));
    // A task that it finished may be committed later.
    new Reports("1").at(1, 2).with(SENT, 8).with(UNACKED, 5).health(Kind.UNANSWERED).to(ledger);
    assertEquals("ok", ledger.verdict().health());
    assertEquals(List.of(8L, 1L), List.of(ledger.value(SENT), ledger.value(UNACKED)));
  }
}
