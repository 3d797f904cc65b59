package org.questdbsf.staged.recovery;

import java.time.Instant;
import java.util.function.Consumer;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.claim.Heartbeat;
import org.questdbsf.staged.claim.HeartbeatWatch;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.request.ReadMark;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.rows.KeyWinners;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.server.ParquetFormat;

/**
 * Finishes the work of a staged write that has died. Such a write changes the user's table, the
 * target, in these steps, and may have died after any of them:
 *
 * <ol>
 *   <li>It collects its rows in a temporary staging table.
 *   <li>It creates a claim: a small table that locks time ranges and describes the change.
 *   <li>To replace rows in place, it may copy the old rows to a backup table, or the rows that must
 *       survive to the staging table. It then marks the claim as begun, and drops partitions.
 *   <li>It copies the new rows to the target, or renames the staging table into place.
 *   <li>It refreshes the target's materialized views.
 * </ol>
 *
 * <p>The takeover renames the claim first. Each insert reads the claim's table by name, so the
 * server then refuses the inserts of a write that has only stalled.
 *
 * @param heartbeats the watch that found the write dead
 * @param deadWrite the names of the dead write's tables, and of the target
 * @param removed the rows that the recovering write is about to remove; null if unknown
 * @param gaps takes the survivors that could not be restored
 */
record Takeover(
    StagingSql db,
    HeartbeatWatch heartbeats,
    StagingTables deadWrite,
    RowSet removed,
    Gaps gaps,
    Consumer<Warning> warnings) {
  /** What has become of the claim. */
  enum Result {
    /** Someone else renamed or dropped the claim first, or our rename was not confirmed. */
    MISSED,
    DROPPED,
    /** The claim was renamed to "kept", because the user may still need the staged rows. */
    KEPT
  }

  /** Takes the claim from a dead write, finishes that write, and then drops or keeps the claim. */
  Result run(String claimTable) throws SqlFailure, InterruptedException {
    String renamedClaim = deadWrite.nextClaimName(claimTable);
    // Running inserts read the claim's table, which cannot be renamed meanwhile.
    db.awaitInsertsFrom(deadWrite.staging());
    boolean wonTakeover = tryRename(claimTable, renamedClaim);
    if (!wonTakeover) {
      return Result.MISSED;
    }
    boolean hasWoken = heartbeats.hasBeaten(deadWrite);
    // Beat on the dead write's behalf, so that no third write takes the claim from this one.
    Heartbeat heartbeat = new Heartbeat();
    heartbeat.start(db, deadWrite.staging());
    try {
      if (hasWoken) {
        // The write is alive after all. Each beat lets it drop partitions for less than
        // SILENCE_MILLIS, so wait that out.
        db.clock().sleep(Heartbeat.SILENCE_MILLIS);
      }
      // The other write may have begun another insert just before the rename.
      db.awaitInsertsFrom(deadWrite.staging());
      return settleClaim(renamedClaim);
    } finally {
      heartbeat.stop();
    }
  }

  /**
   * Takes a kept claim of a rewrite again, and restores what has become restorable.
   *
   * @param isUndisturbed asked once the claim is held, from when other writes wait for this one
   * @return false if another write was first, or is in the way
   */
  boolean reopen(SqlOverHttp.Statements<Boolean> isUndisturbed)
      throws SqlFailure, InterruptedException {
    String renamedClaim = deadWrite.reopenedClaimName(db.nowMicros());
    if (!tryRename(deadWrite.keptClaimTable(), renamedClaim)) {
      return false;
    }
    Heartbeat heartbeat = new Heartbeat();
    heartbeat.start(db, deadWrite.staging());
    try {
      Claim claim = Claim.load(db, renamedClaim, deadWrite.staging()).orElse(null);
      boolean mayRestore = claim != null && isUndisturbed.run();
      if (mayRestore && claim.isRewrite()) {
        db.awaitInsertsFrom(deadWrite.staging()); // the user may be restoring the rows
        restoreSurvivors(claim, db.require(deadWrite.target()), renamedClaim);
      }
      keepClaim(renamedClaim);
      return mayRestore;
    } finally {
      heartbeat.stop();
    }
  }

  private Result settleClaim(String renamedClaim) throws SqlFailure, InterruptedException {
    Claim claim = Claim.load(db, renamedClaim, deadWrite.staging()).orElse(null);
    if (claim == null) {
      // The claim's table is gone, or a server's crash has left it empty.
      return keepClaim(renamedClaim);
    }
    if (!claim.removesRows()) {
      // The outcome of an append is unknown, and a rerun could double its rows.
      return keepClaim(renamedClaim);
    }
    finishReplacement(claim, renamedClaim);
    boolean nothingToRestore = !claim.begun() || claim.rows().count() == 0;
    if (nothingToRestore) {
      db.drop(renamedClaim);
      return Result.DROPPED;
    }
    return keepClaim(renamedClaim);
  }

  /** {@link Leftovers} drops a kept claim later if it is empty, or its staging table is gone. */
  private Result keepClaim(String renamedClaim) throws SqlFailure, InterruptedException {
    tryRename(renamedClaim, deadWrite.keptClaimTable());
    return Result.KEPT;
  }

  /**
   * Inserts the rows of a dead write into the times which that write has left empty. Nothing is
   * removed, because other writers may have written there since.
   */
  private void finishReplacement(Claim claim, String renamedClaim)
      throws SqlFailure, InterruptedException {
    TableDescription table = db.find(deadWrite.target()).orElse(null);
    if (table == null) {
      return;
    }
    if (claim.begun()) {
      // After a server's crash, both tables may still be replaying their logs.
      db.awaitApplied(deadWrite.staging());
      db.awaitApplied(table.name());
      table = db.findAfterReplay(table.name()).orElse(table);
    }
    boolean isSameTable = claim.identity().equals(table.identity());
    if (claim.begun() && isSameTable && claim.rows().count() > 0) {
      KeyWinners.resolveLeftover(db, table, claim.rows());
    }
    if (claim.isRewrite() && isSameTable) {
      restoreSurvivors(claim, table, renamedClaim);
    } else if (claim.begun() && isSameTable) {
      if (canFill(table, claim.rows())) {
        restoreAndCleanUp(claim, table, renamedClaim);
      } else {
        restoreIntoAlteredTable(claim, table, renamedClaim);
      }
      if (claim.rows().count() > 0 && db.awaitApplied(table.name())) {
        UnfinishedRewrite.ofWholePartitions(db, table, claim).ifPresent(warnings);
      }
    }
    if (isSameTable && !claim.rows().window().equals(TimeRanges.all())) {
      warnOfPartialOverwrite(claim.rows().window());
    }
    if (isSameTable) {
      new ParquetFormat(db, table).restore(claim.parquet()).ifPresent(warnings);
    }
    // The target is another table if the dead write has renamed its staging table into place.
    boolean targetMayHaveChanged = claim.begun() || !isSameTable;
    if (targetMayHaveChanged) {
      refreshViews(claim, table, claim.times());
    } else if (!claim.views().isEmpty()) {
      refreshViews(claim, table, TimeRanges.none());
    }
  }

  /** Only the batch that was running is finished, because a recovery removes no row. */
  private void warnOfPartialOverwrite(TimeRanges batch) {
    if (batch.start().isAfter(Instant.EPOCH)) {
      warnings.accept(
          new Warning(
              WarningCode.OVERWRITE_UNFINISHED,
              ("An earlier overwrite of table '%s' stopped halfway, and has not replaced the old"
                      + " rows before %s. Run it again. If it computes its rows from those that it"
                      + " replaces, leave out the times that have the new rows already.")
                  .formatted(deadWrite.target(), batch.start())));
    }
  }

  private void refreshViews(Claim claim, TableDescription table, TimeRanges removedTimes)
      throws SqlFailure, InterruptedException {
    new Views(db, table.name(), warnings)
        .refreshAfterCrash(claim.views(), removedTimes, claim.change());
  }

  private void restoreSurvivors(Claim claim, TableDescription table, String renamedClaim)
      throws SqlFailure, InterruptedException {
    SurvivorRecovery recovery = SurvivorRecovery.of(db, table, claim, removed).orElse(null);
    SurvivorRecovery.Verdict verdict =
        recovery == null ? null : recovery.run(renamedClaim, warnings);
    ReadMark.revoke(db, table, claim.rewritten(), /* own= */ null);
    gaps.put(deadWrite, verdict == null ? null : verdict.gap());
    if (verdict == null || verdict.remainder().times().isEmpty()) {
      db.dropWithRecordedTypes(deadWrite.staging());
    } else if (!verdict.remainder().equals(claim)) {
      verdict.remainder().update(db, renamedClaim);
    }
  }

  /**
   * Fills the empty partitions of an overwrite although the table has been altered, as for a
   * rewrite. Other rows there may be old ones or a reload, which the new rows must not join.
   */
  private void restoreIntoAlteredTable(Claim claim, TableDescription table, String renamedClaim)
      throws SqlFailure, InterruptedException {
    if (claim.rows().count() == 0 || db.counts().count(table, claim.times()) > 0) {
      return;
    }
    Claim rewrite =
        claim.asRewrite(
            claim.times(), claim.rowCountBefore(), claim.rows(), claim.views(), claim.times());
    SurvivorRecovery recovery = SurvivorRecovery.of(db, table, rewrite, removed).orElse(null);
    if (recovery != null
        && recovery.inspect().canInsert()
        && recovery.run(renamedClaim, warnings).remainder().times().isEmpty()) {
      db.dropWithRecordedTypes(deadWrite.backup());
      db.dropWithRecordedTypes(deadWrite.staging());
    }
  }

  /** Copies the missing rows. Drops the staging and backup tables if all surely have arrived. */
  private void restoreAndCleanUp(Claim claim, TableDescription table, String renamedClaim)
      throws SqlFailure, InterruptedException {
    RowCopy copy = new RowCopy(db, claim.rows(), table, renamedClaim);
    long rowsNow = db.counts().count(table, claim.times());
    if (rowsNow == 0) {
      fillEmptyRanges(copy, claim.times());
      dropTemporaryTablesIfRefilled(claim, table, copy);
      return;
    }
    // The temporary tables stay, because a count cannot tell new rows from those that were there.
    boolean oldRowsSeemIntact = rowsNow == claim.rowCountBefore();
    if (!oldRowsSeemIntact) {
      fillEmptyRanges(copy, claim.times());
    }
  }

  private void dropTemporaryTablesIfRefilled(Claim claim, TableDescription table, RowCopy copy)
      throws SqlFailure, InterruptedException {
    boolean isApplied = db.awaitApplied(table.name());
    boolean isRefilled =
        isApplied
            && copy.copiedAllRows(
                RowSet.of(claim.times()), db.counts().count(table, claim.times()));
    if (isRefilled) {
      db.dropWithRecordedTypes(deadWrite.backup());
      db.dropWithRecordedTypes(deadWrite.staging());
    }
  }

  private boolean canFill(TableDescription table, NewRows rows)
      throws SqlFailure, InterruptedException {
    boolean hasAllColumns =
        db.findAfterReplay(rows.staging())
            .filter(staging -> staging.keepsColumnsOf(table))
            .isPresent();
    return hasAllColumns && rows.areAllStillStaged(db, table);
  }

  private void fillEmptyRanges(RowCopy copy, TimeRanges times)
      throws SqlFailure, InterruptedException {
    TableDescription table = copy.destination();
    for (TimeRanges part : copy.rows().parts(times)) {
      if (db.counts().count(table, part) == 0) {
        warnings.accept(
            new Warning(
                WarningCode.OVERWRITE_RECOVERED,
                "An earlier write left table '%s' without rows %s; its new rows are inserted now."
                    .formatted(table.name(), part)));
        copy.copyIntoEmptyRange(RowSet.of(part));
      }
    }
  }

  /** Renames a claim's table. Of several writes that try this, only one write gets true. */
  private boolean tryRename(String claim, String to) throws SqlFailure, InterruptedException {
    try {
      db.rows(StagingTables.rename(claim, to)); // not sent again if the answer is lost
      return true;
    } catch (SqlFailure e) {
      db.clock().sleep(StagingSql.POLL_MILLIS); // another write's rename may hold the table
      if (db.find(claim).isPresent()) {
        throw e;
      }
      return false;
    }
  }
}
