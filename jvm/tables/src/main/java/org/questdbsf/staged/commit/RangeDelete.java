package org.questdbsf.staged.commit;

import java.util.List;
import java.util.Optional;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.Numbering;
import org.questdbsf.staged.rows.Staging;
import org.slf4j.Logger;

/**
 * Deletes rows of a table. It works like an overwrite without new rows, and takes the same lock.
 *
 * <p>The lock is a claim, a small table on the server. Its holder shows that it is alive by a
 * heartbeat, which logs transactions in a temporary staging table. If the user's table has no
 * write-ahead log, or the staging table cannot be created, the DELETE stores no claim: it waits for
 * other writes, but they do not wait for it. Such a DELETE cannot rewrite partitions. The caller
 * stops the heartbeat and drops the tables.
 */
public final class RangeDelete {
  private static final Logger LOG = EscapingLogger.of(RangeDelete.class);

  private final CommitContext context;
  private final TargetTable target;

  private boolean mayHaveTables;

  public RangeDelete(CommitContext context) {
    this.context = context;
    this.target = context.target();
  }

  /** Whether {@link #run} may have created temporary tables, even if it then failed. */
  public boolean mayHaveTables() {
    return mayHaveTables;
  }

  /** Removes the rows. */
  public Outcome run(RowSet rows) throws SqlFailure, InterruptedException {
    context.views().requireNoOldCopy();
    if (rows.times().isEmpty() || hasNothingToDelete(rows)) {
      return Outcome.NOTHING;
    }
    Staging staging = null;
    if (rows.isFiltered() || target.partitions().wouldRemoveOtherRows(rows.times())) {
      staging = createStagingForSurvivors(rows);
    } else {
      startHeartbeatOrDoWithoutClaim();
    }
    LockedTimes locked = LockedTimes.take(context, rows, NewRows.none(context.names().staging()));
    if (locked.oldRowCount() == 0) {
      return Outcome.NOTHING;
    }
    Optional<Rewrite> rewrite = staging == null ? Optional.empty() : Rewrite.ifNeeded(target, rows);
    if (rewrite.isPresent()) {
      return new PartitionRewrite(context, locked, rewrite.get(), staging).delete();
    }
    return new RangeReplacement(context, locked).delete();
  }

  /** Whether no row matches, and no live write may be about to add one. */
  private boolean hasNothingToDelete(RowSet rows) throws SqlFailure, InterruptedException {
    if (context.db().counts().count(target.table(), rows) > 0) {
      return false;
    }
    // Count again, because a write that had dropped the rows may just have inserted them.
    return context.otherWrites().recoverAndListLiveClaims().isEmpty()
        && context.db().counts().count(target.table(), rows) == 0;
  }

  private Staging createStagingForSurvivors(RowSet rows) throws SqlFailure, InterruptedException {
    Rewrite.requirePossible(target, rows, Numbering.fits(target.table(), List.of()));
    mayHaveTables = true;
    Staging staging = new Staging(context.db(), target, context.names(), /* createSql= */ null);
    context.startHeartbeat();
    staging.addHiddenColumn(Numbering.ROWS, /* serverAssignsTimestamps= */ false);
    staging.awaitRows(Committed.NONE);
    return staging;
  }

  private void startHeartbeatOrDoWithoutClaim() throws SqlFailure, InterruptedException {
    mayHaveTables = true; // the table may be created although the answer is lost
    mayHaveTables = target.table().walEnabled() && tryCreateBareStaging();
    if (mayHaveTables) {
      context.startHeartbeat();
    } else {
      context.lock().disableStoredClaim();
    }
  }

  /**
   * Creates an empty staging table, which a DELETE needs only for its heartbeat. Returns false if
   * the server rejects that: a DELETE must also work for a user who may create no table, and on a
   * full disk.
   */
  private boolean tryCreateBareStaging() throws SqlFailure, InterruptedException {
    StagingTables names = context.names();
    try {
      context.db().withoutRetries().create(names.staging(), names.createBare());
      return true;
    } catch (SqlFailure e) {
      if (e.httpStatus() == 0) { // no response, and so no rejection
        throw e;
      }
      LOG.info("Deleting from table '{}' without a claim: {}", names.target(), e.describe());
      return false;
    }
  }
}
