package org.questdbsf.staged.commit;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.server.LogWindow;

/**
 * Makes sure that no other writer is adding rows to the partitions that a write is about to
 * rewrite. A row that arrives just before the drop cannot be saved, so the write must not race with
 * a live feed. The partitions must keep their row counts for {@link #MILLIS}. Any time since the
 * table's last transaction counts towards that, so an idle table causes no wait. If the table's
 * {@link CommitRhythm} shows a slower feed, the period lasts until that feed has committed again.
 */
final class QuietPeriod {
  static final long MILLIS = 2_000;

  private final StagingSql db;
  private final TableDescription table;
  private final Map<TimeRanges, Long> rowCounts = new LinkedHashMap<>();
  private final LogWindow.Counts counts;
  private final long began;
  private final CommitRhythm rhythm;

  /** Begins to watch these groups of partitions. */
  QuietPeriod(StagingSql db, TableDescription table, List<TimeRanges> partitions)
      throws SqlFailure, InterruptedException {
    this.db = db;
    this.table = table;
    this.counts = LogWindow.Counts.of(db, table);
    for (TimeRanges some : partitions) {
      rowCounts.put(some, db.counts().count(table, some));
    }
    this.rhythm = CommitRhythm.of(db, table.name());
    this.began = db.monotonicMillis();
  }

  /** The table's counts at the start. */
  LogWindow.Counts counts() {
    return counts;
  }

  /** Waits for the rest of the period, and throws if the partitions have got rows. */
  void await() throws SqlFailure, InterruptedException {
    sleepUntil(began + MILLIS - rhythm.idleMillis());
    if (hasCommits()) {
      sleepUntil(began + MILLIS);
    } else if (awaitFeed()) {
      db.clock().sleep(MILLIS); // a micro-batch may have several commits
    } else {
      return;
    }
    for (Map.Entry<TimeRanges, Long> before : rowCounts.entrySet()) {
      if (db.counts().count(table, before.getKey()) != before.getValue()) {
        throw Survivors.otherWriter(before.getKey());
      }
    }
  }

  /** Returns whether a slow feed has committed by the time that it was due. */
  private boolean awaitFeed() throws SqlFailure, InterruptedException {
    long due = began + rhythm.feedDueMillis();
    for (Wait wait = db.newWait(); db.monotonicMillis() < due; ) {
      wait.pause();
      if (hasCommits()) {
        return true;
      }
    }
    return false;
  }

  private boolean hasCommits() throws SqlFailure, InterruptedException {
    return db.transactionCount(table.name()) != counts.minTransaction();
  }

  private void sleepUntil(long millis) throws InterruptedException {
    long left = millis - db.monotonicMillis();
    if (left > 0) {
      db.clock().sleep(left);
    }
  }
}
