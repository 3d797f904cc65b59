package org.questdbsf.metadata;

import java.util.concurrent.TimeUnit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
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
   * @param timeoutMillis how long the server may apply nothing; 0 for no limit
   */
  public static WalProgress await(SqlOverHttp sql, Endpoint host, String table, long timeoutMillis)
      throws SqlFailure, InterruptedException {
    return await(sql, host, table, timeoutMillis, false);
  }

  /** With {@code inAll}, the time also counts while the server advances. */
  static WalProgress await(
      SqlOverHttp sql, Endpoint host, String table, long timeoutMillis, boolean inAll)
      throws SqlFailure, InterruptedException {
    return await(sql, host, table, timeoutMillis, inAll, Long.MAX_VALUE);
  }

  /** Waits for no transaction after {@code last}. */
  static WalProgress await(
      SqlOverHttp sql, Endpoint host, String table, long timeoutMillis, boolean inAll, long last)
      throws SqlFailure, InterruptedException {
    Clock clock = sql.context().clock();
    long applied = -1;
    long target = last;
    for (long idle = 0, pause = 5; timeoutMillis == 0 || idle <= timeoutMillis; pause += 5) {
      long asked = clock.nanoTime();
      WalMetadata.Status wal = WalMetadata.status(sql, host, table).orElse(null);
      if (wal == null) {
        return APPLIED; // it has no log
      }
      long now = wal.applied();
      target = Math.min(target, wal.logged());
      if (now >= target) {
        return APPLIED;
      }
      if (wal.suspended()) {
        return SUSPENDED;
      }
      clock.sleep(Math.min(pause, PAUSE_MILLIS));
      long took = TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - asked);
      idle = inAll || now == applied ? idle + Math.min(took, 1000) : 0; // an outage is not a stall
      applied = now;
    }
    return STALLED;
  }
}
