package org.questdbsf.spark.sim;

import java.util.ArrayList;
import java.util.List;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;

/** An executor's lane and adopter for one route. Counts and reports as {@code Reporter} does. */
final class Pool {
  private static final int MAX_RECEIPTS = 16;

  /** A report, with the rows whose receipts it has, and the rows that its counters include. */
  record Message(TaskReport report, List<Rows> receipts, List<Rows> counted) {}

  final List<Route.Slot> adopted = new ArrayList<>();
  final List<Rows> sent = new ArrayList<>();

  /** Whether a task waits for a connection, before its next frame. */
  boolean taskWaits;

  /** Of such tasks, in the current series. */
  int reconnects;

  private final World world;
  private final Route route;
  private final ExecutorId executor;
  private final List<SlotStatus> history = new ArrayList<>();
  @Nullable private Route.Slot lane;
  private long incarnation;
  private long published = -1;
  private long acked = -1;
  private RunId user;
  private long series;

  /** The current series counts the sent rows from this index on. */
  private int seriesStart;

  private int countedRows;

  Pool(World world, Route route, ExecutorId executor, RunId user) {
    this.world = world;
    this.route = route;
    this.executor = executor;
    this.user = user;
    this.series = world.nextNumber();
    for (Route.Slot slot : onDisk()) {
      if (slot.waiting.isEmpty()) {
        history.add(SlotStatus.drained(slot.path, world.nextNumber()));
      } else {
        adopted.add(slot);
        history.add(SlotStatus.adopted(slot.path, world.nextNumber(), slot.rows()));
      }
    }
  }

  private List<Route.Slot> onDisk() {
    return route.slots.stream().filter(slot -> slot.host.equals(executor.host())).toList();
  }

  void usedBy(RunId run) {
    if (run.number() > user.number()) {
      user = run;
      series = world.nextNumber();
      seriesStart = countedRows;
      reconnects = 0;
    }
  }

  TaskReport.Part write(Rows rows) {
    if (lane == null) {
      lane =
          onDisk().stream()
              .filter(slot -> slot.waiting.isEmpty())
              .findFirst()
              .orElseGet(this::newSlot);
      incarnation = world.nextNumber();
    }
    rows.fsn = ++published;
    lane.waiting.add(rows);
    if (!route.job.stores) {
      send();
    }
    return new TaskReport.Part(lane.path, incarnation, rows.fsn, rows.count);
  }

  private Route.Slot newSlot() {
    String path = "/sf/" + route.table + "/family-" + onDisk().size();
    var slot = new Route.Slot(executor.host(), path, world.clock.epochMillis());
    if (route.job.stores) {
      route.slots.add(slot);
    }
    return slot;
  }

  boolean hasRows() {
    return !adopted.isEmpty() || lane != null && !lane.waiting.isEmpty();
  }

  /** Sends the rows of one task, if the server is up. */
  void send() {
    if (!world.accepts(route.job) || !hasRows()) {
      return;
    }
    boolean ofLane = adopted.isEmpty() || lane != null && !lane.waiting.isEmpty() && world.oneIn(2);
    Route.Slot slot = ofLane ? lane : adopted.get(0);
    Rows rows = slot.waiting.remove();
    world.clock.pass(1_000_000);
    route.log.add(rows);
    rows.sentInRun = route.job.runs;
    rows.receipt =
        new Receipt(
            route.settings.config().endpoints().get(0),
            route.table,
            route.job.routes.indexOf(route),
            route.table,
            route.log.size(),
            world.clock.nanoTime());
    sent.add(rows);
    world.note("sent", rows, executor);
    if (ofLane) {
      acked = rows.fsn;
    } else if (slot.waiting.isEmpty()) {
      adopted.remove(slot);
      history.add(SlotStatus.drained(slot.path, world.nextNumber()));
    }
  }

  void drain() {
    while (world.accepts(route.job) && hasRows()) {
      send();
    }
  }

  boolean seesSuspension() {
    return route.suspended && world.accepts(route.job) && !sent.isEmpty();
  }

  Message report(TaskReport.Output output, boolean lists) {
    countedRows = sent.size();
    List<Rows> counted = List.copyOf(sent.subList(seriesStart, countedRows));
    List<Rows> latest =
        List.copyOf(sent.subList(Math.max(0, countedRows - MAX_RECEIPTS), countedRows));
    MetricValues metrics =
        new MetricValues()
            .add(SfMetric.FRAMES_ACKED, counted.size())
            .add(SfMetric.RECONNECTS_SUCCEEDED, reconnects)
            .add(SfMetric.ROWS_DROPPED, counted.stream().mapToLong(rows -> rows.refused).sum())
            .add(SfMetric.UNACKED_FRAMES, published - acked + adopted.size())
            .add(SfMetric.DRAINERS_ACTIVE, adopted.size())
            .add(SfMetric.SUSPENDED_TABLES, seesSuspension() ? 1 : 0);
    List<SlotStatus> slots = new ArrayList<>(history);
    if (lane != null) {
      slots.add(
          SlotStatus.ofLane(lane.path, SlotStatus.State.CONNECTED, incarnation, published, acked));
    }
    adopted.forEach(slot -> slots.add(SlotStatus.found(slot.path, slot.rows(), null)));
    if (lists) {
      onDisk().forEach(slot -> slots.add(SlotStatus.listed(slot.path, slot.createdMillis)));
    }
    var snapshot =
        new Snapshot(
            executor,
            user,
            series,
            world.nextNumber(),
            metrics,
            hasRows() || taskWaits ? world.attempt(route.job) : Health.OK,
            executor.host() + route.table,
            slots,
            true,
            lists,
            latest.stream().map(rows -> rows.receipt).toList(),
            world.clock.nanoTime());
    return new Message(new TaskReport(output, snapshot, List.of()), latest, counted);
  }
}
