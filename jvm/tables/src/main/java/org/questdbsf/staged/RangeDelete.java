package org.questdbsf.staged;

import java.time.Instant;
import java.util.List;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.TimeRanges;
import org.slf4j.Logger;

/**
 * Deletes the rows in given ranges of a table's designated timestamp. It works like an overwrite
 * without new rows, and takes the same lock.
 *
 * <p>The lock is a claim, a small table on the server. Its holder shows that it is alive by a
 * heartbeat, which logs transactions in a temporary staging table. If the user's table has no
 * write-ahead log, or the staging table cannot be created, the DELETE stores no claim: it waits for
 * other writes, but they do not wait for it. The caller stops the heartbeat and drops the tables.
 *
 * @param leftovers finds the claims of other writes, and finishes the work of dead ones
 */
record RangeDelete(CommitContext context, Leftovers leftovers, Heartbeat heartbeat) {
  private static final Logger LOG = EscapingLogger.of(StagedWrite.class);

  /**
   * Removes the rows.
   *
   * @param savesHistory whether to save the rows that materialized views will lose; applies only if
   *     the times have no lower bound
   */
  void run(TimeRanges times, boolean savesHistory) throws SqlFailure, InterruptedException {
    if (hasNothingToDelete(times)) {
      return;
    }
    startHeartbeatOrDoWithoutClaim();
    if (times.isEmpty()) {
      return; // the condition matches no time, so there is nothing to lock
    }
    LockedTimes locked = LockedTimes.take(context, times, NewRows.none(context.names().staging()));
    if (locked.oldRowCount() > 0) {
      // QuestDB has no designated timestamp before 1970.
      boolean lacksLowerBound = times.contains(Instant.EPOCH);
      new RangeReplacement(context, locked).delete(savesHistory && lacksLowerBound);
    }
  }

  /** Whether the times have no rows, and no live write may be about to fill them. */
  private boolean hasNothingToDelete(TimeRanges times) throws SqlFailure, InterruptedException {
    boolean hasRows = context.db().count(context.target().table(), times) > 0;
    if (hasRows) {
      return false;
    }
    List<Claim> liveClaims = leftovers.recoverAndListLiveClaims();
    return liveClaims.isEmpty();
  }

  private void startHeartbeatOrDoWithoutClaim() throws SqlFailure, InterruptedException {
    // Ask for a cleanup first, because the table may be created although the answer is lost.
    context.cleanupPolicy().set(CleanupPolicy.Kind.DROP_TEMPORARY_TABLES);
    boolean hasStaging = context.target().table().walEnabled() && tryCreateBareStaging();
    if (hasStaging) {
      heartbeat.start(context.db(), context.names().staging());
    } else {
      context.cleanupPolicy().set(CleanupPolicy.Kind.NO_CLEANUP);
      context.lock().disableStoredClaim();
    }
  }

  /**
   * Creates an empty staging table, which a DELETE needs only for its heartbeat. Returns false if
   * the server refuses: a DELETE must also work for a login that may create no table, and on a full
   * disk.
   */
  private boolean tryCreateBareStaging() throws SqlFailure, InterruptedException {
    StagingTables names = context.names();
    try {
      context.db().withoutRetries().create(names.staging(), names.createBare());
      return true;
    } catch (SqlFailure e) {
      if (e.httpStatus() == 0) { // no response, and so no refusal
        throw e;
      }
      LOG.info("Deleting from table '{}' without a claim: {}", names.target(), e.describe());
      return false;
    }
  }
}
