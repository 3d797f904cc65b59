package org.questdbsf.staged;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.ZoneId;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.LogWindow;
import org.questdbsf.staged.server.LogWindow.Interference;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;

/**
 * Commits a staged write by changing the target table in place. The write's new rows are in a
 * temporary staging table by now. "Times" are ranges of the designated timestamp, and "keys" are
 * deduplication keys. An instance serves one write, in one of three ways:
 *
 * <ul>
 *   <li>{@link #append} only adds rows.
 *   <li>{@link #upsert} replaces the old rows in one transaction, if the new rows have all their
 *       keys.
 *   <li>{@link #replaceTimes}, {@link #replaceAllAfterBackup} and {@link #delete} drop partitions,
 *       and then insert any new rows in separate transactions.
 * </ul>
 *
 * <p>The last two ways need {@link #lockTimes} first. The lock is a claim: a record on the server
 * that keeps other staged writes out, and tells them how to finish if this write dies. Ordinary
 * writers ignore the lock. So the commit "watches" the times where it could destroy their rows
 * unintentionally: it checks the table's write-ahead log for their transactions, and reports {@link
 * Interference}.
 */
final class RangeCommit {
  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables names;
  private final RangeLock lock;
  private final ReadRows read; // what the job has read from the target itself
  private final Views views;
  private final Consumer<String> notes; // takes warnings for the user
  private final Remains remains; // which temporary tables the cleanup must keep after a failure

  /** Null until {@link #lockTimes} or {@link #append} has taken the lock. */
  private Claim claim;

  /**
   * How many rows the claimed times had once the lock was held; 0 for an append to a table with
   * keys.
   */
  private long oldRowCount;

  /** The transactions of other writers since the last check; null if no time is watched. */
  private LogWindow window;

  /** The length of the table's log just before this write changes the rows. */
  private long transactionsBefore;

  /**
   * How many rows the partitions had at the last {@link #checkBeforeDrop}; 0 if no time is watched.
   */
  private long rowsToDrop;

  /** From a column's name to the SQL of its upserted value; see {@link #prepareUpsert}. */
  private UnaryOperator<String> upserted = NewRows::value;

  RangeCommit(
      StagingSql db,
      TargetTable target,
      StagingTables names,
      RangeLock lock,
      ReadRows read,
      Views views,
      Remains remains,
      Consumer<String> notes) {
    this.remains = remains;
    this.db = db;
    this.target = target;
    this.names = names;
    this.lock = lock;
    this.read = read;
    this.views = views;
    this.notes = notes;
  }

  /** Whether the replacement may have begun, so that the target may lack rows. */
  private boolean isUnfinished() {
    return remains.kind() == Remains.Kind.KEEP_TABLES_AND_CLAIM;
  }

  /** Waits for the lock on these times, and counts their old rows. */
  void lockTimes(TimeRanges times, NewRows rows) throws SqlFailure, InterruptedException {
    TableDescription table = target.table();
    boolean alone = mustRunAlone(times);
    claim = lock.take(() -> Claim.toReplace(table, times, rows, alone));
    oldRowCount = db.count(table, times);
  }

  /**
   * Whether the lock must also keep out writes that replace other times. That is so if this write
   * compares materialized views with the table, or watches the log. Another write's briefly empty
   * partitions would look like rows that only a view still has, and that write's transactions would
   * look like a conflict.
   */
  private boolean mustRunAlone(TimeRanges times) throws SqlFailure, InterruptedException {
    if (views.exist()) {
      return true;
    }
    boolean readsWhatItReplaces = !read.within(times).isEmpty();
    return readsWhatItReplaces || !target.partitions().cutBy(times).isEmpty();
  }

  Claim claim() {
    return claim;
  }

  /** How many rows the times had when the lock was taken. */
  long oldRowCount() {
    return oldRowCount;
  }

  /**
   * Returns whether one upsert would replace every old row, and sets {@link #upserted} for it.
   *
   * <p>Ids that the tasks generated for null keys match no old row. If the partitions cannot be
   * dropped either, because they hold rows of other times, the upsert restores the nulls, unless
   * that would merge rows. The claim need not record this choice, because no later write finishes
   * an upsert.
   *
   * @param fresh recognizes the generated ids; null if there are none
   */
  boolean prepareUpsert(Staging staging, FreshIds fresh) throws SqlFailure, InterruptedException {
    if (oldRowCount == 0 || !target.upserts()) {
      return false;
    }
    TimeRanges times = claim.times();
    KeyCover cover = new KeyCover(db, target.table(), staging.described(), claim.rows());
    boolean covers = cover.holds(times, oldRowCount, upserted);
    boolean needsNullsBack = !covers && fresh != null && target.partitions().holdOthers(times);
    if (needsNullsBack) {
      upserted = fresh::original;
      covers = cover.holds(times, oldRowCount, upserted) && cover.keepsApart(times, upserted);
    }
    // The server would silently discard rows that are upserted into read-only partitions.
    return covers && !target.partitions().readOnly().overlaps(staging.span());
  }

  /** Replaces the rows by their keys. A failure leaves the old rows or the new ones. */
  void upsert(Staging staging) throws SqlFailure, InterruptedException {
    TimeRanges times = claim.times();
    NewRows rows = claim.rows();
    staging.requireUnexpired(rows, times);
    target.requireRunning();
    List<String> rebuildable = views.before(Views.Change.ADDS, times.and(staging.span()));
    watch(read.within(times));
    TableDescription table = staging.widenTarget();
    RowCopy copy = new RowCopy(db, rows, table, names.claimTable());
    boolean ranOnce = sendUpsert(copy);
    Interference interference;
    try {
      if (window == null) {
        interference = Interference.HARMLESS;
      } else if (ranOnce) {
        interference = window.afterUpsert(times, oldRowCount, rows.count());
      } else {
        interference = Interference.UNPROVEN;
      }
      copy.requireLogged(transactionsBefore);
      int ownTransactions = ranOnce ? 1 : 2;
      verify(copy, ownTransactions);
      // If staged rows were lost, old rows stand in their place, and the target's count looks
      // right.
      if (!rows.areStaged(db, table)) {
        throw new SfException(ErrorCode.TABLE_MISMATCH, Staging.LOST);
      }
    } catch (SqlFailure e) {
      throw failUpsert(StagingSql.code(e), e.describe(), e);
    } catch (SfException e) {
      throw failUpsert(e.code(), e.detail(), e);
    }
    views.after(rebuildable);
    failOrWarnOf(interference, read.within(times));
  }

  /**
   * Sends the upsert, again if the answer is lost. Returns false if the upsert may have run twice.
   */
  private boolean sendUpsert(RowCopy copy) throws SqlFailure, InterruptedException {
    try {
      copy.send(claim.times(), upserted);
      return true;
    } catch (SqlFailure lost) {
      if (!lost.mayHaveRun()) {
        throw lost;
      }
    }
    try {
      db.awaitInsertsFrom(names.staging());
      copy.send(claim.times(), upserted);
      return false;
    } catch (SqlFailure e) {
      throw failUpsert(StagingSql.code(e), e.describe(), e);
    } catch (SfException e) {
      throw failUpsert(e.code(), e.detail(), e);
    }
  }

  /** Makes the cleanup keep the staged rows, and returns the error for an unconfirmed upsert. */
  private SfException failUpsert(ErrorCode code, String why, Exception cause) {
    remains.set(Remains.Kind.KEEP_TABLES);
    return new SfException(
        code,
        "the upsert of the rows %s of table '%s' is not confirmed: %s. No row was removed. Look at these rows, and run the write again if they are the old ones. Table '%s' keeps the new ones."
            .formatted(claim.times(), target.name(), why.replaceFirst("\\.$", ""), names.staging()),
        cause);
  }

  /**
   * Throws if the rows that were read have changed, and from then on notes the transactions of
   * other writers.
   */
  private void watch(TimeRanges watched) throws SqlFailure, InterruptedException {
    if (watched.isEmpty()) {
      transactionsBefore = db.logged(target.name());
      return;
    }
    window = new LogWindow(db, target.table(), read.countsBeforeRead());
    transactionsBefore = window.opened();
    read.requireSame(claim.times());
  }

  /**
   * Puts the staged rows in place of the claimed times' rows.
   *
   * @param zone the time zone of a dynamic overwrite's days, for error messages; otherwise null
   */
  void replaceTimes(Staging staging, ZoneId zone) throws SqlFailure, InterruptedException {
    replace(staging, zone, /* savesHistory= */ false, /* backup= */ false);
  }

  /** Replaces all rows, once the old rows are copied to {@link StagingTables#backup}. */
  void replaceAllAfterBackup(Staging staging) throws SqlFailure, InterruptedException {
    replace(staging, /* zone= */ null, /* savesHistory= */ false, /* backup= */ true);
  }

  /** Removes the rows of the claimed times. */
  void delete(boolean savesHistory) throws SqlFailure, InterruptedException {
    replace(/* staging= */ null, /* zone= */ null, savesHistory, /* backup= */ false);
  }

  /**
   * Drops the partitions that hold the old rows, and inserts the new ones.
   *
   * @param staging null if there are no new rows
   * @param zone the time zone of a dynamic overwrite's days, for error messages; otherwise null
   * @param savesHistory whether to copy the rows that materialized views lose to a table first
   * @param backup whether the old rows were copied to {@link StagingTables#backup}
   */
  private void replace(Staging staging, ZoneId zone, boolean savesHistory, boolean backup)
      throws SqlFailure, InterruptedException {
    TimeRanges times = claim.times();
    boolean hasOldRows = oldRowCount > 0;
    TimeRanges partitions =
        hasOldRows ? target.partitions().holding(times, zone) : TimeRanges.none();
    if (staging != null) {
      staging.requireUnexpired(claim.rows(), times);
      staging.requireWritable(claim.rows(), partitions);
      staging.requireWhole(claim.rows());
    }
    target.requireRunning();
    List<String> rebuildable = prepareViews(staging, savesHistory);
    claim = claim.asBegun(oldRowCount, rebuildable);
    TableDescription table = staging == null ? target.table() : staging.widenTarget();
    // A server that may have storage policies may be QuestDB Enterprise, which has grants.
    if (staging != null && hasOldRows && db.release().mayHavePolicies()) {
      // A login that may not insert must fail before the old rows are gone.
      db.atFloors(statement("INSERT INTO %1$s SELECT * FROM %1$s WHERE false", table.name()));
    }
    // Whole partitions are dropped, which may reach beyond the claimed times. Those parts are empty
    // now, and must stay so.
    TimeRanges beyond = partitions.and(times.not());
    TimeRanges watched = read.within(times).or(beyond);
    Removal removal = new Removal(db, table, partitions, remains);
    Remains.Kind remainsOnSuccess = remains.kind();
    Interference interference = Interference.HARMLESS;
    try {
      if (hasOldRows) {
        interference = remove(removal, partitions, watched);
      } else {
        transactionsBefore = db.logged(table.name());
        lock.announce(claim);
      }
      remains.set(Remains.Kind.KEEP_TABLES_AND_CLAIM);
      insertAndVerify(table);
    } catch (SqlFailure e) {
      if (!isUnfinished()) {
        throw e; // the caller reports an unchanged table, or the lost lock
      }
      if (lock.wasLost()) {
        throw lock.lostError(e);
      }
      throw new SfException(StagingSql.code(e), failure(e.describe(), backup), e);
    } catch (SfException e) {
      if (lock.wasLost()) {
        throw lock.lostError(e);
      }
      if (isUnfinished()) {
        // A check before a second try calls the table unchanged, but the first may have worked.
        throw new SfException(e.code(), failure(target.reasonOf(e), backup), e.getCause());
      }
      throw e;
    }
    remains.set(remainsOnSuccess);
    views.after(rebuildable);
    if (hasOldRows) {
      views.warnOfLive(); // QuestDB's live views, as opposed to materialized ones
    }
    failOrWarnOf(interference, watched);
  }

  private void insertAndVerify(TableDescription table) throws SqlFailure, InterruptedException {
    RowCopy copy = new RowCopy(db, claim.rows(), table, names.claimTable());
    for (TimeRanges part : claim.rows().parts(claim.times())) {
      copy.fill(part);
    }
    int inserts = claim.rows().parts(claim.times()).size();
    int removals = oldRowCount > 0 ? 1 : 0;
    verify(copy, inserts + removals);
  }

  /**
   * Inspects the materialized views before a replacement. Returns those that are rebuildable, which
   * means that a full refresh afterwards would erase nothing that only the view has.
   */
  private List<String> prepareViews(Staging staging, boolean savesHistory)
      throws SqlFailure, InterruptedException {
    if (oldRowCount == 0) {
      TimeRanges added = staging == null ? claim.times() : staging.span();
      return views.before(Views.Change.ADDS, added);
    }
    List<String> rebuildable = views.before(claim.change(), claim.times());
    return savesHistory ? views.saveDeletedRows(rebuildable) : rebuildable;
  }

  /** Drops the partitions, and tells whether rows of other writers may have gone with them. */
  private Interference remove(Removal removal, TimeRanges partitions, TimeRanges watched)
      throws SqlFailure, InterruptedException {
    removal.run(wasLate -> checkBeforeDrop(partitions, watched, wasLate));
    Interference interference =
        window == null ? Interference.HARMLESS : window.afterRemoval(watched, rowsToDrop);
    removal.confirm(transactionsBefore, oldRowCount);
    return interference;
  }

  /**
   * Runs before each try to drop the partitions, and throws if another writer has changed the
   * watched times. Returns the server's time until which the lock surely holds; a later drop has no
   * effect.
   */
  private long checkBeforeDrop(TimeRanges partitions, TimeRanges watched, boolean wasLate)
      throws SqlFailure, InterruptedException {
    TableDescription table = target.table();
    TimeRanges beyond = partitions.and(claim.times().not());
    watch(watched);
    long watchedRows = db.count(table, watched);
    if (db.count(table, beyond) > 0) {
      throw intruded(beyond);
    }
    rowsToDrop = watched.isEmpty() ? 0 : db.count(table, partitions);
    long deadline = lock.announceRemoval(claim, wasLate);
    // This count does not wait for the log to be applied, which could use up the deadline.
    boolean hasChanged = !watched.isEmpty() && countVisibleNow(table, watched) != watchedRows;
    if (hasChanged) {
      throw beyond.isEmpty() ? target.unchanged(ReadRows.WRITTEN) : intruded(watched);
    }
    return deadline;
  }

  private SfException intruded(TimeRanges times) {
    return target.unchanged(
        "another writer has just added rows %s, which would be removed too".formatted(times));
  }

  private String failure(String why, boolean backup) {
    String cause = why.replaceFirst("\\.$", "");
    if (claim.rows().count() == 0 && !backup) {
      return "table '%s' may still have rows %s: %s. Run the statement again."
          .formatted(target.name(), claim.times(), cause);
    }
    return "table '%s' may lack rows %s, because replacing them failed: %s. The new rows are kept in table '%s'%s. Run the write again."
        .formatted(
            target.name(),
            claim.times(),
            cause,
            names.staging(),
            backup ? ", and the old ones in table '%s'".formatted(names.backup()) : "");
  }

  /**
   * Throws unless the new rows are in the table. A surplus of rows is accepted only if another
   * writer has had a transaction.
   *
   * @param ownTransactions how many transactions this write may have made since the last check
   */
  private void verify(RowCopy copy, int ownTransactions) throws SqlFailure, InterruptedException {
    TableDescription table = copy.into();
    long sent = claim.rows().count();
    long found = db.count(table, claim.times());
    copy.confirm(claim.times(), found);
    boolean hasUnexplainedRows =
        found > sent && db.logged(table.name()) - transactionsBefore <= ownTransactions;
    if (hasUnexplainedRows || wasRecreated(table)) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "another writer has changed them meanwhile (%s rows were inserted, and %s are there)"
              .formatted(sent, found));
    }
  }

  private boolean wasRecreated(TableDescription table) throws SqlFailure, InterruptedException {
    return !db.require(table.name()).identity().equals(table.identity());
  }

  private void failOrWarnOf(Interference interference, TimeRanges watched) {
    if (interference == Interference.CONFLICT) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ("table '%s' has the new rows %s, but another writer changed it between the last check"
               + " and their replacement, and what it wrote %s may have been removed with the old"
               + " rows. Let that writer send those rows again.")
              .formatted(target.name(), claim.times(), watched));
    } else if (interference == Interference.UNPROVEN) {
      notes.accept(
          ("Others wrote to table '%s' in the moment before its rows %s were replaced. Its counts"
                  + " show no row of theirs in these times, but only a log that keeps each"
                  + " transaction's times can prove that; see `questdb-sf manual rerunning`.")
              .formatted(target.name(), watched));
    }
  }

  /**
   * Takes the lock and adds the staged rows.
   *
   * @param leftovers knows the appends of dead writes, which this one must not repeat
   * @param serverTime whether the server has assigned the timestamps
   * @param atomic false to cut many rows into several transactions
   */
  void append(
      Staging staging, NewRows rows, Leftovers leftovers, boolean serverTime, boolean atomic)
      throws SqlFailure, InterruptedException {
    TableDescription found = target.table();
    TimeRanges times = staging.span();
    claim = lock.take(() -> Claim.toAppend(found, times, db.count(found, times), rows));
    leftovers.requireNotRepeated(claim, found, serverTime);
    staging.requireUnexpired(rows, TimeRanges.none());
    staging.requireWritable(rows, TimeRanges.none());
    TableDescription table = staging.widenTarget();
    List<TimeRanges> parts = atomic ? List.of(TimeRanges.all()) : rows.parts(TimeRanges.all());
    RowCopy copy = new RowCopy(db, rows, table, names.claimTable());
    staging.requireWhole(rows);
    transactionsBefore = db.logged(table.name());
    // The rows are counted again under the lock. With keys, new rows may replace old rows and
    // the count need not grow, so the baseline is 0.
    oldRowCount = table.dedupKeys().isEmpty() ? countVisibleNow(table, claim.times()) : 0;
    sendAppend(copy, parts);
    confirmAppend(copy);
  }

  /**
   * Inserts each part in its own transaction. A failure that surely came before any insert is
   * passed on. Any other keeps the staged rows, and is reported as an unknown outcome.
   */
  private void sendAppend(RowCopy copy, List<TimeRanges> parts)
      throws SqlFailure, InterruptedException {
    TableDescription table = copy.into();
    NewRows rows = copy.rows();
    int done = 0;
    try {
      for (; done < parts.size(); done++) {
        copy.send(parts.get(done), NewRows::value);
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      if (done == 0 && e instanceof SfException unsent) {
        throw unsent;
      }
      if (done == 0 && e instanceof SqlFailure refused && !refused.mayHaveRun()) {
        throw refused;
      }
      StagingSql.keepInterrupt(e);
      remains.set(Remains.Kind.KEEP_TABLES_AND_CLAIM);
      if (parts.size() > 1) {
        throw new SfException(
            ErrorCode.OUTCOME_UNKNOWN,
            "table '%s' may have only a part of the new rows, because adding those %s failed (%s). Table '%s' keeps them all. Copy what is missing, and drop that table."
                .formatted(table.name(), parts.get(done), e.getMessage(), names.staging()),
            e);
      }
      throw new SfException(
          ErrorCode.OUTCOME_UNKNOWN,
          ("the outcome of the atomic append to table '%s' is unknown, because its answer was lost"
               + " (%s). The table gets all %s rows or none, and nothing was repeated. When"
               + " query_activity() no longer lists the insert, compare the table with table '%s',"
               + " which keeps the rows, and drop that one.")
              .formatted(table.name(), e.getMessage(), rows.count(), names.staging()),
          e);
    }
  }

  /**
   * Throws unless the appended rows have arrived. For a suspended table the log is proof enough,
   * since the rows show once the table is resumed.
   */
  private void confirmAppend(RowCopy copy) {
    try {
      copy.requireLogged(transactionsBefore);
      boolean isApplied = db.awaitApplied(target.name());
      if (isApplied) {
        copy.confirm(claim.times(), countVisibleNow(copy.into(), claim.times()) - oldRowCount);
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      remains.set(Remains.Kind.KEEP_TABLES_AND_CLAIM);
      throw new SfException(
          ErrorCode.OUTCOME_UNKNOWN,
          "the append of %s rows to table '%s' is not confirmed (%s). Compare the table with table '%s', which keeps the rows, and drop that one."
              .formatted(copy.rows().count(), target.name(), e.getMessage(), names.staging()),
          e);
    }
  }

  /** Counts without waiting for the log to be applied, and so works on a suspended table too. */
  private long countVisibleNow(TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    return db.count(statement("%s WHERE ", table.name()) + times.sql(table));
  }
}
