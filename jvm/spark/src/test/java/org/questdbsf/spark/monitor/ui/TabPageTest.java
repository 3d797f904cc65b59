package org.questdbsf.spark.monitor.ui;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.state.Visibility;
import org.questdbsf.spark.monitor.ui.Timeline.Sample;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Verdict;

/** What the tab makes of each verdict, and of a long life. */
class TabPageTest {
  private static final Instant NOON = Instant.parse("2026-01-05T17:00:00.123Z");
  private static final Times TIMES =
      new Times(NOON.plusSeconds(125), ZoneId.of("America/New_York"));

  private static QuerySnapshot write(String id, Verdict verdict, SfEvent end) {
    return write(id, verdict, end, 0, List.of());
  }

  private static QuerySnapshot write(
      String id,
      Verdict verdict,
      SfEvent end,
      long undelivered,
      List<QuerySnapshot.ExecutorView> executors) {
    return new QuerySnapshot(
        id,
        true,
        "%s<b>" + id,
        "table 't'",
        "db:9000",
        CommitOn.STORE,
        NOON,
        end == null,
        end,
        end == null,
        true,
        false,
        Map.of(SfMetric.UNDELIVERED_ROWS, undelivered),
        executors,
        verdict,
        new Visibility(List.of(), true, null, verdict, verdict, verdict, verdict, false));
  }

  private static QuerySnapshot failed(String id, int seconds) {
    Instant at = NOON.plusSeconds(seconds);
    var end = new SfEvent(SfEvent.Kind.FAILED, at, id, null, null, "why", null, null);
    return write(id, Verdict.of(Verdict.State.FAILED, at, "cause of " + id, "Mend it."), end);
  }

  private static String page(Timeline timeline, QuerySnapshot... writes) {
    List<Shown> shown = Stream.of(writes).map(write -> new Shown(write, timeline)).toList();
    return new TabPage(shown, List.of(), List.of(), TIMES).draw();
  }

  @ParameterizedTest
  @EnumSource(
      names = {"OK", "UNKNOWN"},
      mode = EnumSource.Mode.EXCLUDE)
  void eachVerdictShowsItsTimeCauseAndAdvice(Verdict.State state) {
    String advice = "It gives up at " + NOON.plusSeconds(300) + " (why).";
    String page =
        page(new Timeline(), write("id", Verdict.of(state, NOON, "a: b, <c>", advice), null));
    for (String part :
        List.of(
            "1 write needs attention",
            "data-state>" + state.word() + "<",
            "since 12:00:00 (2 min 5 s ago)",
            "a: b, &lt;c&gt;",
            "It gives up at 12:05:00 (why).",
            "%s&lt;b&gt;")) {
      assertTrue(page.contains(part), part + " in " + page);
    }
    assertFalse(page.contains("<c>") || page.contains("class=\"sf-card sf-good"), page);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Test it with `questdb-sf check db.example:9000`. Rows are kept.",
        "Test it with `questdb-sf check 'wss::addr=db:9000;tls_roots=/my roots.pem;'`. Then wait.",
        "Read <it> as `questdb-sf manual losses` shows, or run `questdb-sf slots drain` there.",
        "Follow `questdb-sf doctor /my slots/v1.2` on the executor's host.",
        "Send them with `questdb-sf dlq replay s3a://a.b/my letters`.",
        "Run `ALTER TABLE \"<t>\" RESUME WAL`. No row is lost.",
        "Send them with: `QDB_CLIENT_CONF='ws::addr=db:9000;' questdb-sf slots drain /sf/a-0`"
      })
  void commandsStandOutOfTheAdvice(String advice) {
    Verdict ill = Verdict.of(Verdict.State.STRANDED, NOON, "why", advice.replace("`", ""));
    String marked = Html.of("%s", advice).markup().replaceAll("`(.*?)`", "<code>$1</code>");
    String page = page(new Timeline(), write("id", ill, null));
    assertTrue(page.contains("<dd data-advice>" + marked + "</dd>"), page);
  }

  @Test
  void aWarningShowsItsCode() {
    var events =
        List.of(
            new SfEvent(
                SfEvent.Kind.WARNING, NOON, "id", null, null, "why", null, null, "NO_DEDUP_KEYS"));

    String page = new TabPage(List.of(), List.of(), events, TIMES).draw();

    assertTrue(page.contains("<code data-warning-code>NO_DEDUP_KEYS</code> why"), page);
  }

  @Test
  void anIllWriteHasNoGreenExecutorAndDoesNotSayThatNoRowWaits() {
    var lane = SlotStatus.ofLane("/sf/a", SlotStatus.State.CONNECTED, 1, -1, -1);
    var executor =
        new QuerySnapshot.ExecutorView(
            new ExecutorId("h", "1"), Health.OK, false, Map.of(), List.of(lane));
    QuerySnapshot write =
        write(
            "id",
            Verdict.of(Verdict.State.LOST, NOON, "why", "Mend it."),
            null,
            5,
            List.of(executor));
    String page = page(new Timeline(), write);
    assertTrue(
        page.contains(">no local errors<") && page.contains(">unknown</b>age of the oldest"), page);
    assertFalse(page.contains("\"sf-good\""), page);
  }

  @Test
  void anUnknownWriteSaysWhatItWaitsFor() {
    String page = page(new Timeline(), write("id", Verdict.unknown("until noon"), null));
    assertTrue(page.contains(">The health remains unknown until noon<"), page);
  }

  @Test
  void anOutageHasItsCauseOnce() {
    Verdict down = Verdict.of(Verdict.State.RECONNECTING, NOON, "refused", "Start it.");
    String page = page(new Timeline(), write("a", down, null), write("b", down, null));
    assertEquals(List.of(1, 2), List.of(count(page, "refused"), count(page, "Start it.")));
  }

  @Test
  void theNewestFailuresHaveCardsAndAllAreCounted() {
    String page =
        page(
            new Timeline(),
            failed("a", 1),
            failed("b", 4),
            failed("c", 2),
            failed("d", 3),
            failed("e", 5));
    assertTrue(page.contains("5 writes need attention"), page);
    assertEquals(
        List.of("e", "b", "d"),
        Pattern.compile("data-cause>cause of (\\w)")
            .matcher(page)
            .results()
            .map(one -> one.group(1))
            .toList());
  }

  private static int count(String page, String part) {
    return page.split(Pattern.quote(part), -1).length - 1;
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
    assertEquals(3, count(page(timeline, write("id", Verdict.OK, null)), "<rect"), "in each chart");
  }
}
