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
 * Which transactions hold the rows of which micro-batches. A {@link Mark} stands for one
 * acknowledged transaction. This class reads no clock, file or server.
 *
 * <p>With {@code commit_on=store}, one transaction may hold rows of any batch that is not fully
 * delivered. So an entry names the first batch that was undelivered when its marks came. If the
 * server has lost a mark, the rows are complete again once the source is read from that batch on.
 *
 * <p>The number of entries is limited. Beyond the limit, two neighbours merge, with the batch of
 * the earlier entry and the marks of the later. A merge can only make an alarm name an earlier
 * batch. The pair that spans the least time for its age goes first, so the gaps grow with age and
 * the ledger reaches back to the stream's beginning.
 */
final class Ledger {
  static final int MAX_ENTRIES = 128;

  /** The marks of an entry. A restore concerns all tables, so a few tables reveal the restore. */
  static final int MAX_MARKS = 8;

  /** After a longer pause the server may have been restored, so earlier marks are not replaced. */
  private static final long PAUSE_MILLIS = 1000;

  /**
   * Marks that came while {@code from} was the first undelivered batch, the newest first. An entry
   * without marks stands for rows that were lost, and counts as a part of the next.
   *
   * @param sampled whether the marks of further tables were left out
   */
  record Entry(long from, long atMillis, List<Mark> marks, boolean sampled) {
    /** Merges two entries, keeping the highest transaction of each table. */
    Entry with(Entry later) {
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

  /** The first batch whose rows are not known to be acknowledged. */
  long undelivered() {
    return undelivered;
  }

  /** Records that all earlier batches are acknowledged. Their marks must have been added. */
  void deliveredBefore(long batch) {
    undelivered = Math.max(undelivered, batch);
  }

  void add(Mark mark) {
    Entry next = new Entry(undelivered, mark.atMillis(), List.of(mark), false);
    Entry last = entries.isEmpty() ? null : entries.get(entries.size() - 1);
    boolean continuesLast =
        last != null
            && last.from == undelivered
            && Math.abs(next.atMillis - last.atMillis) < PAUSE_MILLIS;
    if (continuesLast) {
      entries.set(entries.size() - 1, last.with(next));
    } else {
      entries.add(next);
    }
    if (entries.size() > MAX_ENTRIES) {
      thin(next.atMillis);
    }
  }

  /**
   * Appends what this run has recorded before the stored ledger was read.
   *
   * @param advances false if any mark may hold rows that an earlier run has left in a slot
   */
  void append(Ledger recent, boolean advances) {
    for (Entry entry : recent.entries) {
      if (advances) {
        deliveredBefore(entry.from);
      }
      entries.add(new Entry(undelivered, entry.atMillis, entry.marks, entry.sampled));
      if (entries.size() > MAX_ENTRIES) {
        thin(entry.atMillis);
      }
    }
    recent.starts.values().forEach(this::began);
  }

  /**
   * Whether a mark has a lower transaction than an earlier mark of its table, or another table id.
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
  private void thin(long now) {
    int best = 1;
    double least = Double.MAX_VALUE;
    for (int i = 1; i + 2 < entries.size(); i++) {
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
    entries.set(best, entries.get(best).with(later));
  }

  /** Records where a batch began. A start without a time does not replace a known start. */
  void began(BatchStart start) {
    starts.merge(start.batch(), start, (old, now) -> now.time() == null ? old : now);
    if (starts.size() > 3 * MAX_ENTRIES) {
      forgetStarts();
    }
  }

  /**
   * Keeps the starts that an alarm could name. In a long outage, every second undelivered start
   * goes too.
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

  /** Takes the result of an audit. Returns the first batch of which rows are lost, if any. */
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

  List<BatchStart> starts() {
    forgetStarts();
    return List.copyOf(starts.values());
  }
}
