package org.questdbsf.spark.monitor.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.config.Policy;
import org.questdbsf.error.CauseKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Reason;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.Endpoint;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.SenderError;
import org.questdbsf.spark.losses.Findings;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.ReadWait;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.status.SenderState.Kind;

/** What handlers hear of an outage: one error if it ends a write, and each health once. */
class OutageEventsTest {
  private static final String GAVE_UP = "OUTAGE_BUDGET_EXHAUSTED: no server for lane ";
  private static final Health DOWN =
      new Health(Kind.RECONNECTING, Instant.EPOCH, "down", "db:9000", 1);

  private final TestDriver driver = new TestDriver();
  private final Queue<SfEvent> events = driver.events();

  private TestDriver.Write stream(boolean stores) {
    return driver.begin(
        stores ? Planned.stream("q", Planned.store(Path.of("/sf"))) : Planned.stream("q"));
  }

  private void laneGivesUp(String executor, String lane) {
    String text = "no server for lane " + lane;
    var error =
        new SenderError(
            Category.OUTAGE, Policy.HALT, -1, -1, 0, -1, null, 0, text, null, Instant.EPOCH, null);
    driver.receive(
        new Reports(executor)
            .build(SfEvent.of(SfErrorEvent.of(error, lane, RowRange.UNKNOWN, "q"))));
  }

  private static void fail(TestDriver.Write write, String cause) {
    write.apply((state, own) -> state.writeFailed(own, WriteFailure.of(cause), null));
  }

  private static void failStream(TestDriver.Write write, String cause) {
    write.apply((state, own) -> state.streamEnded(own.query, cause));
  }

  /** The category and the slot of each error. */
  private List<String> errors() {
    return events.stream()
        .map(SfEvent::error)
        .filter(Objects::nonNull)
        .map(error -> error.category() + " " + error.slot())
        .toList();
  }

  private List<String> health() {
    return events.stream()
        .filter(event -> event.kind() == SfEvent.Kind.HEALTH)
        .map(event -> event.message().split(" ")[0])
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void manyLanesGiveOneErrorWhenTheStreamFails(boolean stores) {
    final TestDriver.Write write = stream(stores);
    laneGivesUp("1", "a");
    laneGivesUp("2", "b");
    laneGivesUp("1", "c");
    // An idle stream with stored rows has no task that fails. Otherwise a retry may succeed.
    assertEquals(stores ? List.of("OUTAGE a") : List.of(), errors());
    failStream(write, GAVE_UP + "b");
    laneGivesUp("2", "d");
    assertEquals(List.of(stores ? "OUTAGE a" : "OUTAGE b"), errors());
  }

  @Test
  void eachRunThatGivesUpOnTheDriverGivesOneError() {
    for (int run = 0; run < 2; run++) {
      TestDriver.Write write = stream(false);
      write.apply((state, own) -> state.outageErrors().writeFailed(own, WriteFailure.of(GAVE_UP)));
      failStream(write, GAVE_UP);
    }
    assertEquals(List.of("OUTAGE null", "OUTAGE null"), errors());
  }

  @Test
  void aForeachBatchAddsNoErrorToThatOfItsWrite() {
    TestDriver.Write write = driver.beginInForeachBatch("stream", Planned.batch("q"));
    fail(write, GAVE_UP);
    failStream(write, GAVE_UP);
    assertEquals(List.of("OUTAGE null"), errors());
  }

  @Test
  void aWriteWhoseRetrySucceedsGivesNoError() {
    TestDriver.Write write = driver.begin(Planned.batch("q"));
    laneGivesUp("1", "a");
    driver.end(write);
    laneGivesUp("2", "b");
    assertEquals(List.of(), errors());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "org.apache.spark.SparkException: Job 1 cancelled",
        "VALUE_INVALID: the text '" + GAVE_UP + "'",
        "OUTAGE_BUDGET_EXHAUSTED: refused 9 times in 300 ms (reconnect_max_duration_millis)"
      })
  void anotherFailureAfterAnOutageGivesNoError(String cause) {
    TestDriver.Write write = driver.begin(Planned.batch("q"));
    laneGivesUp("1", "a");
    fail(write, cause);
    assertEquals(List.of(), errors());
  }

  @Test
  void storedRowsThatOutlastTheirWriteGiveOneError() {
    driver.end(driver.begin(Planned.batch("q", Planned.store(Path.of("/sf")))));
    laneGivesUp("1", "a");
    laneGivesUp("2", "b");
    assertEquals(List.of("OUTAGE a"), errors());
  }

  @Test
  void aStagedWriteGivesAnErrorUnlessItIsStoppedOrMisconfigured() {
    var wrongPort =
        new ConnectFailure(
            ConnectFailure.Kind.WRONG_PORT, new Endpoint("db", 8812), 0, "wrong port", null);
    failAtStart("interrupted", new InterruptedException());
    failAtStart(new SfException(ErrorCode.CONNECT_FAILED, "stopped").with(Reason.CANCELLED));
    failAtStart("wrong port", wrongPort);
    assertEquals(List.of(), errors());
    failAtStart("no staging table could be created", null);
    assertEquals(List.of("OUTAGE null"), errors());
  }

  private void failAtStart(String message, Throwable cause) {
    failAtStart(new SfException(ErrorCode.CONNECT_FAILED, message, cause));
  }

  private void failAtStart(SfException error) {
    var failure = WriteFailure.ofStaged(error.getMessage(), error, TargetState.UNCHANGED);
    var spec = WriteSpec.of("q", WriteSpec.Kind.BATCH, Planned.batch("q"), WriteSpec.Lanes.NONE);
    driver.post(state -> state.unregistered().ended(spec, failure));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOutageHasTwoEventsWhoeverFindsIt(boolean stores) {
    TestDriver.Write write = stream(stores);
    for (int outage = 1; outage <= 2; outage++) {
      events.clear();
      new Reports("1").at(1, 2 * outage).health(Kind.RECONNECTING).to(write);
      write.driverFailed(DOWN, false);
      new Reports("2").at(1, 2 * outage).health(Kind.RECONNECTING).to(write);
      write.apply(DriverState::serverAnswered);
      new Reports("1").at(1, 2 * outage + 1).with(SfMetric.FRAMES_ACKED, outage).to(write);
      assertEquals(List.of("reconnecting"), health(), "one executor is still cut off");
      new Reports("2").at(1, 2 * outage + 1).with(SfMetric.FRAMES_ACKED, outage).to(write);
      assertEquals(List.of("reconnecting", "ok"), health());
    }
  }

  @Test
  void answersFromBeforeAnOutageDoNotEndIt() {
    TestDriver.Write write = stream(true);
    write.apply((state, own) -> state.streamIsInBatch(own.query, true));
    new Reports("1").at(1, 1).to(write);
    driver.clock.passMillis(100);
    write.apply((state, own) -> state.serverTried(own.connectSettings, DOWN));
    new Reports("1").at(1, 2).with(SfMetric.FRAMES_ACKED, 1).to(write);
    assertEquals(List.of("reconnecting"), health());
    new Reports("1").at(1, 3).with(SfMetric.FRAMES_ACKED, 2).to(write);
    assertEquals(List.of("reconnecting", "ok"), health());
  }

  @Test
  void theFailureOfAStreamDoesNotRepeatThatOfItsLane() {
    TestDriver.Write write = stream(true);
    new Reports("1").health(Kind.FAILED).to(write);
    failStream(write, GAVE_UP);
    assertEquals(List.of("failed"), health());
  }

  @Test
  void anOutageEndsWithTheLastExecutorThatIsCutOff() {
    TestDriver.Write write = stream(false);
    new Reports("1").at(1, 1).health(Kind.RECONNECTING).to(write);
    new Reports("2").at(1, 1).health(Kind.RECONNECTING).to(write);
    new Reports("1").at(1, 2).with(SfMetric.FRAMES_ACKED, 1).to(write);
    driver.executorRemoved("2");
    assertEquals(List.of("reconnecting", "ok"), health());
  }

  @Test
  void anOutageThatEndsBeforeTheHealthIsKnownStillEndsWithOk() {
    TestDriver.Write write = stream(false);
    write.apply((state, own) -> state.readWaited(new ReadWait("q", "reader", DOWN, 0)));
    write.apply((state, own) -> state.ledgerFound(own.query, Findings.NO_LEDGER));
    write.apply((state, own) -> state.triggerEnded(own.query));
    write.apply((state, own) -> state.ledgerFound(own.query, Findings.NONE));
    assertEquals(List.of("reconnecting", "unknown", "ok"), health());
  }

  @Test
  void theChecksOfALaterWriteEndTheOutageOfAForeachBatch() {
    TestDriver.Write first = driver.beginInForeachBatch("stream", Planned.batch("first"));
    first.apply((state, own) -> state.writeChecked(own, own.spec, "", "down", CauseKind.OTHER));
    driver.end(first);
    driver.beginInForeachBatch("stream", Planned.batch("second"));
    assertEquals(List.of("reconnecting", "ok"), health());
  }
}
