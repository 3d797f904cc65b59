package org.questdbsf.spark.state;

import java.util.List;
import org.questdbsf.spark.report.Verdict;

/**
 * Decides when so many rows were dropped that {@code await_visible}, the user's wait for written
 * rows, must throw. A run lasts from a query's start to its stop, and a destination is one target
 * of the query, with its counts of rows. There are two cases:
 *
 * <ul>
 *   <li>{@link #ofRun}: over half of a run's rows were dropped, or over half of one table's rows.
 *   <li>{@link #ofLatestRows}: over half of a stream's latest rows were dropped. The drops must
 *       also reach {@link #MIN_STREAK}, or the expired rows must outnumber all kept rows.
 * </ul>
 *
 * <p>Two kinds of drops are forgiven. A stream's expired rows, which are older than the table's
 * TTL, stop counting once current rows follow. Other dropped rows for which the wait has thrown
 * stop counting once {@link #goodRowsFlow}.
 */
final class DropRules {
  /** Fewer dropped rows at the end of a good run are no sign of a broken feed. */
  private static final int MIN_STREAK = 100;

  private final QueryState query;

  /** The destinations that have the latest rows of each table. */
  private final List<Destination> latest;

  /**
   * Picks the destinations to judge from those in use. One whose newest write has failed is left
   * out, because the caller of that write has had its error.
   */
  DropRules(QueryState query, List<Destination> inUse) {
    this.query = query;
    this.latest =
        inUse.stream()
            .filter(destination -> !destination.newest.failure.needsAttention())
            .filter(destination -> inUse.stream().noneMatch(later -> replaces(later, destination)))
            .toList();
  }

  /** A {@code foreachBatch} gets a new destination when a table's columns change. */
  private static boolean replaces(Destination later, Destination earlier) {
    return later.batch > earlier.batch
        && later.drops.totals().rows() > 0
        && later.newest.spec.table().equals(earlier.newest.spec.table());
  }

  /** The verdict on the totals of the run. */
  Verdict ofRun() {
    DropTotals ofQuery = counted(query.drops.totals());
    if (ofQuery.isMostlyDropped()) {
      return dropping(ofQuery, ofQuery.describe());
    }
    // One table of a foreachBatch may lose all its rows while the others outnumber them.
    for (Destination destination : latest) {
      DropTotals rows = counted(destination.drops.totals());
      // A write through a staging table is judged only as part of the totals above.
      if (!destination.newest.spec.isStaged() && rows.isMostlyDropped()) {
        return dropping(rows, rows.describe() + query.forTable(destination));
      }
    }
    return Verdict.OK;
  }

  /** A stream may catch up through rows beyond the TTL, so those do not count against its run. */
  private DropTotals counted(DropTotals totals) {
    return query.isStream() ? totals.withoutExpired() : totals;
  }

  /** The verdict on a stream's latest rows. Rows that still wait may change the verdict. */
  Verdict ofLatestRows() {
    for (Destination destination : latest) {
      // The streak is the latest stretch of rows in which most were dropped.
      DropTotals streak = destination.drops.share.streak();
      boolean moreExpiredThanKept =
          streak.expired() > Math.max(0, destination.drops.totals().kept());
      boolean many = streak.dropped() >= MIN_STREAK || moreExpiredThanKept;
      if (query.isStream() && streak.isMostlyDropped() && many) {
        return dropping(
            streak,
            "%s of the latest %s rows%s"
                .formatted(streak.dropped(), streak.rows(), query.forTable(destination)));
      }
    }
    return Verdict.OK;
  }

  /** Whether every table that has had rows keeps at least half of its latest rows. */
  boolean goodRowsFlow() {
    return !latest.isEmpty() && latest.stream().allMatch(DropRules::isEmptyOrKeepsRows);
  }

  private static boolean isEmptyOrKeepsRows(Destination destination) {
    boolean keepsRows =
        destination.drops.totals().kept() > 0 && !destination.drops.share.isMostlyDropped();
    return destination.drops.totals().rows() == 0 || keepsRows;
  }

  private Verdict dropping(DropTotals rows, String words) {
    return query.drops.droppingVerdict(query.began.instant(), words, rows);
  }
}
