package org.questdbsf.staged.commit;

import static org.questdbsf.server.StagingSql.statement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.LostUpdateCheck;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.rows.SurvivorOrder;
import org.questdbsf.staged.server.LogWindow;
import org.questdbsf.staged.server.LogWindow.Interference;
import org.questdbsf.staged.server.ParquetFormat;

/**
 * The step that changes a table in place: drops partitions, and then inserts the staged rows in
 * separate transactions. In between, the table lacks rows. The claim, the lock's record on the
 * server, tells the next write how to finish if this one cannot.
 *
 * <p>The caller holds the lock, but ordinary writers ignore it. So some times are "watched" for
 * their rows; see {@link WriterWatch}. An instance serves one call.
 */
final class DropAndInsert {
  /** Throws if the partitions have a row that must not be lost. Runs before each try to drop. */
  interface Guard {
    void check() throws SqlFailure, InterruptedException;
  }

  /**
   * The partitions to drop.
   *
   * @param rows how many rows they have; 0 if nothing is dropped
   * @param watched the times in which another writer's row must not be lost
   */
  record Drop(TimeRanges partitions, long rows, TimeRanges watched, Guard guard) {}

  private final CommitContext context;
  private final StagingSql db;
  private final TableDescription table;
  private final WriterWatch watch;
  private final Drop drop;
  private final Removal removal;

  private Claim claim;
  private boolean mayHaveInserted;
  private int inserts;

  /**
   * Touches no server yet.
   *
   * @param table the target with any columns that the new rows have added
   * @param claim the version to store just before the change
   */
  DropAndInsert(
      CommitContext context, TableDescription table, WriterWatch watch, Claim claim, Drop drop) {
    this.context = context;
    this.db = context.db();
    this.table = table;
    this.watch = watch;
    this.claim = claim;
    this.drop = drop;
    this.removal = new Removal(db, table, drop.partitions());
  }

  /**
   * Makes the change.
   *
   * @param region selects no row after the drop, and all staged rows after the insert
   * @param order how to keep the order of the survivors; null if the write keeps no old row
   */
  Outcome run(RowSet region, Change.InPlace change, SurvivorOrder order) {
    try {
      if (claim.rows().count() > 0 && drop.rows() > 0 && db.mayBeEnterprise()) {
        requireInsertPermission();
      }
      if (claim.rows().count() > 0 && drop.rows() > 0) {
        claim = claim.withParquet(new Partitions(db, table).parquet().and(drop.partitions()));
      }
      Map<TimeRanges, List<SurvivorOrder.Round>> parts = new LinkedHashMap<>();
      for (TimeRanges part : claim.rows().parts(region.times())) {
        parts.put(part, order == null ? List.of() : order.rounds(claim.rows(), part));
      }
      Interference byDrop = drop.rows() > 0 ? dropPartitions() : prepareFill();
      Interference byInsert = insertAndVerify(region, parts, /* keepsOldRows= */ order != null);
      new ParquetFormat(db, table).restore(claim.parquet()).ifPresent(context.notes());
      return watch.outcome(change, Collections.max(List.of(byDrop, byInsert)), drop.watched());
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      boolean mayHaveBegun = removal.mayHaveRun() || mayHaveInserted;
      return new Outcome(mayHaveBegun ? TargetState.INCOMPLETE : TargetState.UNCHANGED, change, e);
    }
  }

  /** A user who may not insert must fail before the old rows are gone. */
  private void requireInsertPermission() throws SqlFailure, InterruptedException {
    db.runAfterReplay(statement("INSERT INTO %1$s SELECT * FROM %1$s WHERE false", table.name()));
  }

  private Interference prepareFill() throws SqlFailure, InterruptedException {
    requireAllStillStaged();
    watch.start(TimeRanges.none()); // nothing is dropped, so no row of others is at risk
    context.hold().begin();
    context.lock().saveClaim(claim);
    return Interference.HARMLESS;
  }

  private void requireAllStillStaged() throws SqlFailure, InterruptedException {
    if (claim.rows().count() > 0) {
      claim.rows().requireAllStillStaged(db, table);
    }
  }

  /** Returns whether rows of other writers may have gone with the partitions. */
  private Interference dropPartitions() throws SqlFailure, InterruptedException {
    context.steps().accept("dropping partitions");
    removal.run(this::checkBeforeDrop);
    Interference interference = watch.afterRemoval(drop.watched());
    removal.confirm(watch.transactionsBefore(), drop.rows());
    return interference;
  }

  /** After a drop without an answer, the changed rows need not be another writer's doing. */
  private void checkGuard() throws SqlFailure, InterruptedException {
    try {
      drop.guard().check();
    } catch (Obstacle e) {
      if (!e.isConflict() || !removal.mayHaveRun()) {
        throw e;
      }
      throw Obstacle.conflict(
          "its drop got no answer, and a crash of the server may have cut it short. Otherwise, "
              + e.detail());
    }
  }

  /**
   * Runs before each try to drop the partitions, and throws if another writer has changed the
   * watched times. Returns the deadline: the server's time until which the lock surely holds. DROP
   * PARTITION tests that deadline, so a late drop has no effect.
   */
  private long checkBeforeDrop(boolean previousDropMissedDeadline)
      throws SqlFailure, InterruptedException {
    for (boolean isFirstRound = true; ; isFirstRound = false) {
      long watchedRows = watch.start(drop.watched());
      checkGuard();
      requireAllStillStaged();
      watch.expectDropOf(drop.partitions());
      if (!removal.mayHaveRun()) {
        context.hold().begin();
      }
      long deadline = context.lock().saveClaimBeforeDrop(claim, previousDropMissedDeadline);
      LongConsumer requireSame = rows -> requireSameCount(watchedRows, rows);
      boolean isClear =
          watch.lookLast(drop.watched(), drop.partitions(), requireSame, isFirstRound);
      // A count misses an upsert or an UPDATE, which a second round finds before the row is lost.
      if (isClear || !isFirstRound) {
        return deadline;
      }
    }
  }

  private void requireSameCount(long before, long now) {
    if (now != before) {
      TimeRanges watched = drop.watched();
      boolean wasRead = context.lostUpdateCheck().within(watched).equals(watched);
      throw wasRead ? Obstacle.conflict(LostUpdateCheck.CHANGED_SINCE_READ) : addedRows(watched);
    }
  }

  static Obstacle addedRows(TimeRanges times) {
    return Obstacle.conflict(
        "another writer has just added rows %s, which would be removed too".formatted(times));
  }

  /** Takes the times of each part of the rows, with its rounds if it needs several transactions. */
  private Interference insertAndVerify(
      RowSet region, Map<TimeRanges, List<SurvivorOrder.Round>> parts, boolean keepsOldRows)
      throws SqlFailure, InterruptedException {
    RowCopy copy = new RowCopy(db, claim.rows(), table, context.names().claimTable());
    List<Interference> found = new ArrayList<>(List.of(Interference.HARMLESS));
    for (Map.Entry<TimeRanges, List<SurvivorOrder.Round>> entry : parts.entrySet()) {
      RowSet part = region.within(entry.getKey());
      context.steps().accept("inserting rows");
      mayHaveInserted = true;
      if (!entry.getValue().isEmpty()) {
        found.add(insertInRounds(copy, part, entry.getValue()));
      } else if (keepsOldRows && !table.dedupKeys().isEmpty()) {
        found.add(insertWithoutUndoing(copy, part));
      } else {
        inserts++;
        copy.copyIntoEmptyRange(part);
      }
    }
    int removals = drop.rows() > 0 ? 1 : 0;
    watch.verify(copy, region, /* ownTransactions= */ inserts + removals);
    return Collections.max(found);
  }

  /** If another writer's row arrives, or an answer is lost, inserts what is missing at once. */
  private Interference insertInRounds(RowCopy copy, RowSet part, List<SurvivorOrder.Round> rounds)
      throws SqlFailure, InterruptedException {
    TimeRanges times = part.times().and(claim.times());
    List<Interference> found = new ArrayList<>();
    long inserted = 0;
    for (SurvivorOrder.Round round : rounds) {
      LogWindow window = watch.newWindow();
      long oldRows = db.counts().count(table, times);
      if (db.counts().count(table, part.times().and(drop.partitions())) != inserted
          || !send(copy, round)) {
        found.add(insertWithoutUndoing(copy, part));
        break;
      }
      inserted += round.rows();
      found.add(window.afterUpsert(times, oldRows, round.rows(), /* coveredRows= */ 0));
    }
    return Collections.max(found);
  }

  /** Returns false if the answer was lost. */
  private boolean send(RowCopy copy, SurvivorOrder.Round round)
      throws SqlFailure, InterruptedException {
    inserts++;
    try {
      copy.sendFrom(round.from());
      return true;
    } catch (SqlFailure e) {
      if (!e.mayHaveRun()) {
        throw e;
      }
      db.awaitInsertsFrom(claim.rows().staging());
      return false;
    }
  }

  /**
   * Another writer may correct a survivor after the drop, and inserting the old version would undo
   * that. So keys that have arrived are left out, and the log is searched for later ones.
   */
  private Interference insertWithoutUndoing(RowCopy copy, RowSet part)
      throws SqlFailure, InterruptedException {
    TimeRanges dropped = part.times().and(drop.partitions());
    TimeRanges times = part.times().and(claim.times());
    LogWindow window = watch.newWindow();
    long oldRows = db.counts().count(table, times);
    boolean isEmpty = db.counts().count(table, dropped) == 0;
    long sent = copy.countExceptKeysIn(part.times(), isEmpty ? TimeRanges.none() : dropped);
    inserts++;
    if (isEmpty) {
      copy.copyIntoEmptyRange(part);
    } else {
      copy.sendExceptKeysIn(part.times(), dropped);
    }
    return window.afterUpsert(times, oldRows, sent, /* coveredRows= */ 0);
  }
}
