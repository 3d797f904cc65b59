package org.questdbsf.spark.lane;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport.LaneReport;
import org.questdbsf.table.SuspendedTables;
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
  private final Set<String> ended = ConcurrentHashMap.newKeySet();

  private final LongAdder serverErrors = new LongAdder();
  private final LongAdder rowsDropped = new LongAdder();
  private final SuspendedTables suspended = new SuspendedTables(this::suspended);
  private final CounterDeltas deltas = new CounterDeltas();
  private long eventsDropped;

  /** Identifies the pool that was used last. It alone counts this adopter's work. */
  private volatile Object owner;

  /** Starts draining immediately. */
  Adopter(SenderConfig config, DeadLetterSink deadLetters) {
    this.sfDir = config.sfDir().orElseThrow().toAbsolutePath().normalize();
    DrainerPoolBuilder builder =
        DrainerPool.builder(config, LaneOpener.target(config, List.of()))
            .listener(this)
            .suspended(suspended)
            .errorHandlers(slot -> error -> refused(slot, error));
    if (deadLetters != null) {
      builder.deadLetters(deadLetters);
    }
    this.drainers = builder.start();
  }

  @Override
  public synchronized void drained(String slot, long publishedFsn) {
    if (drained.size() >= MAX_REMEMBERED) {
      drained.removeFirst();
    }
    String directory = sfDir.resolve(slot).toString();
    drained.addLast(new LaneReport(directory, Lane.nextIncarnation(), publishedFsn, publishedFsn));
  }

  private void refused(String slot, SenderError error) {
    try (var scope = new LogContext(null, error.table(), slot, error.category().name()).open()) {
      LOG.warn("Slot {}: {}", slot, error.describe());
    }
    serverErrors.add(error.status() >= 0 ? 1 : 0);
    rowsDropped.add(error.policy() == Policy.DROP ? error.rows() : 0);
    if (error.policy() == Policy.HALT) {
      ended.add(slot);
    }
    String directory = sfDir.resolve(slot).toString();
    enqueue(queryId -> SfEvent.of(SfErrorEvent.of(error, directory, RowRange.UNKNOWN, queryId)));
  }

  /** A slot's terminal error is reported once: by its sender, or here if it had none. */
  @Override
  public void failed(String slot, SfException error, boolean givenUp) {
    if (ended.remove(slot)) {
      return;
    }
    String directory = sfDir.resolve(slot).toString();
    enqueue(queryId -> SfEvent.of(SfErrorEvent.of(error, givenUp, directory, queryId)));
  }

  private void suspended(String text) {
    Instant at = ExecutorJvm.ENGINE.clock().now();
    enqueue(queryId -> SfEvent.ofTable(at, queryId, text));
  }

  /** Queues an event; drops the oldest if there are too many. */
  private void enqueue(Function<String, SfEvent> event) {
    synchronized (this) {
      if (events.size() >= MAX_REMEMBERED) {
        events.removeFirst();
        eventsDropped++;
      }
      events.addLast(event);
    }
    Housekeeper.soon(LanePools::publishAll);
  }

  /** Whether any events are queued. */
  synchronized boolean hasEvents() {
    return !events.isEmpty();
  }

  /** Removes the queued events, oldest first, and attributes them to the given query. */
  synchronized List<SfEvent> takeEvents(String queryId) {
    List<SfEvent> taken = events.stream().map(event -> event.apply(queryId)).toList();
    events.clear();
    return taken;
  }

  /** Fully drained slots, each with a higher incarnation than the lanes that filled it. */
  synchronized List<LaneReport> drained() {
    return new ArrayList<>(drained);
  }

  /** Stops sending and releases the slots. */
  void close() {
    drainers.close();
  }

  boolean isDraining() {
    return drainers.active() > 0;
  }

  void assignTo(Object pool) {
    owner = pool;
  }

  /** Adds the counter increments since the last claim, if this pool is the owner. */
  void claim(Object pool, long[] totals) {
    if (pool.equals(owner)) {
      long[] growth = deltas.claim(totals());
      Arrays.setAll(totals, i -> totals[i] + growth[i]);
    }
  }

  /** The counters, by ordinal of {@link SfMetric}. */
  private synchronized long[] totals() {
    long[] totals = new long[SfMetric.values().length];
    totals[SfMetric.DRAINERS_SUCCEEDED.ordinal()] = drainers.succeeded();
    totals[SfMetric.DRAINERS_FAILED.ordinal()] = drainers.failed();
    totals[SfMetric.SERVER_ERRORS.ordinal()] = serverErrors.sum();
    totals[SfMetric.ROWS_DROPPED.ordinal()] = rowsDropped.sum();
    totals[SfMetric.ERROR_NOTIFICATIONS_DROPPED.ordinal()] = eventsDropped;
    return totals;
  }

  /** The suspended-table state shared by adopted slots and lanes. */
  SuspendedTables suspended() {
    return suspended;
  }

  /** Adds to the gauges, by {@link SfMetric} ordinal, and to the set of suspended tables. */
  void gauge(Object pool, long[] gauges, Set<String> suspendedTables) {
    suspendedTables.addAll(drainers.suspendedTables());
    gauges[SfMetric.DRAINERS_ACTIVE.ordinal()] += pool.equals(owner) ? drainers.active() : 0;
    gauges[SfMetric.FAILED_SLOTS.ordinal()] += drainers.failedSlots();
    gauges[SfMetric.STRANDED_SLOTS.ordinal()] += drainers.strandedSlots();
  }

  /** Everything except events that a pool reports about its adopter. */
  record Snapshot(List<Long> metrics, Set<String> suspendedTables, List<LaneReport> drained) {}

  Snapshot snapshot(Object pool) {
    long[] metrics = totals();
    Set<String> tables = new HashSet<>();
    gauge(pool, metrics, tables);
    return new Snapshot(Arrays.stream(metrics).boxed().toList(), tables, drained());
  }
}
