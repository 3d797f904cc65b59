package org.questdbsf.spark.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.plan.Planned;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotSurvey;
import org.questdbsf.spark.report.Snapshot.LaneReport;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.Verdict.State;
import org.questdbsf.status.SenderState.Kind;

/** What the driver makes of dropped rows, suspended tables and the slots that executors find. */
@Timeout(Await.SECONDS)
class VerdictTest {
  @RegisterExtension final TestDriver driver = new TestDriver();
  private final DriverLedger ledger =
      driver.begin(Planned.stream("q", Planned.store(Path.of("/sf")))).ledger();

  private State after(Reports report) {
    report.to(ledger);
    return ledger.verdict().state();
  }

  private static Reports found(String executor, String slot, long rows) {
    return new Reports(executor).at(0, 5).found(new SlotSurvey(Map.of(slot, rows), List.of()));
  }

  @Test
  void droppingFollowsTheLatestRowsButNotASingleOne() {
    assertEquals(State.OK, after(new Reports("1").dropped(1_000_000, 0)));
    assertEquals(State.OK, after(new Reports("1").dropped(0, 1)));
    assertEquals(State.OK, after(new Reports("1").dropped(600, 400)));
    assertEquals(State.DROPPING, after(new Reports("1").dropped(10, 990)));
    assertEquals(State.DROPPING, after(new Reports("1")));
    assertEquals(State.OK, after(new Reports("1").dropped(20, 0)));
  }

  @Test
  void framesThatLanesDropLaterCountWhenTheyLeaveTheBacklog() {
    for (int fsn = 0; fsn < 3; fsn++) {
      after(new Reports("1").wrote(100, new TaskReport.Part("/sf/a", 1, fsn, 100)));
      assertEquals(fsn == 0 ? State.OK : State.DROPPING, ledger.verdict().state(), "at the commit");
      Reports dropped =
          new Reports("1").at(0, fsn + 1).with(SfMetric.ROWS_DROPPED, 100 * (fsn + 1));
      assertEquals(State.DROPPING, after(dropped.lane(new LaneReport("/sf/a", 1, fsn, fsn))));
    }
    after(new Reports("1").wrote(100, new TaskReport.Part("/sf/a", 1, 3, 100)));
    assertEquals(State.OK, after(new Reports("1").lane(new LaneReport("/sf/a", 1, 3, 3))));
  }

  @Test
  void theLastEventAgreesWithTheVerdictWhateverALaneSays() throws Exception {
    BlockingQueue<SfEvent> events = driver.events();
    after(new Reports("1").at(1, 1).with(SfMetric.SUSPENDED_TABLES, 1));
    assertTrue(ledger.verdict().advice().contains("ALTER TABLE \"t\" RESUME WAL"));
    after(new Reports("1").at(1, 2).with(SfMetric.SUSPENDED_TABLES, 1));
    after(new Reports("2").at(1, 1).health(Kind.UNANSWERED));
    after(new Reports("2").at(1, 2));
    after(new Reports("1").at(1, 3));
    for (String word : List.of("suspended", "unanswered", "unanswered", "ok", "suspended", "ok")) {
      assertEquals(word, events.take().message().split(" ")[0]);
    }
  }

  @Test
  void foundRowsCountOnceAndOutliveTheirExecutor() {
    after(found("1", "/sf/old", 700));
    after(found("2", "/sf/old", 1000));
    after(found("3", "/sf/a", 30).wrote(30, new TaskReport.Part("/sf/a", 1, 0, 30)));
    assertEquals(Map.of("h:/sf/old", 700L, "h:/sf/a", 30L), ledger.undeliveredBySlot());
    ledger.executorRemoved("1");
    assertEquals(State.ORPHANED, after(new Reports("2").at(0, 6).found(SlotSurvey.EMPTY)));
    assertEquals(730, ledger.undeliveredRows());
    assertEquals(
        State.OK, after(new Reports("2").at(0, 7).adopted(new LaneReport("/sf/old", 6, 9, 9))));
    assertEquals(30, ledger.undeliveredRows());
  }

  @Test
  void aStrandedSlotWarnsOnceWithItsCommand() throws Exception {
    BlockingQueue<SfEvent> events = driver.events();
    var survey =
        new SlotSurvey(
            Map.of(), List.of(new SlotSurvey.Stranded("/sf/x", 9, false, "why", "drain x")));
    after(new Reports("1").found(survey));
    assertEquals(State.STRANDED, after(new Reports("2").found(survey)));
    ledger.executorRemoved("2");
    assertEquals(State.OK, after(new Reports("1").at(0, 1).found(SlotSurvey.EMPTY)));
    assertTrue(events.take().message().matches("9 rows .* h:/sf/x.*Send them with: drain x"));
    assertTrue(events.take().message().startsWith("stranded since"));
    assertEquals("ok", events.take().message());
  }

  @Test
  void aSlotThatAnotherRunningStreamSendsIsNotStranded() {
    var survey =
        new SlotSurvey(
            Map.of(), List.of(new SlotSurvey.Stranded("/sf/x", 9, false, "why", "drain x")));
    ledger.backlog().leaveToOthers(slot -> slot.endsWith("x"));
    assertEquals(State.OK, after(new Reports("1").found(survey)));
    ledger.backlog().leaveToOthers(slot -> false);
    assertEquals(State.STRANDED, ledger.verdict().state());
  }

  @Test
  void theAdviceSaysWhenAWriteGivesUp() {
    DriverLedger batch = driver.begin(Planned.batch("b")).ledger();
    Instant since = driver.clock.now();
    batch.driverWaits(new Health(Kind.RECONNECTING, since, "down", "db:9000", 1));
    assertTrue(batch.verdict().advice().contains("gives up at " + since.plusSeconds(300)));
    ledger.driverFails(new Health(Kind.RECONNECTING, since, "down", "db:9000", 1));
    assertFalse(ledger.verdict().advice().contains("gives up"));
  }

  @ParameterizedTest
  @EnumSource
  void aFailureHasTheCureOfItsCode(ErrorCode code) {
    String advice = Advice.failed(Instant.EPOCH, code + ": why", true).advice();
    assertTrue(advice.startsWith(code.advice().replace("`", "").substring(0, 8)), advice);
    assertFalse(advice.contains("`") || advice.contains(".md"), advice);
  }
}
