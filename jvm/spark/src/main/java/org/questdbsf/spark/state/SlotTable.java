package org.questdbsf.spark.state;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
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
import javax.annotation.Nullable;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;

/**
 * The rows that wait in slots, for all queries: rows that tasks have committed, and rows that
 * surveys have found. Any executor's report can release rows, whichever write the report is about.
 *
 * <p>A slot is orphaned when Spark removes its executor. Nobody reports on the slot then, so its
 * rows stay until an executor with the same disk shows the slot as drained.
 */
final class SlotTable {
  /**
   * Bounds the maps that remember a slot's progress, which may be reported before the task's
   * commit. If an entry is evicted, the next report releases the rows.
   */
  private static final int MAX_PROGRESS = 16_384;

  /** No acknowledgement reaches this FSN, so such rows stay until their slot is drained. */
  private static final long UNKNOWN_FSN = Long.MAX_VALUE;

  record Place(String host, String slot) {}

  /** A slot's rows since the slot was last empty, however many adopters send them in turn. */
  record Adoption(Place place, long drainedBelow) {}

  /** One opening of a slot. A later lane in the same slot has a higher incarnation. */
  private record LaneKey(Place place, long incarnation) {}

  /** The rows of one task, in frames up to this FSN. */
  private record Commit(long fsn, long rows, long atNanos, long batch) {}

  /**
   * One lane's unacknowledged commits. An outage adds a commit for each batch, so nothing scans the
   * queue.
   */
  private static final class Entry {
    /** The lowest FSN first. An entry leaves the table with its last commit. */
    final Queue<Commit> commits = new PriorityQueue<>(Comparator.comparingLong(Commit::fsn));

    final LaneGroup group;
    final LaneKey key;
    final ExecutorId executor;
    @Nullable final String disk;

    /** Always the sum of the rows of {@link #commits}. */
    long rows;

    /** How much older than its commit the oldest frame was when the slot was orphaned. */
    long extraAgeNanos;

    /** Null while the executor runs. */
    @Nullable Instant orphanedAt;

    Entry(LaneGroup group, LaneKey key, Snapshot writer) {
      this.group = group;
      this.key = key;
      this.executor = writer.executor();
      this.disk = writer.disk();
    }

    WaitingSlot view() {
      Commit oldest = commits.element();
      return new WaitingSlot(
          executor,
          disk,
          key.place.slot,
          rows,
          oldest.batch,
          oldest.atNanos - extraAgeNanos,
          orphanedAt,
          null);
    }
  }

  // Two indexes of the same entries. Neither keeps an empty collection.
  private final Map<Place, List<Entry>> byPlace = new HashMap<>();
  private final Map<LaneGroup, Set<Entry>> byGroup = new LinkedHashMap<>();

  /** The entries whose executor is removed. */
  private final Set<Entry> orphans = new LinkedHashSet<>();

  /** The newest survey of {@code sf_dir} by each executor that still runs. */
  private final Map<LaneGroup, Map<ExecutorId, Snapshot>> surveys = new LinkedHashMap<>();

  /** The highest FSN that any report has shown as acknowledged. */
  private final Map<LaneKey, Long> ackedFsns = new LruMap<>(MAX_PROGRESS);

  /** All lanes of the slot with a lower incarnation than this have had their rows delivered. */
  private final Map<Place, Long> drainedBelow = new LruMap<>(MAX_PROGRESS);

  /** The adoptions that reports have shown, with their rows. */
  private final Map<LaneKey, Long> adoptions = new LruMap<>(MAX_PROGRESS);

  private final Consumer<LaneGroup> onChange;

  SlotTable(Consumer<LaneGroup> onChange) {
    this.onChange = onChange;
  }

  private static LaneKey key(Snapshot from, String slot, long incarnation) {
    return new LaneKey(new Place(from.executor().host(), slot), incarnation);
  }

  private List<Entry> at(Place place) {
    return List.copyOf(byPlace.getOrDefault(place, List.of()));
  }

  /** Adds the rows that a task has stored. */
  void commit(LaneGroup group, TaskReport report, long batch, Moment now) {
    for (TaskReport.Part part : report.output().parts()) {
      LaneKey key = key(report.snapshot(), part.slot(), part.incarnation());
      add(
          group,
          key,
          report.snapshot(),
          new Commit(part.lastFsn(), part.rows(), now.nanos(), batch));
    }
  }

  private void add(LaneGroup group, LaneKey key, Snapshot writer, Commit commit) {
    Entry entry =
        at(key.place).stream().filter(known -> known.key.equals(key)).findAny().orElse(null);
    if (entry == null) {
      entry = new Entry(group, key, writer);
      byPlace.computeIfAbsent(key.place, place -> new ArrayList<>()).add(entry);
      byGroup.computeIfAbsent(group, lanes -> new LinkedHashSet<>()).add(entry);
    }
    entry.commits.add(commit);
    entry.rows += commit.rows;
    trim(entry);
  }

  /**
   * The rows of each adoption that is still draining, or that this snapshot is the first to show.
   */
  Map<Adoption, Long> adoptions(Snapshot snapshot) {
    Map<Adoption, Long> open = new HashMap<>();
    for (SlotStatus slot : snapshot.slots(SlotStatus.State.ADOPTED)) {
      LaneKey key = key(snapshot, slot.slot(), slot.incarnation());
      long drained = drainedBelow.getOrDefault(key.place, Long.MIN_VALUE);
      boolean isNew = adoptions.put(key, slot.rows()) == null;
      if (isNew || drained < slot.incarnation()) {
        open.put(new Adoption(key.place, drained), slot.rows());
      }
    }
    return open;
  }

  /** Whether the adopted rows are known from commits of one of these groups. */
  boolean isCommitted(Adoption adoption, Set<String> groupKeys) {
    return at(adoption.place).stream()
        .anyMatch(entry -> groupKeys.contains(entry.group.key) && entry.view().isCommitted());
  }

  /** Releases the rows that a snapshot of any age shows as delivered. */
  void release(Snapshot snapshot) {
    for (SlotStatus slot : snapshot.slots()) {
      LaneKey key = key(snapshot, slot.slot(), slot.incarnation());
      if (slot.isLane()) {
        ackedFsns.merge(key, slot.ackedFsn(), Math::max);
      } else if (slot.state() == SlotStatus.State.DRAINED) {
        drainedBelow.merge(key.place, slot.incarnation(), Math::max);
      } else {
        continue;
      }
      at(key.place).forEach(this::trim);
      // A lane takes only an empty slot, so a later lane also proves that an orphan is drained.
      removeIf(
          orphans,
          orphan ->
              isSameSlot(orphan, snapshot, slot) && orphan.key.incarnation < slot.incarnation());
    }
  }

  /** A new pod may see the disk of an orphan from another host. */
  private static boolean isSameSlot(Entry entry, Snapshot from, SlotStatus slot) {
    boolean moved =
        entry.orphanedAt != null && entry.disk != null && entry.disk.equals(from.disk());
    return entry.key.place.slot.equals(slot.slot())
        && (moved || entry.executor.host().equals(from.executor().host()));
  }

  /** Removes an entry's delivered commits, and the entry itself if no commit is left. */
  private void trim(Entry entry) {
    boolean drained =
        entry.key.incarnation < drainedBelow.getOrDefault(entry.key.place, Long.MIN_VALUE);
    long acked = drained ? Long.MAX_VALUE : ackedFsns.getOrDefault(entry.key, -1L);
    long before = entry.rows;
    while (!entry.commits.isEmpty() && entry.commits.peek().fsn <= acked) {
      entry.rows -= entry.commits.remove().rows;
    }
    if (entry.commits.isEmpty()) {
      remove(entry);
    } else if (entry.rows < before) {
      onChange.accept(entry.group);
    }
  }

  private void removeIf(Collection<Entry> entries, Predicate<Entry> gone) {
    entries.stream().filter(gone).toList().forEach(this::remove);
  }

  private void remove(Entry entry) {
    byPlace.get(entry.key.place).remove(entry);
    byPlace.remove(entry.key.place, List.of());
    byGroup.get(entry.group).remove(entry);
    byGroup.remove(entry.group, Set.of());
    orphans.remove(entry);
    onChange.accept(entry.group);
  }

  /** Removes committed rows whose slot no longer exists. The ledger's alarm stands for them. */
  void removeVanished(LaneGroup group, Predicate<WaitingSlot> vanished) {
    removeIf(byGroup.getOrDefault(group, Set.of()), entry -> vanished.test(entry.view()));
  }

  /** Replaces an executor's survey. */
  void surveyed(LaneGroup group, Snapshot snapshot) {
    surveys.computeIfAbsent(group, key -> new HashMap<>()).put(snapshot.executor(), snapshot);
  }

  /** The hosts on which a running executor has surveyed a group's {@code sf_dir}. */
  Set<String> surveyedHosts(LaneGroup group) {
    return surveys.getOrDefault(group, Map.of()).keySet().stream()
        .map(ExecutorId::host)
        .collect(Collectors.toSet());
  }

  void forgetSurveys(LaneGroup group) {
    surveys.remove(group);
  }

  /** Orphans an executor's lanes, and the slots that it was sending. Repeat after a late commit. */
  void orphan(LaneGroup group, String executorId, Moment now) {
    for (Snapshot survey : List.copyOf(surveys.getOrDefault(group, Map.of()).values())) {
      if (survey.executor().id().equals(executorId)) {
        surveys.get(group).remove(survey.executor());
        for (SlotStatus slot : survey.slots(SlotStatus.State.WAITING)) {
          if (!isCounted(group, survey, slot)) {
            var found = new Commit(UNKNOWN_FSN, slot.rows(), now.nanos(), WaitingSlot.FOUND);
            long incarnation = survey.number(); // an executor draws both from one counter
            add(group, key(survey, slot.slot(), incarnation), survey, found);
          }
        }
      }
    }
    for (Entry entry : byGroup.getOrDefault(group, Set.of())) {
      if (entry.executor.id().equals(executorId) && orphans.add(entry)) {
        entry.orphanedAt = now.instant();
        LaneGroup.LastReport last = group.reports.get(entry.executor);
        if (last != null) { // a frame is older than its commit
          long age =
              TimeUnit.MILLISECONDS.toNanos(
                  last.snapshot().metrics().get(SfMetric.OLDEST_UNACKED_MILLIS));
          entry.extraAgeNanos = Math.max(0, entry.commits.element().atNanos - last.atNanos() + age);
        }
      }
    }
  }

  /** Whether an entry of the group already has the rows that a survey has found in a slot. */
  private boolean isCounted(LaneGroup group, Snapshot survey, SlotStatus slot) {
    return Stream.concat(at(key(survey, slot.slot(), 0).place).stream(), orphans.stream())
        .anyMatch(entry -> entry.group == group && isSameSlot(entry, survey, slot));
  }

  /** The rows of some groups. A slot that several executors have found counts once. */
  List<WaitingSlot> of(Collection<LaneGroup> groups) {
    List<WaitingSlot> slots = new ArrayList<>();
    Map<String, WaitingSlot> found = new TreeMap<>();
    for (LaneGroup group : groups) {
      byGroup.getOrDefault(group, Set.of()).forEach(entry -> slots.add(entry.view()));
      for (Snapshot survey : surveys.getOrDefault(group, Map.of()).values()) {
        for (SlotStatus slot : survey.slots()) {
          boolean waitsUncounted =
              slot.state() == SlotStatus.State.WAITING
                  && groups.stream().noneMatch(any -> isCounted(any, survey, slot));
          if (slot.state() == SlotStatus.State.STRANDED || waitsUncounted) {
            WaitingSlot rows =
                WaitingSlot.found(
                    survey.executor(), survey.disk(), slot.slot(), slot.rows(), slot.stranding());
            found.merge(
                rows.place() + " " + slot.state(),
                rows,
                BinaryOperator.minBy(Comparator.comparingLong(WaitingSlot::rows)));
          }
        }
      }
    }
    slots.addAll(found.values());
    return slots;
  }
}
