package org.questdbsf.spark.driver;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.ledger.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Json;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotSurvey;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.Snapshot.LaneReport;
import org.questdbsf.spark.report.TaskReport;

/**
 * The driver's view of the pending data in a set of lanes: the executors' gauges, and the committed
 * rows that are not acknowledged yet, by slot and FSN. Batch writes that share lanes share one
 * backlog, because the lanes report only to the write that used them last. So do the runs of one
 * stream. Thread-safe.
 *
 * <p>A lane with such rows is orphaned when Spark removes its executor. Nobody reports on it then,
 * so the backlog ages its rows itself, until another executor reports that the slot is drained.
 *
 * <p>Rows that other processes have left are known from each executor's {@link SlotSurvey}.
 */
final class Backlog {
  /** Identifies a lane: one use of a slot on a host. */
  private record LaneKey(String host, String slot, long incarnation) {}

  private record SlotKey(String host, String slot) {}

  /**
   * Rows of one task, in frames up to this FSN, and when the driver learned of them.
   *
   * @param batch their micro-batch; {@link #NO_BATCH} outside a stream
   */
  private record Committed(long fsn, long rows, long atNanos, long batch) {}

  static final long NO_BATCH = Long.MAX_VALUE;

  /** Stands for the unknown micro-batches of rows that were found on disk. */
  private static final long EARLIER_BATCH = -1;

  /**
   * The rows in orphaned slots.
   *
   * @param since when the first of their executors was removed
   * @param bySlot the rows by {@code host:slot}
   */
  record Orphans(Instant since, Map<String, Long> bySlot) {
    long rows() {
      return bySlot.values().stream().mapToLong(Long::longValue).sum();
    }
  }

  /** An orphaned lane, and since when its oldest frame has waited. */
  private record Orphan(Waiting lane, Instant since, long oldestNanos) {}

  /** A lane's unacknowledged tasks. An outage adds one with each batch, so nothing scans them. */
  private static final class Waiting {
    final Queue<Committed> tasks = new PriorityQueue<>(Comparator.comparingLong(Committed::fsn));
    final ExecutorId executor;
    final String disk;
    long rows;

    Waiting(ExecutorId executor, String disk) {
      this.executor = executor;
      this.disk = disk;
    }

    void add(Committed task) {
      tasks.add(task);
      rows += task.rows();
    }

    /** Removes the tasks up to an FSN. Returns null if none is left. */
    Waiting after(long ackedFsn) {
      while (!tasks.isEmpty() && tasks.peek().fsn() <= ackedFsn) {
        rows -= tasks.remove().rows();
      }
      return tasks.isEmpty() ? null : this;
    }
  }

  /** An executor's gauges, the number of their snapshot, and when they arrived. */
  private record Gauges(MetricValues values, long number, long atNanos) {}

  /** An executor's newest survey, with the number and the disk of its snapshot. */
  private record Found(SlotSurvey survey, long number, String disk) {}

  /** How long a report of suspended tables stays valid. */
  private static final long SUSPENDED_TTL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The number of acks and of adoptions that are kept. Both may be reported before a commit. */
  private static final int MAX_LANES = 4096;

  private final Clock clock;
  private final Map<ExecutorId, Gauges> gauges = new HashMap<>();

  /** By slot, then by incarnation. No entry is empty. */
  private final Map<SlotKey, NavigableMap<Long, Waiting>> waiting = new HashMap<>();

  private final Map<LaneKey, Long> acked = newest();

  /** Lanes of a slot below this incarnation have been drained by an adopter. */
  private final Map<SlotKey, Long> adopted = newest();

  /** Each of these lanes is also in {@link #waiting}. */
  private final Map<LaneKey, Orphan> orphans = new HashMap<>();

  private final Map<ExecutorId, Found> found = new HashMap<>();
  private boolean orphansChanged;
  private Predicate<Path> sentByOthers = slot -> false;

  Backlog(Clock clock) {
    this.clock = clock;
  }

  private static <K> Map<K, Long> newest() {
    return new LinkedHashMap<>() {
      private static final long serialVersionUID = 1L;

      @Override
      protected boolean removeEldestEntry(Map.Entry<K, Long> eldest) {
        return size() > MAX_LANES;
      }
    };
  }

  /** Stores a snapshot's gauges, unless a newer one has overtaken it. */
  synchronized void setGauges(Snapshot snapshot) {
    Gauges last = gauges.get(snapshot.executor());
    if (last == null || snapshot.number() >= last.number()) {
      Gauges now = new Gauges(snapshot.metrics(), snapshot.number(), clock.nanoTime());
      gauges.put(snapshot.executor(), now);
      if (snapshot.slots() != null) {
        found.put(
            snapshot.executor(), new Found(snapshot.slots(), snapshot.number(), snapshot.disk()));
      }
    }
  }

  /** Orphans the executor's lanes and drops its gauges. Call it again after a late commit. */
  synchronized void executorRemoved(String executorId) {
    for (ExecutorId executor : List.copyOf(found.keySet())) {
      if (executor.id().equals(executorId)) {
        keepFound(executor, found.remove(executor));
      }
    }
    waiting.forEach(
        (slot, lanes) ->
            lanes.forEach(
                (incarnation, lane) -> {
                  if (lane.executor.id().equals(executorId)) {
                    LaneKey key = new LaneKey(slot.host(), slot.slot(), incarnation);
                    orphansChanged |= orphans.putIfAbsent(key, orphan(lane)) == null;
                  }
                }));
    gauges.keySet().removeIf(executor -> executor.id().equals(executorId));
  }

  /** The slots that a removed executor was sending wait like its own lanes. */
  private void keepFound(ExecutorId executor, Found last) {
    last.survey()
        .waiting()
        .forEach(
            (slot, rows) ->
                waiting.computeIfAbsent(
                    new SlotKey(executor.host(), slot),
                    key -> {
                      Waiting lane = new Waiting(executor, last.disk());
                      lane.add(
                          new Committed(Long.MAX_VALUE, rows, clock.nanoTime(), EARLIER_BATCH));
                      return new TreeMap<>(Map.of(last.number(), lane));
                    }));
  }

  /** A frame is older than its commit, so the executor's last report may know a greater age. */
  private Orphan orphan(Waiting lane) {
    long oldest = lane.tasks.element().atNanos();
    Gauges last = gauges.get(lane.executor);
    if (last != null) {
      long age = last.values().get(SfMetric.OLDEST_UNACKED_MILLIS);
      long reported = last.atNanos() - TimeUnit.MILLISECONDS.toNanos(age);
      oldest = reported - oldest < 0 ? reported : oldest;
    }
    return new Orphan(lane, clock.now(), oldest);
  }

  synchronized Optional<Orphans> orphans() {
    Map<String, Long> bySlot = new TreeMap<>();
    orphans.forEach(
        (key, orphan) ->
            bySlot.merge(key.host() + ":" + key.slot(), orphan.lane().rows, Long::sum));
    return orphans.values().stream()
        .map(Orphan::since)
        .min(Comparator.naturalOrder())
        .map(since -> new Orphans(since, bySlot));
  }

  /** Whether a lane was orphaned since the last call, or the last orphan was drained. */
  synchronized boolean takeOrphansChanged() {
    boolean changed = orphansChanged;
    orphansChanged = false;
    return changed;
  }

  /** A gauge over all executors. */
  synchronized long gauge(SfMetric metric) {
    if (metric == SfMetric.UNDELIVERED_ROWS) {
      return undeliveredRows();
    }
    MetricSum sum = new MetricSum(metric);
    gauges.keySet().forEach(executor -> sum.add(executor.host(), gauge(metric, executor)));
    if (metric == SfMetric.OLDEST_UNACKED_MILLIS) {
      long now = clock.nanoTime();
      for (Orphan orphan : orphans.values()) {
        sum.add("", TimeUnit.NANOSECONDS.toMillis(now - orphan.oldestNanos()));
      }
    }
    return sum.value();
  }

  synchronized long gauge(SfMetric metric, ExecutorId executor) {
    Gauges last = gauges.get(executor);
    if (last == null) {
      return 0;
    }
    boolean expired =
        (metric == SfMetric.SUSPENDED_TABLES || metric == SfMetric.INVISIBLE_ROWS)
            && clock.nanoTime() - last.atNanos() > SUSPENDED_TTL_NANOS;
    return expired ? 0 : last.values().get(metric);
  }

  /** Adds the rows that a report commits, and removes those that it shows as delivered. */
  synchronized void trackRows(TaskReport report, boolean onDisk, long batch) {
    String host = report.snapshot().executor().host();
    if (onDisk) {
      report.output().parts().forEach(part -> addCommitted(report.snapshot(), part, batch));
    }
    for (LaneReport lane : report.snapshot().lanes()) {
      LaneKey key = new LaneKey(host, lane.slot(), lane.incarnation());
      if (onDisk) {
        acked.merge(key, lane.ackedFsn(), Math::max);
      }
      acknowledged(new SlotKey(host, lane.slot()), lane);
    }
    for (LaneReport slot : report.snapshot().adopted()) {
      SlotKey key = new SlotKey(host, slot.slot());
      adopted.merge(key, slot.incarnation(), Math::max);
      change(key, lanes -> lanes.headMap(slot.incarnation()).clear());
    }
    if (!orphans.isEmpty()) {
      releaseOrphans(report.snapshot());
    }
  }

  /**
   * Forgets the orphans that a snapshot shows as drained. A later lane on the slot shows that too,
   * since a lane takes only an empty slot. The executor may see the same disk from another host.
   */
  private void releaseOrphans(Snapshot snapshot) {
    Map<String, Long> emptyAt = new HashMap<>();
    Stream.concat(snapshot.lanes().stream(), snapshot.adopted().stream())
        .forEach(slot -> emptyAt.merge(slot.slot(), slot.incarnation(), Math::max));
    for (LaneKey key : List.copyOf(orphans.keySet())) {
      Waiting lane = orphans.get(key).lane();
      boolean sameDisk =
          key.host().equals(snapshot.executor().host())
              || (lane.disk != null && lane.disk.equals(snapshot.disk()));
      boolean drained =
          sameDisk && emptyAt.getOrDefault(key.slot(), Long.MIN_VALUE) > key.incarnation();
      if (drained || lane.tasks.isEmpty()) {
        change(new SlotKey(key.host(), key.slot()), lanes -> lanes.remove(key.incarnation()));
        orphans.remove(key);
        orphansChanged |= orphans.isEmpty();
      }
    }
  }

  private void addCommitted(Snapshot writer, TaskReport.Part part, long batch) {
    String host = writer.executor().host();
    SlotKey slot = new SlotKey(host, part.slot());
    if (part.lastFsn() > acked.getOrDefault(new LaneKey(host, part.slot(), part.incarnation()), -1L)
        && part.incarnation() >= adopted.getOrDefault(slot, Long.MIN_VALUE)) {
      waiting
          .computeIfAbsent(slot, key -> new TreeMap<>())
          .computeIfAbsent(part.incarnation(), key -> new Waiting(writer.executor(), writer.disk()))
          .add(new Committed(part.lastFsn(), part.rows(), clock.nanoTime(), batch));
    }
  }

  private void acknowledged(SlotKey slot, LaneReport lane) {
    change(
        slot,
        lanes ->
            lanes.computeIfPresent(lane.incarnation(), (key, rows) -> rows.after(lane.ackedFsn())));
  }

  private void change(SlotKey slot, Consumer<NavigableMap<Long, Waiting>> removal) {
    waiting.computeIfPresent(
        slot,
        (key, lanes) -> {
          removal.accept(lanes);
          return lanes.isEmpty() ? null : lanes;
        });
  }

  /** Rows that are committed and not known to be acknowledged. */
  synchronized long undeliveredRows() {
    return rowsOfTasks() + foundSlots().stream().mapToLong(SlotUse::rows).sum();
  }

  /** The undelivered rows whose commits the driver has seen. */
  synchronized long rowsOfTasks() {
    return waiting.values().stream().mapToLong(Backlog::rows).sum();
  }

  /** The slots of the surveys, each once, without those whose rows the driver has counted. */
  private Collection<SlotUse> foundSlots() {
    Map<SlotKey, SlotUse> slots = new HashMap<>();
    found.forEach(
        (executor, last) ->
            last.survey()
                .waiting()
                .forEach(
                    (slot, rows) ->
                        slots.merge(
                            new SlotKey(executor.host(), slot),
                            new SlotUse(executor.host(), last.disk(), slot, rows),
                            BinaryOperator.minBy(Comparator.comparingLong(SlotUse::rows)))));
    slots.keySet().removeIf(waiting::containsKey);
    orphans.forEach(
        (key, orphan) ->
            slots
                .values()
                .removeIf(
                    slot ->
                        slot.slot().equals(key.slot())
                            && slot.disk() != null
                            && slot.disk().equals(orphan.lane().disk)));
    return slots.values();
  }

  /** The slots that hold undelivered rows, the query's own stranded ones included. */
  synchronized List<SlotUse> slots() {
    List<SlotUse> slots = new ArrayList<>(foundSlots());
    waiting.forEach(
        (slot, lanes) ->
            slots.add(
                new SlotUse(
                    slot.host(), lanes.lastEntry().getValue().disk, slot.slot(), rows(lanes))));
    found.forEach(
        (executor, last) ->
            last.survey().stranded().stream()
                .filter(SlotSurvey.Stranded::own)
                .map(one -> new SlotUse(executor.host(), last.disk(), one.slot(), one.rows()))
                .filter(one -> !slots.contains(one))
                .forEach(slots::add));
    return slots;
  }

  /** The first micro-batch that has undelivered rows; {@link #NO_BATCH} if none has. */
  synchronized long firstUndeliveredBatch() {
    return hasFoundRows()
        ? EARLIER_BATCH
        : oldestTasks().mapToLong(Committed::batch).min().orElse(NO_BATCH);
  }

  /** Whether rows are undelivered that were committed before this time of the clock. */
  synchronized boolean hasRowsBefore(long nanos) {
    return hasFoundRows()
        || oldestTasks()
            .anyMatch(task -> task.batch() == EARLIER_BATCH || task.atNanos() - nanos <= 0);
  }

  private boolean hasFoundRows() {
    return !foundSlots().isEmpty()
        || stranded().values().stream().anyMatch(SlotSurvey.Stranded::own);
  }

  private Stream<Committed> oldestTasks() {
    return waiting.values().stream()
        .flatMap(lanes -> lanes.values().stream())
        .map(lane -> lane.tasks.element());
  }

  /**
   * Sets which slots another stream of this driver sends. A new executor may have met this write
   * before that stream, and then takes its slots for stranded. The test must take no lock.
   */
  synchronized void leaveToOthers(Predicate<Path> test) {
    sentByOthers = test;
  }

  /** The stranded slots by {@code host:slot}. */
  synchronized Map<String, SlotSurvey.Stranded> stranded() {
    Map<String, SlotSurvey.Stranded> bySlot = new TreeMap<>();
    found.forEach(
        (executor, last) ->
            last.survey().stranded().stream()
                .filter(one -> one.own() || !sentByOthers.test(Path.of(one.slot())))
                .forEach(one -> bySlot.put(executor.host() + ":" + one.slot(), one)));
    return bySlot;
  }

  /** The hosts on which a running executor has surveyed {@code sf_dir}. */
  synchronized Set<String> surveyedHosts() {
    return found.keySet().stream().map(ExecutorId::host).collect(Collectors.toSet());
  }

  /** Forgets the surveys, because a new run may send other slots, or look elsewhere. */
  synchronized void forgetSurveys() {
    found.clear();
  }

  /** Forgets the rows, committed before this time of the clock, whose slot no longer exists. */
  synchronized void forgetVanished(Predicate<SlotUse> isGone, long beforeNanos) {
    for (SlotKey slot : List.copyOf(waiting.keySet())) {
      Predicate<Waiting> vanished =
          lane ->
              lane.tasks.element().atNanos() - beforeNanos < 0
                  && isGone.test(new SlotUse(slot.host(), lane.disk, slot.slot(), lane.rows));
      change(slot, lanes -> lanes.values().removeIf(vanished));
    }
    boolean had = !orphans.isEmpty();
    orphans
        .keySet()
        .removeIf(
            key ->
                !waiting
                    .getOrDefault(new SlotKey(key.host(), key.slot()), new TreeMap<>())
                    .containsKey(key.incarnation()));
    orphansChanged |= had && orphans.isEmpty();
  }

  /** The undelivered rows by {@code host:slot}. */
  synchronized Map<String, Long> undeliveredBySlot() {
    Map<String, Long> bySlot = new TreeMap<>();
    waiting.forEach((slot, lanes) -> bySlot.put(slot.host() + ":" + slot.slot(), rows(lanes)));
    foundSlots().forEach(slot -> bySlot.put(slot.host() + ":" + slot.slot(), slot.rows()));
    return bySlot;
  }

  /** Lists an executor's open lanes, and the other slots in which it has left rows. */
  synchronized void describe(ExecutorId executor, List<LaneReport> open, ArrayNode json) {
    Map<String, ObjectNode> bySlot = new TreeMap<>();
    for (LaneReport lane : open) {
      String connection = lane.connection().name().toLowerCase(Locale.ROOT);
      bySlot.put(
          lane.slot(), lane(lane.slot(), connection).put("unacked_frames", lane.unackedFrames()));
    }
    waiting.forEach(
        (slot, lanes) ->
            lanes.forEach(
                (incarnation, lane) -> {
                  if (lane.executor.equals(executor)) {
                    boolean orphan =
                        orphans.containsKey(new LaneKey(slot.host(), slot.slot(), incarnation));
                    ObjectNode one =
                        bySlot.computeIfAbsent(
                            slot.slot(), key -> lane(key, orphan ? "orphaned" : "closed"));
                    one.put("undelivered_rows", one.get("undelivered_rows").asLong() + lane.rows);
                  }
                }));
    json.addAll(bySlot.values());
  }

  private static ObjectNode lane(String slot, String connection) {
    return Json.object()
        .put("slot", slot)
        .put("connection", connection)
        .put("undelivered_rows", 0L);
  }

  private static long rows(Map<Long, Waiting> lanes) {
    return lanes.values().stream().mapToLong(lane -> lane.rows).sum();
  }
}
