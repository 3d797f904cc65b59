package org.questdbsf.spark.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.spark.driver.DriverLedger;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;

/** Tests what a pool reports, and what it reports only once. */
@Timeout(300)
class LaneTelemetryTest {
  private final LaneTelemetry telemetry = new LaneTelemetry(null, "first");

  private static List<String> messages(List<SfEvent> events) {
    return events.stream().map(SfEvent::message).toList();
  }

  private static long total(LaneTelemetry telemetry, SfMetric metric) {
    return telemetry.totals(List.of())[metric.ordinal()];
  }

  private static TaskReport report(List<SfEvent> events, long[] counted) {
    return new TaskReport(
        new ExecutorId("h", "1"),
        0,
        TaskReport.Output.NONE,
        List.of(),
        List.of(),
        counted,
        counted,
        "ok",
        events);
  }

  @Test
  void eventsAreTakenOnceOldestFirst() {
    telemetry.enqueue(Pools.event("one"));
    telemetry.enqueue(Pools.event("two"));
    assertEquals(List.of("one", "two"), messages(telemetry.takeEvents()));
    assertEquals(List.of(), telemetry.takeEvents());
  }

  @Test
  void whereThereAreTooManyEventsTheOldestGoesAndIsCounted() {
    IntStream.range(0, 300).forEach(n -> telemetry.enqueue(Pools.event("event " + n)));
    assertEquals(44, total(telemetry, SfMetric.ERROR_NOTIFICATIONS_DROPPED));
    List<SfEvent> taken = telemetry.takeEvents();
    assertEquals(256, taken.size());
    assertEquals("event 44", taken.get(0).message());
    assertEquals("event 299", taken.get(255).message());
  }

  @Test
  void aReportThatDidNotReachTheDriverIsPartOfTheNext() {
    long[] totals = new long[SfMetric.values().length];
    totals[SfMetric.FRAMES_SENT.ordinal()] = 7;
    telemetry.enqueue(Pools.event("one"));
    TaskReport lost = report(telemetry.takeEvents(), telemetry.driverDeltas().claim(totals));
    telemetry.enqueue(Pools.event("two"));
    telemetry.undelivered(lost);
    assertEquals(7, telemetry.driverDeltas().claim(totals)[SfMetric.FRAMES_SENT.ordinal()]);
    assertEquals(List.of("one", "two"), messages(telemetry.takeEvents()));
  }

  /** A driver that is away for long costs a bound of memory, and the count of what went. */
  @Test
  void reportsThatComeBackForEverAreBounded() {
    long[] nothing = new long[SfMetric.values().length];
    for (int n = 0; n < 300; n++) {
      telemetry.enqueue(Pools.event("event " + n));
      telemetry.undelivered(report(telemetry.takeEvents(), nothing));
    }
    assertEquals(44, total(telemetry, SfMetric.ERROR_NOTIFICATIONS_DROPPED));
    assertEquals("event 44", telemetry.takeEvents().get(0).message());
  }

  @Test
  void lanesThatLeftAreStillCounted() throws Exception {
    LanePools.Loan loan = Pools.borrow(Pools.settings(Pools.NOWHERE));
    Lane lane = loan.lane();
    Pools.publishRow(lane);
    assertEquals(1, telemetry.reports(List.of(lane)).get(0).unackedFrames());
    assertEquals(1, telemetry.gauges(List.of(lane), 0)[SfMetric.UNACKED_FRAMES.ordinal()]);
    IntStream.range(0, 300).forEach(n -> telemetry.departed(lane));
    assertEquals(256, telemetry.reports(List.of()).size(), "reports have a bound");
    assertEquals(300, total(telemetry, SfMetric.FRAMES_WRITTEN), "counters do not");
    assertEquals(0, telemetry.gauges(List.of(), 0)[SfMetric.UNACKED_FRAMES.ordinal()]);
    loan.pool().discard(lane);
  }

  @Test
  void slotsThatThePoolSetAsideCount() {
    assertEquals(3, telemetry.gauges(List.of(), 3)[SfMetric.FAILED_SLOTS.ordinal()]);
  }

  @Test
  void newsAreOldWhenNothingWaitsAndNoLaneLeftLately() throws Exception {
    assertTrue(telemetry.isQuiet());
    telemetry.enqueue(Pools.event("one"));
    assertFalse(telemetry.isQuiet());
    telemetry.takeEvents();
    assertTrue(telemetry.isQuiet());
    LanePools.Loan loan = Pools.borrow(Pools.settings(Pools.NOWHERE));
    telemetry.departed(loan.lane());
    assertFalse(telemetry.isQuiet());
    loan.pool().discard(loan.lane());
  }

  @Test
  void theyAreOfTheQueryThatUsedThePoolLast() {
    assertEquals("first", telemetry.queryId());
    telemetry.usedBy("second");
    assertEquals("second", telemetry.queryId());
    telemetry.committed(new TaskReport.Output(List.of(), 5, 100, 0));
    telemetry.committed(new TaskReport.Output(List.of(), 6, 10, 0));
    assertEquals(11, telemetry.committed(SfMetric.ROWS_WRITTEN));
    assertEquals(110, telemetry.committed(SfMetric.BYTES_WRITTEN));
    assertNull(telemetry.worst(List.of()));
  }

  @Test
  void anExecutorCountsRowDeadLetters() {
    LanePool pool = LanePools.of(Pools.settings(Pools.NOWHERE));
    long before = LanePools.value(SfMetric.ROWS_DROPPED);
    pool.telemetry().committed(new TaskReport.Output(List.of(), 5, 50, 2));
    assertEquals(before + 2, LanePools.value(SfMetric.ROWS_DROPPED));
    assertEquals(0, total(pool.telemetry(), SfMetric.ROWS_DROPPED), "the driver adds them itself");
  }

  @Test
  void twoPoolsOfAQueryReportTogether() throws Exception {
    LaneSettings settings = Pools.settings(Pools.NOWHERE);
    LanePools.Loan old = LanePools.borrow(settings);
    Pools.publishRow(old.lane());
    while (old.pool().report().health().equals("ok")) {
      Thread.sleep(5); // until the first connect fails
    }
    LanePool restarted = LanePools.of(Pools.settings(Pools.NOWHERE));
    assertEquals("ok", restarted.report().health(), "a pool of another query");
    restarted.telemetry().usedBy(settings.queryId());
    assertEquals(List.of(old.lane().report()), restarted.report().lanes());
    DriverLedger ledger = new DriverLedger(false);
    ledger.merge(old.pool().report());
    ledger.merge(restarted.report());
    old.pool().discard(old.lane());
    assertEquals(1, ledger.value(SfMetric.UNACKED_FRAMES));
    assertTrue(ledger.health().startsWith("reconnecting"), ledger::health);
    ledger.merge(restarted.report());
    assertEquals(0, ledger.value(SfMetric.UNACKED_FRAMES));
    assertEquals("ok", ledger.health());
  }

  @Test
  void aLateCommitKeepsNewerGaugesAndHealth() throws Exception {
    LanePools.Loan loan = Pools.borrow(Pools.settings(Pools.NOWHERE));
    Pools.publishRow(loan.lane());
    while (loan.pool().report().health().equals("ok")) {
      Thread.sleep(5); // until the first connect fails
    }
    TaskReport commit = loan.pool().report(new TaskReport.Output(List.of(), 5, 50, 0));
    loan.pool().discard(loan.lane());
    DriverLedger ledger = new DriverLedger(false);
    ledger.merge(loan.pool().report());
    ledger.commit(List.of(commit));
    assertEquals(0, ledger.value(SfMetric.UNACKED_FRAMES));
    assertEquals("ok", ledger.health());
    assertEquals(5, ledger.value(SfMetric.ROWS_WRITTEN));
  }
}
