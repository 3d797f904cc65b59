package org.questdbsf.staged.server;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.server.LogWindow.Counts;
import org.questdbsf.staged.server.WindowEvidence.Entry;

/**
 * A model of a table with deduplication keys. It plays other writers' transactions around one
 * statement of ours, and knows by the rows whether that statement has destroyed one of theirs. A
 * row's key is its second, and the seconds from 100 to before 200 are watched.
 */
final class ShortHistory {
  static final long KNOWN = 1;
  static final long NEW = 2;
  private static final long OWN = 9;
  private static final long FIRST_TRANSACTION = 11;
  private static final TimeRanges WATCHED = seconds(100, 200);
  private static final List<Integer> SENT = List.of(110, 120, 130);

  /** Our statement, and the old rows of the watched times. */
  enum Ours {
    DROP(110, 120),
    UPSERT(110, 120),
    UPSERT_OF_SOME(110, 120, 140),
    INSERT_INTO_EMPTY;

    private final int[] old;

    Ours(int... old) {
      this.old = old;
    }
  }

  /** What another writer does. */
  enum Act {
    APPEND_ONE,
    APPEND_THREE,
    RESEND_ELSEWHERE,
    APPEND_ON_BOTH_SIDES,
    INSERT_OTHER_KEY,
    INSERT_OUR_KEY,
    CORRECT,
    UPDATE,
    ALTER;

    boolean appendsElsewhere() {
      return this == APPEND_ONE || this == APPEND_THREE;
    }
  }

  /** When another writer commits. */
  enum Phase {
    BEFORE_OURS,
    AFTER_OURS,
    AFTER_WINDOW,
    DURING_COUNTS
  }

  record Step(Phase phase, Act act, long writer) {}

  final Ours ours;
  final List<Step> steps;

  /** Whether another writer has given each row its value since the check. */
  private final Map<Integer, Boolean> isForeign = new HashMap<>();

  private final List<Entry> log = new ArrayList<>();
  private final long rowsAtCheck;
  private final long windowEnd;
  private final long surelyCounted;
  private long merged;
  private int nextKey = 300;
  private boolean lostRow;

  ShortHistory(Ours ours, List<Step> steps) {
    this.ours = ours;
    this.steps = steps;
    isForeign.put(250, false);
    for (int key : ours.old) {
      isForeign.put(key, false);
    }
    rowsAtCheck = isForeign.size();
    play(Phase.BEFORE_OURS);
    playOurs();
    windowEnd = play(Phase.AFTER_OURS);
    surelyCounted = play(Phase.AFTER_WINDOW);
    play(Phase.DURING_COUNTS);
  }

  boolean lostRow() {
    return lostRow;
  }

  private long play(Phase phase) {
    steps.stream().filter(step -> step.phase == phase).forEach(this::play);
    return lastTransaction();
  }

  private void play(Step step) {
    List<Integer> keys =
        switch (step.act) {
          case APPEND_ONE -> List.of(nextKey++);
          case APPEND_THREE -> List.of(nextKey++, nextKey++, nextKey++);
          case RESEND_ELSEWHERE -> List.of(250);
          case APPEND_ON_BOTH_SIDES -> List.of(log.size(), nextKey++);
          case INSERT_OTHER_KEY -> List.of(150 + log.size());
          case INSERT_OUR_KEY -> List.of(130);
          case CORRECT -> List.of(110);
          case UPDATE, ALTER -> List.of();
        };
    if (step.act == Act.UPDATE) {
      isForeign.replace(120, true);
    }
    commit(step.writer, keys);
  }

  private void playOurs() {
    if (ours == Ours.DROP) {
      List<Integer> dropped = isForeign.keySet().stream().filter(key -> key / 100 == 1).toList();
      lostRow = dropped.stream().anyMatch(isForeign::get);
      dropped.forEach(isForeign::remove);
      commit(OWN, List.of());
    } else {
      lostRow = SENT.stream().anyMatch(key -> isForeign.getOrDefault(key, false));
      commit(OWN, SENT);
    }
  }

  private void commit(long writer, List<Integer> keys) {
    for (int key : keys) {
      merged += isForeign.put(key, writer != OWN) == null ? 0 : 1;
    }
    TimeRanges times = keys.isEmpty() ? null : seconds(keys.get(0), keys.get(keys.size() - 1) + 1);
    log.add(new Entry(lastTransaction() + 1, writer, times, keys.size()));
  }

  private long lastTransaction() {
    return FIRST_TRANSACTION - 1 + log.size();
  }

  private static TimeRanges seconds(int start, int end) {
    return TimeRanges.of(Instant.ofEpochSecond(start), Instant.ofEpochSecond(end));
  }

  /**
   * The verdict on what a server would show.
   *
   * @param logsTimes whether the WAL has the format with timestamps
   * @param trimmed whether the server has deleted the window's first transaction
   * @param mergedBefore how many rows were merged between the job's start and the check
   */
  WindowVerdict verdict(boolean logsTimes, boolean trimmed, long mergedBefore) {
    List<Entry> shown =
        log.stream()
            .skip(trimmed ? 1 : 0)
            .map(entry -> logsTimes ? entry : new Entry(entry.number(), entry.writer(), null, 0))
            .toList();
    long start = FIRST_TRANSACTION - 1;
    WindowEvidence seen =
        new WindowEvidence(
            new Counts(1, 1, rowsAtCheck, 0),
            new Counts(start, start, rowsAtCheck, mergedBefore),
            windowEnd,
            new Counts(surelyCounted, lastTransaction(), isForeign.size(), mergedBefore + merged),
            isForeign.keySet().stream().filter(key -> key / 100 == 1).count(),
            Set.of(KNOWN),
            shown,
            List.of(lastTransaction()),
            !trimmed,
            log.stream().allMatch(entry -> entry.rows() > 0));
    int old = ours.old.length;
    return new WindowVerdict(
        ours == Ours.DROP
            ? new WindowVerdict.Drop(WATCHED, old)
            : new WindowVerdict.Upsert(WATCHED, old, SENT.size(), Math.min(old, 2)),
        seen);
  }

  @Override
  public String toString() {
    return ours + " with " + steps;
  }
}
