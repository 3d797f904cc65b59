package org.questdbsf.spark.monitor.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.error.WarningCode.DATA_LOSS;
import static org.questdbsf.error.WarningCode.NO_DEDUP_KEYS;
import static org.questdbsf.error.WarningCode.VIEW_INVALID;

import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.Warning;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.write.plan.Planned;

/** Tests that events have their warning's code, and follow their own write's list. */
class IgnoredEventsTest {
  private static final String[] IGNORES = {"ignore_warnings", "NO_DEDUP_KEYS,DATA_LOSS"};
  private final TestDriver driver = new TestDriver();

  private List<String> codesOfWarningsTo(String id) {
    Queue<SfEvent> events = driver.events();
    Stream.of(NO_DEDUP_KEYS, VIEW_INVALID, DATA_LOSS)
        .forEach(code -> driver.post(state -> state.warn(id, new Warning(code, "text"))));
    return codes(events);
  }

  private static List<String> codes(Collection<SfEvent> events) {
    return events.stream()
        .filter(event -> event.kind() == SfEvent.Kind.WARNING)
        .map(SfEvent::warningCode)
        .toList();
  }

  @Test
  void onlyTheWriteThatListsACodeLosesItsWarning() {
    driver.begin(Planned.stream("quiet", IGNORES));
    driver.begin(Planned.batch("loud"));

    assertEquals(List.of("VIEW_INVALID", "DATA_LOSS"), codesOfWarningsTo("quiet"));
    List<SfEvent> inTab = driver.ask(DriverState::latestEvents);
    assertEquals(List.of("DATA_LOSS", "VIEW_INVALID"), codes(inTab).stream().sorted().toList());
    assertTrue(inTab.get(0).toJson().contains("\"warning_code\":\""), inTab.get(0)::toJson);
    assertEquals(List.of("NO_DEDUP_KEYS", "VIEW_INVALID", "DATA_LOSS"), codesOfWarningsTo("loud"));
  }

  @Test
  void aStreamWithForeachBatchFollowsItsWrite() {
    driver.beginInForeachBatch("stream", Planned.batch("write", IGNORES));

    assertEquals(List.of("VIEW_INVALID", "DATA_LOSS"), codesOfWarningsTo("stream"));
  }
}
