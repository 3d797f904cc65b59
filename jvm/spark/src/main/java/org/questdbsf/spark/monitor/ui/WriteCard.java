package org.questdbsf.spark.monitor.ui;

import java.util.List;
import java.util.stream.Stream;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.ui.Timeline.Sample;
import org.questdbsf.spark.report.Amounts;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;

/**
 * Draws one write: what is wrong and what to do, its figures, and its charts.
 *
 * @param sameOutage the write whose card has the cause of this one's outage, or null
 */
record WriteCard(Shown shown, Shown sameOutage, Times times) {
  Html draw() {
    QuerySnapshot write = shown.write();
    return Html.of(
        """
        <section class="sf-card %s" data-write="%s">
        <div class="sf-head"><span class="sf-badge" data-state>%s</span>
        <b class="sf-headline"><span data-name title="%2$s">%s</span>: %s</b>%s</div>
        <div class="sf-about">%s to <b>%s</b>%s with commit_on=%s. Started at %s.</div>
        %s<div class="sf-tiles">%s</div>%s</section>
        """,
        shown.css(),
        write.id(),
        shown.state(),
        shown.title(),
        shown.headline(),
        when(),
        write.isActive() ? "Writing" : "Wrote",
        write.target(),
        write.servers() == null ? Html.NONE : Html.of(" on <b>%s</b>", write.servers()),
        write.commitOn().text(),
        times.clock(write.began()),
        why(),
        tiles(),
        charts());
  }

  /** Since when something is wrong, or until when nothing is known. */
  private Html when() {
    String text =
        shown.since() == null
            ? shown.until()
            : "since %s (%s ago)".formatted(times.clock(shown.since()), times.since(shown.since()));
    return text == null ? Html.NONE : Html.of("<span class=\"sf-since\">%s</span>", text);
  }

  private Html why() {
    if (shown.cause() == null) {
      return Html.NONE;
    }
    return Html.of(
        "<dl class=\"sf-why\"><dt>Cause</dt>%s<dt>Fix</dt><dd data-advice>%s</dd></dl>",
        sameOutage == null
            ? Html.of("<dd data-cause>%s</dd>", times.localized(shown.cause()))
            : Html.of("<dd>Same outage as <b data-same-outage>%s</b>.</dd>", sameOutage.title()),
        Commands.marked(times.localized(shown.advice())));
  }

  private Html tiles() {
    boolean ill = shown.write().isIll();
    long oldest = shown.get(SfMetric.OLDEST_UNACKED_MILLIS);
    String noAge = shown.get(SfMetric.UNDELIVERED_ROWS) > 0 ? "unknown" : "none";
    String attempts = Amounts.count(shown.get(SfMetric.RECONNECT_ATTEMPTS));
    return Html.join(
        Stream.of(
            tile(SfMetric.ROWS_WRITTEN, "rows written", false),
            waiting(ill),
            tile(
                SfMetric.OLDEST_UNACKED_MILLIS,
                oldest > 0 ? Times.duration(oldest) : noAge,
                Html.of("age of the oldest pending row"),
                ill),
            tile(SfMetric.ROWS_REPLAYED, "rows resent", false),
            tile(
                SfMetric.ROWS_DROPPED,
                "rows dropped (DLQ or TTL)",
                shown.write().verdict().state() == Verdict.State.DROPPING),
            tile(
                SfMetric.RECONNECTS_SUCCEEDED,
                Amounts.count(shown.get(SfMetric.RECONNECTS_SUCCEEDED)),
                Html.of(
                    "reconnects (<span data-metric=\"%s\" data-value=\"%s\">%s</span> %s)",
                    SfMetric.RECONNECT_ATTEMPTS.key(),
                    shown.get(SfMetric.RECONNECT_ATTEMPTS),
                    attempts,
                    attempts.equals("1") ? "attempt" : "attempts"),
                false),
            ifAny(SfMetric.INVISIBLE_ROWS, "rows acknowledged, not yet visible"),
            ifAny(SfMetric.FAILED_SLOTS, "failed slots"),
            ifAny(SfMetric.STRANDED_SLOTS, "stranded slots"),
            ifAny(SfMetric.FRAMES_MISSING, "frames missing from slots")));
  }

  /** Without {@code store}, rows wait uncommitted in their tasks or their source, and uncounted. */
  private Html waiting(boolean ill) {
    QuerySnapshot write = shown.write();
    boolean hasRows = !write.isStream() || shown.get(SfMetric.OLDEST_UNACKED_MILLIS) > 0;
    boolean held =
        ill
            && write.verdict().state().isOfConnection()
            && write.running()
            && !write.stores()
            && hasRows;
    String excluded = shown.get(SfMetric.STRANDED_SLOTS) > 0 ? ", excluding stranded" : "";
    return held
        ? Html.of(
            "<div class=\"sf-tile sf-alarm\"><b>%s</b>is waiting to commit</div>",
            shown.write().isStream() ? "a micro-batch" : "the batch")
        : tile(
            SfMetric.UNDELIVERED_ROWS,
            (write.stores() ? "rows pending on disk" : "rows pending") + excluded,
            ill);
  }

  private Html ifAny(SfMetric metric, String label) {
    return shown.get(metric) == 0 ? Html.NONE : tile(metric, label, true);
  }

  private Html tile(SfMetric metric, String label, boolean alarms) {
    long count = shown.get(metric);
    String text = count == 1 ? label.replaceFirst("\\b(row|slot|frame)s\\b", "$1") : label;
    return tile(metric, Amounts.count(count), Html.of("%s", text), alarms);
  }

  private Html tile(SfMetric metric, String value, Html label, boolean alarms) {
    return Html.of(
        "<div class=\"sf-tile%s\" title=\"%s: %s\"><b data-metric=\"%2$s\""
            + " data-value=\"%s\">%s</b>%s</div>",
        alarms && shown.get(metric) > 0 ? " sf-alarm" : "",
        metric.key(),
        metric.doc(),
        shown.get(metric),
        value,
        label);
  }

  private Html charts() {
    List<Sample> day = shown.timeline().day();
    return Html.of(
        "%s%s",
        charts(shown.timeline().recent()),
        day.isEmpty()
            ? Html.NONE
            : Html.of(
                "<details id=\"sf-day-%s\"><summary>Last 24 hours</summary>%s</details>",
                shown.write().id(), charts(day)));
  }

  private Html charts(List<Sample> samples) {
    if (samples.isEmpty()) {
      return Html.NONE;
    }
    Chart chart = new Chart(samples, times);
    return Html.of(
        "<div class=\"sf-charts\">%s%s%s</div>",
        shown.write().stores() ? chart.waiting() : Html.NONE, chart.age(), chart.rate());
  }
}
