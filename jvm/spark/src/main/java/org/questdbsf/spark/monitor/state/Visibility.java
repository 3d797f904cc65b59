package org.questdbsf.spark.monitor.state;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.spark.losses.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * Tells {@link org.questdbsf.spark await_visible} whether QuestDB has acknowledged a query's rows.
 * The wait fails on a {@link #failure}, and goes on while there is an {@link #obstacle}. After
 * that, the wait itself asks the server whether the rows are visible. Times are those of the
 * driver's monotonic clock.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>The query's "own" slots are those whose rows it must wait for. An "undelivered" slot has
 *       waiting rows, and needs no operator to send them.
 *   <li>The ledger names the slots of earlier runs.
 *   <li>{@code a.or(b)} is the worse of two verdicts.
 * </ul>
 *
 * @param slots includes the slots that the ledger expects, and that no executor has found yet
 * @param surveyed whether the rows that earlier runs have left on the executors' disks are known
 * @param reasonToKeepWaiting why the wait must go on even if no known slot has rows; null if it
 *     need not
 * @param lanes the verdict on connections and slots alone
 * @param verdict the verdict that the error of a wait shows
 * @param fatalVerdict the trouble that waiting cannot cure; OK if there is none
 * @param recentDropsVerdict not OK if many of the latest rows were dropped
 * @param writing whether a batch write runs, or a stream's write has outlived its micro-batch
 */
public record Visibility(
    List<WaitingSlot> slots,
    boolean surveyed,
    @Nullable String reasonToKeepWaiting,
    Verdict lanes,
    Verdict verdict,
    Verdict fatalVerdict,
    Verdict recentDropsVerdict,
    boolean writing) {

  /** The executor id of a slot that only the ledger names. */
  private static final String NO_EXECUTOR = "";

  static Visibility of(QueryState query, SlotTable slotTable) {
    QueryHealth health = query.health;
    WaitRules rules = health.waitRules();
    String reasonToKeepWaiting = findReasonToKeepWaiting(health, rules, slotTable);
    return new Visibility(
        plusSlotsOnlyInLedger(health.slots, query.findings().unfound()),
        health.surveyed,
        reasonToKeepWaiting,
        health.laneVerdict,
        rules.shownVerdict(),
        rules.fatalVerdict(),
        rules.recentDropsVerdict(),
        query.hasWriteOutsideMicroBatch());
  }

  @Nullable
  private static String findReasonToKeepWaiting(
      QueryHealth health, WaitRules rules, SlotTable slotTable) {
    if (awaitsSurvey(health, slotTable)) {
      return "the executors have not looked at sf_dir";
    }
    boolean tooManyDropsSoFar = rules.totalDropsVerdictNow().needsAttention();
    if (tooManyDropsSoFar) {
      // Running tasks may still add good rows. Without running tasks, failure() ends the wait
      // before this text is used.
      return "the share of dropped rows is not known until the running tasks commit";
    }
    return null;
  }

  /** {@code health.surveyed} is not enough: for a batch write, it is true without any survey. */
  private static boolean awaitsSurvey(QueryHealth health, SlotTable slotTable) {
    return !health.surveyed
        || health.liveDestinations.stream()
            .anyMatch(destination -> lacksSurvey(destination, slotTable));
  }

  private static boolean lacksSurvey(Destination destination, SlotTable slotTable) {
    return destination.newestWrite.spec.hasSlots()
        && slotTable.surveyedHosts(destination.group).isEmpty();
  }

  /** Adds to the known slots those that only a ledger names. */
  static List<WaitingSlot> plusSlotsOnlyInLedger(List<WaitingSlot> known, List<SlotUse> unfound) {
    // A place is a host and a slot's path.
    Set<String> knownPlaces = WaitingSlot.byPlace(known, WaitingSlot::isUndelivered).keySet();
    Stream<WaitingSlot> onlyInLedger =
        unfound.stream()
            .map(Visibility::withoutExecutor)
            .filter(slot -> !knownPlaces.contains(slot.place()));
    return Stream.concat(known.stream(), onlyInLedger).toList();
  }

  private static WaitingSlot withoutExecutor(SlotUse slot) {
    ExecutorId nobody = new ExecutorId(slot.host(), NO_EXECUTOR);
    return WaitingSlot.withoutCommit(
        nobody, slot.disk(), slot.slot(), slot.rows(), /* stranding= */ null);
  }

  private static boolean hasExecutor(WaitingSlot slot) {
    return !slot.executor().id().equals(NO_EXECUTOR);
  }

  /** Picks a verdict from each query, and returns the worst. */
  public static Verdict worst(List<QuerySnapshot> queries, Function<Visibility, Verdict> which) {
    return QueryHealth.worst(queries.stream().map(QuerySnapshot::visibility).map(which));
  }

  /** What fails a wait for the rows that were committed by this time; OK if nothing does. */
  public Verdict failure(long cutoffNanos) {
    // Rows that still wait may lower the dropped share, so it counts only once they are sent.
    return hasOwnSlotBefore(cutoffNanos) ? fatalVerdict : fatalVerdict.or(recentDropsVerdict);
  }

  /** Why the rows that were committed by this time are not known to be acknowledged. */
  public Optional<String> obstacle(long cutoffNanos) {
    if (!hasOwnSlotBefore(cutoffNanos)) {
      return Optional.ofNullable(reasonToKeepWaiting);
    }
    long rows = WaitingSlot.rows(slots, WaitingSlot::isOwn);
    if (rows > 0) {
      return Optional.of(rows + " rows wait on disk, for this process or the job's next run");
    }
    // The ledger names slots that were empty at their last report, but may have got rows since.
    return Optional.of("the executors have not looked at sf_dir");
  }

  private boolean hasOwnSlotBefore(long cutoffNanos) {
    return slots.stream().anyMatch(slot -> slot.isOwn() && slot.isBefore(cutoffNanos));
  }

  /** The rows from before this time that an executor can send. */
  public long sendableRowsBefore(long cutoffNanos) {
    return WaitingSlot.rows(
        slots, slot -> slot.isUndelivered() && hasExecutor(slot) && slot.isBefore(cutoffNanos));
  }

  /** Whether any waiting rows come from a commit that the driver saw. */
  public boolean hasCommittedRows() {
    return slots.stream().anyMatch(WaitingSlot::holdsCommittedRows);
  }
}
