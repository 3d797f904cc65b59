package org.questdbsf.staged;

import java.time.Instant;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.TimeRanges;
import org.slf4j.Logger;

/**
 * Runs a DELETE of some times, which are ranges of a table's designated timestamp. It works like an
 * overwrite without new rows, and takes the same lock.
 *
 * <p>The lock is a claim, a small table on the server. Its holder shows that it is alive by a
 * heartbeat, which logs transactions in a temporary staging table. A DELETE without such a table
 * stores no claim: it waits for other writes, but they do not wait for it. The caller stops the
 * heartbeat and drops the tables.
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
    boolean hasRows = context.db().count(context.target().table(), times) > 0;
    // Even if the times have no rows now, a live write may be about to fill them.
    boolean needsLock = hasRows || !leftovers.recoverAndListLiveClaims().isEmpty();
    if (!needsLock) {
      return;
    }
    startHeartbeatOrDoWithoutClaim();
    if (times.isEmpty()) {
      return;
    }
    LockedTimes locked = LockedTimes.take(context, times, NewRows.none(context.names().staging()));
    if (locked.oldRowCount() > 0) {
      boolean lacksLowerBound = times.contains(Instant.EPOCH);
      new RangeReplacement(context, locked).delete(savesHistory && lacksLowerBound);
    }
  }

  private void startHeartbeatOrDoWithoutClaim() throws SqlFailure, InterruptedException {
    // Ask for a cleanup first, because the table may be created although the answer is lost.
    context.remains().set(Remains.Kind.DROP_ALL);
    boolean hasStaging = context.target().table().walEnabled() && tryCreateBareStaging();
    if (hasStaging) {
      heartbeat.start(context.db(), context.names().staging());
    } else {
      context.remains().set(Remains.Kind.NO_CLEANUP);
      context.lock().doWithoutClaim();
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
      context.db().once().create(names.staging(), names.createBare());
      return true;
    } catch (SqlFailure e) {
      if (e.httpStatus() == 0) { // no response, and so no refusal
        throw e;
      }
      LOG.info("Deleting from table '{}' without a claim: {}", names.table(), e.describe());
      return false;
    }
  }
}
