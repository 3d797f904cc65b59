package org.questdbsf.server;

import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Wait;

/**
 * An INSERT from a staging table whose answer is lost.
 *
 * <p>The statement goes on without its client. It leaves {@code query_activity()} when it has read
 * its rows, and only then flushes and commits them, which nothing shows. So absent rows never prove
 * that it has failed. Only two things do: it has not read its staging table, or the server has
 * restarted.
 *
 * @param staging the start of the staging table's name
 * @param micros the server's time after the last other read of that table, and before the statement
 */
public record LostInsert(StagingSql db, String staging, long micros) {
  /** The longest wait for the commit. */
  private static final long COMMIT_MILLIS = 60_000;

  /**
   * Waits until the statement reads no more, and tells whether it is known not to have begun. Call
   * it before any other read of the staging table.
   *
   * <p>The server forgets idle readers, the oldest first. So an earlier read that it still shows
   * proves that there was no later one.
   */
  public boolean hasNotBegun() throws SqlFailure, InterruptedException {
    db.awaitInsertsFrom(staging);
    try {
      return db.rows(WalMetadata.lastReadSql(staging)).stream()
          .anyMatch(row -> row.get(0) instanceof Long last && last <= micros);
    } catch (SqlFailure e) {
      if (e.isDenied() || e.isUnknownFunction()) {
        return false;
      }
      throw e;
    }
  }

  /** Whether the server has restarted since the statement was sent. */
  public boolean wasEndedByRestart() throws SqlFailure, InterruptedException {
    return db.startMicros() > micros;
  }

  /**
   * Waits a while for the rows to arrive in a table, and returns whether they have.
   *
   * @param table as the server spells it
   * @param hasArrived is asked at first, and after each new transaction of the table
   */
  public boolean awaitRows(String table, SqlOverHttp.Statements<Boolean> hasArrived)
      throws SqlFailure, InterruptedException {
    long limit = db.timeoutMillis();
    Wait wait = db.newWait().atMost(limit > 0 ? Math.min(limit, COMMIT_MILLIS) : COMMIT_MILLIS);
    for (long seen = Long.MIN_VALUE; ; wait.pause()) {
      boolean isLast = wait.isOver() || wasEndedByRestart();
      long logged = db.transactionCount(table);
      if (logged != seen && hasArrived.run()) {
        return true;
      } else if (isLast || logged < 0) {
        return false;
      }
      seen = logged;
    }
  }
}
