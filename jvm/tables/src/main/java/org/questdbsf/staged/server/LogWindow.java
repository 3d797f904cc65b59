package org.questdbsf.staged.server;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalMetadata.Write;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.server.WindowEvidence.Entry;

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
 * <p>The checks are slow, so {@link #advanceTo} moves the start past transactions that are proven
 * harmless.
 *
 * <p>This class reads the {@link WindowEvidence}, and {@link WindowVerdict} judges it. The window
 * must have exactly one transaction of this write.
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

  /** How long to watch whether a new writer is only a known one under another id. */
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
        long rows = db.counts().count(table, TimeRanges.all());
        long merged = 0;
        if (!table.dedupKeys().isEmpty()) {
          merged = db.mergedRows(table.name());
        }
        long last = db.transactionCount(table.name());
        if (last == first || attempt == ATTEMPTS) {
          return new Counts(first, last, rows, merged);
        }
        first = last;
      }
    }

    /** Whether the table has had no transaction since, and no restart has reset its counter. */
    boolean stillHoldAt(WalMark mark) {
      return mark.applied() >= 0
          && mark.applied() == minTransaction
          && mark.last() == minTransaction
          && mark.merged() == merged;
    }
  }

  private final StagingSql db;
  private final TableDescription table;
  private final Counts atJobStart; // the same as atCheck if unknown
  private final long lastBeforeChecks;
  private final WalMark opened; // the caller's checks cover all transactions up to this mark
  private Counts atCheck; // where the window begins

  /** How many rows the partitions to drop had at the start of the window. */
  private long droppedRows;

  /**
   * Opens the window.
   *
   * @param atJobStart the counts when the job began; null if unknown
   */
  public LogWindow(StagingSql db, TableDescription table, Counts atJobStart)
      throws SqlFailure, InterruptedException {
    this.db = db;
    this.table = table;
    WalMark now = atJobStart == null ? null : WalMark.of(db, table.name());
    boolean isUnchanged = now != null && atJobStart.stillHoldAt(now);
    this.atCheck = isUnchanged ? atJobStart : Counts.of(db, table);
    this.atJobStart = atJobStart == null ? atCheck : atJobStart;
    this.lastBeforeChecks = atCheck.maxTransaction;
    this.opened = isUnchanged ? now : WalMark.of(db, table.name());
  }

  public long lastTransactionAtCheck() {
    return atCheck.maxTransaction;
  }

  public WalMark opened() {
    return opened;
  }

  /** Whether the table had any transaction between the job's start and the check. */
  public boolean followsTransactions() {
    return lastBeforeChecks > atJobStart.maxTransaction;
  }

  /** Notes how many rows the partitions to drop had at the check. */
  public void expectDropOf(long rows) {
    droppedRows = rows;
  }

  /**
   * Lets the window begin at a later mark, at which the watched times had as many rows as before
   * the checks. Returns false, and changes nothing, if that count could conceal an upsert or an
   * UPDATE.
   *
   * @param rowsToDrop how many rows the partitions to drop had at the mark
   * @param rows how many rows the table had at the mark
   */
  public boolean advanceTo(WalMark mark, long rowsToDrop, long rows) {
    if (!mark.onlyAddedSince(opened)) {
      return false;
    }
    long merged = table.dedupKeys().isEmpty() ? 0 : mark.merged();
    atCheck = new Counts(mark.logged(), mark.logged(), rows, merged);
    droppedRows = rowsToDrop;
    return true;
  }

  /**
   * Judges the window. Call this right after partitions were dropped.
   *
   * @param watched the time ranges that no other writer should have written to
   */
  public Interference afterRemoval(TimeRanges watched) throws SqlFailure, InterruptedException {
    WalMark mark = WalMark.of(db, table.name());
    // The drop has no rows, so a last transaction with rows has followed it.
    long end = mark.endsWithRows() ? mark.logged() - 1 : mark.logged();
    return judge(new WindowVerdict.Drop(watched, droppedRows), end);
  }

  /** Judges the window. Call this right after an upsert that has the key of each old row. */
  public Interference afterUpsert(TimeRanges times, long oldRows, long sentRows)
      throws SqlFailure, InterruptedException {
    return afterUpsert(times, oldRows, sentRows, /* coveredRows= */ oldRows);
  }

  /**
   * Judges the window. Call this right after an upsert, which removes another writer's row only by
   * merging.
   *
   * @param oldRows how many rows these times had at the check
   * @param sentRows how many rows the upsert has brought
   * @param coveredRows how many of the old rows the upsert is known to merge
   */
  public Interference afterUpsert(TimeRanges times, long oldRows, long sentRows, long coveredRows)
      throws SqlFailure, InterruptedException {
    long end = db.transactionCount(table.name());
    return judge(new WindowVerdict.Upsert(times, oldRows, sentRows, coveredRows), end);
  }

  private Interference judge(WindowVerdict.Statement ours, long end)
      throws SqlFailure, InterruptedException {
    long start = atCheck.maxTransaction;
    if (end - start <= 1) { // nobody else has written, so there is nothing to read
      return Interference.HARMLESS;
    }
    Counts now = Counts.of(db, table);
    boolean allHadRows = ours instanceof WindowVerdict.Upsert && allHadRows();
    Set<Long> knownWriters = readKnownWriters();
    List<Long> readings = new ArrayList<>();
    for (Wait wait = Wait.every(db.clock(), 50).atMost(ID_CHANGE_MILLIS); ; wait.pause()) {
      long last = db.transactionCount(table.name());
      readings.add(last);
      List<Entry> log = readWritesUpTo(last);
      boolean logIsWhole = db.logStillContains(table.name(), start);
      long rowsInTimes = db.counts().count(table, ours.watched());
      WindowVerdict verdict =
          new WindowVerdict(
              ours,
              new WindowEvidence(
                  atJobStart,
                  atCheck,
                  end,
                  now,
                  rowsInTimes,
                  knownWriters,
                  log,
                  readings,
                  logIsWhole,
                  allHadRows));
      if (!verdict.awaitsLaterEntries() || wait.isOver()) {
        return verdict.interference();
      }
    }
  }

  /** Tries again if a transaction may have arrived between the two queries. */
  private boolean allHadRows() throws SqlFailure, InterruptedException {
    for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
      WalMark mark = WalMark.of(db, table.name());
      if (mark.hadRowsSince(opened, db.transactionCount(table.name()))) {
        return true;
      }
    }
    return false;
  }

  private Set<Long> readKnownWriters() throws SqlFailure, InterruptedException {
    return db
        .readAfterReplay(
            WalMetadata.writersSql(table.name(), atJobStart.maxTransaction, lastBeforeChecks))
        .stream()
        .map(row -> (Long) row.get(0))
        .collect(Collectors.toSet());
  }

  /** Reads the transactions of writers, from the start of the window up to {@code last}. */
  private List<Entry> readWritesUpTo(long last) throws SqlFailure, InterruptedException {
    String query = WalMetadata.writesSql(table.name(), atCheck.maxTransaction, last);
    return db.readAfterReplay(query).stream().map(Write::of).map(LogWindow::entry).toList();
  }

  private static Entry entry(Write write) {
    TimeRanges times = write.from() == null ? null : TimeRanges.of(write.from(), write.until());
    return new Entry(write.number(), write.writer(), times, write.rows());
  }
}
