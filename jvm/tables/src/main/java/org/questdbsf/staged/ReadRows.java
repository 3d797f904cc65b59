package org.questdbsf.staged;

import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Map;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.Checksums;
import org.questdbsf.staged.server.LogWindow;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;

/**
 * The rows that a write has read from its own table. The write must not replace rows that another
 * writer has changed since, which would undo that change. One thread at a time.
 */
final class ReadRows {
  /**
   * The dynamic mode does not know its times yet, so it remembers only so many of the newest rows.
   */
  private static final long MAX_CHECKSUMMED_ROWS = 10_000_000;

  static final String WRITTEN =
      "this write reads the table, and another has changed it since that read, which this one would"
          + " undo";

  private final StagingSql db;
  private final TargetTable target;
  private final TableDescription table;

  /** The times that the write reads and may replace. */
  private TimeRanges read = TimeRanges.none();

  /** The table's counts before the read; null while no such time is read. */
  private LogWindow.Counts began;

  /** The checksums of the rows that are read; null where any transaction counts as a change. */
  private Checksums checksums;

  ReadRows(StagingSql db, TargetTable target) {
    this.db = db;
    this.target = target;
    this.table = target.table();
  }

  /** See {@link StagedWrite#readsTable}. */
  void remember(Replaced replaced, TimeRanges times, Map<String, Long> earlier)
      throws SqlFailure, InterruptedException {
    read = replaced instanceof Replaced.Times given ? times.and(given.ranges()) : times;
    if (read.isEmpty()) {
      return;
    }
    began = LogWindow.Counts.of(db, table);
    Map<String, Long> current = Map.of(table.identity(), began.minTransaction());
    boolean earlierReadsAreCurrent = current.entrySet().containsAll(earlier.entrySet());
    if (!earlierReadsAreCurrent) {
      throw target.unchanged(
          WRITTEN
              + ". Spark keeps the rows of that read, so unpersist the DataFrame and load it"
              + " again");
    }
    if (replaced instanceof Replaced.Touched touched) {
      long surplus = db.count(table, read) - MAX_CHECKSUMMED_ROWS;
      Instant from = surplus > 0 ? db.timeOfRow(table, read, surplus).orElse(null) : null;
      PartitionUnit unit = target.partitions().grain();
      if (unit == PartitionUnit.DAY && !touched.days().normalized().equals(ZoneOffset.UTC)) {
        unit = PartitionUnit.HOUR; // a day in the user's zone cuts through two days of UTC
      }
      checksums = Checksums.of(db, table, read.and(TimeRanges.of(from, null)), unit);
    } else if (replaced instanceof Replaced.Times) {
      checksums = Checksums.of(db, table, read, PartitionUnit.DAY);
    }
    // An earlier read is older than the checksums, so nothing may have come between them.
    if (!earlier.isEmpty() && wasWritten(table.name())) {
      checksums = null;
    }
  }

  /** The part of these times that was read. */
  TimeRanges within(TimeRanges times) {
    return read.and(times);
  }

  /** The table's counts before the first read; null if nothing was read. */
  LogWindow.Counts began() {
    return began;
  }

  /**
   * Whether the table, which may have another name by now, has got a transaction since the read.
   */
  boolean wasWritten(String name) throws SqlFailure, InterruptedException {
    if (began == null || db.logged(name) == began.minTransaction()) {
      return false;
    }
    boolean logShowsWrites = db.count(StagingSql.writes(name, began.minTransaction())) > 0;
    return logShowsWrites || !db.logReaches(name, began.minTransaction());
  }

  /** Throws unless what was read of these times is known to be unchanged. */
  void requireSame(TimeRanges times) throws SqlFailure, InterruptedException {
    TimeRanges watched = within(times);
    if (watched.isEmpty() || !wasWritten(table.name())) {
      return;
    }
    if (checksums != null && !checksums.times().covers(watched)) {
      throw target.unchanged(
          ("this write reads the table, which has been written to since that read, and the dynamic"
                  + " mode can watch only the newest %s rows. Name the times with"
                  + " overwrite(condition)")
              .formatted(MAX_CHECKSUMMED_ROWS));
    }
    if (checksums == null || !checksums.stillHold(db, watched)) {
      throw target.unchanged(WRITTEN);
    }
  }
}
