package org.questdbsf.spark.monitor.state;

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
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.SlotStatus;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.TaskReport;
import org.questdbsf.spark.store.driver.SlotProgress;
import org.questdbsf.spark.store.driver.SlotProgress.Adoption;
import org.questdbsf.spark.store.driver.SlotProgress.LaneKey;
import org.questdbsf.spark.store.driver.SlotProgress.Place;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * The driver's account of the rows that wait on executors' disks, for all queries. Rows enter when
 * a task commits or a {@linkplain org.questdbsf.spark survey} finds them. They leave when any
 * executor's report shows them as delivered.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A {@link Place} is a host and a slot's path. A {@link LaneKey} adds the incarnation.
 *   <li>A {@link Snapshot} is an executor's report. It is a survey if it includes a scan of the
 *       disk for unsent rows.
 *   <li>Nobody reports on an orphaned slot, so its rows stay until an executor with the same disk
 *       shows the slot as drained.
 * </ul>
 */
final class SlotTable {

  /** No acknowledgement reaches this FSN, so such rows stay until their slot is drained. */
  private static final long UNKNOWN_FSN = Long.MAX_VALUE;

  /** Rows that one task has committed, or that a survey has found in one slot. */
  private record PendingRows(long lastFsn, long rows, long atNanos, long batch) {
    static PendingRows foundBySurvey(SlotStatus slot, Moment now) {
      return new PendingRows(UNKNOWN_FSN, slot.rows(), now.nanos(), /* batch= */ WaitingSlot.FOUND);
    }
  }

  /**
   * One lane's unacknowledged rows. An outage adds an element for each batch, so avoid scanning the
   * queue.
   */
  private static final class Entry {
    /** The lowest FSN first. An entry leaves the table when this is empty. */
    final Queue<PendingRows> pending =
        new PriorityQueue<>(Comparator.comparingLong(PendingRows::lastFsn));

    final LaneGroup group;
    final LaneKey key;
    final ExecutorId executor;

    /** Identifies the executor's {@code sf_dir} across hosts; null if unknown. */
    @Nullable final String disk;

    /** Always the sum of the rows of {@link #pending}. */
    long rows;

    /** How long before its commit the oldest frame was written; 0 until the slot is orphaned. */
    long writeToCommitNanos;

    /** Null while the executor runs. */
    @Nullable Instant orphanedAt;

    Entry(LaneGroup group, LaneKey key, Snapshot snapshot) {
      this.group = group;
      this.key = key;
      this.executor = snapshot.executor();
      this.disk = snapshot.disk();
    }

    WaitingSlot toWaitingSlot() {
      PendingRows oldest = pending.element();
      return new WaitingSlot(
          executor,
          disk,
          key.place().slot(),
          rows,
          oldest.batch,
          oldest.atNanos - writeToCommitNanos,
          orphanedAt,
          /* stranding= */ null);
    }
  }

  // Two indexes of the same entries. Neither keeps an empty collection.
  private final Map<Place, List<Entry>> byPlace = new HashMap<>();
  private final Map<LaneGroup, Set<Entry>> byGroup = new LinkedHashMap<>();

  /** The entries whose executor is removed. */
  private final Set<Entry> orphans = new LinkedHashSet<>();

  /** The newest survey of {@code sf_dir} by each executor that still runs. */
  private final Map<LaneGroup, Map<ExecutorId, Snapshot>> surveys = new LinkedHashMap<>();

  /** What reports have shown as delivered. After it advances, {@link #trim} releases the rows. */
  private final SlotProgress progress = new SlotProgress();

  /** Is called for a group whenever some of its rows leave the table. */
  private final Consumer<LaneGroup> onChange;

  SlotTable(Consumer<LaneGroup> onChange) {
    this.onChange = onChange;
  }

  private List<Entry> entriesAt(Place place) {
    return List.copyOf(byPlace.getOrDefault(place, List.of()));
  }

  /** Adds the rows that a task has stored. */
  void commit(LaneGroup group, TaskReport report, long batch, Moment now) {
    for (TaskReport.Part part : report.output().parts()) {
      LaneKey key = LaneKey.of(report.snapshot(), part.slot(), part.incarnation());
      add(
          group,
          key,
          report.snapshot(),
          new PendingRows(part.lastFsn(), part.rows(), now.nanos(), batch));
    }
  }

  private void add(LaneGroup group, LaneKey key, Snapshot snapshot, PendingRows added) {
    Entry entry = findOrCreateEntry(group, key, snapshot);
    entry.pending.add(added);
    entry.rows += added.rows;
    trim(entry); // a delivery may be reported before the task's commit
  }

  private Entry findOrCreateEntry(LaneGroup group, LaneKey key, Snapshot snapshot) {
    for (Entry known : entriesAt(key.place())) {
      if (known.key.equals(key)) {
        return known;
      }
    }
    Entry entry = new Entry(group, key, snapshot);
    byPlace.computeIfAbsent(key.place(), place -> new ArrayList<>()).add(entry);
    byGroup.computeIfAbsent(group, lanes -> new LinkedHashSet<>()).add(entry);
    return entry;
  }

  /**
   * Records which slots a snapshot shows adopters sending. Returns the row count of each adoption
   * that is new or is still being sent.
   */
  Map<Adoption, Long> recordAdoptions(Snapshot snapshot) {
    return progress.recordAdoptions(snapshot);
  }

  /** Whether tasks of these groups have committed the rows in the adopted slot. */
  boolean wasCommittedBy(Adoption adoption, Set<String> groupKeys) {
    return entriesAt(adoption.place()).stream()
        .anyMatch(entry ->
            groupKeys.contains(entry.group.key) && entry.toWaitingSlot().holdsCommittedRows());
  }

  /** Releases the rows that a snapshot shows as delivered. Snapshots may arrive out of order. */
  void releaseDelivered(Snapshot snapshot) {
    for (SlotStatus slot : snapshot.slots()) {
      LaneKey key = LaneKey.of(snapshot, slot.slot(), slot.incarnation());
      boolean isUsedByLane = slot.isLane();
      if (isUsedByLane) {
        progress.recordAcknowledged(key, slot.ackedFsn());
      } else if (slot.state() == SlotStatus.State.DRAINED) {
        progress.recordDrained(key.place(), slot.incarnation());
      } else {
        continue; // no other state shows a delivery
      }
      entriesAt(key.place()).forEach(this::trim);
      removeOrphansOfEarlierUse(snapshot, slot);
    }
  }

  /**
   * A lane takes only an empty slot, so a later lane also proves that an orphan is drained.
   * Incarnations follow the wall clock, so those of two executors can be compared.
   */
  private void removeOrphansOfEarlierUse(Snapshot snapshot, SlotStatus slot) {
    removeIf(
        orphans,
        orphan ->
            isSameSlot(orphan, snapshot, slot) && orphan.key.incarnation() < slot.incarnation());
  }

  /**
   * Whether a reported slot is the entry's: the same directory on the same host. An orphan also
   * matches by its disk, which a new pod may have mounted on another host.
   */
  private static boolean isSameSlot(Entry entry, Snapshot snapshot, SlotStatus slot) {
    if (!entry.key.place().slot().equals(slot.slot())) {
      return false;
    }
    boolean isOrphanOnSameDisk =
        entry.orphanedAt != null && entry.disk != null && entry.disk.equals(snapshot.disk());
    return isOrphanOnSameDisk || entry.executor.host().equals(snapshot.executor().host());
  }

  /** Removes an entry's delivered rows, and the entry itself if none are left. */
  private void trim(Entry entry) {
    long acked = progress.deliveredThrough(entry.key);
    long before = entry.rows;
    while (!entry.pending.isEmpty() && entry.pending.peek().lastFsn <= acked) {
      entry.rows -= entry.pending.remove().rows;
    }
    if (entry.pending.isEmpty()) {
      remove(entry);
    } else if (entry.rows < before) {
      onChange.accept(entry.group);
    }
  }

  private void removeIf(Collection<Entry> entries, Predicate<Entry> gone) {
    entries.stream().filter(gone).toList().forEach(this::remove);
  }

  private void remove(Entry entry) {
    removeFromIndex(byPlace, entry.key.place(), entry);
    removeFromIndex(byGroup, entry.group, entry);
    orphans.remove(entry);
    onChange.accept(entry.group);
  }

  private static <K> void removeFromIndex(
      Map<K, ? extends Collection<Entry>> index, K key, Entry entry) {
    Collection<Entry> entries = index.get(key);
    entries.remove(entry);
    if (entries.isEmpty()) {
      index.remove(key);
    }
  }

  /**
   * Removes committed rows whose slot no longer exists. The stream reports that loss separately.
   */
  void removeVanished(LaneGroup group, Predicate<WaitingSlot> vanished) {
    removeIf(byGroup.getOrDefault(group, Set.of()), entry -> vanished.test(entry.toWaitingSlot()));
  }

  /** Replaces an executor's survey. */
  void recordSurvey(LaneGroup group, Snapshot snapshot) {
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

  /**
   * Orphans a removed executor's slots, including those that it was to send as an adopter. Call
   * this again if a commit of that executor arrives later.
   */
  void orphan(LaneGroup group, String executorId, Moment now) {
    replaceSurveysByEntries(group, executorId, now);
    markEntriesAsOrphans(group, executorId, now);
  }

  private void replaceSurveysByEntries(LaneGroup group, String executorId, Moment now) {
    for (Snapshot survey : List.copyOf(surveys.getOrDefault(group, Map.of()).values())) {
      if (survey.executor().id().equals(executorId)) {
        surveys.get(group).remove(survey.executor());
        keepFoundRows(group, survey, now);
      }
    }
  }

  private void markEntriesAsOrphans(LaneGroup group, String executorId, Moment now) {
    for (Entry entry : byGroup.getOrDefault(group, Set.of())) {
      if (entry.executor.id().equals(executorId) && !orphans.contains(entry)) {
        orphans.add(entry);
        entry.orphanedAt = now.instant();
        keepAgeOfOldestFrame(group, entry);
      }
    }
  }

  /** Turns the waiting slots of a survey into entries, so that their rows outlast the survey. */
  private void keepFoundRows(LaneGroup group, Snapshot survey, Moment now) {
    for (SlotStatus slot : survey.slots(SlotStatus.State.WAITING)) {
      if (!hasEntryFor(group, survey, slot)) {
        var found = PendingRows.foundBySurvey(slot, now);
        // The real incarnation is unknown. The survey's number comes from the same counter, so it
        // is above every earlier use of the slot and below every later one.
        long incarnation = survey.number();
        add(group, LaneKey.of(survey, slot.slot(), incarnation), survey, found);
      }
    }
  }

  /** Dates an orphan from when its oldest frame was written, by its executor's last report. */
  private static void keepAgeOfOldestFrame(LaneGroup group, Entry entry) {
    LaneGroup.LastReport last = group.reports.get(entry.executor);
    if (last != null) {
      long ageMillis = last.snapshot().metrics().get(SfMetric.OLDEST_UNACKED_MILLIS);
      long writtenAtNanos = last.atNanos() - TimeUnit.MILLISECONDS.toNanos(ageMillis);
      entry.writeToCommitNanos = Math.max(0, entry.pending.element().atNanos - writtenAtNanos);
    }
  }

  /** Whether an entry of the group already has the rows that a survey has found in a slot. */
  private boolean hasEntryFor(LaneGroup group, Snapshot survey, SlotStatus slot) {
    Place place = new Place(survey.executor().host(), slot.slot());
    return Stream.concat(entriesAt(place).stream(), orphans.stream())
        .anyMatch(entry -> entry.group == group && isSameSlot(entry, survey, slot));
  }

  /**
   * The slots with rows of some groups: the entries, and what only surveys have found. That
   * includes stranded slots, which only an operator can send. A slot that several executors have
   * found counts once, with the lowest number of rows, since that number falls as the slot drains.
   */
  List<WaitingSlot> waitingSlots(Collection<LaneGroup> groups) {
    List<WaitingSlot> slots = new ArrayList<>();
    Map<String, WaitingSlot> found = new TreeMap<>();
    for (LaneGroup group : groups) {
      byGroup.getOrDefault(group, Set.of()).forEach(entry -> slots.add(entry.toWaitingSlot()));
      for (Snapshot survey : surveys.getOrDefault(group, Map.of()).values()) {
        addSurveyedSlots(survey, groups, found);
      }
    }
    slots.addAll(found.values());
    return slots;
  }

  /** Adds to {@code found} a survey's stranded slots, and its waiting slots that have no entry. */
  private void addSurveyedSlots(
      Snapshot survey, Collection<LaneGroup> groups, Map<String, WaitingSlot> found) {
    BinaryOperator<WaitingSlot> fewerRows =
        BinaryOperator.minBy(Comparator.comparingLong(WaitingSlot::rows));
    for (SlotStatus slot : survey.slots()) {
      boolean waitsWithoutEntry =
          slot.state() == SlotStatus.State.WAITING
              && groups.stream().noneMatch(group -> hasEntryFor(group, survey, slot));
      if (slot.state() == SlotStatus.State.STRANDED || waitsWithoutEntry) {
        WaitingSlot waiting =
            WaitingSlot.withoutCommit(
                survey.executor(), survey.disk(), slot.slot(), slot.rows(), slot.stranding());
        String placeAndState = waiting.place() + " " + slot.state();
        found.merge(placeAndState, waiting, fewerRows);
      }
    }
  }
}
