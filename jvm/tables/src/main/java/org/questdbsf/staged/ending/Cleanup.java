package org.questdbsf.staged.ending;

import static org.questdbsf.server.StagingSql.statement;

import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.request.StagingTables;
import org.slf4j.Logger;

/**
 * Drops the temporary tables of a {@code StagedWrite} that has ended. These are the staging table,
 * which collected the new rows, and the claim, a small table that locks the user's table. A write
 * that replaces all rows may also have a backup of the old rows, or a copy of the new ones without
 * duplicates.
 *
 * @param replacesAll whether the write was to remove all old rows
 * @param lateRowsPossible whether killed tasks or lost connections may still deliver rows
 */
public record Cleanup(
    StagingSql db, StagingTables names, boolean replacesAll, boolean lateRowsPossible) {
  private static final Logger LOG = EscapingLogger.of(Cleanup.class);
  private static final int DROP_ATTEMPTS = 10;
  private static final long DROP_PAUSE_MILLIS = 1500;

  /**
   * Drops the tables that the ending does not keep. Works on an interrupted thread too, and only
   * logs a failed statement.
   *
   * @param isPatient whether the write has committed, and nobody has stopped it
   */
  public void run(Ending ending, boolean isPatient) {
    if (ending.keepsClaim()) {
      return;
    }
    boolean interrupted = Thread.interrupted();
    // A claim that stays makes the next write believe that this one died. So after a success the
    // cleanup waits out a restart of the server, and otherwise it gives up soon.
    StagingSql sql = isPatient && !interrupted ? db : db.withShortRetries();
    try {
      if (!ending.createsTarget()) {
        sql.drop(names.claimTable());
      }
      if (!ending.keepsTables()) {
        dropBackupAndCopy(sql);
        dropStaging(sql);
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      WarningLog.warn(
          LOG,
          WarningCode.TEMPORARY_TABLE_LEFT,
          "A temporary table may be left on {} ({}). Run: {}",
          db.host(),
          e.toString(),
          statement(
              "DROP TABLE IF EXISTS %s",
              ending.keepsTables() ? names.claimTable() : names.staging()));
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void dropBackupAndCopy(StagingSql sql) throws SqlFailure, InterruptedException {
    if (replacesAll) {
      sql.dropWithRecordedTypes(names.backup());
      sql.dropWithRecordedTypes(names.copy());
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
