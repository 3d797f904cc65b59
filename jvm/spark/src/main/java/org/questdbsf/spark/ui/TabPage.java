package org.questdbsf.spark.ui;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.questdbsf.spark.report.SfEvent;

/** Draws the tab's page, with the worst news first. Its links are relative, for proxies. */
record TabPage(List<Shown> writes, List<SfEvent> events, Times times) {
  static final String SCRIPT = resource("tab.js");
  private static final Html STYLE = new Html(resource("tab.css"));

  /** A failed write has a card for so long, and then only a row in a table. */
  private static final Duration FAILURE_SHOWN = Duration.ofHours(1);

  private static final int MOST_FAILURES = 3;

  private static String resource(String name) {
    try (InputStream in = TabPage.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Takes the writes with the newest first. */
  String draw() {
    Stream<Shown> failures =
        writes.stream().filter(one -> !one.write().isActive() && isNews(one)).limit(MOST_FAILURES);
    List<Shown> cards =
        Stream.concat(writes.stream().filter(one -> one.write().isActive()), failures)
            .sorted(Comparator.comparing((Shown one) -> one.condition().level()).reversed())
            .toList();
    TabTables tables = new TabTables(writes, times);
    return Html.of(
            """
            <style>%s</style>
            <div id="sf-stale" class="alert alert-warning" hidden>The driver does not answer, so this page is out of date.</div>
            <div id="questdb-sf"><p class="sf-summary"><b>%s</b> As of %s (%s). Red bands in the charts are outages.
            The same figures are there as <a href="json/">JSON</a>.</p>
            %s%s%s%s</div><script src="script/"></script>
            """,
            STYLE,
            summary(cards),
            times.clock(times.now()),
            times.zone().getId(),
            Html.join(cards.stream().map(one -> new WriteCard(one, times).draw())),
            tables.ended(writes.stream().filter(one -> !cards.contains(one)).toList()),
            tables.executors(),
            tables.events(events))
        .markup();
  }

  /** A stream stays down until somebody restarts it, so its failure does not get old. */
  private boolean isNews(Shown ended) {
    return ended.condition().needsAttention()
        && (ended.write().isStream()
            || ended.condition().since().plus(FAILURE_SHOWN).isAfter(times.now()));
  }

  private static String summary(List<Shown> cards) {
    long ill = cards.stream().filter(one -> one.condition().needsAttention()).count();
    if (ill > 0) {
      return ill == 1 ? "1 write needs attention." : ill + " writes need attention.";
    }
    return cards.isEmpty() ? "No write is running." : "All running writes are healthy.";
  }
}
