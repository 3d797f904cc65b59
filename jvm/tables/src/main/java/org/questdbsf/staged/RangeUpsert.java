package org.questdbsf.staged;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.LogWindow.Interference;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;

/**
 * Replaces the rows of some times in one transaction, by inserting new rows that have all the keys
 * of the old ones. "Times" are ranges of the designated timestamp, and "keys" are deduplication
 * keys. The new rows come from a temporary staging table, and go to the user's table, the target.
 *
 * <p>{@link #ifPossible} tests the keys, and {@link #run} does the work, once. The caller holds the
 * lock on the times throughout.
 */
final class RangeUpsert {
  private final StagingSql db;
  private final TargetTable target;
  private final StagingTables names; // of the write's temporary tables
  private final ReadRows read; // what the job has read from the target itself
  private final Views views; // the target's materialized views
  private final Remains remains; // which temporary tables the cleanup must keep after a failure
  private final WriterWatch watch; // notices rows of other writers that the upsert overwrites
  private final Claim claim; // the lock's record, with the times and the new rows
  private final long oldRowCount;
  private final Staging staging;

  /** From a column's name to the SQL of its upserted value. */
  private final UnaryOperator<String> upserted;

  private RangeUpsert(
      CommitContext context, LockedTimes locked, Staging staging, UnaryOperator<String> upserted) {
    this.db = context.db();
    this.target = context.target();
    this.names = context.names();
    this.read = context.read();
    this.views = context.views();
    this.remains = context.remains();
    this.claim = locked.claim();
    this.oldRowCount = locked.oldRowCount();
    this.watch = new WriterWatch(context, claim.times());
    this.staging = staging;
    this.upserted = upserted;
  }

  /**
   * Returns an upsert that would replace every old row, if there is one. Changes nothing.
   *
   * <p>Ids that the tasks generated for null keys match no old row. If the partitions cannot be
   * dropped either, because they hold rows of other times, the upsert restores the nulls, unless
   * that would merge rows. The claim need not record this choice, because no later write finishes
   * an upsert.
   *
   * @param fresh recognizes the generated ids; null if there are none
   */
  static Optional<RangeUpsert> ifPossible(
      CommitContext context, LockedTimes locked, Staging staging, FreshIds fresh)
      throws SqlFailure, InterruptedException {
    TargetTable target = context.target();
    Claim claim = locked.claim();
    long oldRowCount = locked.oldRowCount();
    if (oldRowCount == 0 || !target.upserts()) {
      return Optional.empty();
    }
    TimeRanges times = claim.times();
    KeyCover cover = new KeyCover(context.db(), target.table(), staging.described(), claim.rows());
    UnaryOperator<String> upserted = NewRows::value;
    boolean covers = cover.holds(times, oldRowCount, upserted);
    boolean needsNullsBack = !covers && fresh != null && target.partitions().holdOthers(times);
    if (needsNullsBack) {
      upserted = fresh::original;
      covers = cover.holds(times, oldRowCount, upserted) && cover.keepsApart(times, upserted);
    }
    // The server would silently discard rows that are upserted into read-only partitions.
    if (!covers || target.partitions().readOnly().overlaps(staging.span())) {
      return Optional.empty();
    }
    return Optional.of(new RangeUpsert(context, locked, staging, upserted));
  }

  /** Replaces the rows by their keys. A failure leaves the old rows or the new ones. */
  void run() throws SqlFailure, InterruptedException {
    TimeRanges times = claim.times();
    NewRows rows = claim.rows();
    staging.checks(rows).requireUnexpired(times);
    target.requireRunning();
    // The views that may get a full refresh afterwards without losing rows.
    List<String> rebuildable = views.before(Views.Change.ADDS, times.and(staging.span()));
    watch.start(read.within(times));
    TableDescription table = staging.widenTarget();
    RowCopy copy = new RowCopy(db, rows, table, names.claimTable());
    boolean ranOnce = sendUpsert(copy);
    Interference interference;
    try {
      interference = watch.afterUpsert(oldRowCount, rows.count(), ranOnce);
      copy.requireLogged(watch.transactionsBefore());
      int ownTransactions = ranOnce ? 1 : 2;
      watch.verify(copy, ownTransactions);
      // If staged rows were lost, old rows stand in their place, and the target's count looks
      // right.
      if (!rows.areStaged(db, table)) {
        throw new SfException(ErrorCode.TABLE_MISMATCH, RowChecks.LOST);
      }
    } catch (SqlFailure e) {
      throw failUpsert(StagingSql.code(e), e.describe(), e);
    } catch (SfException e) {
      throw failUpsert(e.code(), e.detail(), e);
    }
    views.after(rebuildable);
    watch.failOrWarnOf(interference, read.within(times));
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
}
