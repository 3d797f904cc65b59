package org.questdbsf.spark.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.driver.SfEventHandler;
import org.questdbsf.spark.driver.SfHandlers;
import org.questdbsf.spark.driver.SfRegistration;
import org.questdbsf.spark.monitor.state.Advice;
import org.questdbsf.spark.monitor.state.Reports;
import org.questdbsf.spark.monitor.state.WriteSpec;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.testserver.NackRule;

/** What the driver learns from Spark: why a query ended, and which executor is gone. */
@ExtendWith(TestSpark.class)
class SparkListenersTest {
  private static final String TRACE =
      "org.apache.spark.SparkException: [TASK_WRITE_FAILED] Writing failed.\\n"
          + "\\tat org.apache.spark.Some.where(Some.java:1)\\n"
          + "Caused by: org.questdbsf.error.SfException: TABLE_MISSING: table 't' is not there\\n"
          + "\\tat org.questdbsf.Some.where(Some.java:1)\\n"
          + "Caused by: java.io.IOException: below\\n"
          + "\\t... 9 more\\n";

  private final String table = TestSpark.uniqueTable();

  private static String json(String exception) {
    return "{\"id\":\"1\",\"exception\":" + exception + "}";
  }

  private static String raised(String error) {
    return "Traceback (most recent call last):\n  File \"job.py\", line 1\n    f('DISK_FULL: x')\n"
        + error
        + "\n";
  }

  private static String causeOfPython(String traceback) {
    return FailureCause.of(
        "org.apache.spark.api.python.PythonException: "
            + traceback
            + " SQLSTATE: 38000\n\tat a.B.c(B.java:1)");
  }

  @Test
  void aPythonErrorKeepsItsTextAndOnlyTheSinksHasACode() {
    String ours =
        raised("pyspark.errors.exceptions.captured.IllegalArgumentException: TABLE_MISSING: t");
    String caught =
        ours + "\nDuring handling of the above exception, another exception occurred:\n\n";
    for (String traceback :
        List.of(
            ours,
            raised("questdb_sf.errors.TableError: TABLE_MISSING: t"),
            caught + raised("RuntimeError: load failed: TABLE_MISSING: t"))) {
      assertEquals("TABLE_MISSING: t", causeOfPython(traceback));
    }
    for (String before : List.of("", caught)) {
      String cause = causeOfPython(before + raised("ValueError: no key\nAUTH_FAILED: geocoder"));
      assertEquals("ValueError: no key AUTH_FAILED: geocoder", cause);
      assertTrue(Advice.failed(Instant.EPOCH, cause, true).advice().contains("not the sink's"));
    }
  }

  @Test
  void theCauseIsTheSinksErrorOrElseTheInnermost() {
    String trace = FailureCause.trace(json("\"" + TRACE + "\""));
    assertEquals("TABLE_MISSING: table 't' is not there", FailureCause.of(trace));
    assertEquals(
        "java.io.IOException: below",
        FailureCause.of(trace.replace("questdbsf.error", "other") + "\n\nDriver stacktrace:"));
    assertEquals("just words", FailureCause.of("just words"));
    String ofAbort = "\n\tSuppressed: org.questdbsf.error.SfException: DISK_FULL: no room";
    assertEquals("a.Own: words", FailureCause.of("a.Own: words" + ofAbort));
    assertEquals(
        "VALUE_INVALID: row 1",
        FailureCause.of("Job aborted: org.questdbsf.error.SfException: VALUE_INVALID: row 1\n"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "{\"exception\":null}", "{\"exception\":\"\"}"})
  void withoutAnExceptionItWasStopped(String json) {
    assertEquals("", FailureCause.trace(json));
  }

  @Test
  void anUnreadableEventIsAFailure() {
    assertNotEquals("", FailureCause.trace("no JSON"));
  }

  private SfEvent endOfAQuery() throws Exception {
    List<SfEvent> ends = new CopyOnWriteArrayList<>();
    SfEventHandler handler =
        event -> {
          if (event.kind() == SfEvent.Kind.ENDED || event.kind() == SfEvent.Kind.FAILED) {
            ends.add(event);
          }
        };
    try (SfRegistration registered = SfHandlers.add(handler, false, 64)) {
      String id =
          TestSpark.sink(TestSpark.stream(10, 1, 1), TestSpark.SERVER.port(), table)
              .start()
              .id()
              .toString();
      Supplier<Optional<SfEvent>> own =
          () -> ends.stream().filter(event -> event.queryId().equals(id)).findAny();
      Await.until("the end of the query", () -> own.get().isPresent());
      return own.get().orElseThrow();
    }
  }

  @Test
  void theEndOfAQueryHasItsCause() throws Exception {
    TestSpark.create(table, "");
    assertEquals(SfEvent.Kind.ENDED, endOfAQuery().kind());
    TestSpark.SERVER.script().nack(NackRule.always(0x03, "no such shape"));
    SfEvent failed = endOfAQuery();
    assertEquals(SfEvent.Kind.FAILED, failed.kind());
    for (String value : List.of("SERVER_REJECTED: ", table, "no such shape")) {
      assertTrue(failed.message().contains(value), failed.message());
    }
  }

  @Test
  void aRemovedExecutorLosesItsGauges() throws Exception {
    SparkContext context = TestSpark.SESSION.sparkContext();
    try (var registry = new QueryRegistry(new ManualClock(), () -> "application")) {
      registry.listenToExecutors(context);
      registry.register(
          TestSpark.SESSION,
          new WriteRun(registry, Planned.batch("q"), null, WriteSpec.Lanes.NONE));
      registry.receive(new Reports("8").with(SfMetric.UNACKED_FRAMES, 8).build());
      registry.receive(new Reports("9").with(SfMetric.UNACKED_FRAMES, 9).build());
      context.listenerBus().post(new SparkListenerExecutorRemoved(0, "8", "lost"));
      context.listenerBus().waitUntilEmpty(Await.MILLIS);
      assertEquals(9, registry.value(SfMetric.UNACKED_FRAMES));
    }
  }

  @Test
  void theSharedRegistryCannotBeClosed() {
    assertThrows(IllegalStateException.class, QueryRegistry.shared()::close);
  }
}
