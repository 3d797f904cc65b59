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
 * Changes the rows of a table within some times, under the write's {@link RangeLock}. If the new
 * rows have all keys of the old rows, one upsert replaces the old rows, and nothing is removed.
 * Otherwise the commit drops partitions and then inserts, in separate transactions. An instance
 * serves one write.
 */
final class RangeCommit {
  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables names;
  private final RangeLock lock;
  private final ReadRows read;
  private final Views views;
  private final Consumer<String> notes;
  private final Remains remains;

  /** Null until {@link #begin} or {@link #append} has taken the lock. */
  private Claim claim;

  /** How many rows the claimed times had once the lock was held; 0 for an append under keys. */
  private long before;

  /** The transactions of other writers since the last check; null if no time is watched. */
  private LogWindow window;

  /** The length of the table's log just before this write changes the rows. */
  private long logged;

  /** From a column's name to the SQL of its upserted value; see {@link #keysCover}. */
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

  private boolean isUnfinished() {
    return remains.kind() == Remains.Kind.KEEP_TABLES_AND_CLAIM;
  }

  /** Waits for the turn to replace these times. */
  void begin(TimeRanges times, NewRows rows) throws SqlFailure, InterruptedException {
    TableDescription table = target.table();
    boolean alone = mustRunAlone(times);
    claim = lock.take(() -> Claim.toReplace(table, times, rows, alone));
    before = db.count(table, times);
  }

  /**
   * A write that checks views or watches the log must run alone. Another write's briefly empty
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
  long before() {
    return before;
  }

  /**
   * See {@link Plan.Fact#KEYS_COVER}. Fresh ids match no old row. So where the partitions cannot be
   * dropped, the upsert puts the nulls back, unless that would merge rows. The claim need not
   * record this choice, because no later write finishes an upsert.
   *
   * @param fresh null if the tasks gave no ids
   */
  boolean keysCover(Staging staging, FreshIds fresh) throws SqlFailure, InterruptedException {
    if (before == 0 || !target.upserts()) {
      return false;
    }
    TimeRanges times = claim.times();
    KeyCover cover = new KeyCover(db, target.table(), staging.described(), claim.rows());
    boolean covers = cover.holds(times, before, upserted);
    boolean needsNullsBack = !covers && fresh != null && target.partitions().holdOthers(times);
    if (needsNullsBack) {
      upserted = fresh::original;
      covers = cover.holds(times, before, upserted) && cover.keepsApart(times, upserted);
    }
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
        interference = window.afterUpsert(times, before, rows.count());
      } else {
        interference = Interference.UNPROVEN;
      }
      copy.requireLogged(logged);
      verify(copy, ranOnce ? 1 : 2);
      if (!rows.areStaged(db, table)) { // the old rows would make up the table's count
        throw new SfException(ErrorCode.TABLE_MISMATCH, Staging.LOST);
      }
    } catch (SqlFailure e) {
      throw unverified(StagingSql.code(e), e.describe(), e);
    } catch (SfException e) {
      throw unverified(e.code(), e.detail(), e);
    }
    views.after(rebuildable);
    report(interference, read.within(times));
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
      throw unverified(StagingSql.code(e), e.describe(), e);
    } catch (SfException e) {
      throw unverified(e.code(), e.detail(), e);
    }
  }

  private SfException unverified(ErrorCode code, String why, Exception cause) {
    remains.now(Remains.Kind.KEEP_TABLES);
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
      logged = db.logged(target.name());
      return;
    }
    window = new LogWindow(db, target.table(), read.began());
    logged = window.opened();
    read.requireSame(claim.times());
  }

  /**
   * Puts the staged rows in place of the claimed times' rows.
   *
   * @param zone as for {@link Partitions#holding}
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
   * @param zone as for {@link Partitions#holding}
   * @param savesHistory whether to save the rows that the views lose
   * @param backup whether the old rows were copied to {@link StagingTables#backup}
   */
  private void replace(Staging staging, ZoneId zone, boolean savesHistory, boolean backup)
      throws SqlFailure, InterruptedException {
    TimeRanges times = claim.times();
    boolean hasOldRows = before > 0;
    TimeRanges partitions =
        hasOldRows ? target.partitions().holding(times, zone) : TimeRanges.none();
    if (staging != null) {
      staging.requireUnexpired(claim.rows(), times);
      staging.requireWritable(claim.rows(), partitions);
      staging.requireWhole(claim.rows());
    }
    target.requireRunning();
    List<String> rebuildable = prepareViews(staging, savesHistory);
    claim = claim.begun(before, rebuildable);
    TableDescription table = staging == null ? target.table() : staging.widenTarget();
    if (staging != null && hasOldRows && db.release().mayHavePolicies()) {
      // A login that may not insert must fail before the old rows are gone.
      db.atFloors(statement("INSERT INTO %1$s SELECT * FROM %1$s WHERE false", table.name()));
    }
    TimeRanges beyond = partitions.and(times.not());
    TimeRanges watched = read.within(times).or(beyond);
    Removal removal = new Removal(db, table, partitions, remains);
    Remains.Kind settled = remains.kind();
    Interference interference = Interference.HARMLESS;
    try {
      if (hasOldRows) {
        interference = remove(removal, partitions, watched);
      } else {
        logged = db.logged(table.name());
        lock.announce(claim);
      }
      remains.now(Remains.Kind.KEEP_TABLES_AND_CLAIM);
      RowCopy copy = new RowCopy(db, claim.rows(), table, names.claimTable());
      for (TimeRanges part : claim.rows().parts(times)) {
        copy.fill(part);
      }
      int inserts = claim.rows().parts(times).size();
      int removals = hasOldRows ? 1 : 0;
      verify(copy, inserts + removals);
    } catch (SqlFailure e) {
      if (!isUnfinished() || lock.wasLost()) {
        throw e;
      }
      throw new SfException(StagingSql.code(e), failure(e.describe(), backup), e);
    } catch (SfException e) {
      if (lock.wasLost()) {
        throw lock.lost(e);
      }
      if (isUnfinished()) {
        throw new SfException(e.code(), failure(e.detail(), backup), e);
      }
      throw e;
    }
    remains.now(settled);
    views.after(rebuildable);
    if (hasOldRows) {
      views.warnOfLive();
    }
    report(interference, watched);
  }

  /** Judges the views before a replacement, and returns the views that may get a full refresh. */
  private List<String> prepareViews(Staging staging, boolean savesHistory)
      throws SqlFailure, InterruptedException {
    if (before == 0) {
      TimeRanges added = staging == null ? claim.times() : staging.span();
      return views.before(Views.Change.ADDS, added);
    }
    List<String> rebuildable = views.before(claim.change(), claim.times());
    return savesHistory ? views.saveDeletedRows(rebuildable) : rebuildable;
  }

  /** Drops the partitions, and tells whether rows of other writers may have gone with them. */
  private Interference remove(Removal removal, TimeRanges partitions, TimeRanges watched)
      throws SqlFailure, InterruptedException {
    TableDescription table = target.table();
    TimeRanges beyond = partitions.and(claim.times().not());
    long[] dropped = {0}; // the rows of the partitions at the latest check
    removal.run(
        wasLate -> {
          watch(watched);
          long rows = db.count(table, watched);
          if (db.count(table, beyond) > 0) {
            throw intruded(beyond);
          }
          dropped[0] = watched.isEmpty() ? 0 : db.count(table, partitions);
          long deadline = lock.deadline(claim, wasLate);
          // The last look waits for no new transaction, or a long log would use up the deadline.
          boolean hasChanged = !watched.isEmpty() && countVisibleNow(table, watched) != rows;
          if (hasChanged) {
            throw beyond.isEmpty() ? target.unchanged(ReadRows.WRITTEN) : intruded(watched);
          }
          return deadline;
        });
    Interference interference =
        window == null ? Interference.HARMLESS : window.afterRemoval(watched, dropped[0]);
    removal.confirm(logged, before);
    return interference;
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
   * @param own how many transactions this write may have made since the last check
   */
  private void verify(RowCopy copy, int own) throws SqlFailure, InterruptedException {
    TableDescription table = copy.into();
    long sent = claim.rows().count();
    long found = db.count(table, claim.times());
    copy.confirm(claim.times(), found);
    boolean hasUnexplainedRows = found > sent && db.logged(table.name()) - logged <= own;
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

  private void report(Interference interference, TimeRanges watched) {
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
   * Adds rows.
   *
   * @param atomic false to cut many rows into several transactions
   */
  void append(
      Staging staging, NewRows rows, Leftovers leftovers, boolean serverTime, boolean atomic)
      throws SqlFailure, InterruptedException {
    TableDescription found = target.table();
    TimeRanges times = staging.span();
    claim = lock.take(() -> Claim.toAppend(found, times, db.count(found, times), rows));
    leftovers.requireFirst(claim, found, serverTime);
    staging.requireUnexpired(rows, TimeRanges.none());
    staging.requireWritable(rows, TimeRanges.none());
    TableDescription table = staging.widenTarget();
    List<TimeRanges> parts = atomic ? List.of(TimeRanges.all()) : rows.parts(TimeRanges.all());
    RowCopy copy = new RowCopy(db, rows, table, names.claimTable());
    staging.requireWhole(rows);
    logged = db.logged(table.name());
    // The rows are counted again under the lock. With keys, new rows may replace old rows and
    // the count need not grow, so the baseline is 0.
    before = table.dedupKeys().isEmpty() ? countVisibleNow(table, claim.times()) : 0;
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
      remains.now(Remains.Kind.KEEP_TABLES_AND_CLAIM);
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
    confirmAppend(copy);
  }

  /**
   * Throws unless the appended rows have arrived. For a suspended table the log is proof enough,
   * since the rows show once the table is resumed.
   */
  private void confirmAppend(RowCopy copy) {
    try {
      copy.requireLogged(logged);
      if (db.awaitApplied(target.name())) {
        copy.confirm(claim.times(), countVisibleNow(copy.into(), claim.times()) - before);
      }
    } catch (SqlFailure | InterruptedException | SfException e) {
      StagingSql.keepInterrupt(e);
      remains.now(Remains.Kind.KEEP_TABLES_AND_CLAIM);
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
