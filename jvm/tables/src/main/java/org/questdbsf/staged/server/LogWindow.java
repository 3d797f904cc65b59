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
 * <p>With {@code cairo.default.sequencer.part.txn.count}, the log records the first and the last
 * timestamp of each transaction's rows, which show whether it touched the ranges.
 *
 * <p>The default log has no timestamps, so row counts must serve. Each harmless transaction has
 * added a row or <i>merged</i> one, that is, replaced a row with the same deduplication keys. Fewer
 * such rows than transactions mean a conflict. A large transaction can hide the loss of another, so
 * after a removal the counts give {@code UNPROVEN} at best. The same holds if the server has
 * deleted the part of the log in which the window begins.
 *
 * <p>A <i>writer</i> is a {@code walId} in the log. A <i>feed</i> is a writer that was already
 * active between the job's start and the check, and did no harm then. Any other is a
 * <i>stranger</i>.
 */
public final class LogWindow {
  /** Whether other writers have written to the times that this write has changed. */
  public enum Interference {
    HARMLESS,
    /** Nothing shows a write to these times, but the log cannot rule such a write out. */
    UNPROVEN,
    CONFLICT
  }

  /** How often to try to read the counts without a transaction arriving in between. */
  private static final int ATTEMPTS = 3;

  /** How long to watch whether a stranger is only a feed under a new {@code walId}. */
  private static final long HANDOVER_MILLIS = 1000;

  /**
   * A table's counts.
   *
   * @param minTransaction the last transaction that the counts surely include
   * @param maxTransaction the last transaction that the counts may include
   * @param merged the rows that keys have merged since the server started
   */
  public record Counts(long minTransaction, long maxTransaction, long rows, long merged) {
    /** Reads the counts, after the server has applied the log. */
    public static Counts of(StagingSql db, TableDescription table)
        throws SqlFailure, InterruptedException {
      long first = db.logged(table.name());
      for (int attempt = 1; ; attempt++) {
        long rows = db.count(table, TimeRanges.all());
        long merged = 0;
        if (!table.dedupKeys().isEmpty()) {
          merged =
              db.number(
                  "SELECT wal_dedup_row_count_since_start FROM tables() WHERE table_name = "
                      + literal(table.name()));
        }
        long last = db.logged(table.name());
        if (last == first || attempt == ATTEMPTS) {
          return new Counts(first, last, rows, merged);
        }
        first = last;
      }
    }
  }

  /** One transaction; {@code times} is null if it has no rows, or if the log does not tell. */
  private record Entry(long number, long writer, TimeRanges times) {}

  private final StagingSql db;
  private final TableDescription table;
  private final Counts began; // at the job's start, or the same as `opened` if unknown
  private final Counts opened; // at the last check, where the window begins

  /**
   * Opens the window.
   *
   * @param began the counts when the job began; null if unknown
   */
  public LogWindow(StagingSql db, TableDescription table, Counts began)
      throws SqlFailure, InterruptedException {
    this.db = db;
    this.table = table;
    this.opened = Counts.of(db, table);
    this.began = began == null ? opened : began;
  }

  /** The length of the log when the window was opened. */
  public long opened() {
    return opened.maxTransaction;
  }

  /**
   * Judges the window. Call this right after partitions were dropped.
   *
   * @param watched the time ranges that no other writer should have written to
   * @param rows how many rows the partitions had at the check
   */
  public Interference afterRemoval(TimeRanges watched, long rows)
      throws SqlFailure, InterruptedException {
    long end = db.logged(table.name());
    if (end - opened.maxTransaction <= 1) { // the removal itself is one transaction
      return Interference.HARMLESS;
    }
    Counts now = Counts.of(db, table);
    List<Entry> upToCounts = readEntriesUpTo(now.minTransaction);
    // The log may have grown between the removal and the counts.
    List<Entry> window = upToCounts.stream().filter(entry -> entry.number <= end).toList();
    long merged = now.merged - opened.merged;
    // What others have written: the rows beyond those that the removal left, plus the merged ones.
    long rowsOfOthers = now.rows - (opened.rows - rows) + merged;
    if (!db.logReaches(table.name(), opened.maxTransaction)) {
      return byCountsAlone(rowsOfOthers, now, merged);
    }
    if (window.size() <= 1) { // no writer has made a transaction besides the removal
      return Interference.HARMLESS;
    }
    if (window.stream().anyMatch(entry -> entry.times != null)) {
      return byLoggedTimes(window, watched, end);
    }
    long foreignTransactions = upToCounts.size() - 1; // all but the removal
    // Each should have left a row. Too few rows show a loss, and extra rows could conceal one.
    long surplus = rowsOfOthers - foreignTransactions;
    if (surplus < 0 || isNewMerge(merged)) {
      return Interference.CONFLICT;
    }
    boolean mayHideLoss = surplus > 0 && hasStranger(window, upToCounts, watched);
    return mayHideLoss ? Interference.CONFLICT : Interference.UNPROVEN;
  }

  /**
   * Judges a removal by a log that has timestamps. The removal is the last transaction without
   * rows, and can only have destroyed rows that came before it. A second transaction without rows
   * may have changed anything, so it counts as a conflict.
   */
  private static Interference byLoggedTimes(List<Entry> window, TimeRanges watched, long end) {
    List<Entry> rowless = window.stream().filter(entry -> entry.times == null).toList();
    long drop = rowless.isEmpty() ? end : rowless.get(rowless.size() - 1).number;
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
   * @param before how many rows these times had at the check
   * @param sent how many rows the upsert has brought
   */
  public Interference afterUpsert(TimeRanges times, long before, long sent)
      throws SqlFailure, InterruptedException {
    long end = db.logged(table.name());
    if (end - opened.maxTransaction <= 1) { // the upsert itself is one transaction
      return Interference.HARMLESS;
    }
    Counts now = Counts.of(db, table);
    List<Entry> upToCounts = readEntriesUpTo(now.minTransaction);
    boolean logIsWhole = db.logReaches(table.name(), opened.maxTransaction);
    long possibleHits =
        upToCounts.stream().filter(entry -> entry.number <= end).filter(mayHit(times)).count();
    if (logIsWhole && possibleHits <= 1) { // the one hit is the upsert itself
      return Interference.HARMLESS;
    }
    long merged = now.merged - opened.merged;
    long growth = db.count(table, times) - before;
    // The upsert has each old row's key, so it has merged at least `before` rows. Each sent row
    // that has not raised the count was merged too.
    long mergedByUpsert = Math.max(before, sent - growth);
    long mergedByOthers = merged - mergedByUpsert;
    long rowsOfOthers = now.rows - opened.rows + merged - sent;
    if (!logIsWhole) {
      return byCountsAlone(rowsOfOthers, now, mergedByOthers);
    }
    long foreignTransactions = upToCounts.size() - 1; // all but the upsert
    if (rowsOfOthers < foreignTransactions || isNewMerge(mergedByOthers)) {
      return Interference.CONFLICT;
    }
    // An upsert harms only by merging, so without a further merge there is no harm.
    return mergedByOthers > 0 ? Interference.UNPROVEN : Interference.HARMLESS;
  }

  /** Assumes that each transaction of another writer had rows, since the log does not tell. */
  private Interference byCountsAlone(long rowsOfOthers, Counts now, long merged) {
    long foreignTransactions = now.minTransaction - opened.maxTransaction - 1;
    if (rowsOfOthers < foreignTransactions || isNewMerge(merged)) {
      return Interference.CONFLICT;
    }
    return Interference.UNPROVEN;
  }

  private static boolean hits(Entry entry, TimeRanges times) {
    return entry.times != null && times.overlaps(entry.times);
  }

  private static Predicate<Entry> mayHit(TimeRanges times) {
    return entry -> entry.times == null || hits(entry, times);
  }

  /**
   * Whether rows were merged in the window, although none were between the job's start and the
   * check. A feed that has merged rows before may well go on doing so.
   */
  private boolean isNewMerge(long merged) {
    return merged > 0 && opened.merged == began.merged;
  }

  /**
   * Whether a stranger wrote in the window while a feed wrote too, so that the feed's rows could
   * conceal the loss of the stranger's. May wait for {@link #HANDOVER_MILLIS}.
   */
  private boolean hasStranger(List<Entry> window, List<Entry> upToCounts, TimeRanges removed)
      throws SqlFailure, InterruptedException {
    Set<Object> feeds = readFeeds();
    List<Entry> unknown =
        new ArrayList<>(window.stream().filter(entry -> !feeds.contains(entry.writer)).toList());
    boolean feedHasWritten = upToCounts.stream().anyMatch(entry -> feeds.contains(entry.writer));
    if (unknown.size() <= 1 || !feedHasWritten) { // one unknown transaction is the removal
      return false;
    }
    long end = window.get(window.size() - 1).number;
    for (Wait wait = Wait.every(db.clock(), 50).atMost(HANDOVER_MILLIS); ; wait.pause()) {
      List<Entry> log = readEntriesUpTo(db.logged(table.name()));
      unknown.removeIf(entry -> continuesFeed(entry.writer, feeds, log, end));
      if (unknown.size() <= 1 || wait.isOver()) {
        // Even a feed counts as a stranger if it has put rows into the removed times again.
        return unknown.size() > 1 || db.count(table, removed) > 0;
      }
    }
  }

  /**
   * Whether a stranger is really a feed to which the server's pool has given another {@code walId}.
   * If so, it still writes after the window's {@code end}, and a known feed has stopped since it
   * began.
   */
  private static boolean continuesFeed(long writer, Set<Object> feeds, List<Entry> log, long end) {
    List<Entry> since = log.stream().dropWhile(entry -> entry.writer != writer).toList();
    boolean goesOn = since.stream().anyMatch(entry -> entry.writer == writer && entry.number > end);
    return goesOn && feeds.stream().anyMatch(feed -> hasStopped(feed, since));
  }

  /** Allows one transaction, because the removal itself may have used the feed's writer. */
  private static boolean hasStopped(Object feed, List<Entry> log) {
    return log.stream().filter(entry -> feed.equals(entry.writer)).count() <= 1;
  }

  private Set<Object> readFeeds() throws SqlFailure, InterruptedException {
    return db
        .readAfterReplay(
            "SELECT DISTINCT cast(walId AS long) FROM "
                + transactionsSql(began.maxTransaction, opened.maxTransaction))
        .stream()
        .map(row -> row.get(0))
        .collect(Collectors.toSet());
  }

  /** Reads the log from the start of the window up to the transaction {@code last}. */
  private List<Entry> readEntriesUpTo(long last) throws SqlFailure, InterruptedException {
    String query =
        "SELECT sequencerTxn, cast(walId AS long), cast(minTimestamp AS long),"
            + " cast(maxTimestamp AS long) FROM ";
    return db.readAfterReplay(query + transactionsSql(opened.maxTransaction, last)).stream()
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
    return StagingSql.writes(table.name(), after) + " AND sequencerTxn <= " + last;
  }
}
