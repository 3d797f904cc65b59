package org.questdbsf.spark.lane;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.orphan.DrainerPool;
import org.questdbsf.orphan.DrainerPool.DrainListener;
import org.questdbsf.orphan.DrainerPoolBuilder;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.SenderError;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.spark.report.LaneReport;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.table.SuspendedTables;
import org.questdbsf.target.SlotTarget;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drains and tracks the slots that ended processes left in {@code sf_dir}. Keeps their rejections
 * until a pool reports them to the driver. Thread-safe.
 */
final class Adopter implements DrainListener {
  private static final Logger LOG = LoggerFactory.getLogger(Adopter.class);
  private static final int MAX_REMEMBERED = 256;

  private final Path sfDir;
  private final DrainerPool drainers;
  private final ArrayDeque<LaneReport> drained = new ArrayDeque<>();
  private final ArrayDeque<Function<String, SfEvent>> events = new ArrayDeque<>();

  /** Slots whose terminal error was already reported. */
  private final Set<String> ended = new HashSet<>();

  private final LongAdder serverErrors = new LongAdder();
  private final LongAdder rowsDropped = new LongAdder();
  private final SuspendedTables suspended = new SuspendedTables(this::suspended);
  private long eventsDropped;

  /** Starts draining immediately. */
  Adopter(SenderConfig config, DeadLetterSink deadLetters) {
    this.sfDir = config.sfDir().orElseThrow().toAbsolutePath().normalize();
    DrainerPoolBuilder builder =
        DrainerPool.builder(config, SlotTarget.of(config, List.of(), "questdb-sf-spark"))
            .listener(this)
            .suspended(suspended)
            .errorHandlers(slot -> error -> refused(slot, error));
    if (deadLetters != null) {
      builder.deadLetters(deadLetters);
    }
    this.drainers = builder.start();
  }

  @Override
  public void drained(String slot, long publishedFsn) {
    synchronized (drained) {
      if (drained.size() >= MAX_REMEMBERED) {
        drained.removeFirst();
      }
      drained.addLast(
          new LaneReport(
              sfDir.resolve(slot).toString(),
              Lane.nextIncarnation(),
              publishedFsn,
              publishedFsn,
              0,
              0));
    }
  }

  private void refused(String slot, SenderError error) {
    try (var scope = new LogContext(null, error.table(), slot, error.category().name()).open()) {
      LOG.warn("Slot {}: {}", slot, error.describe());
    }
    serverErrors.add(error.status() >= 0 ? 1 : 0);
    rowsDropped.add(error.policy() == Policy.DROP ? error.rows() : 0);
    if (error.policy() == Policy.HALT) {
      synchronized (events) {
        ended.add(slot);
      }
    }
    String directory = sfDir.resolve(slot).toString();
    note(queryId -> SfEvent.of(SfErrorEvent.of(error, directory, RowRange.UNKNOWN, queryId)));
  }

  /** A slot's terminal error is reported once: by its sender, or here if it had none. */
  @Override
  public void failed(String slot, SfException error, boolean givenUp) {
    synchronized (events) {
      if (ended.remove(slot)) {
        return;
      }
    }
    String directory = sfDir.resolve(slot).toString();
    note(queryId -> SfEvent.of(SfErrorEvent.of(error, givenUp, directory, queryId)));
  }

  private void suspended(String text) {
    Instant at = ExecutorJvm.ENGINE.clock().now();
    note(queryId -> SfEvent.ofTable(at, queryId, text));
  }

  /** Queues an event; drops the oldest if there are too many. */
  private void note(Function<String, SfEvent> event) {
    synchronized (events) {
      if (events.size() >= MAX_REMEMBERED) {
        events.removeFirst();
        eventsDropped++;
      }
      events.addLast(event);
    }
    Housekeeper.soon(LanePools::pushAll);
  }

  /** Whether any events are queued. */
  boolean hasEvents() {
    synchronized (events) {
      return !events.isEmpty();
    }
  }

  /** Removes the queued events, oldest first, and attributes them to the given query. */
  List<SfEvent> takeEvents(String queryId) {
    synchronized (events) {
      List<SfEvent> taken = events.stream().map(event -> event.apply(queryId)).toList();
      events.clear();
      return taken;
    }
  }

  /** Fully drained slots, each with a higher incarnation than the lanes that filled it. */
  List<LaneReport> drained() {
    synchronized (drained) {
      return new ArrayList<>(drained);
    }
  }

  /** Adds counters by ordinal of {@link SfMetric}. */
  void addTo(long[] totals) {
    totals[SfMetric.DRAINERS_SUCCEEDED.ordinal()] += drainers.succeeded();
    totals[SfMetric.DRAINERS_FAILED.ordinal()] += drainers.failed();
    totals[SfMetric.SERVER_ERRORS.ordinal()] += serverErrors.sum();
    totals[SfMetric.ROWS_DROPPED.ordinal()] += rowsDropped.sum();
    synchronized (events) {
      totals[SfMetric.ERROR_NOTIFICATIONS_DROPPED.ordinal()] += eventsDropped;
    }
  }

  /** The suspended-table state shared by adopted slots and lanes. */
  SuspendedTables suspended() {
    return suspended;
  }

  /** Adds to the gauges, by {@link SfMetric} ordinal, and to the set of suspended tables. */
  void gauge(long[] gauges, Set<String> suspendedTables) {
    suspendedTables.addAll(drainers.suspendedTables());
    gauges[SfMetric.DRAINERS_ACTIVE.ordinal()] += drainers.active();
    gauges[SfMetric.FAILED_SLOTS.ordinal()] += drainers.failedSlots();
    gauges[SfMetric.STRANDED_SLOTS.ordinal()] += drainers.strandedSlots();
  }
}
