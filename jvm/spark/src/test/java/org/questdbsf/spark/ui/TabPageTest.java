package org.questdbsf.spark.ui;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.questdbsf.spark.driver.WriteView;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.ui.Timeline.Sample;
import org.questdbsf.status.SenderState;

/** What the tab makes of each health, and of a long life. */
class TabPageTest {
  private static final Instant NOON = Instant.parse("2026-01-05T17:00:00.123Z");
  private static final Times TIMES =
      new Times(NOON.plusSeconds(125), ZoneId.of("America/New_York"));

  private static WriteView write(String health) {
    ObjectNode counters = Json.object().put("health", health).put("commit_on", "store");
    return new WriteView(
        "id", true, "%s<b>", "table 't'", "db:9000", NOON, true, null, false, counters);
  }

  private static String page(WriteView write, Timeline timeline) {
    return new TabPage(
            List.of(new Shown(write, HealthSummary.of(write), timeline)), List.of(), TIMES)
        .draw();
  }

  @ParameterizedTest
  @EnumSource(names = "OK", mode = EnumSource.Mode.EXCLUDE)
  void eachHealthHasItsTimeCauseAndAdvice(SenderState.Kind kind) {
    for (String host : Arrays.asList("[::1]:9000", "db:9000", null)) {
      for (int attempts : List.of(0, 1, 7)) {
        WriteView write = write(new Health(kind, NOON, "a: b, <c>", host, attempts).text());
        HealthSummary condition = HealthSummary.of(write);
        assertEquals(List.of(NOON, "a: b, <c>"), List.of(condition.since(), condition.cause()));
        assertTrue(condition.needsAttention() && condition.advice().endsWith("."));
        String page = page(write, new Timeline());
        assertTrue(page.contains("since 12:00:00 (2 min 5 s ago)"), page);
        assertTrue(page.contains("%s&lt;b&gt;"), page);
        assertFalse(page.contains("<c>"), page);
      }
    }
  }

  @Test
  void aWeekKeepsFewSamplesAndTheLastDaysShortOutage() {
    Timeline timeline = new Timeline();
    long end = TimeUnit.DAYS.toMillis(7);
    long outage = end - TimeUnit.HOURS.toMillis(5);
    for (long at = 0; at <= end; at += Timeline.STEP_MILLIS) {
      timeline.add(new Sample(at, at, at == outage ? 99 : 0, 0, at != outage));
    }
    assertEquals(List.of(451, 721), List.of(timeline.recent().size(), timeline.day().size()));
    assertEquals(
        List.of(99L),
        timeline.day().stream().filter(one -> !one.healthy()).map(Sample::waiting).toList());
    assertEquals(3, page(write("ok"), timeline).split("<rect", -1).length - 1, "in each chart");
  }
}
