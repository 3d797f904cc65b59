package org.questdbsf.staged;

import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;
import org.slf4j.Logger;

/**
 * Finishes the work of a staged write that has died. Such a write collects its rows in a temporary
 * staging table, and then moves them to the user's table, the target. It may have died after
 * dropping the old rows of its times, which are ranges of the designated timestamp.
 *
 * <p>Its claim is a small table that locks those times and describes the change. The takeover
 * renames the claim first, so that the server refuses the write's inserts if it has only stalled.
 * At the end the claim is dropped, or renamed to "kept" if the user may still need the staged rows.
 *
 * @param heartbeats has found the write dead, because its regular transactions, or beats, stopped
 * @param other the names of the dead write's tables, and of the target
 */
record Takeover(StagingSql db, HeartbeatWatch heartbeats, StagingTables other) {
  private static final Logger LOG = EscapingLogger.of(Leftovers.class);

  /** What has become of the claim. */
  enum Outcome {
    /** The claim lost its name before this takeover's rename was confirmed. */
    MISSED,
    DROPPED,
    KEPT
  }

  /** Takes the claim from a dead write, finishes that write, and then drops or keeps the claim. */
  Outcome run(String claimTable) throws SqlFailure, InterruptedException {
    String taken = other.nextClaimName(claimTable);
    // Running inserts read the claim's table, which cannot be renamed meanwhile.
    db.awaitInsertsFrom(other.staging());
    boolean wonTakeover = tryRename(claimTable, taken);
    if (!wonTakeover) {
      return Outcome.MISSED;
    }
    boolean hasWoken = heartbeats.hasBeaten(other);
    // Beat on the dead write's behalf, so that no third write takes the claim from this one.
    Heartbeat heartbeat = new Heartbeat();
    heartbeat.start(db, other.staging());
    try {
      if (hasWoken) {
        // The write had only stalled. Its new beat allows it to drop partitions until a deadline,
        // which passes within this time.
        db.clock().sleep(Heartbeat.SILENCE_MILLIS);
      }
      db.awaitInsertsFrom(other.staging());
      Claim claim = Claim.load(db, taken, other.staging()).orElse(null);
      boolean removes = claim != null && claim.removes();
      if (removes) {
        finish(claim, taken);
      }
      // A replacement that never began, or had no new rows, owes the target nothing. An append's
      // claim is always kept, because its outcome is unknown, and a rerun could double its rows.
      boolean tableLacksNoRow = removes && (!claim.begun() || claim.rows().count() == 0);
      if (tableLacksNoRow) {
        db.drop(taken);
        return Outcome.DROPPED;
      }
      tryRename(taken, other.kept());
      return Outcome.KEPT;
    } finally {
      heartbeat.stop();
    }
  }

  /**
   * Inserts the rows of a dead write into the times which that write has left empty. Nothing is
   * removed, because other writers may have written there since.
   */
  private void finish(Claim claim, String taken) throws SqlFailure, InterruptedException {
    TableDescription table = db.find(other.table()).orElse(null);
    if (table == null) {
      return;
    }
    if (claim.begun()) {
      // After a server's crash, both tables may still be replaying their logs.
      db.awaitApplied(other.staging());
      db.awaitApplied(table.name());
      table = db.findAfterReplay(table.name()).orElse(table);
    }
    boolean isSameTable = claim.identity().equals(table.identity());
    if (claim.begun() && isSameTable && canFill(table, claim.rows())) {
      refill(claim, table, taken);
    }
    // Refresh the materialized views, as the dead write would have. The target is another table if
    // that write got as far as renaming its staging table into place.
    boolean changed = claim.begun() || !isSameTable;
    if (changed || !claim.views().isEmpty()) {
      new Views(db, table.name(), text -> LOG.warn("{}", text))
          .revive(claim.views(), changed ? claim.times() : TimeRanges.none(), claim.change());
    }
  }

  /** Copies the missing rows, and drops the dead write's rows if all are known to have arrived. */
  private void refill(Claim claim, TableDescription table, String taken)
      throws SqlFailure, InterruptedException {
    RowCopy copy = new RowCopy(db, claim.rows(), table, taken);
    long present = db.count(table, claim.times());
    boolean removalMayHaveRun = present == 0 || present != claim.before();
    if (removalMayHaveRun) {
      fill(copy, claim.times());
    }
    if (present != 0) {
      return; // a count could not tell the new rows from those that were there
    }
    boolean isApplied = db.awaitApplied(table.name());
    boolean isRefilled =
        isApplied && copy.hasArrived(claim.times(), db.count(table, claim.times()));
    if (isRefilled) {
      db.discard(other.backup());
      db.discard(other.staging());
    }
  }

  private boolean canFill(TableDescription table, NewRows rows)
      throws SqlFailure, InterruptedException {
    boolean hasAllColumns =
        db.findAfterReplay(rows.staging())
            .filter(staging -> staging.keepsColumnsOf(table))
            .isPresent();
    return hasAllColumns && rows.areStaged(db, table);
  }

  private void fill(RowCopy copy, TimeRanges times) throws SqlFailure, InterruptedException {
    TableDescription table = copy.into();
    for (TimeRanges part : copy.rows().parts(times)) {
      if (db.count(table, part) == 0) {
        LOG.warn(
            "An earlier write left table '{}' without rows {}; its new rows are inserted now.",
            table.name(),
            part);
        copy.fill(part);
      }
    }
  }

  /** Renames a claim's table. Of several writes that try this, only one write gets true. */
  private boolean tryRename(String claim, String to) throws SqlFailure, InterruptedException {
    try {
      db.rows(StagingTables.rename(claim, to));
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
