package org.questdbsf.spark.write.commit;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.spark.write.lane.HeldFrame;

/**
 * Decides which frames share a group. QuestDB appends a transaction that is newer than its table,
 * and rewrites a partition for any other, so groups should overlap little in time. The frames of a
 * task keep their order. Not thread-safe.
 */
final class GroupCutter {
  private record Ranked(long micros, HeldFrame frame) {}

  private final int spareGroups;
  private final List<HeldFrame> frames = new ArrayList<>();
  private final List<TimeSpan> groups = new ArrayList<>();
  private int cut; // so many frames are in the groups
  private int shortGroups;

  /** Takes how many groups may end early, so as not to span another one. */
  GroupCutter(int spareGroups) {
    this.spareGroups = spareGroups;
  }

  /** Merges the frames of some tasks with those that are in no group yet. */
  void add(List<List<HeldFrame>> tasks) {
    if (tasks.isEmpty()) {
      return;
    }
    List<HeldFrame> waiting = frames.subList(cut, frames.size());
    List<Ranked> ranked = new ArrayList<>();
    rank(waiting, ranked);
    tasks.forEach(task -> rank(task, ranked));
    ranked.sort(Comparator.comparingLong(Ranked::micros));
    waiting.clear();
    ranked.forEach(one -> frames.add(one.frame()));
  }

  /** The ranks never fall, so a stable sort keeps the order of these frames. */
  private static void rank(List<HeldFrame> inOrder, List<Ranked> ranked) {
    long micros = Long.MIN_VALUE;
    for (HeldFrame frame : inOrder) {
      micros = Math.max(micros, frame.times().oldestMicros());
      ranked.add(new Ranked(micros, frame));
    }
  }

  /**
   * The frames of the next group; empty if there are none, or too few while more may come.
   *
   * @param rowLimit a group has fewer rows, unless its only frame has that many
   */
  List<HeldFrame> next(long rowLimit, boolean hasAllRows) {
    int end = endOfGroup(cut, rowLimit);
    if (end == cut || end == frames.size() && !hasAllRows) {
      return List.of();
    }
    int gap = firstGapBefore(end);
    if (gap < end && shortGroups < spareGroups) {
      shortGroups++;
      end = gap;
    } else if (hasAllRows && end < frames.size() && endOfGroup(end, rowLimit) == frames.size()) {
      end = Math.min(end, middleOfRest()); // so that the server takes the last two side by side
    }
    List<HeldFrame> group = List.copyOf(frames.subList(cut, end));
    groups.add(timesOf(group));
    cut = end;
    return group;
  }

  /** The end of the largest group that begins with a frame. */
  private int endOfGroup(int first, long rowLimit) {
    long rows = 0;
    long symbols = 0;
    for (int end = first; end < frames.size(); end++) {
      rows += frames.get(end).size().rows();
      symbols += frames.get(end).size().symbols();
      if (end > first && (rows >= rowLimit || symbols > QwpLimits.MAX_SYMBOLS)) {
        return end;
      }
    }
    return frames.size();
  }

  /** The first frame with an earlier group between it and the frame before it; else the end. */
  private int firstGapBefore(int end) {
    for (int next = cut + 1; next < end; next++) {
      TimeSpan before = frames.get(next - 1).times();
      TimeSpan after = frames.get(next).times();
      if (groups.stream().anyMatch(group -> before.precedes(group) && group.precedes(after))) {
        return next;
      }
    }
    return end;
  }

  /** The end of the first frames that have half of the rows that are in no group yet. */
  private int middleOfRest() {
    long rest = rowsOf(frames.subList(cut, frames.size()));
    int end = cut;
    for (long rows = 0; 2 * rows < rest; end++) {
      rows += frames.get(end).size().rows();
    }
    return end;
  }

  boolean areAllCut() {
    return cut == frames.size();
  }

  /** Forgets all groups. */
  void rewind() {
    cut = 0;
    shortGroups = 0;
    groups.clear();
  }

  static long rowsOf(List<HeldFrame> some) {
    return some.stream().mapToLong(frame -> frame.size().rows()).sum();
  }

  static TimeSpan timesOf(List<HeldFrame> some) {
    return some.stream().map(HeldFrame::times).reduce(TimeSpan.NONE, TimeSpan::plus);
  }
}
