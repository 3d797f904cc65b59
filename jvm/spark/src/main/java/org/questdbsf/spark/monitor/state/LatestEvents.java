package org.questdbsf.spark.monitor.state;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.spark.report.SfEvent;

/** The latest errors, warnings and changes of health of all queries, kept for display. */
final class LatestEvents {
  /** The limit is for each kind, so that a flapping server does not push an error out. */
  private static final int MAX_EVENTS = 10;

  private final QueryTable table;

  /** Each queue has its newest event first. */
  private final Map<SfEvent.Kind, Deque<SfEvent>> byKind = new EnumMap<>(SfEvent.Kind.class);

  LatestEvents(QueryTable table) {
    this.table = table;
  }

  /**
   * Keeps an event, except a start or a normal end. An event from a {@code foreachBatch} has the id
   * of one write, and is kept with the stream's id, which users know.
   */
  void keep(SfEvent event) {
    if (event.kind() == SfEvent.Kind.STARTED || event.kind() == SfEvent.Kind.ENDED) {
      return;
    }
    WriteState write = table.writes.get(event.queryId());
    String queryId = write == null ? event.queryId() : write.spec.queryId();
    Deque<SfEvent> kept = byKind.computeIfAbsent(event.kind(), kind -> new ArrayDeque<>());
    kept.addFirst(
        new SfEvent(
            event.kind(),
            event.at(),
            queryId,
            event.executorId(),
            event.host(),
            event.message(),
            event.error(),
            event.write(),
            event.warningCode()));
    if (kept.size() > MAX_EVENTS) {
      kept.removeLast();
    }
  }

  List<SfEvent> newestFirst() {
    return byKind.values().stream()
        .flatMap(Deque::stream)
        .sorted(Comparator.comparing(SfEvent::at).reversed())
        .toList();
  }

  void clear() {
    byKind.clear();
  }
}
