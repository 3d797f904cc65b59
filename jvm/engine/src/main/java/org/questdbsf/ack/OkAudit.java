package org.questdbsf.ack;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.net.ws.ServerReply.TableTxn;
import org.questdbsf.qwp.Names;

/**
 * Checks whether an OK proves that the rows of its frames were committed. A server may acknowledge
 * rows and discard them: after a table is dropped, each connection that has written to it loses its
 * next commit. The OK then omits the table or reports fewer transactions than there were commits.
 * So an OK counts only if it names every table committed to since the last OK, and each table's
 * transaction number has advanced: by one for each commit if the {@link ServerRelease} promises
 * that, and otherwise at all, since frames may share a transaction.
 *
 * <p>Transactions of other writers can hide the shortfall. However, a replacement table must have
 * been created after the old table was last verified, and no server commits more than {@link
 * #MAX_TRANSACTIONS_PER_MILLI} transactions per millisecond. A number too high for that interval
 * must belong to the old table. A lower one is {@link Evidence#UNDECIDED} and needs a check of the
 * table's identity, unless the release refuses the rows that it discards.
 *
 * <p>A shortfall need not be a loss. A server also omits the commit of a frame that reaches its
 * {@code qwp.max.uncommitted.rows}, and newer servers put the frame after a drop into the new
 * table. If the table's identity is known, a lookup can tell: see {@link Evidence#DOUBTFUL} and
 * {@link Evidence#MOVED}.
 *
 * <p>One instance per loop; loop thread only. Allocates nothing per frame or per OK.
 */
public final class OkAudit {
  /** The result of auditing an OK, from the best to the worst. */
  public enum Evidence {
    /** The rows are in the tables. */
    PROVEN,
    /** The rows are in the tables, unless one was replaced and others have written to it since. */
    UNDECIDED,
    /** Commits are missing from the OK. The rows are in the table only if it was not replaced. */
    DOUBTFUL,
    /** A table's only commit is named, with a lower number than before: it went to a new table. */
    MOVED,
    /** The OK does not account for the rows of at least one frame. */
    UNPROVEN
  }

  /** Hears of each table that an OK accounts for. */
  @FunctionalInterface
  public interface Commits {
    /** Receives the table's transaction, and the rows that it has got since the last OK. */
    void committed(String table, long transaction, long rows, long now);
  }

  /** Upper bound for one table, across all its writers. */
  private static final long MAX_TRANSACTIONS_PER_MILLI = 10;

  private static final long NANOS_PER_MILLI = 1_000_000;

  /** A table's state on this connection. Times are milliseconds since the connection opened. */
  private static final class Table {
    final String name;

    /** What SQL called the table before the connection's first frame for it; null if unknown. */
    final String identity;

    /** Whether an OK was {@link Evidence#DOUBTFUL} for it. */
    boolean doubted;

    /** Whether it got more commits than {@link #shouldWait} allows. */
    boolean overrun;

    /** The highest transaction number reported so far. */
    long transaction;

    /** The last time at which the table is known not to have been replaced. */
    long proven;

    // State for the current OK.
    int commits;
    long rows;
    int newestSent;
    long reported;

    Table(String name, String identity) {
      this.name = name;
      this.identity = identity;
    }
  }

  private final FrameCommits inFlight = new FrameCommits();
  private final FrameCommits.Visitor count = this::count;
  private final List<Table> tables = new ArrayList<>();
  private final List<Table> touched = new ArrayList<>();
  private final Set<String> suspects = new HashSet<>();
  private final Set<String> fallenShort = new HashSet<>();
  private final Set<Table> moved = new HashSet<>();
  private final Set<Table> unnamed = new HashSet<>(); // an OK did not name each of their commits
  private Commits listener = (table, transaction, rows, now) -> {};
  private UnaryOperator<String> identities;
  private Supplier<ServerRelease> release;
  private boolean complete;
  private boolean namedAll;
  private long audited;
  private long beganNanos;
  private long lastLookup;
  private String reason;
  private String unprovenTable;

  /**
   * Resets the audit for a new connection whose tables were just checked.
   *
   * @param now the clock's time in nanoseconds
   * @param identities returns a table's identity as of the last lookup, or null
   */
  public void begin(long now, UnaryOperator<String> identities, Supplier<ServerRelease> release) {
    this.identities = identities;
    this.release = release;
    beganNanos = now;
    audited = -1;
    lastLookup = 0;
    inFlight.begin();
    tables.clear();
    touched.clear();
    clearSuspects();
  }

  /** Sets who hears of the commits that OKs account for. */
  public void onCommit(Commits next) {
    listener = next;
  }

  /** Records that a dictionary message was sent. */
  public void sentDictionary(long now) {
    inFlight.sentDictionary((int) millis(now));
  }

  /** Inspects the next frame to send. Call before its bytes are masked. */
  public void next(byte[] frame, int offset, int length) {
    inFlight.next(frame, offset, length);
  }

  /**
   * Whether the next frame should wait for the OKs of earlier frames, where no lookup can help. A
   * table may have no more commits in flight than it has had transactions. A new table in its place
   * then cannot reach its number, so the OK reveals a drop even if frames share transactions.
   */
  public boolean shouldWait() {
    int number = inFlight.tableOfNext();
    if (number != FrameCommits.SEVERAL) {
      return number >= 0 && isWindowFull(number);
    }
    if (inFlight.isInGroup()) {
      return false; // the server acknowledges nothing until the group ends
    }
    for (int i = 0; i < inFlight.tables().size(); i++) {
      if (isWindowFull(i)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the next frame's table has commits in flight, so that one OK might cover several. */
  public boolean wouldShareOk() {
    int number = inFlight.tableOfNext();
    return number >= 0 && inFlight.commitsOf(number) > 0;
  }

  /** Records that the next frame is sent although it {@link #shouldWait}. */
  public void overrun() {
    int number = inFlight.tableOfNext();
    if (number >= 0) {
      tables.get(number).overrun |= tables.get(number).transaction > 0;
    }
  }

  private boolean isWindowFull(int number) {
    long reported = number < tables.size() ? tables.get(number).transaction : 0;
    return inFlight.commitsOf(number) >= Math.max(1, reported);
  }

  /** Whether the last frame sent belongs to an unfinished deferred group. */
  public boolean isInGroup() {
    return inFlight.isInGroup();
  }

  /** Whether OKs have covered all messages up to {@code sequence}. */
  public boolean isAnswered(long sequence) {
    return audited >= sequence;
  }

  /** The last message that an OK has covered, or -1. */
  public long answered() {
    return audited;
  }

  /** Records that the frame passed to {@link #next} was sent. */
  public void sent(long now) {
    inFlight.sent((int) millis(now));
    while (tables.size() < inFlight.tables().size()) {
      String name = inFlight.tables().name(tables.size());
      tables.add(new Table(name, identities.apply(name)));
    }
  }

  /**
   * Returns the entries for tables that this connection's frames write to. A server may report any
   * number of other tables, but no frame waits for those.
   */
  public List<TableTxn> known(List<TableTxn> entries) {
    for (TableTxn entry : entries) {
      if (!isKnown(entry)) {
        return entries.stream().filter(this::isKnown).toList();
      }
    }
    return entries;
  }

  private boolean isKnown(TableTxn entry) {
    return !inFlight.knowsTables() || inFlight.tables().find(entry.table()) >= 0;
  }

  /** Records that an identity check started at {@code startedAt} found no table replaced. */
  public void tablesUnchanged(long startedAt) {
    lastLookup = Math.max(lastLookup, millis(startedAt));
  }

  /**
   * Audits an OK.
   *
   * @param sequence the last message it acknowledges; must have been sent
   * @param entries the tables it names
   */
  public Evidence validate(long sequence, List<TableTxn> entries, long now) {
    for (; audited < sequence; audited++) {
      inFlight.removeFirst(count);
    }
    for (TableTxn entry : entries) {
      int number = inFlight.tables().find(entry.table());
      if (number >= 0 && number < tables.size()) {
        tables.get(number).reported = entry.seqTxn();
      }
    }
    Evidence worst = Evidence.PROVEN;
    complete = true;
    namedAll = true;
    for (Table table : touched) {
      boolean named = inFlight.areAllSimple() && namesEachCommit(table);
      complete &=
          table.commits == 1
              || table.transaction > 0 && table.reported == table.transaction + table.commits;
      Evidence verdict = validate(table, millis(now));
      namedAll &= named;
      if (!named && verdict != Evidence.PROVEN) {
        unnamed.add(table);
      }
      if (verdict.compareTo(Evidence.UNDECIDED) <= 0) {
        listener.committed(table.name, table.reported, table.rows, now);
      } else {
        complete = false;
        fallenShort.add(Names.fold(table.name));
        (verdict == Evidence.MOVED ? moved : unnamed).add(table);
      }
      table.rows = 0;
      worst = verdict.compareTo(worst) > 0 ? verdict : worst;
      table.commits = 0;
      table.reported = 0;
    }
    touched.clear();
    return worst;
  }

  private void count(int number, int rows, int sentMillis) {
    Table table = tables.get(number);
    table.rows += rows;
    if (table.commits++ == 0) {
      touched.add(table);
    }
    table.newestSent = sentMillis;
  }

  private Evidence validate(Table table, long now) {
    long least = table.transaction + (release.get().commitsEachFrame() ? table.commits : 1);
    least = table.overrun ? Math.max(least, table.commits) : least; // a new table could have fewer
    boolean movedUnseen = table.reported > 0 && table.identity == null;
    if (release.get().refusesDiscardedRows() && (table.reported >= least || movedUnseen)) {
      table.transaction = table.reported;
      return Evidence.PROVEN;
    }
    if (table.reported < least) {
      unprovenTable = table.name;
      suspects.add(Names.fold(table.name));
      reason =
          table.reported == 0
              ? "names no transaction of the table"
              : "names transaction %s of the table, too low for %s commits after transaction %s"
                  .formatted(table.reported, table.commits, table.transaction);
      return auditShortfall(table, least);
    }
    // With several commits and no baseline, the number may date from before the table was dropped.
    boolean countable = table.transaction > 0 || table.commits == 1;
    if (!countable) {
      suspects.add(Names.fold(table.name));
    }
    table.transaction = table.reported;
    long sinceProven = 1L + now - Math.max(lastLookup, table.proven);
    if (!countable || table.reported <= MAX_TRANSACTIONS_PER_MILLI * sinceProven) {
      return Evidence.UNDECIDED;
    }
    // A send time keeps only its low 32 bits, which is enough to compute the frame's age.
    table.proven = now - Integer.toUnsignedLong((int) now - table.newestSent);
    return Evidence.PROVEN;
  }

  /** Whether a transaction that the OK names stands for all of the table's commits. */
  private boolean namesEachCommit(Table table) {
    return table.commits == 1 || release.get().refusesDiscardedRows();
  }

  private Evidence auditShortfall(Table table, long least) {
    boolean omitsCommits = table.reported == 0 || table.reported > table.transaction;
    // A move also shows in a table that the server has created for this connection's first frame.
    if (table.identity == null && (omitsCommits || identities.apply(table.name) == null)) {
      return Evidence.UNPROVEN;
    }
    if (omitsCommits) {
      table.doubted = true;
      // Assume that the commits happened, as they did if the lookup confirms the rows. An unknown
      // transaction number (0) stays unknown.
      table.transaction =
          table.transaction == 0 || !release.get().commitsEachFrame() ? table.transaction : least;
      return Evidence.DOUBTFUL;
    }
    if (namesEachCommit(table) && table.reported < table.transaction) {
      table.transaction = table.reported;
      return Evidence.MOVED;
    }
    return Evidence.UNPROVEN;
  }

  /**
   * The tables that have {@link Evidence#MOVED}, and each of whose commits an OK has named since
   * {@link #clearSuspects}. A server names no commit that it discards, so their rows reached some
   * table of their name. Names in lower case.
   */
  public Set<String> movedWithoutLoss() {
    return moved.stream()
        .filter(table -> !unnamed.contains(table))
        .map(table -> Names.fold(table.name))
        .collect(Collectors.toSet());
  }

  /**
   * Whether the last OK shows its rows to be stored even without a lookup. For each table it names
   * its only commit, or a number that has risen by exactly its commits.
   */
  public boolean wasComplete() {
    return complete;
  }

  /** Whether the last OK was complete, and has named the transaction of each commit. */
  public boolean namedAll() {
    return complete && namedAll;
  }

  /** The tables that an OK did not account for since {@link #clearSuspects}, in lower case. */
  public Set<String> fallenShort() {
    return Set.copyOf(fallenShort);
  }

  /**
   * The tables whose numbers would look the same if they had been dropped and not created again,
   * since {@link #clearSuspects}. Names in lower case.
   */
  public Set<String> suspects() {
    return Set.copyOf(suspects);
  }

  /** Records that all OKs so far are decided. */
  public void clearSuspects() {
    fallenShort.clear();
    moved.clear();
    unnamed.clear();
    suspects.clear();
  }

  /** Whether the last lookup found each doubted table as it was before its first frame. */
  public boolean areDoubtedTablesTheSame() {
    return tables.stream()
        .allMatch(table -> !table.doubted || table.identity.equals(identities.apply(table.name)));
  }

  /** A human-readable reason why the last unproven OK failed the audit. */
  public String reason() {
    return reason;
  }

  /** The table that the last unproven OK did not account for. */
  public String unprovenTable() {
    return unprovenTable;
  }

  private long millis(long nanos) {
    return (nanos - beganNanos) / NANOS_PER_MILLI;
  }
}
