package org.questdbsf.spark.losses;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.spark.report.Verdict;

/**
 * A snapshot of what a stream's {@linkplain org.questdbsf.spark ledger} contributes to the stream's
 * health.
 *
 * @param alarm the worst active alarm about missing rows. Without an alarm this is OK, or unknown
 *     if there is no ledger to go by
 * @param suspended the tables that the stream wrote to last, as far as they are suspended
 * @param unfound the slots of earlier runs whose disks no executor of this run has listed
 * @param earlierSlots the slots in which earlier runs may have left rows
 * @param tables some of the tables that the stream wrote to last, in this run or before
 * @param audited whether a server has answered an {@linkplain org.questdbsf.spark.losses audit}
 * @param audit unknown while the audits keep failing, and otherwise OK
 */
public record Findings(
    Verdict alarm,
    Set<String> suspended,
    @Nullable Instant suspendedSince,
    List<SlotUse> unfound,
    List<SlotUse> earlierSlots,
    Set<String> tables,
    boolean audited,
    Verdict audit) {
  public static final Findings NONE =
      new Findings(Verdict.OK, Set.of(), null, List.of(), List.of(), Set.of(), false, Verdict.OK);

  /** The findings of a stream that keeps no ledger. */
  public static final Findings NO_LEDGER =
      new Findings(
          Verdict.unknown("whether rows were lost: the stream keeps no ledger"),
          Set.of(),
          null,
          List.of(),
          List.of(),
          Set.of(),
          false,
          Verdict.OK);

  /** Whether the alarm is about unfound slots, and may end once an executor lists their disk. */
  public boolean awaitsLook() {
    return alarm.state() == Verdict.State.ORPHANED;
  }
}
