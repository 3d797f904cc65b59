package org.questdbsf.spark.state;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.spark.ledger.SlotUse;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Verdict;

/**
 * Tells {@code await_visible}, the user's wait for written rows, whether QuestDB has acknowledged a
 * query's rows. The wait fails on a {@link #failure}, and goes on while there is an {@link
 * #obstacle}. Times are those of the driver's monotonic clock.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A slot is a directory below {@code sf_dir} in which an executor keeps rows until QuestDB
 *       acknowledges them. The query's "own" slots are those whose rows it must wait for.
 *   <li>A survey is an executor's report of the slots in which it has found unsent rows.
 *   <li>The ledger is a record in a stream's checkpoint, by which the sink notices lost rows. It
 *       names the slots of earlier runs.
 *   <li>A verdict is a health state with its cause and advice. {@code a.or(b)} is the worse of two
 *       verdicts.
 * </ul>
 *
 * @param slots includes the slots that the ledger expects, and that no executor has found yet
 * @param surveyed whether the rows that earlier runs have left on the executors' disks are known
 * @param unknown why the wait must go on even if no known slot has rows; null if it need not
 * @param lanes the verdict on connections and slots alone
 * @param verdict the verdict that the error of a wait shows
 * @param hopeless the trouble that waiting cannot cure; OK if there is none
 * @param latestRows not OK if many of the latest rows were dropped
 * @param writing whether a batch write runs, or a stream's write has outlived its micro-batch
 */
public record Visibility(
    List<WaitingSlot> slots,
    boolean surveyed,
    @Nullable String unknown,
    Verdict lanes,
    Verdict verdict,
    Verdict hopeless,
    Verdict latestRows,
    boolean writing) {

  static Visibility of(QueryState query, SlotTable table) {
    HealthRules health = query.health;
    WaitRules rules = health.waitRules();
    String unknown = null;
    if (!health.surveyed
        || health.liveDestinations.stream()
            .anyMatch(destination -> lacksSurvey(destination, table))) {
      unknown = "the executors have not looked at sf_dir";
    } else if (rules.runDropsNow().needsAttention()) {
      // This matters only while tasks run. Otherwise the same drops make the wait hopeless.
      unknown = "the share of dropped rows is not known until the running tasks commit";
    }
    return new Visibility(
        withUnfound(health.slots, query.findings().unfound()),
        health.surveyed,
        unknown,
        health.lanes,
        rules.shownVerdict(),
        rules.hopeless(),
        rules.latestRowDrops(),
        query.hasWriteOutsideMicroBatch());
  }

  private static boolean lacksSurvey(Destination destination, SlotTable table) {
    return destination.newest.spec.hasSlots() && table.surveyedHosts(destination.group).isEmpty();
  }

  /** Adds to the known slots those that only a ledger names. */
  static List<WaitingSlot> withUnfound(List<WaitingSlot> known, List<SlotUse> unfound) {
    Set<String> places = WaitingSlot.byPlace(known, WaitingSlot::isUndelivered).keySet();
    Stream<WaitingSlot> expected = unfound.stream().map(Visibility::withoutExecutor);
    return Stream.concat(known.stream(), expected.filter(slot -> !places.contains(slot.place())))
        .toList();
  }

  /** An empty executor id marks a slot that no executor has found. */
  private static WaitingSlot withoutExecutor(SlotUse slot) {
    ExecutorId nobody = new ExecutorId(slot.host(), "");
    return WaitingSlot.found(nobody, slot.disk(), slot.slot(), slot.rows(), /* stranding= */ null);
  }

  /** Picks a verdict from each query, and returns the worst. */
  public static Verdict worst(List<QuerySnapshot> queries, Function<Visibility, Verdict> which) {
    return HealthRules.worst(queries.stream().map(QuerySnapshot::visibility).map(which));
  }

  /** What fails a wait for the rows that were committed by this time; OK if nothing does. */
  public Verdict failure(long nanos) {
    // Rows that still wait may lower the dropped share, so it counts only once they are sent.
    return hasRowsBefore(nanos) ? hopeless : hopeless.or(latestRows);
  }

  /** Why the rows that were committed by this time are not known to be acknowledged. */
  public Optional<String> obstacle(long nanos) {
    if (!hasRowsBefore(nanos)) {
      return Optional.ofNullable(unknown);
    }
    long rows = WaitingSlot.rows(slots, WaitingSlot::isOwn);
    if (rows > 0) {
      return Optional.of(rows + " rows wait on disk, for this process or the job's next run");
    }
    // The ledger names slots that were empty at their last report, but may have got rows since.
    return Optional.of("the executors have not looked at sf_dir");
  }

  private boolean hasRowsBefore(long nanos) {
    return slots.stream().anyMatch(slot -> slot.isOwn() && slot.isBefore(nanos));
  }

  /** The rows from before this time that an executor can send. */
  public long sendableRowsBefore(long nanos) {
    return WaitingSlot.rows(
        slots,
        slot -> slot.isUndelivered() && !slot.executor().id().isEmpty() && slot.isBefore(nanos));
  }

  /** Whether rows wait whose commits the driver has seen. */
  public boolean hasCommittedRows() {
    return slots.stream().anyMatch(WaitingSlot::isCommitted);
  }
}
