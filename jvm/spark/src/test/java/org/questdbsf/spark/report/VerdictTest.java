package org.questdbsf.spark.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.monitor.state.Advice;
import org.questdbsf.spark.monitor.state.Reports;
import org.questdbsf.spark.monitor.state.TestDriver;
import org.questdbsf.spark.report.Verdict.State;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.status.SenderState.Kind;

/** What the driver makes of dropped rows, suspended tables and the slots that executors find. */
@Timeout(Await.TEST_SECONDS)
class VerdictTest {
  private final TestDriver driver = new TestDriver();
  private final TestDriver.Write write =
      driver.begin(Planned.stream("q", Planned.store(Path.of("/sf"))));

  private State after(Reports report) {
    report.to(write);
    return write.verdict().state();
  }

  private static Reports found(String executor, String slot, long rows) {
    return new Reports(executor).at(0, 5).found(SlotStatus.found(slot, rows, null));
  }

  @Test
  void anAdopterMayReportItsDropsToAnotherTableOfTheStream() {
    SlotStatus adopted = SlotStatus.adopted("slot", 1, 1000);
    TestDriver.Write first =
        driver.beginInForeachBatch("s", Planned.batch("q", Planned.store(Path.of("/sf"))));
    new Reports("1").found(adopted, SlotStatus.found("slot", 1000, null)).wrote(20).to(first);
    TestDriver.Write second =
        driver.beginInForeachBatch(
            "s", Planned.batch("q", Planned.store(Path.of("/sf"), "table", "u")));
    new Reports("1")
        .at(1, 2)
        .found(adopted)
        .drained("slot", 2)
        .with(SfMetric.ROWS_DROPPED, 100)
        .wrote(20)
        .to(second);
    new Reports("1").at(0, 3).found(adopted).drained("slot", 2).to(first);
    assertEquals(100, second.value(SfMetric.ROWS_DROPPED));
    assertEquals(Verdict.OK, second.verdict());
    assertEquals(Verdict.OK, second.snapshot().visibility().fatalVerdict());
  }

  @Test
  void rowsThatTwoExecutorsAdoptInTurnCountOnce() {
    new Reports("1")
        .at(0, 2)
        .found(SlotStatus.adopted("slot", 1, 1000), SlotStatus.found("slot", 1000, null))
        .to(write);
    driver.executorRemoved("1");
    new Reports("2")
        .found(SlotStatus.adopted("slot", 3, 1000))
        .drained("slot", 4)
        .with(SfMetric.ROWS_DROPPED, 1000)
        .wrote(20)
        .to(write);
    assertEquals(State.DROPPING, write.snapshot().visibility().fatalVerdict().state());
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
      assertEquals(fsn == 0 ? State.OK : State.DROPPING, write.verdict().state(), "at the commit");
      Reports dropped =
          new Reports("1").at(0, fsn + 1).with(SfMetric.ROWS_DROPPED, 100 * (fsn + 1));
      assertEquals(State.DROPPING, after(dropped.lane("/sf/a", 1, fsn, fsn)));
    }
    after(new Reports("1").wrote(100, new TaskReport.Part("/sf/a", 1, 3, 100)));
    assertEquals(State.OK, after(new Reports("1").lane("/sf/a", 1, 3, 3)));
  }

  @Test
  void theDropsOfAnAdoptedSlotAreComparedWithItsRows() {
    SlotStatus adopted = SlotStatus.adopted("/sf/old", 1, 10_000);
    Reports sending = new Reports("1").at(0, 1).found(adopted).with(SfMetric.DRAINERS_ACTIVE, 1);
    assertEquals(State.OK, after(sending.with(SfMetric.ROWS_DROPPED, 100).wrote(90)));
    assertEquals(
        State.OK, after(new Reports("1").at(0, 2).found(adopted).with(SfMetric.ROWS_DROPPED, 100)));
    assertEquals(Verdict.OK, write.snapshot().visibility().fatalVerdict());
    SlotStatus unfit = SlotStatus.adopted("/sf/unfit", 2, 500);
    assertEquals(
        State.DROPPING,
        after(new Reports("1").at(0, 3).found(adopted, unfit).with(SfMetric.ROWS_DROPPED, 600)));
  }

  @Test
  void aWaitJudgesDeadLettersByTheTotalsOfTheRun() {
    after(new Reports("1").dropped(0, 1000));
    assertEquals(State.OK, after(new Reports("1").dropped(20, 0)));
    assertTrue(
        write
            .snapshot()
            .visibility()
            .fatalVerdict()
            .cause()
            .startsWith("1000 of the run's 1020 rows"));
    after(new Reports("1").dropped(5000, 0));
    assertEquals(State.DROPPING, after(new Reports("1").dropped(0, 30)));
    assertEquals(Verdict.OK, write.snapshot().visibility().fatalVerdict());
  }

  @Test
  void theLastEventAgreesWithTheVerdictWhateverALaneSays() {
    BlockingQueue<SfEvent> events = driver.events();
    after(new Reports("1").at(1, 1).with(SfMetric.SUSPENDED_TABLES, 1));
    assertTrue(write.verdict().advice().contains("ALTER TABLE \"t\" RESUME WAL"));
    after(new Reports("1").at(1, 2).with(SfMetric.SUSPENDED_TABLES, 1));
    after(new Reports("2").at(1, 1).health(Kind.UNANSWERED));
    after(new Reports("2").at(1, 2));
    after(new Reports("1").at(1, 3));
    assertEquals(
        List.of("suspended", "unanswered", "suspended", "ok"),
        events.stream().map(event -> event.message().split(" ")[0]).toList());
  }

  @Test
  void foundRowsCountOnceAndOutliveTheirExecutor() {
    after(found("1", "/sf/old", 700));
    after(found("2", "/sf/old", 1000));
    after(found("3", "/sf/a", 30).wrote(30, new TaskReport.Part("/sf/a", 1, 0, 30)));
    assertEquals(Map.of("h:/sf/old", 700L, "h:/sf/a", 30L), write.snapshot().undeliveredBySlot());
    driver.executorRemoved("1");
    assertEquals(State.ORPHANED, after(new Reports("2").at(0, 6).found()));
    assertEquals(730, write.undeliveredRows());
    assertEquals(State.OK, after(new Reports("2").at(0, 7).drained("/sf/old", 6)));
    assertEquals(30, write.undeliveredRows());
  }

  @Test
  void aStrandedSlotWarnsOnceWithItsCommand() throws Exception {
    BlockingQueue<SfEvent> events = driver.events();
    var survey = SlotStatus.found("/sf/x", 9, new SlotStatus.Stranding(false, "why", "drain x"));
    after(new Reports("1").found(survey));
    assertEquals(State.STRANDED, after(new Reports("2").found(survey)));
    driver.executorRemoved("2");
    assertEquals(State.OK, after(new Reports("1").at(0, 1).found()));
    SfEvent warning = events.take();
    assertEquals("SLOT_STRANDED", warning.warningCode());
    assertTrue(warning.message().matches("9 rows .* h:/sf/x.*: drain x"));
    assertTrue(events.take().message().startsWith("stranded since"));
    assertEquals("ok", events.take().message());
  }

  @Test
  void aSlotThatAnotherRunningStreamSendsIsNotStranded() {
    LaneSettings other =
        Planned.stream("other", Planned.store(Path.of("/sf"), "drain_orphans", "own"));
    var survey =
        SlotStatus.found(
            "/sf/" + other.senderId() + "-0", 9, new SlotStatus.Stranding(false, "why", "drain x"));
    TestDriver.Write sender = driver.begin(other);
    assertEquals(State.OK, after(new Reports("1").found(survey)));
    driver.end(sender);
    assertEquals(State.STRANDED, write.verdict().state());
  }

  @Test
  void theAdviceSaysWhenAWriteGivesUp() {
    TestDriver.Write batch = driver.begin(Planned.batch("b"));
    Instant since = driver.clock.now();
    batch.driverFailed(new Health(Kind.RECONNECTING, since, "down", "db:9000", 1), true);
    assertTrue(batch.verdict().advice().contains("gives up at " + since.plusSeconds(300)));
    write.driverFailed(new Health(Kind.RECONNECTING, since, "down", "db:9000", 1), false);
    assertFalse(write.verdict().advice().contains("gives up"));
  }

  @ParameterizedTest
  @EnumSource
  void aFailureHasTheCureOfItsCode(ErrorCode code) {
    String advice = Advice.failed(Instant.EPOCH, code + ": why", true).advice();
    assertTrue(advice.startsWith(code.advice().replace("`", "").substring(0, 8)), advice);
    assertFalse(advice.contains("`") || advice.contains(".md"), advice);
  }

  @Test
  void aStreamWithTwoTablesRecoversWhenBothDo() {
    List<TestDriver.Write> tables =
        Stream.of("a", "b")
            .map(
                table -> driver.beginInForeachBatch("stream", Planned.batch(table, "table", table)))
            .toList();
    tables.forEach(table -> new Reports("1").at(1, 1).health(Kind.UNANSWERED).to(table));
    BlockingQueue<SfEvent> events = driver.events();
    new Reports("1").at(1, 2).to(tables.get(0));
    assertEquals(List.of(), List.copyOf(events));
    new Reports("1").at(1, 2).to(tables.get(1));
    assertEquals("ok", events.remove().message());
  }

  private static Health reconnecting(String cause, int attempts) {
    return reconnecting(cause, CauseKind.OTHER, attempts);
  }

  private static Health reconnecting(String cause, CauseKind kind, int attempts) {
    return new Health(Kind.RECONNECTING, Instant.EPOCH, cause, kind, "db:9000", attempts);
  }

  @ParameterizedTest
  @EnumSource
  void aLostConnectionHidesNoFailedAttempt(CauseKind kind) {
    String refusal = "HTTP 401"; // the kind decides, whatever the words are
    TestDriver.Write neighbour = driver.begin(Planned.stream("neighbour"));
    neighbour.apply((state, its) -> state.streamIsInBatch(its.query, true));
    write.apply(
        (state, own) -> state.serverTried(own.connectSettings, reconnecting(refusal, kind, 1)));

    driver.clock.pass(1);
    after(new Reports("1").at(0, 1).health(reconnecting("connection lost", 0)));
    assertEquals(refusal, write.verdict().cause());
    assertEquals(kind == CauseKind.UNKNOWN_REFUSAL, write.verdict().advice().contains("newer"));
    assertEquals(kind == CauseKind.LOGIN, write.verdict().advice().contains("login"));
    assertEquals(refusal, neighbour.verdict().cause());

    driver.clock.pass(1);
    after(new Reports("2").at(0, 1).health(reconnecting("no route", 1)));
    assertEquals("no route (executor 2)", write.verdict().cause());
    assertEquals("no route", neighbour.verdict().cause());
  }

  @Test
  void aLostConnectionShowsIfAnAnswerHasOutdatedTheFailedAttempts() {
    write.apply((state, own) ->
        state.serverTried(own.connectSettings, reconnecting("HTTP 401", CauseKind.LOGIN, 1)));
    write.apply((state, own) -> state.serverTried(own.connectSettings, Health.OK));
    after(new Reports("1").health(reconnecting("connection lost", 0)));
    assertEquals("connection lost (executor 1)", write.verdict().cause());
  }

  @ParameterizedTest
  @ValueSource(strings = {"off", "own", "all"})
  void anotherExecutorIsAdvisedOnlyIfItWouldDrainTheOrphans(String drains) {
    TestDriver other = new TestDriver();
    TestDriver.Write stream =
        other.begin(Planned.stream("q", Planned.store(Path.of("/sf"), "drain_orphans", drains)));
    new Reports("1").wrote(30, new TaskReport.Part("/sf/a", 1, 0, 30)).to(stream);
    other.executorRemoved("1");
    assertEquals(State.ORPHANED, stream.verdict().state());
    String advice = stream.verdict().advice();
    assertTrue(advice.contains("questdb-sf slots drain"), advice);
    assertEquals(!drains.equals("off"), advice.contains("another executor"), advice);
  }

  @Test
  void theExpiredRowsOfAnOutdatedReportDoNotExcuseLaterBadRows() {
    driver.executorRemoved("1");
    new Reports("1").at(0, 1).expiredInLanes(100).to(write);
    new Reports("2").wrote(100, new TaskReport.Part("/sf/a", 1, 0, 100)).to(write);
    Reports bad = new Reports("2").at(0, 1).with(SfMetric.ROWS_DROPPED, 100);
    assertEquals(State.DROPPING, after(bad.lane("/sf/a", 1, 0, 0)));
    assertTrue(write.verdict().advice().contains("dlq replay"), write.verdict().advice());
  }
}
