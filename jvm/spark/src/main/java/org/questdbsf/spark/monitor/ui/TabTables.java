package org.questdbsf.spark.monitor.ui;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.report.Amounts;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.StagedStep;

/** Draws the page's tables: the steps of staged writes, ended writes, executors and events. */
record TabTables(List<Shown> writes, Times times) {
  private static final int MAX_EXECUTORS = 100;

  /** An executor's part in a write. */
  private record Part(Shown of, String id, JsonNode executor) {
    boolean isOrphaned() {
      return executor.path("removed").asBoolean();
    }

    boolean isOk() {
      return !isOrphaned() && executor.path("health").asText().equals("ok");
    }
  }

  /** The code of an error, or else the kind of event. */
  static String code(SfEvent event) {
    if (event.error() != null) {
      return event.error().category();
    }
    if (event.kind() == SfEvent.Kind.FAILED) {
      return FailureCause.codeOf(event.message()).map(ErrorCode::name).orElse(event.kind().name());
    }
    return FailureCause.codeIn(event.message())
        .filter(code -> event.kind() != SfEvent.Kind.HEALTH)
        .map(ErrorCode::name)
        .orElse(event.kind().name());
  }

  Html steps(List<StagedStep> steps) {
    return table(
        "Staged writes in progress",
        List.of("Table", "Operation", "Current step", "Step duration", "Total duration"),
        steps.stream()
            .map(step ->
                Html.of(
                    "<tr><td>%s</td><td>%s</td><td><b"
                        + " data-step>%s</b></td><td>%s</td><td>%s</td></tr>",
                    step.table(),
                    step.operation(),
                    step.name(),
                    times.since(step.since()),
                    times.since(step.began())))
            .toList());
  }

  Html ended(List<Shown> ended) {
    return table(
        "Recent writes",
        List.of(
            "Write",
            "Started",
            "Status",
            "Rows written",
            "Rows resent",
            "Rows dropped",
            "Reconnects"),
        ended.stream().map(this::ended).toList());
  }

  private Html ended(Shown one) {
    return Html.of(
        "<tr data-write=\"%s\"><td title=\"%1$s\">%s</td><td>%s</td><td class=\"%s\"><span"
            + " class=\"sf-badge\" data-state>%s</span> %s</td>%s</tr>",
        one.write().id(),
        one.title(),
        times.clock(one.write().began()),
        one.css(),
        one.state(),
        one.cause() != null
            ? times.localized(one.cause())
            : one.since() == null ? null : "at " + times.clock(one.since()),
        Html.join(
            Stream.of(
                    SfMetric.ROWS_WRITTEN,
                    SfMetric.ROWS_REPLAYED,
                    SfMetric.ROWS_DROPPED,
                    SfMetric.RECONNECTS_SUCCEEDED)
                .map(metric ->
                    Html.of(
                        "<td data-metric=\"%s\" data-value=\"%s\">%s</td>",
                        metric.key(), one.get(metric), Amounts.count(one.get(metric))))));
  }

  /** Those of the active writes, the unhealthy first. A removed one shows while it has rows. */
  Html executors() {
    List<Part> parts = new ArrayList<>();
    for (Shown one : writes) {
      if (one.write().isActive()) {
        JsonNode all = one.write().counters().path("executors");
        all.fieldNames().forEachRemaining(id -> parts.add(new Part(one, id, all.get(id))));
      }
    }
    parts.removeIf(part -> part.isOrphaned() && part.executor.path("lanes").isEmpty());
    parts.sort(Comparator.comparing(Part::isOk));
    return table(
        parts.size() > MAX_EXECUTORS
            ? "Executors (%s of %s; the JSON lists all)".formatted(MAX_EXECUTORS, parts.size())
            : "Executors",
        List.of(
            "Executor",
            "Host",
            "Write",
            "Health",
            "Rows written",
            "Reconnects",
            "Connections and slots"),
        parts.stream().limit(MAX_EXECUTORS).map(TabTables::executor).toList());
  }

  private static Html executor(Part part) {
    JsonNode executor = part.executor;
    List<Html> lanes = new ArrayList<>();
    executor.path("lanes").forEach(lane -> lanes.add(lane(lane, part.of.write().stores())));
    String health = executor.path("health").asText();
    boolean idle = part.isOk() && lanes.isEmpty(); // which says nothing about the server
    boolean elsewhere = part.isOk() && part.of.write().isIll(); // green would mislead
    return Html.of(
        "<tr data-executor=\"%s\"><td>%1$s</td><td>%s</td><td>%s</td><td class=\"%s\""
            + " title=\"%s\"><span"
            + " class=\"sf-badge\">%s</span></td><td>%s</td><td>%s</td><td>%s</td></tr>",
        part.id,
        executor.path("host").asText(),
        part.of.title(),
        idle || elsewhere ? "sf-quiet" : part.isOk() ? "sf-good" : "sf-bad",
        health,
        part.isOrphaned()
            ? "removed"
            : idle ? "idle" : elsewhere ? "no local errors" : health.split(" ", 2)[0],
        Amounts.count(executor.path(SfMetric.ROWS_WRITTEN.key()).asLong()),
        Amounts.count(executor.path(SfMetric.RECONNECTS_SUCCEEDED.key()).asLong()),
        lanes.isEmpty() ? Html.of("none open") : Html.join(lanes.stream()));
  }

  private static Html lane(JsonNode lane, boolean onDisk) {
    long waiting = lane.path(onDisk ? "undelivered_rows" : "unacked_frames").asLong();
    return Html.of(
        "<div><b>%s</b>%s: <code>%s</code></div>",
        lane.path("connection").asText(),
        waiting == 0
            ? ""
            : ", " + Amounts.count(waiting) + (onDisk ? " rows pending" : " frames pending"),
        lane.path("slot").asText());
  }

  /** Takes the events with the newest first. */
  Html events(List<SfEvent> events) {
    Map<String, String> titles = new HashMap<>();
    writes.forEach(one -> titles.put(one.write().id(), one.title()));
    return table(
        "Recent errors, warnings and health changes",
        List.of("Time", "Code", "Write", "Executor", "Message"),
        events.stream()
            .map(event ->
                Html.of(
                    "<tr data-event><td class=\"text-nowrap\">%s</td><td"
                        + " class=\"text-nowrap\"><code>%s</code></td><td>%s</td><td>%s</td><td"
                        + " class=\"sf-text\">%s%s</td></tr>",
                    times.clock(event.at()),
                    code(event),
                    titles.getOrDefault(event.queryId(), event.queryId()),
                    Objects.toString(event.executorId(), "driver"),
                    warningCode(event),
                    times.localized(event.message())))
            .toList());
  }

  private static Html warningCode(SfEvent event) {
    return event.warningCode() == null
        ? Html.NONE
        : Html.of("<code data-warning-code>%s</code> ", event.warningCode());
  }

  private static Html table(String title, List<String> columns, List<Html> rows) {
    return rows.isEmpty()
        ? Html.NONE
        : Html.of(
            "<h4>%s</h4><table class=\"table table-bordered table-sm"
                + " table-striped\"><thead><tr>%s</tr></thead><tbody>%s</tbody></table>",
            title,
            Html.join(columns.stream().map(name -> Html.of("<th>%s</th>", name))),
            Html.join(rows.stream()));
  }
}
