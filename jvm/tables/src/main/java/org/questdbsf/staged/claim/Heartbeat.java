package org.questdbsf.staged.claim;

import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.server.StagingSql.statement;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Threads;
import org.questdbsf.server.StagingSql;
import org.slf4j.Logger;

/**
 * Shows other Spark drivers that a write is alive, because QuestDB has no locks that end with their
 * client. A background thread regularly "beats": it logs an empty transaction in the write's
 * staging table, the temporary table for its new rows. If that table's log stops growing, another
 * write may take over the lock and drop the table.
 */
public final class Heartbeat {
  /** A write counts as dead once another write has seen no beat for this long. */
  public static final long SILENCE_MILLIS = 10_000;

  private static final Logger LOG = EscapingLogger.of(Heartbeat.class);
  static final long BEAT_MILLIS = 2_000;

  /** Ends the latest beating thread. Each start has its own latch, so no stopped thread resumes. */
  private volatile CountDownLatch stopped = new CountDownLatch(0);

  /** Starts to beat, also after {@link #stop}. */
  public void start(StagingSql db, String staging) {
    stop();
    CountDownLatch end = new CountDownLatch(1);
    stopped = end;
    Threads.daemon("questdb-sf-heartbeat", () -> run(db.withoutRetries(), staging, end)).start();
  }

  public void stop() {
    stopped.countDown();
  }

  /** Beats once, and returns the server's time just before that, in microseconds. */
  public static long beat(StagingSql db, String staging) throws SqlFailure, InterruptedException {
    List<List<Object>> own =
        db.rows(
            "SELECT cast(now() AS long), maxUncommittedRows FROM tables() WHERE table_name = "
                + literal(staging));
    if (own.isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "this write was silent for so long that another has dropped its table '%s'. Unless that was its retry, run it again."
              .formatted(staging));
    }
    long serverMicros = (Long) own.get(0).get(0);
    Object maxUncommittedRows = own.get(0).get(1);
    // Setting a parameter to its present value changes nothing, but logs a transaction.
    db.runRepeatable(
        statement("ALTER TABLE %s SET PARAM maxUncommittedRows = ", staging) + maxUncommittedRows);
    return serverMicros;
  }

  private static void run(StagingSql db, String staging, CountDownLatch stopped) {
    try {
      while (!stopped.await(BEAT_MILLIS, TimeUnit.MILLISECONDS)) {
        try {
          beat(db, staging);
        } catch (SqlFailure | SfException e) {
          LOG.debug("No heartbeat for table '{}'.", staging, e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
