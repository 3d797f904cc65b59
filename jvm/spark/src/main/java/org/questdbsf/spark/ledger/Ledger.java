package org.questdbsf.spark.ledger;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.questdbsf.audit.LogAudit;
import org.questdbsf.audit.Mark;

/**
 * Records which QuestDB transactions hold the rows of which micro-batches. If a server loses a
 * transaction, as after a restore from a backup, the ledger tells from which batch the source must
 * be read again. A mark is a transaction that QuestDB has acknowledged, and an audit asks the
 * server whether it still has the marks. This class reads no clock, file or server.
 *
 * <p>A batch is <i>delivered</i> once all its rows are acknowledged. With {@code commit_on=store},
 * Spark goes on before that, so one transaction may hold rows of any undelivered batch. An entry
 * therefore pairs its marks with the first batch that was undelivered when they arrived.
 *
 * <p>The number of entries is limited. Beyond the limit, two neighbours merge, with the batch of
 * the earlier entry and the newest marks. That is safe, since it can only make the user read again
 * from an earlier batch. Old entries thus grow coarse, but reach back to the stream's beginning.
 */
final class Ledger {
  static final int MAX_ENTRIES = 128;

  /** The most marks in an entry, one for each table. A few tables suffice to reveal a restore. */
  static final int MAX_MARKS = 8;

  /**
   * A mark that comes this long after the last one starts a new entry. The server may have been
   * restored in the pause, and only the earlier marks could show that.
   */
  private static final long PAUSE_MILLIS = 1000;

  /**
   * Marks that came while {@code from} was the first undelivered batch, the newest first. An entry
   * without marks stands for rows that were lost, and counts as a part of the next.
   *
   * @param sampled whether the marks of further tables were left out
   */
  record Entry(long from, long atMillis, List<Mark> marks, boolean sampled) {
    /** Merges two entries, keeping the highest transaction of each table. */
    Entry mergedWith(Entry later) {
      List<Mark> all = new ArrayList<>(marks);
      for (Mark mark : later.marks) {
        all.removeIf(old -> old.isOfSameTable(mark) && old.transaction() < mark.transaction());
        if (all.stream().noneMatch(mark::isOfSameTable)) {
          all.add(mark);
        }
      }
      all.sort(Comparator.comparingLong(Mark::atMillis).reversed());
      return new Entry(
          Math.min(from, later.from),
          Math.max(atMillis, later.atMillis),
          List.copyOf(all.subList(0, Math.min(all.size(), MAX_MARKS))),
          sampled || later.sampled || all.size() > MAX_MARKS);
    }
  }

  /** The oldest entry comes first. There are at most {@link #MAX_ENTRIES}. */
  private final List<Entry> entries = new ArrayList<>();

  /** Where batches began, by batch. Has gaps, for which an earlier start serves. */
  private final NavigableMap<Long, BatchStart> starts = new TreeMap<>();

  /** All batches before this batch are acknowledged. Never decreases. */
  private long undelivered;

  /**
   * Continues a stored ledger.
   *
   * @param firstBatch the first batch that this run executes. Spark writes all batches from there
   *     on again
   */
  Ledger(List<Entry> stored, List<BatchStart> known, long undelivered, long firstBatch) {
    this.undelivered = Math.min(undelivered, firstBatch);
    stored.stream().filter(entry -> entry.from < firstBatch).forEach(entries::add);
    known.stream().filter(start -> start.batch() <= firstBatch).forEach(this::began);
  }

  /** A ledger without history, which begins at this batch. */
  static Ledger empty(long firstBatch) {
    return new Ledger(List.of(), List.of(), firstBatch, firstBatch);
  }

  /** The first batch whose rows are not known to be acknowledged. */
  long undelivered() {
    return undelivered;
  }

  /** Records that all earlier batches are acknowledged. Their marks must have been added. */
  void deliveredBefore(long batch) {
    undelivered = Math.max(undelivered, batch);
  }

  void add(Mark mark) {
    Entry next = new Entry(undelivered, mark.atMillis(), List.of(mark), /* sampled= */ false);
    Entry last = entries.isEmpty() ? null : entries.get(entries.size() - 1);
    boolean continuesLast =
        last != null
            && last.from == undelivered
            && Math.abs(next.atMillis - last.atMillis) < PAUSE_MILLIS;
    if (continuesLast) {
      entries.set(entries.size() - 1, last.mergedWith(next));
    } else {
      entries.add(next);
    }
    if (entries.size() > MAX_ENTRIES) {
      mergeClosestPair(next.atMillis);
    }
  }

  /**
   * Appends what this run has recorded before the stored ledger was read.
   *
   * @param advances whether to take over which batches {@code recent} counts as delivered; false if
   *     its transactions may include older rows, which an earlier run left on an executor's disk
   */
  void append(Ledger recent, boolean advances) {
    for (Entry entry : recent.entries) {
      if (advances) {
        deliveredBefore(entry.from);
      }
      entries.add(new Entry(undelivered, entry.atMillis, entry.marks, entry.sampled));
      if (entries.size() > MAX_ENTRIES) {
        mergeClosestPair(entry.atMillis);
      }
    }
    recent.starts.values().forEach(this::began);
  }

  /**
   * Whether a new mark hints at a restore: after a pause, its table has a lower transaction number
   * than before, or is another table of the same name.
   */
  boolean isBehind(Mark next) {
    return newestMarks().stream()
        .filter(last -> last.table().equals(next.table()))
        .filter(last -> next.atMillis() - last.atMillis() >= PAUSE_MILLIS)
        .anyMatch(last -> !last.isOfSameTable(next) || next.transaction() < last.transaction());
  }

  /**
   * Merges the two neighbours that span the least time for their age. The first and the last entry
   * stay.
   */
  private void mergeClosestPair(long now) {
    int best = 1;
    double least = Double.MAX_VALUE;
    for (int i = 1; i + 2 < entries.size(); i++) {
      // Merged, entries i and i + 1 would cover the time since entry i - 1. The added millisecond
      // keeps the span and the age from being zero.
      long end = entries.get(i + 1).atMillis;
      double span = end - entries.get(i - 1).atMillis + 1.0;
      long age = Math.abs(now - end) + 1;
      double share = span / age;
      if (share < least) {
        least = share;
        best = i;
      }
    }
    Entry later = entries.remove(best + 1);
    entries.set(best, entries.get(best).mergedWith(later));
  }

  /** Records where a batch began. A start without a time does not replace a known start. */
  void began(BatchStart start) {
    starts.merge(start.batch(), start, (old, now) -> now.time() == null ? old : now);
    if (starts.size() > 3 * MAX_ENTRIES) {
      forgetStarts();
    }
  }

  /**
   * Bounds {@link #starts}. Of the delivered batches, keeps only those that an entry refers to. If
   * a long outage has left many undelivered batches, drops every second one of those too.
   */
  private void forgetStarts() {
    Set<Long> named = new HashSet<>();
    entries.forEach(entry -> named.add(starts.floorKey(entry.from)));
    named.add(starts.floorKey(undelivered));
    starts.headMap(undelivered).keySet().retainAll(named);
    List<Long> ahead = List.copyOf(starts.tailMap(undelivered, false).keySet());
    if (ahead.size() > MAX_ENTRIES) {
      for (int i = 0; i < ahead.size() - 1; i += 2) {
        starts.remove(ahead.get(i));
      }
    }
  }

  /** The latest known start that is not after this batch's. */
  BatchStart startOf(long batch) {
    Map.Entry<Long, BatchStart> known = starts.floorEntry(batch);
    return known == null ? new BatchStart(0, null, List.of()) : known.getValue();
  }

  /** All marks, those of the oldest entry first. */
  List<Mark> marks() {
    return entries.stream().flatMap(entry -> entry.marks.stream()).toList();
  }

  /** The marks of the newest entry. */
  List<Mark> newestMarks() {
    return entries.isEmpty() ? List.of() : entries.get(entries.size() - 1).marks;
  }

  /**
   * Removes the marks that an audit has found lost or obsolete (their table was dropped or replaced
   * on purpose), and updates the confirmed ones. Returns the first batch with lost rows, if any.
   */
  OptionalLong apply(LogAudit.Result audit) {
    OptionalLong first = OptionalLong.empty();
    List<Entry> kept = new ArrayList<>();
    for (Entry entry : entries) {
      List<Mark> marks =
          entry.marks.stream()
              .filter(mark -> !audit.lost().contains(mark) && !audit.obsolete().contains(mark))
              .map(mark -> audit.confirmed().getOrDefault(mark, mark))
              .toList();
      boolean isFirstLoss =
          first.isEmpty() && entry.marks.stream().anyMatch(audit.lost()::contains);
      if (isFirstLoss) {
        first = OptionalLong.of(firstBatchOf(entry, kept));
      }
      // The entry at which a loss begins stays even without marks, so that firstBatchOf() can
      // extend a later loss back to its batch.
      boolean standsForLoss = isFirstLoss || entry.marks.isEmpty();
      if (standsForLoss || !marks.isEmpty()) {
        kept.add(new Entry(entry.from, entry.atMillis, marks, entry.sampled));
      }
    }
    entries.clear();
    entries.addAll(kept);
    return first;
  }

  /** The batch from which the source must be read again to make up for a lost entry. */
  private static long firstBatchOf(Entry lost, List<Entry> before) {
    int at = before.size() - 1;
    long from = lost.from;
    while (at >= 0 && before.get(at).marks.isEmpty()) {
      from = before.get(at).from;
      at--;
    }
    // The server's backup may have been taken within a sampled entry, between two of its tables.
    boolean previousIsSampled = at >= 0 && before.get(at).sampled;
    return previousIsSampled ? before.get(at).from : from;
  }

  List<Entry> entries() {
    return List.copyOf(entries);
  }

  /** Prunes the batch starts that are no longer needed, and returns the rest for saving. */
  List<BatchStart> starts() {
    forgetStarts();
    return List.copyOf(starts.values());
  }
}
