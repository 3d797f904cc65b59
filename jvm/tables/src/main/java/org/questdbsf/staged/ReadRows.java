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
 * Detects lost updates in an overwrite that reads its own target table. If another writer changes
 * rows after they were read, replacing them would undo that change.
 *
 * <p>{@link #remember} notes the position of the table's write-ahead log before the read and,
 * unless the whole table is replaced, checksums of the rows. {@link #requireSame} passes if the log
 * has no write since, or if the checksums still match. "Times" are ranges of the designated
 * timestamp. One thread at a time.
 */
final class ReadRows {
  /**
   * Spark's dynamic overwrite ({@link Replaced.Touched}) replaces the days that get new rows, which
   * are unknown before the job runs. So it checksums the newest rows that it reads, up to about
   * this many.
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

  /**
   * The table's counts of rows and transactions before the read; null while {@link #read} is empty.
   * Its {@code minTransaction} is the last transaction that they surely include.
   */
  private LogWindow.Counts countsBeforeRead;

  /** The checksums of the rows that are read; null where any transaction counts as a change. */
  private Checksums checksums;

  ReadRows(StagingSql db, TargetTable target) {
    this.db = db;
    this.target = target;
    this.table = target.table();
  }

  /**
   * Notes the state of the rows. Call this before the job reads them.
   *
   * @param times the times that the job may read
   * @param earlier for reads that have run already, as of a cached DataFrame: the identity of the
   *     table that was read, and how many transactions it had then
   */
  void remember(Replaced replaced, TimeRanges times, Map<String, Long> earlier)
      throws SqlFailure, InterruptedException {
    read = replaced instanceof Replaced.Times given ? times.and(given.ranges()) : times;
    if (read.isEmpty()) {
      return;
    }
    countsBeforeRead = LogWindow.Counts.of(db, table);
    Map<String, Long> current = Map.of(table.identity(), countsBeforeRead.minTransaction());
    boolean earlierReadsAreCurrent = current.entrySet().containsAll(earlier.entrySet());
    if (!earlierReadsAreCurrent) {
      throw target.unchanged(
          WRITTEN
              + ". Spark keeps the rows of that read, so unpersist the DataFrame and load it"
              + " again");
    }
    if (replaced instanceof Replaced.Touched touched) {
      long surplus = db.count(table, read) - MAX_CHECKSUMMED_ROWS;
      // Skip the oldest rows beyond the limit. Null means no lower bound.
      Instant from = surplus > 0 ? db.timeOfRow(table, read, surplus).orElse(null) : null;
      PartitionUnit unit = target.partitions().grain(); // the period of each checksum
      if (unit == PartitionUnit.DAY && !touched.days().normalized().equals(ZoneOffset.UTC)) {
        unit = PartitionUnit.HOUR; // a day in the user's zone cuts through two days of UTC
      }
      checksums = Checksums.of(db, table, read.and(TimeRanges.of(from, null)), unit);
    } else if (replaced instanceof Replaced.Times) {
      checksums = Checksums.of(db, table, read, PartitionUnit.DAY);
    }
    // If a write came while the checksums were taken, they may not describe what the earlier reads
    // saw.
    if (!earlier.isEmpty() && wasWritten(table.name())) {
      checksums = null;
    }
  }

  /** The part of these times that was read. */
  TimeRanges within(TimeRanges times) {
    return read.and(times);
  }

  /** The table's counts before the first read; null if nothing was read. */
  LogWindow.Counts countsBeforeRead() {
    return countsBeforeRead;
  }

  /**
   * Whether the table, which may have another name by now, has got a transaction since the read.
   */
  boolean wasWritten(String name) throws SqlFailure, InterruptedException {
    if (countsBeforeRead == null || db.logged(name) == countsBeforeRead.minTransaction()) {
      return false;
    }
    boolean logShowsWrites =
        db.count(StagingSql.writes(name, countsBeforeRead.minTransaction())) > 0;
    // The server deletes old parts of the log. If one is missing, a write must be assumed.
    return logShowsWrites || !db.logReaches(name, countsBeforeRead.minTransaction());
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
