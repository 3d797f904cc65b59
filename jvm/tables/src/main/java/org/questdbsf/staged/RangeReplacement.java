package org.questdbsf.staged;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.ZoneId;
import java.util.List;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.LogWindow.Interference;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;

/**
 * Replaces or deletes the rows of some times in place: drops the partitions that hold them, and
 * then inserts any new rows in separate transactions. "Times" are ranges of the designated
 * timestamp. The new rows come from a temporary staging table, and go to the user's table, the
 * target.
 *
 * <p>Between the drop and the last insert the target lacks rows. A failure there keeps the staging
 * table and the claim, the lock's record on the server, from which the next write can finish.
 *
 * <p>The caller holds the lock, but ordinary writers ignore it. So the times where the drop could
 * destroy their rows unintentionally are "watched" for their transactions. An instance serves one
 * call.
 */
final class RangeReplacement {
  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables names; // of the write's temporary tables
  private final RangeLock lock;
  private final ReadRows read; // what the job has read from the target itself
  private final Views views; // the target's materialized views
  private final Remains remains; // which temporary tables the cleanup must keep after a failure
  private final WriterWatch watch;
  private final long oldRowCount; // in the claimed times, once the lock was held

  /** Has the times and the new rows. {@link #replace} marks it as begun before any change. */
  private Claim claim;

  /**
   * How many rows the partitions had at the last {@link #checkBeforeDrop}; 0 if no time is watched.
   */
  private long rowsToDrop;

  RangeReplacement(CommitContext context, LockedTimes locked) {
    this.db = context.db();
    this.target = context.target();
    this.names = context.names();
    this.lock = context.lock();
    this.read = context.read();
    this.views = context.views();
    this.remains = context.remains();
    this.claim = locked.claim();
    this.oldRowCount = locked.oldRowCount();
    this.watch = new WriterWatch(context, claim.times());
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
      staging.checks(claim.rows()).requireUnexpired(times);
      staging.checks(claim.rows()).requireWritable(partitions);
      staging.checks(claim.rows()).requireWhole();
    }
    target.requireRunning();
    List<String> rebuildable = prepareViews(staging, savesHistory);
    claim = claim.asBegun(oldRowCount, rebuildable);
    TableDescription table = staging == null ? target.table() : staging.widenTarget();
    // A server that may have storage policies may be QuestDB Enterprise, which has grants.
    if (staging != null && hasOldRows && db.release().mayHavePolicies()) {
      // A login that may not insert must fail before the old rows are gone.
      db.runAfterReplay(statement("INSERT INTO %1$s SELECT * FROM %1$s WHERE false", table.name()));
    }
    // Whole partitions are dropped, which may reach beyond the claimed times. Those parts are empty
    // now, and must stay so.
    TimeRanges beyond = partitions.and(times.not());
    TimeRanges watched = read.within(times).or(beyond);
    Interference interference = dropAndInsert(table, partitions, watched, backup);
    views.after(rebuildable);
    if (hasOldRows) {
      views.warnOfLive(); // QuestDB's live views, as opposed to materialized ones
    }
    watch.failOrWarnOf(interference, watched);
  }

  /**
   * Changes the target, and returns whether rows of other writers may have gone with the old ones.
   *
   * @throws SqlFailure only if this write has not changed the target's rows
   */
  private Interference dropAndInsert(
      TableDescription table, TimeRanges partitions, TimeRanges watched, boolean backup)
      throws SqlFailure, InterruptedException {
    Removal removal = new Removal(db, table, partitions, remains);
    Remains.Kind remainsOnSuccess = remains.kind();
    Interference interference = Interference.HARMLESS;
    try {
      if (oldRowCount > 0) {
        interference = remove(removal, partitions, watched);
      } else {
        watch.start(TimeRanges.none()); // nothing is dropped, so no row of others is at risk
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
        String reason = target.reasonOf(e);
        Throwable cause = reason.equals(e.detail()) ? e : e.getCause();
        throw new SfException(e.code(), failure(reason, backup), cause);
      }
      throw e;
    }
    remains.set(remainsOnSuccess);
    return interference;
  }

  /** Whether the replacement may have begun, so that the target may lack rows. */
  private boolean isUnfinished() {
    return remains.kind() == Remains.Kind.KEEP_TABLES_AND_CLAIM;
  }

  private void insertAndVerify(TableDescription table) throws SqlFailure, InterruptedException {
    RowCopy copy = new RowCopy(db, claim.rows(), table, names.claimTable());
    for (TimeRanges part : claim.rows().parts(claim.times())) {
      copy.fill(part);
    }
    int inserts = claim.rows().parts(claim.times()).size();
    int removals = oldRowCount > 0 ? 1 : 0;
    watch.verify(copy, inserts + removals);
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
    Interference interference = watch.afterRemoval(watched, rowsToDrop);
    removal.confirm(watch.transactionsBefore(), oldRowCount);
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
    watch.start(watched);
    long watchedRows = db.count(table, watched);
    if (db.count(table, beyond) > 0) {
      throw intruded(beyond);
    }
    rowsToDrop = watched.isEmpty() ? 0 : db.count(table, partitions);
    long deadline = lock.announceRemoval(claim, wasLate);
    // This count does not wait for the log to be applied, which could use up the deadline.
    boolean hasChanged = !watched.isEmpty() && db.countVisibleNow(table, watched) != watchedRows;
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
}
