package org.questdbsf.spark.ledger;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.report.Verdict;

/**
 * Finds out whether the rows that earlier runs of a stream left on executors' disks are still
 * there. A slot is a directory below {@code sf_dir} in which an executor keeps rows until QuestDB
 * acknowledges them.
 *
 * <p>A slot of an earlier run is <i>unfound</i> until an executor of this run sends a listing of
 * that {@code sf_dir}. If the listing lacks the slot, the user gets a LOST alarm. If no listing
 * comes in time, the user gets an ORPHANED alarm, which a later listing withdraws. Not thread-safe.
 */
final class SlotSearch {
  private static final int MAX_DEFERRED = 1024;

  private final Alarms alarms;
  private final Clock clock;
  private final long beganMillis; // when this run began

  /** The unfound slots, in one group for each batch from which rows may be missing. */
  private final List<UnfoundSlots> unfound = new ArrayList<>();

  /**
   * The listings that came before the earlier runs' slots were known, by host, disk and directory.
   */
  private final Map<List<String>, SeenSlots> deferred = new LruMap<>(MAX_DEFERRED);

  SlotSearch(Alarms alarms, Clock clock, long beganMillis) {
    this.alarms = alarms;
    this.clock = clock;
    this.beganMillis = beganMillis;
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
  void defer(SeenSlots seen) {
    List<String> place = Arrays.asList(seen.by().executor().host(), seen.by().disk(), seen.sfDir());
    deferred.putIfAbsent(place, seen);
  }

  /** Compares the deferred listings. Call this once the earlier runs' slots have been added. */
  void compareDeferred(Runnable afterEachGroup) {
    deferred.values().forEach(seen -> compare(seen, afterEachGroup));
    deferred.clear();
  }

  /** Adds slots that may hold rows from this batch on, merging them into that batch's group. */
  void addUnfound(BatchStart from, List<SlotUse> more) {
    List<SlotUse> all = new ArrayList<>(more);
    for (UnfoundSlots same : List.copyOf(unfound)) {
      if (same.from().batch() == from.batch()) {
        unfound.remove(same);
        same.slots().stream().filter(slot -> !more.contains(slot)).forEach(all::add);
      }
    }
    unfound.add(new UnfoundSlots(from, all));
  }

  /** Ends the search for the slots that belong in a listed directory: each is there or lost. */
  void compare(SeenSlots seen, Runnable afterEachGroup) {
    for (UnfoundSlots before : List.copyOf(unfound)) {
      List<SlotUse> gone = before.goneFrom(seen, beganMillis);
      if (!gone.isEmpty()) {
        String cause = "sf_dir was emptied, although " + UnfoundSlots.describe(gone);
        alarms.raise(new Alarm(Verdict.State.LOST, clock.epochMillis(), cause, before.from()));
      }
      UnfoundSlots rest = before.after(seen);
      unfound.remove(before);
      if (rest.slots().isEmpty()) {
        alarms.withdraw(before);
      } else {
        unfound.add(rest);
      }
      afterEachGroup.run();
    }
  }

  /** Raises an ORPHANED alarm for each group of unfound slots that has none yet. */
  void giveUpOnUnfound(Runnable afterEachAlarm) {
    for (UnfoundSlots group : unfound) {
      if (!alarms.standsFor(group)) {
        String cause =
            UnfoundSlots.describe(group.slots()) + ", where no executor of this run has looked";
        alarms.raise(new Alarm(Verdict.State.ORPHANED, clock.epochMillis(), cause, group.from()));
        afterEachAlarm.run();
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

  List<UnfoundSlots> groups() {
    return List.copyOf(unfound);
  }
}
