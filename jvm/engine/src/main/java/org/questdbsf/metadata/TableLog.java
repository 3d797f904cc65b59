package org.questdbsf.metadata;

import static org.questdbsf.metadata.TableCache.later;

import org.questdbsf.metadata.UnionQuery.Row;
import org.questdbsf.metadata.WalMetadata.ChangeCount;
import org.questdbsf.metadata.WalMetadata.Position;

/**
 * Tells whether the cached columns of a table are those of its write-ahead log.
 *
 * <p>SQL shows a change of columns only when the server has applied it, but rows are converted by
 * the log's columns at once. The columns are <em>settled</em> as of a time if they include every
 * change that was logged by then. Usually the log is applied, and that is all. Otherwise there are
 * two ways to find out: to wait until the server has passed a <em>target</em> and read the columns
 * again, or to scan the log for its last change. A scan reads the table's whole history, so the
 * longer the log, the longer the wait before it.
 *
 * <p>A statement opens the columns before it reads the log's position. So the columns are only
 * known to include what an earlier statement has found applied.
 *
 * <p>The listed position leaves out changes that were logged while the table was suspended. So the
 * end of such a log is unknown until it is scanned after the table was resumed.
 *
 * <p>Times are clock nanoseconds. Guarded by its cache.
 */
final class TableLog {
  /** An estimate of what a scan takes for each transaction. */
  private static final long SCAN_NANOS = 10;

  /** A scan of so many transactions is not worth avoiding. */
  private static final long SHORT = 1_000_000;

  /** A long log is scanned after a wait of this many scans. */
  private static final int PATIENCE = 3;

  private long applied;
  private long logged;
  private long listedAt;
  private long appliedBefore; // as of the listing before the last
  private long columnsThrough;
  private long target = -1; // negative if there is none
  private long targetAt;
  private long change; // the last one that a scan has found
  private TableCache.Changes counted; // by that scan; null before the first
  private long countedAfter; // the columnsThrough of that count
  private long settledAt;
  private boolean suspended;
  private boolean endUnknown;
  private boolean unlocated; // a scan has found a change, but not its number
  private boolean lags; // it has needed a scan, and has not been seen applied since

  TableLog(long never) {
    settledAt = listedAt = never;
  }

  /**
   * Asks for the last change of columns, and for how many the cached columns may lack. Unless those
   * must be counted, it asks only whether there is a new one, and a row with its flag set says so.
   */
  String changes(TableDescription table) {
    return mustCount()
        ? WalMetadata.countChanges(table, columnsThrough)
        : WalMetadata.hasChange(table, Math.max(change, columnsThrough));
  }

  /** A count holds until another change is logged, or the columns are read further. */
  boolean mustCount() {
    return unlocated || change > columnsThrough && countedAfter != columnsThrough;
  }

  /**
   * Takes the answer to {@link #changes}, which is null if it has no row. Returns false if the
   * changes must now be counted.
   */
  boolean answered(Row found, long at) {
    if (found != null && found.flag()) {
      unlocated = true;
      return false;
    }
    ChangeCount changes = ChangeCount.of(found);
    if (changes != null) {
      countedAfter = changes.after();
      scanned(changes.last(), changes.count(), at);
    } else if (change > columnsThrough) {
      scanned(change, counted.count(), at);
    } else {
      scanned(0, 0, at);
    }
    return true;
  }

  /** Takes a row of {@link WalMetadata#POSITIONS}, or null for a table without a log. */
  void listed(Row row, boolean isSuspended, long at) {
    Position position = row == null ? new Position(0, 0) : Position.of(row);
    appliedBefore = applied;
    applied = position.applied();
    logged = Math.max(change, position.logged());
    suspended = isSuspended && row != null;
    endUnknown |= suspended;
    listedAt = at;
    if (target < 0) {
      aimAt(end(), at);
    }
  }

  /**
   * Records that the columns were read or confirmed.
   *
   * @param withListing whether by the statement of the last listing, and not by a later one
   * @param wasApplied whether that statement has shown that the log was applied when it began
   */
  void columnsRead(boolean withListing, boolean wasApplied) {
    boolean calm = wasApplied && !endUnknown && change <= appliedBefore;
    columnsThrough = withListing && !calm ? appliedBefore : applied;
    if (calm || columnsThrough >= end()) {
      lags = false;
      settle(listedAt);
    } else if (target >= 0 && columnsThrough >= target) {
      settle(targetAt);
      aimAt(end(), listedAt);
    }
  }

  /** Takes what a scan has found; the last change is 0 if there is none. */
  void scanned(long lastChange, long count, long at) {
    counted = new TableCache.Changes(count, at);
    change = lastChange;
    unlocated = false;
    logged = Math.max(logged, change);
    endUnknown = suspended;
    lags = true;
    if (change <= columnsThrough) {
      settle(at);
    } else {
      aimAt(change, at);
    }
  }

  private long end() {
    return endUnknown ? Long.MAX_VALUE : logged;
  }

  private void aimAt(long transaction, long at) {
    target = transaction;
    targetAt = at;
  }

  private void settle(long at) {
    settledAt = later(settledAt, at);
    target = -1;
  }

  boolean isSettledSince(long time) {
    return settledAt - time >= 0;
  }

  /** Whether reading the columns again would settle them further. */
  boolean hasPassedTarget() {
    return target >= 0 && applied >= target;
  }

  /**
   * Whether a scan may end a wait.
   *
   * @param counts whether the number of changes matters, and not only whether there is one
   */
  boolean isWorthScanning(long now, boolean counts) {
    return applied < end()
        && (counts || change <= applied)
        && (isShort() || target >= 0 && now - targetAt >= PATIENCE * scanNanos());
  }

  /** Whether the next listing will probably need a scan too, and the scan is cheap. */
  boolean lags() {
    return lags && isShort() && change <= applied;
  }

  boolean isShort() {
    return logged < SHORT;
  }

  long scanNanos() {
    return isShort() ? 0 : logged * SCAN_NANOS;
  }

  long logged() {
    return logged;
  }

  TableCache.Log position(long since) {
    TableCache.Changes recent = counted != null && counted.at() - since >= 0 ? counted : null;
    return new TableCache.Log(applied, logged, isSettledSince(since), change > applied, recent);
  }
}
