package org.questdbsf.spark.losses;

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
 * be read again. This class reads no clock, file or server.
 *
 * <p>A batch is <i>delivered</i> once all its rows are acknowledged. With {@code commit_on=store},
 * Spark goes on before that, so one transaction may hold rows of any undelivered batch. An entry
 * therefore pairs its {@linkplain org.questdbsf.spark.losses marks} with the first batch that was
 * undelivered when they arrived.
 *
 * <p>The number of entries is limited. Beyond the limit, two neighbours merge, with the batch of
 * the earlier entry and the newest marks. That is safe, since it can only make the user read again
 * from an earlier batch. Old entries thus grow coarse, but reach back to the stream's beginning.
 */
final class Ledger {
  static final int MAX_ENTRIES = 128;
  private static final int MAX_STARTS = 3 * MAX_ENTRIES;
  private static final BatchStart BEGINNING_OF_STREAM = new BatchStart(0, null, List.of());

  /** The most marks in an entry, one for each table. A few tables suffice to reveal a restore. */
  static final int MAX_MARKS = 8;

  /**
   * A mark that comes this long after the last one starts a new entry. The server may have been
   * restored in the pause, and only the earlier marks could show that.
   */
  private static final long PAUSE_MILLIS = 1000;

  /**
   * Marks that arrived together. The names of the components are keys of the stored JSON.
   *
   * @param from the first batch that was undelivered when the marks arrived
   * @param atMillis when the newest mark arrived
   * @param marks the newest first
   * @param sampled whether some tables are omitted, because of {@link #MAX_MARKS}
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

  /**
   * Each batch's position in the source, to tell the user where to read again. A missing batch uses
   * the nearest earlier one.
   */
  private final NavigableMap<Long, BatchStart> starts = new TreeMap<>();

  /** All batches before this batch are acknowledged. Never decreases. */
  private long firstUndelivered;

  /**
   * Continues a stored ledger.
   *
   * @param firstBatch the first batch that this run executes. Spark writes all batches from there
   *     on again
   */
  Ledger(List<Entry> stored, List<BatchStart> known, long firstUndelivered, long firstBatch) {
    this.firstUndelivered = Math.min(firstUndelivered, firstBatch);
    stored.stream().filter(entry -> entry.from < firstBatch).forEach(entries::add);
    known.stream().filter(start -> start.batch() <= firstBatch).forEach(this::recordStart);
  }

  /** A ledger without history, which begins at this batch. */
  static Ledger empty(long firstBatch) {
    return new Ledger(List.of(), List.of(), firstBatch, firstBatch);
  }

  /** The first batch whose rows are not known to be acknowledged. */
  long firstUndelivered() {
    return firstUndelivered;
  }

  /** Records that all earlier batches are acknowledged. Their marks must have been added. */
  void markDeliveredBefore(long batch) {
    firstUndelivered = Math.max(firstUndelivered, batch);
  }

  void add(Mark mark) {
    Entry next = new Entry(firstUndelivered, mark.atMillis(), List.of(mark), /* sampled= */ false);
    Entry last = entries.isEmpty() ? null : entries.get(entries.size() - 1);
    boolean continuesLast =
        last != null
            && last.from == firstUndelivered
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
   * @param trustsDelivery whether to take over which batches {@code recent} counts as delivered;
   *     false if its transactions may include older rows, which an earlier run left on an
   *     executor's disk
   */
  void append(Ledger recent, boolean trustsDelivery) {
    for (Entry entry : recent.entries) {
      if (trustsDelivery) {
        markDeliveredBefore(entry.from);
      }
      entries.add(new Entry(firstUndelivered, entry.atMillis, entry.marks, entry.sampled));
      if (entries.size() > MAX_ENTRIES) {
        mergeClosestPair(entry.atMillis);
      }
    }
    recent.starts.values().forEach(this::recordStart);
  }

  /**
   * Whether a new mark hints at a restore: after a pause, its table has a lower transaction number
   * than before, or is another table of the same name.
   */
  boolean suggestsRestore(Mark next) {
    return newestMarks().stream()
        .filter(last -> last.table().equals(next.table())) // the same name
        .filter(last -> next.atMillis() - last.atMillis() >= PAUSE_MILLIS)
        .anyMatch(last -> !last.isOfSameTable(next) || next.transaction() < last.transaction());
  }

  /**
   * Merges the two neighbours with the smallest ratio of time covered to age, so that recent
   * history stays fine-grained. The first and the last entry stay.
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
  void recordStart(BatchStart start) {
    starts.merge(start.batch(), start, (old, now) -> now.time() == null ? old : now);
    if (starts.size() > MAX_STARTS) {
      forgetStarts();
    }
  }

  /**
   * Bounds {@link #starts}. Of the delivered batches, keeps only those that an entry refers to. If
   * a long outage has left many undelivered batches, drops every second one of those too.
   */
  private void forgetStarts() {
    Set<Long> referenced = new HashSet<>();
    entries.forEach(entry -> referenced.add(starts.floorKey(entry.from)));
    referenced.add(starts.floorKey(firstUndelivered));
    starts.headMap(firstUndelivered).keySet().retainAll(referenced);
    List<Long> undeliveredBatches = List.copyOf(starts.tailMap(firstUndelivered, false).keySet());
    if (undeliveredBatches.size() > MAX_ENTRIES) {
      for (int i = 0; i < undeliveredBatches.size() - 1; i += 2) {
        starts.remove(undeliveredBatches.get(i));
      }
    }
  }

  /** The latest known start that is not after this batch's. */
  BatchStart startOf(long batch) {
    Map.Entry<Long, BatchStart> known = starts.floorEntry(batch);
    return known == null ? BEGINNING_OF_STREAM : known.getValue();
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
      boolean standsForLoss = isFirstLoss || isLossPlaceholder(entry);
      if (standsForLoss || !marks.isEmpty()) {
        kept.add(new Entry(entry.from, entry.atMillis, marks, entry.sampled));
      }
    }
    entries.clear();
    entries.addAll(kept);
    return first;
  }

  /**
   * An entry without marks is a placeholder for an earlier loss. If the next entry is lost too,
   * reading again starts at the placeholder's batch.
   */
  private static boolean isLossPlaceholder(Entry entry) {
    return entry.marks.isEmpty();
  }

  /** The batch from which the source must be read again to make up for a lost entry. */
  private static long firstBatchOf(Entry lost, List<Entry> before) {
    int at = before.size() - 1;
    long from = lost.from;
    while (at >= 0 && isLossPlaceholder(before.get(at))) {
      from = before.get(at).from;
      at--;
    }
    // The rows of omitted tables may be lost unnoticed, so such an entry is read again too.
    boolean previousOmitsTables = at >= 0 && before.get(at).sampled;
    return previousOmitsTables ? before.get(at).from : from;
  }

  List<Entry> entries() {
    return List.copyOf(entries);
  }

  List<BatchStart> pruneAndListStarts() {
    forgetStarts();
    return List.copyOf(starts.values());
  }
}
