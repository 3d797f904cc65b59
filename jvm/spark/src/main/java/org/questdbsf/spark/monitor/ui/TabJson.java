package org.questdbsf.spark.monitor.ui;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.questdbsf.spark.monitor.state.QuerySnapshot;
import org.questdbsf.spark.monitor.ui.Timeline.Sample;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.StagedStep;

/** The tab's figures as JSON. docs/monitoring.md lists the keys. */
final class TabJson {
  private TabJson() {}

  static String of(List<Shown> writes, List<StagedStep> steps, List<SfEvent> events, Instant now) {
    ObjectNode json = Json.object().put("at", now.toString());
    ArrayNode all = json.putArray("writes");
    writes.forEach(one -> fill(all.addObject(), one));
    ArrayNode staged = json.putArray("staged_writes");
    for (StagedStep step : steps) {
      staged
          .addObject()
          .put("operation", step.operation())
          .put("table", step.table())
          .put("began", step.began().toString())
          .put("step", step.name())
          .put("step_since", step.since().toString());
    }
    ArrayNode latest = json.putArray("events");
    events.forEach(event -> latest.add(Json.of(event).put("code", TabTables.code(event))));
    return Json.text(json);
  }

  private static void fill(ObjectNode json, Shown shown) {
    QuerySnapshot write = shown.write();
    json.put("id", write.id()).put("kind", write.isStream() ? "stream" : "batch");
    json.put("name", write.name()).put("target", write.target()).put("servers", write.servers());
    json.put("began", write.began().toString()).put("running", write.running());
    json.put("state", shown.state()).put("since", Objects.toString(shown.since(), null));
    json.put("cause", shown.cause()).put("advice", shown.advice());
    json.set("counters", write.counters());
    fill(json.putArray("history"), shown.timeline().recent());
    fill(json.putArray("history_of_day"), shown.timeline().day());
  }

  private static void fill(ArrayNode json, List<Sample> samples) {
    for (Sample sample : samples) {
      json.addObject()
          .put("at", Instant.ofEpochMilli(sample.at()).toString())
          .put(SfMetric.ROWS_WRITTEN.key(), sample.written())
          .put(SfMetric.UNDELIVERED_ROWS.key(), sample.waiting())
          .put(SfMetric.OLDEST_UNACKED_MILLIS.key(), sample.oldestMillis())
          .put("healthy", sample.healthy());
    }
  }
}
