package org.questdbsf.metadata;

import java.util.concurrent.TimeUnit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.runtime.Clock;

/** How a wait for a table's write-ahead log ended. Rows are visible only once they are applied. */
public enum WalProgress {
  APPLIED,
  SUSPENDED,
  /** The server applied nothing for too long. */
  STALLED;

  private static final long PAUSE_MILLIS = 50;

  /**
   * Waits for what a table's log holds now.
   *
   * @param table the name as the server spells it
   * @param timeoutMillis how long the server may apply nothing, or not answer; 0 for no limit
   */
  public static WalProgress await(SqlOverHttp sql, Endpoint host, String table, long timeoutMillis)
      throws SqlFailure, InterruptedException {
    String query =
        "SELECT suspended, writerTxn, sequencerTxn FROM wal_tables() WHERE name = "
            + Sql.literal(table);
    long timeoutNanos =
        timeoutMillis > 0 ? TimeUnit.MILLISECONDS.toNanos(timeoutMillis) : Long.MAX_VALUE;
    Clock clock = sql.context().clock();
    long progressAt = clock.nanoTime();
    long applied = -1;
    long target = Long.MAX_VALUE;
    while (true) {
      boolean late = clock.nanoTime() - progressAt > timeoutNanos;
      try {
        SqlResult wal = sql.query(host, query);
        if (wal.rows().isEmpty()) {
          return APPLIED; // it has no log
        }
        long now = (Long) wal.value(0, "writerTxn");
        target = Math.min(target, (Long) wal.value(0, "sequencerTxn"));
        if (now >= target) {
          return APPLIED;
        }
        if (Boolean.TRUE.equals(wal.value(0, "suspended"))) {
          return SUSPENDED;
        }
        if (late && now == applied) {
          return STALLED;
        }
        progressAt = now == applied ? progressAt : clock.nanoTime();
        applied = now;
      } catch (SqlFailure e) {
        if (late || e.isPermanent()) {
          throw e;
        }
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }
}
