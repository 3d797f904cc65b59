package org.questdbsf.staged.server;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.staged.server.Views.Change;

/**
 * Refreshes a table's materialized views after one write, as far as that is safe, and warns of the
 * rest. Pass each view to {@link #update} after its base, because what a view needs depends on what
 * has become of its base. One thread at a time.
 *
 * <p>A materialized view stores an aggregate of another table or view, its <i>base</i>, by
 * intervals of time called <i>buckets</i>. Its <i>history</i> is the rows whose source rows are
 * gone, as after a TTL. A <i>full refresh</i> computes the whole view anew, and so erases history.
 * Times older than a view's REFRESH LIMIT are <i>frozen</i>: the server does not refresh them. A
 * refresh <i>in place</i> computes only the changed buckets.
 *
 * <p>Before 10.4, a server invalidates a view whose base loses rows. Only a full refresh revives
 * such a view, so a view with history is left alone. A view that stays valid keeps the rows of
 * removed partitions, and is refreshed for the replaced times. That refresh reaches no time for
 * which the base has no partition, so rows there take a full refresh too.
 */
final class RefreshPass {
  /**
   * How long to wait for a view to turn invalid after its base has lost rows. The server does that
   * a moment after the change, and skips a view that is being refreshed.
   */
  private static final long INVALIDATION_MILLIS = 2_000;

  private final StagingSql db;
  private final String table;
  private final RefreshRules rules; // which refreshes would erase history
  private final Change change;
  private final TimeRanges replaced; // the time ranges that the write has changed
  private final Consumer<String> warnings;

  // What has become of each base so far, by its name in lower case.

  /** The views that may show old rows. A warning has named each. */
  private final Set<String> stale = new HashSet<>();

  /** The times for which a view was refreshed in place. */
  private final Map<String, TimeRanges> changed = new HashMap<>();

  /** When the table or a view lost rows, in {@link StagingSql#millis}. */
  private final Map<String, Long> lostRowsAt = new HashMap<>();

  RefreshPass(StagingSql db, String table, RefreshRules rules, Consumer<String> warnings) {
    this.db = db;
    this.table = table;
    this.rules = rules;
    this.change = rules.change();
    this.replaced = rules.replaced();
    this.warnings = warnings;
  }

  /** Notes that a table or a view has just lost rows, so that its views may soon turn invalid. */
  void noteLostRows(String base) {
    lostRowsAt.put(Names.fold(base), db.millis());
  }

  /**
   * Refreshes a view. A failure becomes a warning.
   *
   * @param mayRebuild whether a full refresh was found safe before the write
   */
  void update(MaterializedView view, boolean mayRebuild) throws InterruptedException {
    try {
      refreshOrWarn(view, mayRebuild);
    } catch (SqlFailure | SfException e) {
      markStaleAndWarn(view, e.getMessage());
    }
  }

  /** Refreshes a view in place if that is enough, else in full if that is safe, and else warns. */
  private void refreshOrWarn(MaterializedView view, boolean mayRebuild)
      throws SqlFailure, InterruptedException {
    String base = Names.fold(view.base());
    ViewRefresh refresh = new ViewRefresh(db, view);
    Optional<String> whyNot = rules.objectionToRefresh(view);
    if (whyNot.isPresent()) {
      markStaleAndWarn(view, whyNot.get());
      return;
    }
    boolean baseIsStale = stale.contains(base);
    boolean baseGotNoRefresh = baseIsStale && !changed.containsKey(base);
    boolean canRefreshInPlace = !baseGotNoRefresh && isValidAfterWait(base, refresh);
    if (canRefreshInPlace) {
      boolean isCurrent = refreshInPlace(view, refresh);
      if (isCurrent) {
        if (baseIsStale) {
          markStaleAndWarn(view, "its base has kept old rows");
        }
        return;
      }
    }
    // Only a full refresh can help now.
    if (baseIsStale) {
      markStaleAndWarn(view, "its base was not refreshed");
      return;
    }
    Optional<String> whyNotInFull = rules.objectionToFullRefresh(view, mayRebuild);
    if (whyNotInFull.isPresent()) {
      markStaleAndWarn(view, whyNotInFull.get());
    } else {
      rebuild(view, refresh);
    }
  }

  /** Whether the view is valid, once the server has had time to notice that the base lost rows. */
  private boolean isValidAfterWait(String base, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    Long lostAt = lostRowsAt.get(base);
    // If the base has lost no rows, a deadline in the past checks once without waiting.
    long deadline = lostAt == null ? Long.MIN_VALUE : lostAt + INVALIDATION_MILLIS;
    return !refresh.pollUntil(deadline, MaterializedView::isInvalid);
  }

  /** Refreshes a valid view for the replaced times. False if the view keeps rows that are gone. */
  private boolean refreshInPlace(MaterializedView view, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    Partitions base = new Partitions(db, db.require(view.base()));
    TimeRanges baseSpan = span(base.table());
    if (change != Change.ADDS) {
      return refreshAfterRemoval(view, refresh, base, baseSpan);
    }
    db.require(view.name()); // a view that was dropped meanwhile is reported as missing
    TimeRanges added = changedIn(view.base(), baseSpan);
    // A negative transaction number means that the view has not been refreshed yet.
    boolean refreshesItself = view.immediate() && view.appliedTxn() >= 0;
    refresh.incremental(/* sendsRefresh= */ !refreshesItself);
    changed.put(Names.fold(view.name()), added);
    warnIfFrozen(view, added.and(baseSpan));
    return true;
  }

  /**
   * Refreshes the buckets that have lost rows by range, since an incremental refresh covers only
   * added rows. Returns false if the view still has changed buckets for which the base has no
   * partition.
   */
  private boolean refreshAfterRemoval(
      MaterializedView view, ViewRefresh refresh, Partitions base, TimeRanges baseSpan)
      throws SqlFailure, InterruptedException {
    TimeRanges basePartitions = base.filled().and(baseSpan);
    ViewBuckets buckets = new ViewBuckets(db, db.require(view.name()), view.sql());
    TimeRanges changedBuckets = buckets.widened(changedIn(view.base(), baseSpan));
    refresh.ranges(changedBuckets.and(baseSpan).and(view.frozen().not()), basePartitions);
    refresh.incremental(/* sendsRefresh= */ true);
    changed.put(Names.fold(view.name()), changedBuckets);
    boolean keepsRemovedRows = buckets.anyOutside(basePartitions, changedBuckets, base.grain());
    if (keepsRemovedRows) {
      rules.noteKeptRows(view);
      return false;
    }
    warnIfFrozen(view, changedBuckets.and(baseSpan));
    return true;
  }

  /**
   * The times in which a view's base has changed. Times before both the table's old rows and its
   * new rows do not count.
   */
  private TimeRanges changedIn(String base, TimeRanges span) {
    return base.equalsIgnoreCase(table)
        ? replaced.and(rules.expired().not().or(span))
        : changed.getOrDefault(Names.fold(base), replaced);
  }

  /** From the first row of a table to its last, in whole microseconds. */
  private TimeRanges span(TableDescription of) throws SqlFailure, InterruptedException {
    db.requireApplied(of.name());
    Optional<Instant> first = db.timeOfRow(of, TimeRanges.all(), /* row= */ 0);
    Optional<Instant> last = db.newest(of, TimeRanges.all());
    if (first.isEmpty() || last.isEmpty()) {
      return TimeRanges.none();
    }
    return TimeRanges.of(
        first.get().truncatedTo(ChronoUnit.MICROS),
        last.get().truncatedTo(ChronoUnit.MICROS).plus(1, ChronoUnit.MICROS));
  }

  private void rebuild(MaterializedView view, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    refresh.full();
    noteLostRows(view.name());
    if (change != Change.DELETES && !view.frozen().isEmpty()) {
      warnIfFrozen(view, replaced.and(span(db.require(view.base()))));
    }
    for (Object live : Views.live(db, view.name()).orElse(List.of())) {
      warnings.accept(
          "Live view '%s' has stopped, because its base '%s' was refreshed in full. Create it again."
              .formatted(live, view.name()));
    }
  }

  private void warnIfFrozen(MaterializedView view, TimeRanges times) {
    TimeRanges frozen = times.and(view.frozen());
    if (!frozen.isEmpty()) {
      stale.add(Names.fold(view.name()));
      warnings.accept(
          "Materialized view '%s' does not follow the change of the rows %s, because they are before its REFRESH LIMIT. To compute these times anew, run: %s"
              .formatted(
                  view.name(),
                  frozen,
                  statement("REFRESH MATERIALIZED VIEW %s ", view.name())
                      + ViewRefresh.clause(frozen)));
    }
  }

  private void markStaleAndWarn(MaterializedView view, String why) {
    stale.add(Names.fold(view.name()));
    warnings.accept(
        "Materialized view '%s' may be invalid, and show old rows: %s. To rebuild it, run: %s. %s"
            .formatted(
                view.name(),
                why.replaceFirst("\\.$", ""),
                statement("REFRESH MATERIALIZED VIEW %s FULL", view.name()),
                Sql.FULL_REFRESH_RISK));
  }
}
