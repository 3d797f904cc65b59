package org.questdbsf.spark.losses;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.report.Verdict;

/**
 * Finds out whether the rows that earlier runs of a stream left on executors' disks are still
 * there.
 *
 * <p>A {@linkplain org.questdbsf.spark slot} of an earlier run is <i>unfound</i> until an executor
 * of this run sends a listing of that {@code sf_dir}. If the listing lacks the slot, the user gets
 * a LOST alarm. If no listing comes in time, the user gets an ORPHANED alarm, which a later listing
 * withdraws. Not thread-safe.
 *
 * <p>The {@code onChange} callbacks let the caller save the search's state.
 */
final class SlotSearch {
  private static final int MAX_DEFERRED = 1024;

  private final Alarms alarms;
  private final Clock clock;

  /** A directory created after this time is a new slot, even if it has an old slot's name. */
  private final long runStartMillis;

  /** The unfound slots, grouped by the first batch whose rows they may hold. */
  private final List<UnfoundSlots> unfound = new ArrayList<>();

  /**
   * The listings that came before the earlier runs' slots were known, by host, disk and directory.
   */
  private final Map<List<String>, SeenSlots> deferred = new LruMap<>(MAX_DEFERRED);

  SlotSearch(Alarms alarms, Clock clock, long runStartMillis) {
    this.alarms = alarms;
    this.clock = clock;
    this.runStartMillis = runStartMillis;
  }

  /** Takes over the slots that the previous run was still searching for. */
  void resume(List<UnfoundSlots> stored) {
    unfound.addAll(stored);
  }

  /** Stops searching for the slots of an alarm that the user has dismissed. */
  void dismiss(Alarm alarm) {
    unfound.removeIf(alarm::isAbout);
  }

  /** Keeps the first listing of each directory for {@link #compareDeferred}. */
  void defer(SeenSlots listing) {
    List<String> place =
        Arrays.asList(listing.by().executor().host(), listing.by().disk(), listing.sfDir());
    deferred.putIfAbsent(place, listing);
  }

  /** Compares the deferred listings. Call this once the earlier runs' slots have been added. */
  void compareDeferred(Runnable onChange) {
    deferred.values().forEach(listing -> compare(listing, onChange));
    deferred.clear();
  }

  /** Adds slots that may hold rows from this batch on, merging them into that batch's group. */
  void addUnfound(BatchStart from, List<SlotUse> more) {
    List<SlotUse> all = new ArrayList<>(more);
    for (UnfoundSlots group : List.copyOf(unfound)) {
      if (group.from().batch() == from.batch()) {
        unfound.remove(group);
        group.slots().stream().filter(slot -> !more.contains(slot)).forEach(all::add);
      }
    }
    unfound.add(new UnfoundSlots(from, all));
  }

  /** Ends the search for the slots that belong in a listed directory: each is there or lost. */
  void compare(SeenSlots listing, Runnable onChange) {
    for (UnfoundSlots group : List.copyOf(unfound)) {
      List<SlotUse> gone = group.goneFrom(listing, runStartMillis);
      if (!gone.isEmpty()) {
        String cause = "sf_dir was emptied, although " + UnfoundSlots.describe(gone);
        alarms.raise(new Alarm(Verdict.State.LOST, clock.epochMillis(), cause, group.from()));
      }
      UnfoundSlots rest = group.withoutSlotsCoveredBy(listing);
      unfound.remove(group);
      if (rest.slots().isEmpty()) {
        alarms.withdrawFor(group);
      } else {
        unfound.add(rest);
      }
      onChange.run();
    }
  }

  /** Raises an ORPHANED alarm for each group of unfound slots that has none yet. */
  void raiseOrphanedAlarms(Runnable onChange) {
    for (UnfoundSlots group : unfound) {
      if (!alarms.standsFor(group)) {
        String cause =
            UnfoundSlots.describe(group.slots()) + ", where no executor of this run has looked";
        alarms.raise(new Alarm(Verdict.State.ORPHANED, clock.epochMillis(), cause, group.from()));
        onChange.run();
      }
    }
  }

  List<SlotUse> unfoundSlots() {
    return unfound.stream().flatMap(group -> group.slots().stream()).toList();
  }

  boolean hasUnfound() {
    return !unfound.isEmpty();
  }

  /** Whether no slot is awaited any more: each has been found or has an alarm. */
  boolean isOver() {
    return unfound.stream().allMatch(alarms::standsFor);
  }

  List<UnfoundSlots> unfoundGroups() {
    return List.copyOf(unfound);
  }
}
