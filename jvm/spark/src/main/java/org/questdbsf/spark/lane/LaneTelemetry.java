package org.questdbsf.spark.lane;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.report.TaskReport.LaneReport;
import org.questdbsf.status.SenderState;
import org.questdbsf.table.SuspendedTables;

/**
 * The counters, reports and events of one {@link LanePool}, closed lanes included, and which of
 * them were already reported. Thread-safe; the pool holds its own lock when the set of lanes must
 * not change.
 */
public final class LaneTelemetry {
  private static final long REPORT_DEPARTED_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final int MAX_DEPARTED = 256;
  private static final int MAX_EVENTS = 256;

  private final Adopter adopter;
  private final CounterDeltas sqlTabDeltas = new CounterDeltas();
  private final CounterDeltas driverDeltas = new CounterDeltas();
  private final ArrayDeque<LaneReport> departed = new ArrayDeque<>();
  private final long[] retainedTotals = new long[SfMetric.values().length];
  private final ArrayDeque<SfEvent> events = new ArrayDeque<>();
  private final SuspendedTables suspended;
  private final long[] committed = new long[SfMetric.values().length];
  private final LongAdder ackWaitNanos = new LongAdder();
  private long eventsDropped;
  private Adopter.Snapshot reportedAdopter; // null if the driver has none
  private final Clock clock = ExecutorJvm.ENGINE.clock();
  private long lastDeparture = clock.nanoTime() - REPORT_DEPARTED_NANOS;
  private volatile String queryId;

  /**
   * Creates empty telemetry.
   *
   * @param adopter drains orphaned slots; may be null
   * @param queryId the query that created the pool
   */
  LaneTelemetry(Adopter adopter, String queryId) {
    this.adopter = adopter;
    this.suspended = adopter == null ? new SuspendedTables(this::suspended) : adopter.suspended();
    usedBy(queryId);
  }

  /** Runs on a send loop's thread, so it must not block. */
  private void suspended(String text) {
    SfEvent event = SfEvent.ofTable(clock.now(), queryId, text);
    Housekeeper.soon(
        () -> {
          enqueue(event);
          LanePools.publishAll();
        });
  }

  /** The suspended-table state shared by the pool's lanes and its adopter. */
  SuspendedTables suspended() {
    return suspended;
  }

  /** The query that used the pool last, which gets its reports. */
  String queryId() {
    return queryId;
  }

  void usedBy(String query) {
    queryId = query;
    if (adopter != null) {
      adopter.assignTo(this);
    }
  }

  boolean hasAdopter() {
    return adopter != null;
  }

  boolean isAdopterDraining() {
    return adopter != null && adopter.isDraining();
  }

  /** The slots that the adopter has drained. */
  List<LaneReport> adopted() {
    return adopter == null ? List.of() : adopter.drained();
  }

  /** Keeps the counters of a lane that leaves the pool. */
  synchronized void departed(Lane lane) {
    lastDeparture = clock.nanoTime();
    departed.addLast(lane.report());
    if (departed.size() > MAX_DEPARTED) {
      departed.removeFirst();
    }
    lane.addTo(retainedTotals);
  }

  synchronized List<LaneReport> reports(Collection<Lane> lanes) {
    List<LaneReport> reports = new ArrayList<>(departed);
    lanes.forEach(lane -> reports.add(lane.report()));
    return reports;
  }

  /** Builds a report for the driver, which takes the queued events and the counter increments. */
  synchronized TaskReport report(
      TaskReport.Output output, List<Lane> open, List<Lane> counted, int failedSlots) {
    reportedAdopter = adopter == null ? null : adopter.snapshot(this);
    return new TaskReport(
        ExecutorId.here(),
        Lane.nextIncarnation(), // also grows across JVMs, whose executor ids may repeat
        output,
        reports(counted),
        adopter == null ? List.of() : reportedAdopter.drained(),
        driverDeltas.claim(totals(counted)),
        gauges(open, failedSlots),
        health(worst(open)),
        takeEvents());
  }

  static String health(SenderState state) {
    if (state == null || state.kind() == SenderState.Kind.OK) {
      return "ok";
    }
    StringBuilder text = new StringBuilder(state.kind().name().toLowerCase(Locale.ROOT));
    text.append(" since ").append(state.since());
    if (state.host() != null) {
      text.append(", host ").append(state.host());
    }
    if (state.attempts() > 0) {
      text.append(", ").append(state.attempts()).append(" attempts");
    }
    return state.cause() == null ? text.toString() : text + ": " + state.cause();
  }

  synchronized long[] totals(Collection<Lane> lanes) {
    if (adopter != null) {
      adopter.claim(this, retainedTotals);
    }
    long[] totals = retainedTotals.clone();
    lanes.forEach(lane -> lane.addTo(totals));
    totals[SfMetric.ERROR_NOTIFICATIONS_DROPPED.ordinal()] += eventsDropped;
    totals[SfMetric.ACK_WAIT_MILLIS.ordinal()] += NANOSECONDS.toMillis(ackWaitNanos.sum());
    return totals;
  }

  /** The current gauges; {@code failedSlots} counts the slots that failed in this pool. */
  long[] gauges(Collection<Lane> lanes, int failedSlots) {
    long[] gauges = new long[SfMetric.values().length];
    Set<String> tables = new HashSet<>(); // count a table once, however many lanes see it
    lanes.forEach(lane -> lane.gauge(gauges, tables));
    if (adopter != null) {
      adopter.gauge(this, gauges, tables);
    }
    gauges[SfMetric.SUSPENDED_TABLES.ordinal()] = tables.size();
    int failed = SfMetric.FAILED_SLOTS.ordinal();
    gauges[failed] = Math.max(gauges[failed], failedSlots);
    return gauges;
  }

  /** The worst lane state; null if no lane has tried to connect. */
  SenderState worst(Collection<Lane> lanes) {
    return lanes.stream()
        .map(lane -> lane.sender().state())
        .filter(state -> state.kind() != SenderState.Kind.RECONNECTING || state.host() != null)
        .max(Comparator.comparing(SenderState::kind))
        .orElse(null);
  }

  /** Tracks the increments reported to the SQL tab. */
  CounterDeltas sqlTabDeltas() {
    return sqlTabDeltas;
  }

  /** Tracks the increments reported to the driver. */
  CounterDeltas driverDeltas() {
    return driverDeltas;
  }

  /** Counts the output of a task that committed. */
  public synchronized void committed(TaskReport.Output output) {
    output.addTo(committed);
  }

  /** The committed tasks' part of a counter, which {@link #totals} leaves out. */
  synchronized long committed(SfMetric metric) {
    return committed[metric.ordinal()];
  }

  /** Counts how long a task waited for acknowledgements when it committed. */
  public void waited(long nanos) {
    ackWaitNanos.add(nanos);
  }

  /** Queues an event; drops the oldest if there are too many. */
  public synchronized void enqueue(SfEvent event) {
    events.addLast(event);
    dropOldest();
  }

  private void dropOldest() {
    while (events.size() > MAX_EVENTS) {
      events.removeFirst();
      eventsDropped++;
    }
  }

  /** Takes back an undelivered report, so that the next one includes its counts and events. */
  synchronized void undelivered(TaskReport report) {
    reportedAdopter = null;
    driverDeltas.giveBack(report.counted());
    for (int i = report.events().size() - 1; i >= 0; i--) {
      events.addFirst(report.events().get(i));
    }
    dropOldest();
  }

  /** Removes the queued events: the pool's, then the adopter's, each oldest first. */
  synchronized List<SfEvent> takeEvents() {
    List<SfEvent> taken = new ArrayList<>(events);
    events.clear();
    if (adopter != null) {
      taken.addAll(adopter.takeEvents(queryId));
    }
    return taken;
  }

  /** Whether all events, the adopter's state and the last closed lane have been reported. */
  synchronized boolean isQuiet() {
    return events.isEmpty()
        && (adopter == null || !adopter.hasEvents())
        && (adopter == null || adopter.snapshot(this).equals(reportedAdopter))
        && clock.nanoTime() - lastDeparture > REPORT_DEPARTED_NANOS;
  }
}
