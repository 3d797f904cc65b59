package org.questdbsf.spark.monitor.state;

import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.report.FailureCause;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.SlotProgress;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * Counts the rows of one query and how many were dropped, so that the user can be warned when most
 * are. Each {@linkplain org.questdbsf.spark.monitor.state destination} has counts of its own, which
 * this class keeps in step with the query's totals. It also excuses drops of which the user has
 * been told, and keeps what the warning quotes.
 *
 * <ul>
 *   <li>The backlog of an adopted {@linkplain org.questdbsf.spark slot} may be dropped too, so its
 *       rows count in the totals.
 *   <li>Rows are committed once the driver has seen their Spark task commit. They may still be
 *       unsent in a slot. The driver knows of other unsent rows from a disk scan or a checkpoint.
 *   <li>{@code await_visible} throws if most rows were dropped.
 * </ul>
 */
final class QueryDrops {
  private static final int MAX_ADOPTIONS = 16_384;

  /** The query's own map, which this class only reads. */
  private final Map<String, Destination> destinations;

  private final SlotTable slots;

  /** For each adopted slot, the keys of the destinations that have seen the adoption. */
  private final Map<SlotProgress.Adoption, Set<String>> adoptions = new LruMap<>(MAX_ADOPTIONS);

  private DropTotals totals = DropTotals.NONE;

  /**
   * The totals when {@code await_visible} last threw; null before that, and once its drops are
   * excused.
   */
  @Nullable private DropTotals totalsAtFailedWait;

  /** The health state for the drops up to the start of the running tasks. */
  private Verdict verdictBeforeTasks = Verdict.OK;

  /** The last write that dropped rows, or else the first write. Advice quotes its options. */
  private WriteSpec lastDropper;

  /** Null until an event has told of dropped rows. */
  @Nullable private String lastDropReason;

  QueryDrops(WriteSpec first, Map<String, Destination> destinations, SlotTable slots) {
    this.lastDropper = first;
    this.destinations = destinations;
    this.slots = slots;
  }

  DropTotals totals() {
    return totals;
  }

  /** Adds the committed rows that earlier queries have left unsent at a destination. */
  void addBacklogOf(Destination destination) {
    List<WaitingSlot> waiting = waitingSlotsOf(destination);
    long rows = WaitingSlot.rows(waiting, WaitingSlot::holdsCommittedRows);
    destination.drops.addCommittedBacklog(rows);
    totals = totals.plusRows(rows);
  }

  private List<WaitingSlot> waitingSlotsOf(Destination destination) {
    return slots.waitingSlots(List.of(destination.group));
  }

  /**
   * Adds the rows of an adopted slot to the totals against which drops are measured. Executors
   * report an adoption repeatedly, but it counts once for the query and once for each destination.
   */
  void addAdopted(Destination destination, SlotProgress.Adoption adoption, long rows) {
    Set<String> seenByDestinations = adoptions.computeIfAbsent(adoption, key -> new HashSet<>());
    if (seenByDestinations.contains(destination.group.key)) {
      return;
    }
    if (seenByDestinations.isEmpty()) {
      addAdoptedToQuery(adoption, rows);
    }
    seenByDestinations.add(destination.group.key);
    addAdoptedToDestination(destination, adoption, rows);
  }

  private void addAdoptedToQuery(SlotProgress.Adoption adoption, long rows) {
    boolean alreadyCountedAsCommitted = slots.wasCommittedBy(adoption, destinations.keySet());
    if (!alreadyCountedAsCommitted) {
      totals = totals.plusRows(rows);
    }
  }

  private void addAdoptedToDestination(
      Destination destination, SlotProgress.Adoption adoption, long rows) {
    Set<String> ownKey = Set.of(destination.group.key);
    boolean alreadyCountedAsCommitted = slots.wasCommittedBy(adoption, ownKey);
    if (!alreadyCountedAsCommitted) {
      destination.drops.addAdoptedBacklog(rows);
    }
  }

  /** Adds what a write's counters have grown by since its last report. */
  void count(WriteState write, MetricValues increase) {
    write.destination.drops.count(increase);
    totals = totals.plus(DropTotals.of(increase));
    if (increase.get(SfMetric.ROWS_DROPPED) > 0) {
      lastDropper = write.spec;
    }
  }

  /** Updates the dropped share of a destination's latest rows. */
  void updateShare(Destination destination, Moment now) {
    List<WaitingSlot> waiting = waitingSlotsOf(destination);
    long unsentCommittedRows = WaitingSlot.rows(waiting, WaitingSlot::holdsCommittedRows);
    boolean isSendingAdoptedSlot = destination.group.gauge(SfMetric.DRAINERS_ACTIVE, now) > 0;
    boolean hasUnsentAdoptedRows =
        isSendingAdoptedSlot || waiting.stream().anyMatch(QueryDrops::waitsForAdopter);
    // Unsent rows may yet be dropped, so the share must know of them.
    destination.drops.recentShare.updateAverages(
        unsentCommittedRows, hasUnsentAdoptedRows, destination.hasRunningTasks);
  }

  /** Whether a slot is due to be sent, but holds no rows whose commit this driver saw. */
  private static boolean waitsForAdopter(WaitingSlot slot) {
    return slot.isUndelivered() && !slot.holdsCommittedRows();
  }

  /**
   * Keeps the verdict on the drops so far, as tasks begin. That verdict stands until they commit,
   * because their drops may be reported before their rows are counted.
   */
  void keepVerdictBeforeTasks(Verdict verdict) {
    verdictBeforeTasks = verdict;
  }

  /** The kept verdict; OK if drops were excused since. */
  Verdict verdictBeforeTasks() {
    return verdictBeforeTasks;
  }

  /** Records that {@code await_visible} has thrown for the drops so far. */
  void recordFailedWait() {
    totalsAtFailedWait = totals;
    destinations.values().forEach(destination -> destination.drops.recordFailedWait());
  }

  boolean hasDropsOfFailedWait() {
    return totalsAtFailedWait != null;
  }

  /**
   * Excuses the bad rows that the failed wait has reported, and all expired rows. Called once a
   * stream keeps its rows again, or the caller of a batch write writes again. Requires {@link
   * #hasDropsOfFailedWait}.
   *
   * <p>Bad rows since that wait stay, because the user has not been told of them. Expired rows are
   * not split in that way: they never count against a stream's totals, and for a batch write they
   * all come from the write whose wait has already failed.
   */
  void excuseDropsOfFailedWait() {
    totals = totals.withoutBad(totalsAtFailedWait.bad()).withoutExpired();
    destinations.values().forEach(destination -> destination.drops.excuseDropsOfFailedWait());
    totalsAtFailedWait = null;
    verdictBeforeTasks = Verdict.OK;
  }

  /** Excuses the bad rows of a failed write, because its caller has already had an error. */
  void excuseDropsOfFailedWrite(WriteState failed) {
    long badRows = DropTotals.of(failed.counters).bad();
    totals = totals.withoutBad(badRows);
    failed.destination.drops.excuseBadRows(badRows);
    verdictBeforeTasks = Verdict.OK;
  }

  /** Remembers why rows were dropped. Cuts off any text before the error code. */
  void noteDrop(SfEvent event) {
    boolean droppedFrame = event.error() != null && event.error().policy().equals("DROP");
    if (event.kind() == SfEvent.Kind.DEAD_LETTER || droppedFrame) {
      String message = event.message();
      lastDropReason =
          FailureCause.codeIn(message)
              .map(code -> message.substring(message.indexOf(code + ": ")))
              .orElse(message);
    }
  }

  /**
   * Builds the health state that tells the user of these drops, with the last reason and advice.
   *
   * @param messageStart begins the message, as in "80% of the latest rows"
   */
  Verdict droppingVerdict(Instant since, String messageStart, DropTotals rows) {
    return Advice.dropping(since, messageStart, rows, lastDropReason, lastDropper);
  }
}
