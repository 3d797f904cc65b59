package org.questdbsf.staged.server;

import java.util.List;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.server.LogWindow.Interference;
import org.questdbsf.staged.server.WindowEvidence.Entry;

/**
 * Decides whether this write's statement has destroyed another writer's row. The verdict is a pure
 * function of the statement and the evidence.
 *
 * <p>If the server setting {@code cairo.default.sequencer.part.txn.count} is above 0, the WAL has
 * the size and the first and last timestamp of each transaction. A <i>suspect</i> is a transaction
 * before ours that overlaps the watched times, or that has no rows and so may be an UPDATE of them.
 * A suspect is a conflict, unless the counts prove that our statement has spared its rows.
 *
 * <p>The default WAL has no timestamps, so row counts must serve. Each transaction of another
 * writer adds a row or <i>merges</i> one, that is, replaces a row with the same deduplication keys.
 * If others made 3 transactions and only 2 of their rows are accounted for, we destroyed one. The
 * reverse proves little: a transaction of 100 rows hides the loss of another. The counts also
 * decide if the server has deleted the part of the WAL in which the window begins.
 *
 * <p>A writer is <i>known</i> if it wrote, without harm, between the job's start and the check, and
 * otherwise <i>new</i>.
 */
record WindowVerdict(Statement ours, WindowEvidence seen) {
  /** This write's statement, which is one transaction in the window. */
  sealed interface Statement {
    /** The times in which no row of another writer must be destroyed. */
    TimeRanges watched();
  }

  /**
   * A DROP PARTITION or a TRUNCATE.
   *
   * @param droppedRows how many rows the partitions had at the check
   */
  record Drop(TimeRanges watched, long droppedRows) implements Statement {}

  /**
   * An INSERT into a table with deduplication keys, which destroys a row only by merging it.
   *
   * @param oldRows how many rows the watched times had at the check
   * @param coveredRows how many of the old rows it is known to merge
   */
  record Upsert(TimeRanges watched, long oldRows, long sentRows, long coveredRows)
      implements Statement {}

  Interference interference() {
    if (ours instanceof Upsert upsert && upsert.sentRows == 0) { // it has made no transaction
      return Interference.HARMLESS;
    }
    if (!seen.logIsWhole()) {
      // The WAL no longer tells which transactions had rows, so assume that each had.
      long others = seen.now().minTransaction() - seen.atCheck().maxTransaction() - 1;
      return countsSuggestLoss(others) ? Interference.CONFLICT : Interference.UNPROVEN;
    }
    if (seen.window().size() <= 1) { // only ours is a write; any others were renames or the like
      return Interference.HARMLESS;
    }
    return seen.hasLoggedTimes() ? byLoggedTimes() : byCounts();
  }

  /** Whether the verdict is a conflict that later transactions of the new writers could lift. */
  boolean awaitsLaterEntries() {
    return seen.logIsWhole()
        && !seen.hasLoggedTimes()
        && !countsSuggestLoss(countedOthers())
        && mayConcealLoss()
        && strangersTransactions() > 1;
  }

  private Interference byLoggedTimes() {
    long own = latestOwnTransaction();
    List<Entry> suspects =
        seen.upTo(own - 1).stream().filter(entry -> entry.mayHit(ours.watched())).toList();
    return suspects.stream().allMatch(this::wasSpared)
        ? Interference.HARMLESS
        : Interference.CONFLICT;
  }

  /** The WAL does not name our transaction. The last that fits leaves the most suspects. */
  private long latestOwnTransaction() {
    return seen.window().stream()
        .filter(this::fitsOurs)
        .mapToLong(Entry::number)
        .max()
        .orElse(seen.end());
  }

  private boolean fitsOurs(Entry entry) {
    return ours instanceof Upsert upsert
        ? entry.hits(upsert.watched) && entry.rows() == upsert.sentRows
        : entry.times() == null;
  }

  private boolean wasSpared(Entry suspect) {
    if (!(ours instanceof Upsert upsert)) {
      return false;
    }
    if (suspect.times() == null) {
      return upsert.oldRows == 0; // an UPDATE shows in no count
    }
    // The merges prove nothing if rows have vanished too, or if a restart has reset their count.
    long loggedRows = seen.counted().stream().mapToLong(Entry::rows).sum();
    return mergedByOthers() <= 0 && seen.netRows() >= loggedRows;
  }

  private Interference byCounts() {
    if (countsSuggestLoss(countedOthers())) {
      return Interference.CONFLICT;
    }
    if (mayConcealLoss() && (strangersTransactions() > 1 || seen.rowsInTimes() > 0)) {
      // Even a known writer is suspect if it has put rows into the watched times again.
      return Interference.CONFLICT;
    }
    boolean isProven =
        ours instanceof Upsert upsert && mergedByOthers() <= 0 && !mayConcealUpdate(upsert);
    return isProven ? Interference.HARMLESS : Interference.UNPROVEN;
  }

  private long countedOthers() {
    return seen.counted().size() - 1;
  }

  private boolean countsSuggestLoss(long othersTransactions) {
    boolean rowsAreMissing = writtenByOthers() < othersTransactions;
    // Merges are no sign of a loss if writers were already merging rows before the check.
    boolean mergingBeganInWindow =
        mergedByOthers() > 0 && seen.atCheck().merged() == seen.atJobStart().merged();
    return rowsAreMissing || mergingBeganInWindow;
  }

  /** The rows of other writers that have raised the table's count or were merged. */
  private long writtenByOthers() {
    return ours instanceof Upsert upsert
        ? seen.netRows() - upsert.sentRows
        : seen.netRows() + ((Drop) ours).droppedRows;
  }

  /** The most merges that another writer's row can have had a part in. */
  private long mergedByOthers() {
    if (!(ours instanceof Upsert upsert)) {
      return seen.mergedRows();
    }
    // Both values are lower bounds. Of 10 sent rows that raised the count by 4, 6 were merged.
    long growth = seen.rowsInTimes() - upsert.oldRows;
    return seen.mergedRows() - Math.max(upsert.coveredRows, upsert.sentRows - growth);
  }

  /** Whether the counts include two other transactions: an UPDATE, and one that makes up for it. */
  private boolean mayConcealUpdate(Upsert upsert) {
    long beforeWindow = seen.atCheck().maxTransaction() - seen.atCheck().minTransaction();
    long others = beforeWindow + seen.upTo(seen.now().maxTransaction()).size() - 1;
    return upsert.oldRows > 0 && others > 1 && !seen.allHadRows();
  }

  /**
   * Whether a new writer wrote before a drop while a known one wrote too, whose surplus rows could
   * conceal the loss of the new writer's. A new writer has never been seen to keep out of the
   * watched times.
   */
  private boolean mayConcealLoss() {
    return ours instanceof Drop
        && writtenByOthers() > countedOthers()
        && seen.counted().stream().anyMatch(this::isOfKnownWriter)
        && ofNewWriters().size() > 1; // one is the drop
  }

  private boolean isOfKnownWriter(Entry entry) {
    return seen.knownWriters().contains(entry.writer());
  }

  private List<Entry> ofNewWriters() {
    return seen.window().stream().filter(entry -> !isOfKnownWriter(entry)).toList();
  }

  /** The window's transactions of new writers that continue no known one. One is the drop. */
  private long strangersTransactions() {
    List<Entry> ofNewWriters = ofNewWriters();
    List<Long> strangers =
        ofNewWriters.stream()
            .map(Entry::writer)
            .distinct()
            .filter(writer ->
                seen.readings().stream()
                    .noneMatch(last -> continuesKnownWriter(writer, seen.upTo(last))))
            .toList();
    return ofNewWriters.stream().filter(entry -> strangers.contains(entry.writer())).count();
  }

  /**
   * Whether a new writer is really a known one to which the server's pool has given another {@code
   * walId}. If so, it still writes after the window, and a known writer has stopped since the new
   * writer's first transaction.
   */
  private boolean continuesKnownWriter(long writer, List<Entry> log) {
    List<Entry> since = log.stream().dropWhile(entry -> entry.writer() != writer).toList();
    boolean goesOn =
        since.stream().anyMatch(entry -> entry.writer() == writer && entry.number() > seen.end());
    return goesOn && seen.knownWriters().stream().anyMatch(known -> hasStopped(known, since));
  }

  /** Allows one transaction, because the drop itself may have used this {@code walId}. */
  private static boolean hasStopped(long writer, List<Entry> log) {
    return log.stream().filter(entry -> entry.writer() == writer).count() <= 1;
  }
}
