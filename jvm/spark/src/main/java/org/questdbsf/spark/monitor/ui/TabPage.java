package org.questdbsf.spark.monitor.ui;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.StagedStep;
import org.questdbsf.spark.report.Verdict;

/** Draws the tab's page, with the worst news first. Its links are relative, for proxies. */
record TabPage(List<Shown> writes, List<StagedStep> steps, List<SfEvent> events, Times times) {
  static final String SCRIPT = resource("tab.js");
  private static final Html STYLE = new Html(resource("tab.css"));

  /** The others have only a row in a table. */
  private static final int MAX_FAILURES = 3;

  private static String resource(String name) {
    try (InputStream in = TabPage.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Takes the writes with the newest first. */
  String draw() {

    List<Shown> current = writes.stream().filter(one -> one.write().isCurrent()).toList();
    Stream<Shown> failures =
        current.stream()
            .filter(one -> !one.write().isActive())
            .sorted(Comparator.comparing((Shown one) -> one.write().endedAt()).reversed())
            .limit(MAX_FAILURES);
    List<Shown> cards =
        Stream.concat(current.stream().filter(one -> one.write().isActive()), failures)
            .sorted(Comparator.comparing((Shown one) -> one.write().verdict().state()).reversed())
            .toList();
    TabTables tables = new TabTables(writes, times);
    return Html.of(
            """
            <style>%s</style>
            <div id="sf-stale" class="alert alert-warning" hidden>The driver is not responding, so this page is out of date.</div>
            <div id="questdb-sf"><p class="sf-summary"><b data-summary>%s</b> As of %s (%s). Red bands in the charts mark unhealthy periods.
            The same data is available as <a href="json/">JSON</a>.</p>
            %s%s%s%s%s</div><script src="script/"></script>
            """,
            STYLE,
            summary(current),
            times.clock(times.now()),
            times.zone().getId(),
            tables.steps(steps),
            Html.join(cards.stream().map(one -> card(one, cards))),
            tables.executors(),
            tables.ended(writes.stream().filter(one -> !cards.contains(one)).toList()),
            tables.events(events))
        .markup();
  }

  /** The first card of an outage has its cause, and the others point to that one. */
  private Html card(Shown one, List<Shown> cards) {
    Shown first = cards.stream().filter(one::sharesOutageWith).findFirst().orElse(one);
    return new WriteCard(one, first.equals(one) ? null : first, times).draw();
  }

  private String summary(List<Shown> current) {
    long ill = current.stream().filter(one -> one.write().isIll()).count();
    if (ill > 0) {
      return ill == 1 ? "1 write needs attention." : ill + " writes need attention.";
    }
    if (current.stream().anyMatch(one -> one.write().verdict().state() == Verdict.State.UNKNOWN)) {
      return "No fault is known, but not all writes have been checked yet.";
    }
    return current.isEmpty() && steps.isEmpty()
        ? "No write is running."
        : "All running writes are healthy.";
  }
}
