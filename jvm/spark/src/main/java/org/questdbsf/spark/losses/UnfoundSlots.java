package org.questdbsf.spark.losses;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The {@linkplain org.questdbsf.spark slots} in which an earlier run of a stream may have left
 * rows, and whose disks no executor of this run has listed yet.
 *
 * @param from the first batch that the run had not delivered
 */
record UnfoundSlots(BatchStart from, List<SlotUse> slots) {
  private static final int MAX_NAMED = 3;

  /** The slots that are still unfound after an executor's listing. */
  UnfoundSlots withoutSlotsCoveredBy(SeenSlots seen) {
    return new UnfoundSlots(from, slots.stream().filter(slot -> !seen.covers(slot)).toList());
  }

  /** The slots that the executor should have found, and did not. */
  List<SlotUse> goneFrom(SeenSlots seen, long runBeganMillis) {
    return slots.stream().filter(slot -> seen.misses(slot, runBeganMillis)).toList();
  }

  /** Names some slots and their rows, for a message. */
  static String describe(List<SlotUse> slots) {
    long rows = slots.stream().mapToLong(SlotUse::rows).sum();
    String waiting =
        rows == 0
            ? "committed rows may have been unacknowledged"
            : rows + " committed rows were unacknowledged, at the last report,";
    String names =
        slots.stream()
            .limit(MAX_NAMED)
            .map(use -> use.host() + ":" + use.slot())
            .collect(Collectors.joining(", "));
    int unnamed = slots.size() - MAX_NAMED;
    String more = unnamed > 0 ? " and " + unnamed + " more" : "";
    return "%s in slot %s%s".formatted(waiting, names, more);
  }
}
