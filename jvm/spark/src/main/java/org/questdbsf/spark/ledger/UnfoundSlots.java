package org.questdbsf.spark.ledger;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The slots in which an earlier run may have left rows, and that no executor has looked at yet.
 *
 * @param from the first batch that the run had not delivered
 */
record UnfoundSlots(BatchStart from, List<SlotUse> slots) {
  /** Those that this look does not account for. */
  UnfoundSlots after(SeenSlots seen) {
    return new UnfoundSlots(from, slots.stream().filter(slot -> !seen.covers(slot)).toList());
  }

  /** Those that the executor should have found, and did not. */
  List<SlotUse> goneFrom(SeenSlots seen, long runBeganMillis) {
    return slots.stream().filter(slot -> seen.misses(slot, runBeganMillis)).toList();
  }

  /** Names some slots and their rows, for a message. */
  static String describe(List<SlotUse> slots) {
    long rows = slots.stream().mapToLong(SlotUse::rows).sum();
    return "%s in slot %s%s"
        .formatted(
            rows == 0
                ? "committed rows may have been unacknowledged"
                : rows + " committed rows were unacknowledged, at the last report,",
            slots.stream()
                .limit(3)
                .map(one -> one.host() + ":" + one.slot())
                .collect(Collectors.joining(", ")),
            slots.size() > 3 ? " and " + (slots.size() - 3) + " more" : "");
  }
}
