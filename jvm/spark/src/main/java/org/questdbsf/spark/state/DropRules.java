package org.questdbsf.spark.state;

import java.util.List;
import org.questdbsf.spark.report.Verdict;

/**
 * Says when dropped rows fail {@code await_visible}. There are two cases:
 *
 * <ul>
 *   <li>{@link #ofRun}: over half of a run's rows were dropped, or over half of one table's rows.
 *   <li>{@link #ofLatestRows}: over half of a stream's latest rows were dropped. The drops must
 *       also reach {@link #MIN_STREAK}, or the expired rows must outnumber all kept rows.
 * </ul>
 *
 * <p>Two kinds of drops are forgiven. A stream's expired rows, which are older than the table's
 * TTL, stop counting once current rows follow. Dead letters for which the wait has thrown stop
 * counting once {@link #goodRowsFlow}.
 */
final class DropRules {
  /** Fewer dropped rows at the end of a good run are no sign of a broken feed. */
  private static final int MIN_STREAK = 100;

  private final QueryState query;

  /** The destinations that have the latest rows of each table. */
  private final List<Destination> latest;

  /** Takes the destinations that are in use. */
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
        && later.totals.rows() > 0
        && later.newest.spec.table().equals(earlier.newest.spec.table());
  }

  /** The verdict on the totals of the run. */
  Verdict ofRun() {
    if (counted(query.totals).isMost()) {
      return dropping(counted(query.totals), counted(query.totals).describe());
    }
    // One table of a foreachBatch may lose all its rows while the others outnumber them.
    for (Destination destination : latest) {
      DropTotals rows = counted(destination.totals);
      if (!destination.newest.spec.isStaged() && rows.isMost()) {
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
      DropTotals streak = destination.drops.streak();
      boolean moreExpiredThanKept = streak.expired() > Math.max(0, destination.totals.kept());
      boolean many = streak.dropped() >= MIN_STREAK || moreExpiredThanKept;
      if (query.isStream() && streak.isMost() && many) {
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
    boolean keepsRows = destination.totals.kept() > 0 && !destination.drops.isMost();
    return destination.totals.rows() == 0 || keepsRows;
  }

  private Verdict dropping(DropTotals rows, String words) {
    return Advice.dropping(
        query.began.instant(), words, rows, query.lastDropReason, query.lastDropper);
  }
}
