package org.questdbsf.staged.request;

import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Map;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.server.LogWindow;

/**
 * Detects lost updates in an overwrite that reads its own target table. If another writer changes
 * rows after they were read, replacing them would undo that change.
 *
 * <p>{@link #remember} notes the position of the table's write-ahead log before the read and,
 * unless the whole table is replaced, checksums of the rows. {@link #requireUnchanged} passes if
 * the log has no write since, or if the checksums still match. "Times" are ranges of the designated
 * timestamp. One thread at a time.
 */
public final class LostUpdateCheck {
  /**
   * Spark's dynamic overwrite ({@link Replaced.Touched}) replaces the days that get new rows, which
   * are unknown before the job runs. So this class checksums the newest rows that are read, up to
   * about this many.
   */
  private static final long MAX_CHECKSUMMED_ROWS = 10_000_000;

  public static final String CHANGED_SINCE_READ =
      "this write reads the table, and another has changed it since that read, which this one would"
          + " undo";

  private final StagingSql db;
  private final TableDescription table;

  /** The times that the write reads and may replace. */
  private TimeRanges readRanges = TimeRanges.none();

  /** The numbers of transactions and rows; null while {@link #readRanges} is empty. */
  private LogWindow.Counts countsBeforeRead;

  /** The checksums of the rows that are read; null where any transaction counts as a change. */
  private Checksums checksums;

  /** Null unless the checksums decide, and a rewrite could come between. */
  private ReadMark mark;

  /** Continues the conflict of a write that has read more rows than it could checksum. */
  private String pastLimit =
      "the dynamic mode can watch only the newest %s rows. Name the times with"
          + " overwrite(condition)";

  /** The conflict of a write whose checksums have changed. */
  private String changed = CHANGED_SINCE_READ;

  public LostUpdateCheck(StagingSql db, TargetTable target) {
    this.db = db;
    this.table = target.table();
  }

  /**
   * Notes the state of the rows. Call this before the job reads them.
   *
   * @param replaced the whole table, the rows of a condition, or the days that get new rows
   *     (Touched)
   * @param times the times that the job may read
   * @param cachedReads the reads that have run already, such as a cached DataFrame's. Each key is
   *     the identity of the table that was read, and its value is that table's transaction count at
   *     the read
   */
  public void remember(
      Replaced replaced,
      TimeRanges times,
      Map<String, Long> cachedReads,
      String markPrefix,
      StagingTables write)
      throws SqlFailure, InterruptedException {
    RowSet read = replaced.condition().map(rows -> rows.within(times)).orElse(RowSet.of(times));
    readRanges = read.times();
    if (readRanges.isEmpty()) {
      return;
    }
    countsBeforeRead = LogWindow.Counts.of(db, table);
    requireCachedReadsCurrent(cachedReads);
    if (replaced instanceof Replaced.All) {
      return;
    }
    mark = ReadMark.of(db, markPrefix, table, readRanges, write);
    mark.create();
    checksums =
        replaced instanceof Replaced.Touched touched
            ? checksumNewestRows(touched.zone())
            : Checksums.of(db, table, read, PartitionUnit.DAY);
    // Checksums that were taken during a write may not describe what the cached reads saw.
    if (!cachedReads.isEmpty() && wasWritten(table.name())) {
      checksums = null;
    }
  }

  /**
   * As {@link #remember}, for a read of a MERGE or an UPDATE. Which of these rows it replaces is
   * unknown before the job runs, so each hour has its own checksum.
   */
  void rememberMerged(RowSet read, Map<String, Long> cachedReads, StagingTables write)
      throws SqlFailure, InterruptedException {
    pastLimit = "it can watch only the newest %s rows. Bound the timestamp in ON or WHERE";
    changed = CHANGED_SINCE_READ + ". Beside a live feed, bound the timestamp in ON or WHERE";
    readRanges = read.times();
    if (readRanges.isEmpty()) {
      return;
    }
    countsBeforeRead = LogWindow.Counts.of(db, table);
    requireCachedReadsCurrent(cachedReads);
    mark = ReadMark.of(db, ReadMark.PREFIX, table, readRanges, write);
    if (!mark.exists()) { // the statement's other read may have the same times
      mark.create();
    }
    boolean areTooMany =
        countsBeforeRead.rows() > MAX_CHECKSUMMED_ROWS
            && db.counts().count(table, read) > MAX_CHECKSUMMED_ROWS;
    checksums =
        Checksums.of(db, table, areTooMany ? read.within(newestTimes()) : read, PartitionUnit.HOUR);
    if (!cachedReads.isEmpty() && wasWritten(table.name())) {
      checksums = null;
    }
  }

  /**
   * As {@link #remember}, for the rows that a MERGE is about to remove. Its lock keeps rewrites
   * out, so it needs no mark.
   */
  public void rememberLocked(RowSet removed, RowMerge merge)
      throws SqlFailure, InterruptedException {
    changed = merge.conflict().detail();
    readRanges = removed.times();
    countsBeforeRead = LogWindow.Counts.of(db, table);
    checksums = Checksums.of(db, table, removed, new Partitions(db, table).grain());
  }

  private void requireCachedReadsCurrent(Map<String, Long> cachedReads) {
    Map.Entry<String, Long> tableNow = Map.entry(table.identity(), lastTransactionBeforeRead());
    boolean allSawTableAsItIsNow = cachedReads.entrySet().stream().allMatch(tableNow::equals);
    if (!allSawTableAsItIsNow) {
      throw Obstacle.conflict(
          CHANGED_SINCE_READ
              + ". Spark keeps the rows of that read, so unpersist the DataFrame and load it"
              + " again");
    }
  }

  private Checksums checksumNewestRows(ZoneId dayZone) throws SqlFailure, InterruptedException {
    return Checksums.of(db, table, RowSet.of(newestTimes()), periodOfEachChecksum(dayZone));
  }

  /** The part of the read times that has their newest rows, up to the limit. */
  private TimeRanges newestTimes() throws SqlFailure, InterruptedException {
    TimeRanges read = readRanges.shortened();
    long rowsToSkip = db.counts().count(table, read) - MAX_CHECKSUMMED_ROWS;
    // A null bound leaves the range open on that side.
    Instant from =
        rowsToSkip > 0 ? db.counts().timeOfRow(table, read, rowsToSkip).orElse(null) : null;
    return readRanges.and(TimeRanges.of(from, null));
  }

  private PartitionUnit periodOfEachChecksum(ZoneId dayZone) {
    PartitionUnit dayOrShorter = new Partitions(db, table).grain();
    if (dayOrShorter == PartitionUnit.DAY && !dayZone.normalized().equals(ZoneOffset.UTC)) {
      return PartitionUnit.HOUR; // a day in the user's zone cuts through two days of UTC
    }
    return dayOrShorter;
  }

  private long lastTransactionBeforeRead() {
    return countsBeforeRead.minTransaction();
  }

  /** The mark of the read, which the cleanup must drop; null if there is none. */
  public ReadMark mark() {
    return mark;
  }

  /** The part of these times that was read. */
  public TimeRanges within(TimeRanges times) {
    return readRanges.and(times);
  }

  /** The table's counts before the first read; null if nothing was read. */
  public LogWindow.Counts countsBeforeRead() {
    return countsBeforeRead;
  }

  /**
   * Whether the table, which may have another name by now, has got a transaction since the read.
   */
  public boolean wasWritten(String name) throws SqlFailure, InterruptedException {
    if (countsBeforeRead == null || db.transactionCount(name) == lastTransactionBeforeRead()) {
      return false;
    }
    boolean logShowsWrites =
        db.counts().countFrom(WalMetadata.writesAfter(name, lastTransactionBeforeRead())) > 0;
    // The server deletes old parts of the log. If one is missing, a write must be assumed.
    return logShowsWrites || !db.logStillContains(name, lastTransactionBeforeRead());
  }

  /**
   * As {@link #requireUnchanged}, for all batches of a write at once. Each later check follows the
   * write's own transactions, so it needs checksums of all these rows, by partition.
   */
  public void requireUnchangedBeforeBatches(RowSet replaced)
      throws SqlFailure, InterruptedException {
    RowSet read = replaced.within(readRanges);
    if (!read.times().isEmpty()) {
      Checksums byPartition = Checksums.of(db, table, read, new Partitions(db, table).grain());
      requireUnchanged(read.times());
      checksums = byPartition;
    }
  }

  /** Throws unless what was read of these times is known to be unchanged. */
  public void requireUnchanged(TimeRanges times) throws SqlFailure, InterruptedException {
    TimeRanges watched = within(times);
    if (watched.isEmpty() || !wasWritten(table.name())) {
      return;
    }
    if (checksums == null) {
      throw Obstacle.conflict(CHANGED_SINCE_READ);
    }
    if (!checksums.times().covers(watched)) {
      throw Obstacle.conflict(
          "this write reads the table, which has been written to since that read, and "
              + pastLimit.formatted(MAX_CHECKSUMMED_ROWS));
    }
    if (!checksums.stillHold(db, watched)) {
      throw Obstacle.conflict(changed);
    }
    if (mark != null) {
      mark.requireNotRevoked();
    }
  }
}
