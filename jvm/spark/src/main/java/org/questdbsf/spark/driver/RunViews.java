package org.questdbsf.spark.driver;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;

/**
 * Puts the runs of a driver together as users know them: a stream with {@code foreachBatch} is one
 * query with one verdict, however many writes it has made.
 *
 * @param runs the oldest first
 * @param evicted by stream, the counters of its writes that are no longer among the runs
 */
record RunViews(List<WriteRun> runs, Map<String, MetricValues> evicted) {
  /** The number of ended writes that the UI lists. */
  static final int MAX_ENDED = 20;

  /** A query's counters, and the verdict that they include. */
  record Reading(ObjectNode counters, Verdict verdict) {
    Reading {
      ((ObjectNode) counters.get("total")).put(SfMetric.HEALTH_CODE.key(), verdict.state().code());
      counters.put("health", verdict.health()).put("advice", verdict.advice());
    }
  }

  /** The runs that users know by this id, the oldest first. */
  List<WriteRun> of(String id) {
    List<WriteRun> own = runs.stream().filter(run -> id.equals(run.queryId())).toList();
    return own.isEmpty()
        ? runs.stream().filter(run -> id.equals(run.enclosingStream())).toList()
        : own;
  }

  /**
   * The total counters cover all writes. The rest comes from the last write, and from those whose
   * rows still wait elsewhere.
   *
   * @param refresh whether to read the lanes of this JVM, whose last report is some seconds old
   */
  Reading read(List<WriteRun> writes, boolean refresh) {
    WriteRun last = writes.get(writes.size() - 1);
    MetricValues earlier = evicted.getOrDefault(last.shownAs(), new MetricValues()).copy();
    List<WriteRun> others = writes.subList(0, writes.size() - 1);
    others.forEach(run -> earlier.add(run.ledger().counters()));
    if (refresh) {
      last.refresh();
    }
    ObjectNode json = last.ledger().json(earlier);
    ObjectNode total = (ObjectNode) json.get("total");
    String undelivered = SfMetric.UNDELIVERED_ROWS.key();
    total.put(undelivered, total.get(undelivered).asLong() + last.unfoundRows());
    Verdict verdict = last.ledger().verdict();
    for (WriteRun other : others) {
      if (stillCounts(other, last)) {
        if (refresh) {
          other.refresh();
        }
        addBacklog(json, other.ledger().json(new MetricValues()));
        // The failure of an earlier run of the stream is not this run's.
        boolean sameRun = Objects.equals(other.watch(), last.watch());
        verdict = verdict.or(sameRun ? other.ledger().verdict() : other.ledger().verdictOnLanes());
      }
    }
    return new Reading(json, verdict);
  }

  /** Whether a write to another table is among the latest, or has rows that are not visible. */
  private static boolean stillCounts(WriteRun other, WriteRun last) {
    return !other.ledger().isSuperseded()
        && (other.batch() >= last.batch() - 1
                && other.ledger().verdict().state() == Verdict.State.DROPPING
            || Stream.of(
                    SfMetric.UNDELIVERED_ROWS, SfMetric.UNACKED_FRAMES, SfMetric.SUSPENDED_TABLES)
                .anyMatch(metric -> other.ledger().value(metric) > 0));
  }

  private static void addBacklog(ObjectNode json, ObjectNode other) {
    ObjectNode total = (ObjectNode) json.get("total");
    for (SfMetric metric : SfMetric.values()) {
      if (metric.kind() == SfMetric.Kind.GAUGE) {
        MetricSum sum = new MetricSum(metric).add("", total.get(metric.key()).asLong());
        total.put(metric.key(), sum.add("", other.get("total").get(metric.key()).asLong()).value());
      }
    }
    ObjectNode slots = (ObjectNode) other.get("undelivered_rows_by_slot");
    ((ObjectNode) json.get("undelivered_rows_by_slot")).setAll(slots);
    ObjectNode executors = (ObjectNode) json.get("executors");
    other
        .get("executors")
        .fieldNames()
        .forEachRemaining(
            id -> {
              JsonNode more = other.get("executors").get(id);
              if (executors.putIfAbsent(id, more) instanceof ObjectNode own) {
                ((ArrayNode) own.get("lanes")).addAll((ArrayNode) more.get("lanes"));
                if (own.get("health").asText().equals(Health.OK.text())) {
                  own.set("health", more.get("health"));
                }
              }
            });
  }

  /**
   * An application's active and recently ended writes, the newest first.
   *
   * @param refused the writes that were refused at their start
   */
  List<WriteView> views(String application, List<WriteView> refused, boolean refresh) {
    Map<String, List<WriteRun>> writes = new LinkedHashMap<>();
    for (WriteRun run : runs) {
      if (run.belongsTo(application)) {
        List<WriteRun> ofStream =
            Objects.requireNonNullElseGet(writes.remove(run.shownAs()), ArrayList::new);
        ofStream.add(run);
        writes.put(run.shownAs(), ofStream);
      }
    }
    List<List<WriteRun>> newestFirst = new ArrayList<>(writes.values());
    Collections.reverse(newestFirst);
    List<WriteView> views = new ArrayList<>(refused);
    Set<String> ids = refused.stream().map(WriteView::id).collect(Collectors.toSet());
    int room = MAX_ENDED;
    for (List<WriteRun> ofStream : newestFirst) {
      WriteRun last = ofStream.get(ofStream.size() - 1);
      boolean owner = !last.ledger().isSuperseded();
      boolean active = last.isRunning() || ofStream.stream().anyMatch(RunViews::hasWaitingRows);
      if (active || !ids.contains(last.shownAs()) && (hasEndedBadly(last) || room-- > 0)) {
        // An ended run would take the counts of the one that has its lanes now.
        Reading now = read(ofStream, refresh && active && owner);
        views.removeIf(view -> view.id().equals(last.shownAs()));
        views.add(last.view(ofStream, now.counters, now.verdict, !active && !owner));
      }
    }
    views.sort(Comparator.comparing(WriteView::began).reversed());
    return views;
  }

  /** Whether rows wait in its lanes, and no later run has taken those over. */
  static boolean hasWaitingRows(WriteRun run) {
    return !run.ledger().isSuperseded() && run.ledger().undeliveredRows() > 0;
  }

  private static boolean hasEndedBadly(WriteRun run) {
    return run.isStream() && run.ledger().verdict().state().compareTo(Verdict.State.LOST) >= 0;
  }
}
