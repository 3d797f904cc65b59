package org.questdbsf.spark.monitor.state;

import java.util.List;
import org.questdbsf.spark.report.Verdict;

/**
 * Decides when so many rows were dropped that {@link org.questdbsf.spark await_visible} must throw.
 * There are two cases:
 *
 * <ul>
 *   <li>{@link #ofRun}: over half of a run's rows were dropped, or over half of one table's rows. A
 *       stream's {@linkplain org.questdbsf.spark.monitor.state expired} rows are left out here.
 *   <li>{@link #ofLatestRows}: a stream's streak, its latest stretch of mostly dropped rows, is too
 *       long. That takes {@link #MIN_STREAK} bad rows, or more expired rows than the run has kept
 *       in that table.
 * </ul>
 */
final class DropRules {
  /** Fewer bad rows at the end of a good run are no sign of a broken feed. */
  private static final int MIN_STREAK = 100;

  private final QueryState query;
  private final List<Destination> inUse;

  /** The destinations that have the latest rows of each table. */
  private final List<Destination> currentDestinations;

  /**
   * Picks the destinations to judge from those in use. One whose newest write has failed is left
   * out, because the caller of that write has had its error.
   */
  DropRules(QueryState query, List<Destination> inUse) {
    this.query = query;
    this.inUse = inUse;
    this.currentDestinations =
        inUse.stream()
            .filter(destination -> !destination.newestWrite.hasFailed())
            .filter(destination -> inUse.stream().noneMatch(later -> replaces(later, destination)))
            .toList();
  }

  /** A {@code foreachBatch} gets a new destination when a table's columns change. */
  private static boolean replaces(Destination later, Destination earlier) {
    return later.batchOfNewestWrite > earlier.batchOfNewestWrite
        && later.drops.totals().rows() > 0
        && haveSameTable(later, earlier);
  }

  private static boolean haveSameTable(Destination one, Destination other) {
    return one.newestWrite.spec.tableKey().equals(other.newestWrite.spec.tableKey());
  }

  /** The verdict on the totals of the run. */
  Verdict ofRun() {
    DropTotals ofQuery = counted(query.drops.totals());
    if (ofQuery.isMostlyDropped()) {
      return dropping(ofQuery, ofQuery.describe());
    }
    // One table of a foreachBatch may lose all its rows while the others outnumber them.
    for (Destination destination : currentDestinations) {
      DropTotals rows = counted(destination.drops.totals());
      // A write through a staging table is judged only as part of the totals above.
      if (!destination.newestWrite.spec.usesStagingTable() && rows.isMostlyDropped()) {
        return dropping(rows, rows.describe() + query.tableSuffix(destination));
      }
    }
    return Verdict.OK;
  }

  /** A stream may catch up through rows beyond the TTL, so those do not count against its run. */
  private DropTotals counted(DropTotals totals) {
    return query.isStream() ? totals.withoutExpired() : totals;
  }

  /** The verdict on a stream's latest rows. Unacknowledged rows may change the verdict. */
  Verdict ofLatestRows() {
    if (!query.isStream()) {
      return Verdict.OK;
    }
    for (Destination destination : currentDestinations) {
      DropTotals streak = destination.drops.recentShare.streak();
      // A moving average decides where the streak begins, so check its exact counts too.
      boolean isBroken = streak.bad() >= MIN_STREAK && streak.withoutExpired().isMostlyDropped();
      // A catch-up may end with its oldest rows, so no fixed number of them shows a stale feed.
      boolean isStale = streak.expired() > keptInTableOf(destination) && streak.isMostlyDropped();
      if (isBroken || isStale) {
        return dropping(
            streak,
            "%s of the latest %s rows%s"
                .formatted(streak.dropped(), streak.rows(), query.tableSuffix(destination)));
      }
    }
    return Verdict.OK;
  }

  private long keptInTableOf(Destination destination) {
    // Drops may be reported before their rows are counted, so kept() can be negative.
    return inUse.stream()
        .filter(other -> haveSameTable(other, destination))
        .mapToLong(other -> Math.max(0, other.drops.totals().kept()))
        .sum();
  }

  /** Whether every table that has had rows keeps at least half of its latest rows. */
  boolean goodRowsFlow() {
    return !currentDestinations.isEmpty()
        && currentDestinations.stream().allMatch(DropRules::isEmptyOrKeepsRows);
  }

  private static boolean isEmptyOrKeepsRows(Destination destination) {
    boolean keepsRows =
        destination.drops.totals().kept() > 0 && !destination.drops.recentShare.isMostlyDropped();
    return destination.drops.totals().rows() == 0 || keepsRows;
  }

  private Verdict dropping(DropTotals rows, String howManyText) {
    return query.drops.droppingVerdict(query.began.instant(), howManyText, rows);
  }
}
