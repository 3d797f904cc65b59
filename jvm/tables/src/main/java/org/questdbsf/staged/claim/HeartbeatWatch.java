package org.questdbsf.staged.claim;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.request.StagingTables;

/**
 * Tells whether writes of other Spark drivers are still alive. A live write has a heartbeat: it
 * regularly logs an empty transaction in its staging table, the temporary table for its new rows. A
 * write is dead once that table's log has not grown for {@link Heartbeat#SILENCE_MILLIS}.
 *
 * <p>A write is identified by the names of its tables. It must be observed before anything is asked
 * about a change of its log. One thread at a time.
 */
public final class HeartbeatWatch {
  /**
   * When another write's staging table was looked at, and how many transactions its log had then.
   */
  private record Seen(long millis, long transactionCount) {}

  private final StagingSql db;

  /** For each other write, the observation from which its silence is measured. */
  private final Map<StagingTables, Seen> seen = new LinkedHashMap<>();

  public HeartbeatWatch(StagingSql db) {
    this.db = db;
  }

  /** The writes that were ever observed. */
  public Set<StagingTables> observed() {
    return seen.keySet();
  }

  /** Measures a write's silence from now on. */
  public void observe(StagingTables other) throws SqlFailure, InterruptedException {
    seen.put(other, new Seen(db.monotonicMillis(), db.transactionCount(other.staging())));
  }

  /** Whether a write's log has changed since it was last observed. */
  public boolean hasBeaten(StagingTables other) throws SqlFailure, InterruptedException {
    return db.transactionCount(other.staging()) != seen.get(other).transactionCount;
  }

  /** Whether a write's last beat is so old that it counts as dead. Does not wait. */
  public boolean isLongSilent(StagingTables other) throws SqlFailure, InterruptedException {
    long lastMicros = db.sumOfFirstColumn(WalMetadata.lastCommitMicros(other.staging()));
    return lastMicros > 0
        && TimeUnit.MICROSECONDS.toMillis(db.nowMicros() - lastMicros) >= Heartbeat.SILENCE_MILLIS;
  }

  /** Whether a write with an empty log beats, or ends, within two intervals. */
  public boolean awaitFirstBeat(StagingTables other) throws SqlFailure, InterruptedException {
    Wait wait = db.newWait().atMost(2 * Heartbeat.BEAT_MILLIS);
    while (db.transactionCount(other.staging()) == 0) {
      if (wait.isOver()) {
        return false;
      }
      wait.pause();
    }
    return true;
  }

  /**
   * Blocks until it is clear whether another write is dead. Returns false as soon as its heartbeat
   * shows, and true once the silence has lasted too long. That takes at least two beat intervals,
   * because the silence so far may have been a server outage.
   *
   * @param tableOfWrite one of that write's tables, such as its claim. If it disappears, someone is
   *     still at work, and the result is false.
   */
  public boolean waitAndSeeIfDead(StagingTables other, String tableOfWrite)
      throws SqlFailure, InterruptedException {
    Seen first = seen.get(other);
    long millisLeft =
        Math.max(
            Heartbeat.SILENCE_MILLIS - (db.monotonicMillis() - first.millis),
            2 * Heartbeat.BEAT_MILLIS);
    while (true) {
      long asked = db.monotonicMillis();
      if (hasBeaten(other) || db.find(tableOfWrite).isEmpty()) {
        return false;
      }
      // A slow answer counts as one poll at most, so a stalled server makes no write look dead.
      long queryMillis = Math.min(db.monotonicMillis() - asked, StagingSql.POLL_MILLIS);
      millisLeft -= queryMillis + StagingSql.POLL_MILLIS; // the queries, and the sleep below
      if (millisLeft <= 0) {
        return true;
      }
      db.clock().sleep(StagingSql.POLL_MILLIS);
    }
  }
}
