package org.questdbsf.staged.server;

import static org.questdbsf.metadata.Sql.literal;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;

/**
 * Finds out whether an overwrite or a DELETE has destroyed rows that another writer added at the
 * last moment. Such a write first checks that nobody else has changed its time ranges, and then
 * drops partitions or upserts rows. QuestDB cannot make those two steps atomic. The <i>window</i>
 * is the part of the table's transaction log between them, and it can only be judged afterwards.
 *
 * <pre>
 * job's start ... check [ others' transactions, our statement ] window's end ... counts read again
 * </pre>
 *
 * <p>If the server setting {@code cairo.default.sequencer.part.txn.count} is above 0, the log
 * records the first and the last timestamp of each transaction's rows, which show whether it
 * touched the ranges.
 *
 * <p>The default log has no timestamps, so row counts must serve. Each transaction of another
 * writer adds a row or <i>merges</i> one, that is, replaces a row with the same deduplication keys.
 * If others made 3 transactions and only 2 of their rows are accounted for, we destroyed one. The
 * reverse proves nothing: a transaction of 100 rows hides the loss of another. So after a removal
 * the counts give {@code UNPROVEN} at best. The same holds if the server has deleted the part of
 * the log in which the window begins.
 *
 * <p>A writer is a {@code walId} in the log. It is <i>known</i> if it wrote, without harm, between
 * the job's start and the check, and otherwise <i>new</i>.
 */
public final class LogWindow {
  /** Whether other writers have written to the times that this write has changed. */
  public enum Interference {
    HARMLESS,
    /** Nothing shows a write to these times, but the log cannot rule such a write out. */
    UNPROVEN,
    /** Rows were lost, or there is a reason to suspect it. */
    CONFLICT
  }

  /** How often to try to read the counts without a transaction arriving in between. */
  private static final int ATTEMPTS = 3;

  /** How long to watch whether a new writer is only a known one under another {@code walId}. */
  private static final long ID_CHANGE_MILLIS = 1000;

  /**
   * A table's counts.
   *
   * @param minTransaction the last transaction that the counts surely include
   * @param maxTransaction the last transaction that the counts may include
   * @param merged the rows replaced by deduplication since the server started
   */
  public record Counts(long minTransaction, long maxTransaction, long rows, long merged) {
    /** Reads the counts, after the server has applied the log. */
    public static Counts of(StagingSql db, TableDescription table)
        throws SqlFailure, InterruptedException {
      long first = db.transactionCount(table.name());
      for (int attempt = 1; ; attempt++) {
        long rows = db.count(table, TimeRanges.all());
        long merged = 0;
        if (!table.dedupKeys().isEmpty()) {
          merged =
              db.sumOfFirstColumn(
                  "SELECT wal_dedup_row_count_since_start FROM tables() WHERE table_name = "
                      + literal(table.name()));
        }
        long last = db.transactionCount(table.name());
        if (last == first || attempt == ATTEMPTS) {
          return new Counts(first, last, rows, merged);
        }
        first = last;
      }
    }
  }

  /** One transaction; {@code times} is null if it has no rows, or if the log does not tell. */
  private record Entry(long number, long writer, TimeRanges times) {}

  /**
   * What the counts show of the rows that other writers have written since the check.
   *
   * @param accountedFor the rows that have raised the table's count or were merged
   */
  private record OthersRows(long accountedFor, long merged) {}

  private final StagingSql db;
  private final TableDescription table;
  private final Counts atJobStart; // the same as atCheck if unknown
  private final Counts atCheck; // where the window begins

  /**
   * Opens the window.
   *
   * @param atJobStart the counts when the job began; null if unknown
   */
  public LogWindow(StagingSql db, TableDescription table, Counts atJobStart)
      throws SqlFailure, InterruptedException {
    this.db = db;
    this.table = table;
    this.atCheck = Counts.of(db, table);
    this.atJobStart = atJobStart == null ? atCheck : atJobStart;
  }

  public long lastTransactionAtCheck() {
    return atCheck.maxTransaction;
  }

  /**
   * Judges the window. Call this right after partitions were dropped.
   *
   * @param watched the time ranges that no other writer should have written to
   * @param droppedRows how many rows the partitions had at the check
   */
  public Interference afterRemoval(TimeRanges watched, long droppedRows)
      throws SqlFailure, InterruptedException {
    long windowEnd = db.transactionCount(table.name());
    if (windowEnd - atCheck.maxTransaction <= 1) { // the removal itself is one transaction
      return Interference.HARMLESS;
    }
    Counts now = Counts.of(db, table);
    List<Entry> countedEntries = readWritesUpTo(now.minTransaction);
    // The log may have grown between the removal and the counts.
    List<Entry> window =
        countedEntries.stream().filter(entry -> entry.number <= windowEnd).toList();
    long rowsLeftByRemoval = atCheck.rows - droppedRows;
    long merged = now.merged - atCheck.merged;
    OthersRows others = new OthersRows(now.rows - rowsLeftByRemoval + merged, merged);
    if (!db.logStillContains(table.name(), atCheck.maxTransaction)) {
      return byCountsAlone(others, now);
    }
    if (window.size() <= 1) { // only the removal is a write; the rest were renames or the like
      return Interference.HARMLESS;
    }
    if (window.stream().anyMatch(entry -> entry.times != null)) {
      return byLoggedTimes(window, watched, windowEnd);
    }
    return byCountsAndWriters(window, countedEntries, watched, others);
  }

  /** Judges a removal by a log that has no timestamps. */
  private Interference byCountsAndWriters(
      List<Entry> window, List<Entry> countedEntries, TimeRanges watched, OthersRows others)
      throws SqlFailure, InterruptedException {
    long othersTransactions = countedEntries.size() - 1; // all but the removal
    if (countsSuggestLoss(others, othersTransactions)) {
      return Interference.CONFLICT;
    }
    boolean hasSurplusRows = others.accountedFor > othersTransactions;
    if (hasSurplusRows && mayConcealLoss(window, countedEntries, watched)) {
      return Interference.CONFLICT;
    }
    return Interference.UNPROVEN;
  }

  /**
   * Judges a removal by a log that has timestamps. The removal is the last transaction without
   * rows, and can only have destroyed rows that came before it. A second transaction without rows
   * may have changed anything, so it counts as a conflict.
   */
  private static Interference byLoggedTimes(
      List<Entry> window, TimeRanges watched, long windowEnd) {
    List<Entry> rowless = window.stream().filter(entry -> entry.times == null).toList();
    long drop = rowless.isEmpty() ? windowEnd : rowless.get(rowless.size() - 1).number;
    boolean hit = window.stream().anyMatch(entry -> entry.number < drop && hits(entry, watched));
    if (hit || rowless.size() > 1) {
      return Interference.CONFLICT;
    }
    return Interference.HARMLESS;
  }

  /**
   * Judges the window. Call this right after an upsert, which removes another writer's row only by
   * merging.
   *
   * @param oldRows how many rows these times had at the check
   * @param sentRows how many rows the upsert has brought
   */
  public Interference afterUpsert(TimeRanges times, long oldRows, long sentRows)
      throws SqlFailure, InterruptedException {
    long windowEnd = db.transactionCount(table.name());
    if (windowEnd - atCheck.maxTransaction <= 1) { // the upsert itself is one transaction
      return Interference.HARMLESS;
    }
    Counts now = Counts.of(db, table);
    List<Entry> countedEntries = readWritesUpTo(now.minTransaction);
    boolean logIsWhole = db.logStillContains(table.name(), atCheck.maxTransaction);
    long possibleHits =
        countedEntries.stream()
            .filter(entry -> entry.number <= windowEnd)
            .filter(mayHit(times))
            .count();
    if (logIsWhole && possibleHits <= 1) { // the one hit is the upsert itself
      return Interference.HARMLESS;
    }
    OthersRows others = countOthersRowsAfterUpsert(now, times, oldRows, sentRows);
    if (!logIsWhole) {
      return byCountsAlone(others, now);
    }
    long othersTransactions = countedEntries.size() - 1; // all but the upsert
    if (countsSuggestLoss(others, othersTransactions)) {
      return Interference.CONFLICT;
    }
    // An upsert harms only by merging, so without a further merge there is no harm.
    return others.merged > 0 ? Interference.UNPROVEN : Interference.HARMLESS;
  }

  /** Subtracts the upsert's own rows from the change in the counts. */
  private OthersRows countOthersRowsAfterUpsert(
      Counts now, TimeRanges times, long oldRows, long sentRows)
      throws SqlFailure, InterruptedException {
    long mergedByAll = now.merged - atCheck.merged;
    long writtenByAll = now.rows - atCheck.rows + mergedByAll;
    long growth = db.count(table, times) - oldRows;
    // Both values are lower bounds. The upsert has each old row's key, so it has merged them all.
    // And of 10 sent rows that raised the count by 4, at least 6 were merged.
    long mergedByUpsert = Math.max(oldRows, sentRows - growth);
    return new OthersRows(writtenByAll - sentRows, mergedByAll - mergedByUpsert);
  }

  /** Assumes that each transaction of another writer had rows, since the log does not tell. */
  private Interference byCountsAlone(OthersRows others, Counts now) {
    long othersTransactions = now.minTransaction - atCheck.maxTransaction - 1; // all but ours
    if (countsSuggestLoss(others, othersTransactions)) {
      return Interference.CONFLICT;
    }
    return Interference.UNPROVEN;
  }

  private boolean countsSuggestLoss(OthersRows others, long othersTransactions) {
    boolean rowsAreMissing = others.accountedFor < othersTransactions;
    // Merges are no sign of a loss if writers were already merging rows before the check.
    boolean mergingBeganInWindow = others.merged > 0 && atCheck.merged == atJobStart.merged;
    return rowsAreMissing || mergingBeganInWindow;
  }

  private static boolean hits(Entry entry, TimeRanges times) {
    return entry.times != null && times.overlaps(entry.times);
  }

  private static Predicate<Entry> mayHit(TimeRanges times) {
    return entry -> entry.times == null || hits(entry, times);
  }

  /**
   * Whether a new writer wrote in the window while a known one wrote too, whose rows could conceal
   * the loss of the new writer's. A new writer is suspect because it has never been seen to keep
   * out of the watched ranges. May wait for {@link #ID_CHANGE_MILLIS}.
   */
  private boolean mayConcealLoss(List<Entry> window, List<Entry> countedEntries, TimeRanges watched)
      throws SqlFailure, InterruptedException {
    Set<Long> knownWriters = readKnownWriters();
    List<Entry> ofNewWriters =
        new ArrayList<>(
            window.stream().filter(entry -> !knownWriters.contains(entry.writer)).toList());
    boolean knownWriterHasWritten =
        countedEntries.stream().anyMatch(entry -> knownWriters.contains(entry.writer));
    if (ofNewWriters.size() <= 1 || !knownWriterHasWritten) { // one entry is the removal
      return false;
    }
    long windowEnd = window.get(window.size() - 1).number;
    removeKnownWritersWithNewIds(ofNewWriters, knownWriters, windowEnd);
    // Even a known writer is suspect if it has put rows into the watched ranges again.
    return ofNewWriters.size() > 1 || db.count(table, watched) > 0;
  }

  /** Polls the log for a while, because only later transactions show a change of id. */
  private void removeKnownWritersWithNewIds(
      List<Entry> ofNewWriters, Set<Long> knownWriters, long windowEnd)
      throws SqlFailure, InterruptedException {
    for (Wait wait = Wait.every(db.clock(), 50).atMost(ID_CHANGE_MILLIS); ; wait.pause()) {
      List<Entry> log = readWritesUpTo(db.transactionCount(table.name()));
      ofNewWriters.removeIf(
          entry -> continuesKnownWriter(entry.writer, knownWriters, log, windowEnd));
      if (ofNewWriters.size() <= 1 || wait.isOver()) {
        return;
      }
    }
  }

  /**
   * Whether a new writer is really a known one to which the server's pool has given another {@code
   * walId}. If so, it still writes after the window, and a known writer has stopped since the new
   * writer's first transaction.
   */
  private static boolean continuesKnownWriter(
      long writer, Set<Long> knownWriters, List<Entry> log, long windowEnd) {
    List<Entry> since = log.stream().dropWhile(entry -> entry.writer != writer).toList();
    boolean goesOn =
        since.stream().anyMatch(entry -> entry.writer == writer && entry.number > windowEnd);
    return goesOn && knownWriters.stream().anyMatch(knownWriter -> hasStopped(knownWriter, since));
  }

  /** Allows one transaction, because the removal itself may have used this {@code walId}. */
  private static boolean hasStopped(Long knownWriter, List<Entry> log) {
    return log.stream().filter(entry -> knownWriter.equals(entry.writer)).count() <= 1;
  }

  private Set<Long> readKnownWriters() throws SqlFailure, InterruptedException {
    return db
        .readAfterReplay(
            "SELECT DISTINCT cast(walId AS long) FROM "
                + transactionsSql(atJobStart.maxTransaction, atCheck.maxTransaction))
        .stream()
        .map(row -> (Long) row.get(0))
        .collect(Collectors.toSet());
  }

  /** Reads the transactions of writers, from the start of the window up to {@code last}. */
  private List<Entry> readWritesUpTo(long last) throws SqlFailure, InterruptedException {
    String query =
        "SELECT sequencerTxn, cast(walId AS long), cast(minTimestamp AS long),"
            + " cast(maxTimestamp AS long) FROM ";
    return db.readAfterReplay(query + transactionsSql(atCheck.maxTransaction, last)).stream()
        .map(row -> new Entry((Long) row.get(0), (Long) row.get(1), times(row.get(2), row.get(3))))
        .toList();
  }

  private static TimeRanges times(Object first, Object last) {
    if (first instanceof Long from && last instanceof Long to) {
      return TimeRanges.of(
          Instant.EPOCH.plus(from, ChronoUnit.MICROS),
          Instant.EPOCH.plus(to + 1, ChronoUnit.MICROS));
    }
    return null;
  }

  private String transactionsSql(long after, long last) {
    return StagingSql.writesAfterSql(table.name(), after) + " AND sequencerTxn <= " + last;
  }
}
