package org.questdbsf.staged;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;

/**
 * Tells whether writes of other Spark drivers are still alive. A live write has a heartbeat: it
 * regularly logs an empty transaction in its staging table, the temporary table for its new rows. A
 * write is dead once that table's log has not grown for {@link Heartbeat#SILENCE_MILLIS}.
 *
 * <p>A write is identified by the names of its tables. It must be observed before anything is asked
 * about it. One thread at a time.
 */
final class HeartbeatWatch {
  /**
   * When another write's staging table was looked at, and how many transactions its log had then.
   */
  private record Seen(long millis, long logged) {}

  private final StagingSql db;

  /** For each other write, the observation from which its silence is measured. */
  private final Map<StagingTables, Seen> seen = new LinkedHashMap<>();

  HeartbeatWatch(StagingSql db) {
    this.db = db;
  }

  /** The writes that were ever observed. */
  Set<StagingTables> observed() {
    return seen.keySet();
  }

  /** Measures a write's silence from now on. */
  void observe(StagingTables other) throws SqlFailure, InterruptedException {
    seen.put(other, new Seen(db.millis(), db.logged(other.staging())));
  }

  /** Whether a write's log has changed since it was last observed. */
  boolean hasBeaten(StagingTables other) throws SqlFailure, InterruptedException {
    return db.logged(other.staging()) != seen.get(other).logged;
  }

  /**
   * Blocks until it is clear whether another write is dead. Returns false as soon as its heartbeat
   * shows or the given table is gone, and true once the silence has lasted too long. An outage
   * silences every write, so a write always gets the time of two more beats.
   */
  boolean watchForDeath(StagingTables other, String table) throws SqlFailure, InterruptedException {
    Seen first = seen.get(other);
    long millisLeft =
        Math.max(
            Heartbeat.SILENCE_MILLIS - (db.millis() - first.millis), 2 * Heartbeat.BEAT_MILLIS);
    while (true) {
      long asked = db.millis();
      if (hasBeaten(other) || db.find(table).isEmpty()) {
        return false;
      }
      // A slow answer counts as one poll at most, so a stalled server makes no write look dead.
      millisLeft -= StagingSql.POLL_MILLIS + Math.min(db.millis() - asked, StagingSql.POLL_MILLIS);
      if (millisLeft <= 0) {
        return true;
      }
      db.clock().sleep(StagingSql.POLL_MILLIS);
    }
  }
}
