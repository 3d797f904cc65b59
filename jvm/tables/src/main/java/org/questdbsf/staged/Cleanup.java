package org.questdbsf.staged;

import static org.questdbsf.staged.server.StagingSql.statement;

import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.slf4j.Logger;

/**
 * Drops the temporary tables of a {@link StagedWrite} that has ended. These are the staging table,
 * which collected the new rows, and the claim, a small table that locks the user's table. A write
 * that replaces all rows may also have a backup of the old rows, or a copy of the new ones without
 * duplicates.
 *
 * @param replaced the old rows that the write was to remove
 * @param mayHaveBackup whether the write chose to back up the old rows
 * @param createsTarget whether the write was to create the user's table, which takes no claim
 * @param committed whether the write has succeeded
 * @param lateRowsPossible whether killed tasks or lost connections may still deliver rows
 */
record Cleanup(
    StagingSql db,
    StagingTables names,
    Replaced replaced,
    boolean mayHaveBackup,
    boolean createsTarget,
    boolean committed,
    boolean lateRowsPossible) {
  private static final Logger LOG = EscapingLogger.of(StagedWrite.class);
  private static final int DROP_ATTEMPTS = 10;
  private static final long DROP_PAUSE_MILLIS = 1500;

  /**
   * Drops the tables, except those that {@code cleanupPolicy} says a failed write must keep. Works
   * on an interrupted thread too, and only logs a failed statement.
   */
  void run(CleanupPolicy cleanupPolicy) {
    boolean dropsEverything = cleanupPolicy.kind() == CleanupPolicy.Kind.DROP_TEMPORARY_TABLES;
    boolean dropsOnlyClaim = cleanupPolicy.kind() == CleanupPolicy.Kind.KEEP_TABLES;
    if (!dropsEverything && !dropsOnlyClaim) {
      return;
    }
    cleanupPolicy.set(CleanupPolicy.Kind.NO_CLEANUP); // a second call does nothing
    boolean interrupted = Thread.interrupted();
    // A claim that stays makes the next write believe that this one died. So after a success the
    // cleanup waits out a restart of the server, and otherwise it gives up soon.
    StagingSql sql = committed && !interrupted ? db : db.withShortRetries();
    try {
      dropClaim(sql);
      if (dropsEverything) {
        dropBackupOrCopy(sql);
        dropStaging(sql);
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      LOG.warn(
          "The staging table may be left on {} ({}). Run: {}",
          db.host(),
          e.toString(),
          statement("DROP TABLE IF EXISTS %s", names.staging()));
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void dropClaim(StagingSql sql) throws SqlFailure, InterruptedException {
    if (!createsTarget) {
      sql.drop(names.claimTable());
    }
  }

  /** A write has a backup or a copy, never both. */
  private void dropBackupOrCopy(StagingSql sql) throws SqlFailure, InterruptedException {
    if (replaced instanceof Replaced.All) {
      sql.dropWithRecordedTypes(mayHaveBackup ? names.backup() : names.copy());
    }
  }

  /** Drops repeatedly, because late rows of killed tasks make the server recreate the table. */
  private void dropStaging(StagingSql sql) throws SqlFailure, InterruptedException {
    for (int i = 0; i < DROP_ATTEMPTS; i++) {
      boolean existed = sql.dropWithRecordedTypes(names.staging());
      if (!existed || !lateRowsPossible) {
        return;
      }
      db.clock().sleep(DROP_PAUSE_MILLIS);
    }
  }
}
