package org.questdbsf.staged.refresh;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.refresh.Views.Change;
import org.questdbsf.views.Lag;
import org.questdbsf.views.LenientWait;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewList;
import org.questdbsf.views.ViewRestart;
import org.questdbsf.views.ViewStops;
import org.slf4j.Logger;

/**
 * Refreshes a table's materialized views after one write, as far as that is safe, and warns of the
 * rest. Pass each view to {@link #update} after its base, because what a view needs depends on what
 * has become of its base. One thread at a time. {@link MaterializedView} defines the terms.
 *
 * <p>After a base has lost rows:
 *
 * <ol>
 *   <li>QuestDB before 10.4 invalidates the view, which then needs a full refresh.
 *   <li>A view that stays valid is refreshed in place.
 *   <li>That works only where the base still has a partition. Rows elsewhere need a full refresh.
 *   <li>On 10.4, a full refresh leaves those {@link KeptRows} in a view with a REFRESH LIMIT. Their
 *       partitions are then dropped from the view.
 * </ol>
 *
 * <p>A view that the {@link RefreshRules} have left to the user gets a warning instead.
 *
 * <p>{@link TimeRanges} is a set of times, with {@code and} for the intersection, {@code or} for
 * the union and {@code not} for the complement.
 */
final class RefreshPass {
  private static final Logger LOG = EscapingLogger.of(RefreshPass.class);

  /** The result of an attempt to refresh a view in place. */
  private enum Outcome {
    MATCHES_BASE,
    NEEDS_FULL_REFRESH
  }

  private final StagingSql db;
  private final String table;
  private final RefreshRules rules; // which refreshes would erase history
  private final Change changeKind;
  private final TimeRanges writtenTimes;
  private final Consumer<Warning> warnings;

  // What has become of each base so far, by its name in lower case.

  /** The views that may show old rows. A warning has named each. */
  private final Set<String> staleViews = new HashSet<>();

  /** Those of them that are invalid. The server then invalidates their own views too. */
  private final Set<String> stoppedViews = new HashSet<>();

  /** The times in which a view has changed, unless a full refresh has emptied it. */
  private final Map<String, TimeRanges> refreshedTimesByView = new HashMap<>();

  /** When the table or a view lost rows, in {@link StagingSql#monotonicMillis}. */
  private final Map<String, Long> lostRowsAt = new HashMap<>();

  RefreshPass(StagingSql db, String table, RefreshRules rules, Consumer<Warning> warnings) {
    this.db = db;
    this.table = table;
    this.rules = rules;
    this.changeKind = rules.change().how();
    this.writtenTimes = rules.change().times();
    this.warnings = warnings;
  }

  /** Notes that a table or a view has just lost rows, so that its views may soon turn invalid. */
  void noteLostRows(String base) {
    lostRowsAt.put(Names.fold(base), db.monotonicMillis());
  }

  /**
   * Refreshes a view. A failure becomes a warning.
   *
   * @param mayRefreshInFull whether a full refresh was found safe before the write
   */
  void update(MaterializedView view, boolean mayRefreshInFull) throws InterruptedException {
    try {
      refreshOrWarn(view, mayRefreshInFull);
    } catch (SqlFailure | SfException e) {
      markStaleAndWarn(view, e.getMessage());
    }
  }

  /**
   * Call this last. Waits for the table's live views after a removal, so that no reader finds one
   * halfway through it, and warns of each that has stopped or kept rows.
   */
  void confirmLiveViews() throws SqlFailure, InterruptedException {
    TimeRanges inserted = changeKind == Change.ADDS ? TimeRanges.none() : rules.change().inserted();
    ViewList all = ViewList.of(db.sql(), db.host());
    List<String> awaited =
        all.liveOn(table).stream()
            .map(MaterializedView::name)
            .filter(unused -> !inserted.isEmpty())
            .toList();
    List<Lag> lags =
        new LenientWait(db.sql(), db.host(), warnings).awaitUnread(all, awaited, () -> false);
    for (MaterializedView view : all.over(table)) {
      if (view.isLive() && view.isInvalid()) {
        warnings.accept(ViewRestart.warning(db.sql(), db.host(), view));
      } else if (view.isLive()) {
        boolean isCurrent =
            awaited.contains(view.name())
                && lags.stream().noneMatch(lag -> lag.name().equals(view.name()));
        if (rules.objectionToRefresh(view).isPresent()
            || (isCurrent && hasKeptRows(view, inserted))) {
          warnOfStale(view, "may show old rows. " + ViewRestart.advice(db.sql(), db.host(), view));
        }
      }
    }
  }

  private boolean hasKeptRows(MaterializedView view, TimeRanges times)
      throws SqlFailure, InterruptedException {
    try {
      return LiveViewRules.of(db, view).hasKeptRows(times);
    } catch (SfException e) {
      LOG.debug("View '{}' or its table was dropped or suspended meanwhile.", view.name(), e);
      return false;
    }
  }

  /** Refreshes a view in place if that is enough, else in full if that is safe, and else warns. */
  private void refreshOrWarn(MaterializedView view, boolean mayRefreshInFull)
      throws SqlFailure, InterruptedException {
    ViewRefresh refresh = new ViewRefresh(db, view);
    Optional<String> whyNot = rules.objectionToRefresh(view);
    if (whyNot.isPresent()) {
      markStaleAndWarn(view, whyNot.get());
      return;
    }
    if (staleViews.contains(Names.fold(view.base()))) {
      followStaleBase(view, refresh);
      return;
    }
    // A crashed write may have dropped partitions of the view, and not have computed them again.
    boolean mayLackRows = rules.followsCrash() && mayRefreshInFull && hasLimit(view);
    if (rules.isGivenUp(view)) {
      isValidAfterWait(Names.fold(view.base()), refresh); // or it would stop after its refresh
    } else if (refreshInPlace(view, refresh) == Outcome.MATCHES_BASE && !mayLackRows) {
      return;
    }
    Optional<String> whyNotInFull = rules.objectionToFullRefresh(view, mayRefreshInFull);
    if (whyNotInFull.isPresent()) {
      markStaleAndWarn(view, "it got no full refresh, because " + whyNotInFull.get());
    } else {
      refreshInFull(view, refresh);
    }
  }

  /** A view of a stale base is stale too, but still follows what was refreshed in the base. */
  private void followStaleBase(MaterializedView view, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    boolean baseIsPartlyRefreshed = refreshedTimesByView.containsKey(Names.fold(view.base()));
    if (baseIsPartlyRefreshed && refreshInPlace(view, refresh) == Outcome.MATCHES_BASE) {
      markStaleAndWarn(view, "its base has kept old rows");
    } else {
      markStaleAndWarn(view, "its base was not refreshed");
    }
  }

  /** Whether the view is valid, once the server has had time to notice that the base lost rows. */
  private boolean isValidAfterWait(String base, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    Long lostAt = lostRowsAt.get(base);
    // If the base has lost no rows, a deadline in the past checks once without waiting.
    long deadline = lostAt == null ? Long.MIN_VALUE : lostAt + ViewStops.INVALIDATION_MILLIS;
    if (refresh.pollUntil(deadline, MaterializedView::isInvalid)) {
      return false;
    }
    if (lostAt == null) {
      return true;
    }
    // The server's verdict travels through the view's own WAL, which may lag.
    db.requireApplied(refresh.view().name());
    return !refresh.current().isInvalid();
  }

  /** Refreshes the changed buckets, if the view is still valid. */
  private Outcome refreshInPlace(MaterializedView view, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    if (!isValidAfterWait(Names.fold(view.base()), refresh)) {
      return Outcome.NEEDS_FULL_REFRESH;
    }
    Partitions base = new Partitions(db, db.require(view.base()));
    TimeRanges baseSpan = KeptRows.firstToLastRow(db, base.table());
    if (changeKind != Change.ADDS) {
      return refreshAfterRemoval(view, refresh, base, baseSpan);
    }
    refreshAfterAdding(view, refresh, baseSpan);
    return Outcome.MATCHES_BASE;
  }

  private void refreshAfterAdding(MaterializedView view, ViewRefresh refresh, TimeRanges baseSpan)
      throws SqlFailure, InterruptedException {
    db.require(view.name()); // a view that was dropped meanwhile is reported as missing
    TimeRanges added = changedIn(view.base(), baseSpan);
    // A negative transaction number means that the view has not been refreshed yet.
    boolean refreshesItself = view.immediate() && view.appliedTxn() >= 0;
    if (refreshesItself) {
      refresh.awaitAutomaticRefresh();
    } else {
      refresh.incremental();
    }
    refreshedTimesByView.put(Names.fold(view.name()), added);
  }

  /**
   * Runs a range refresh on the buckets that have lost rows, since an incremental refresh covers
   * only added rows.
   */
  private Outcome refreshAfterRemoval(
      MaterializedView view, ViewRefresh refresh, Partitions base, TimeRanges baseSpan)
      throws SqlFailure, InterruptedException {
    TimeRanges timesWithBasePartition = base.filled().and(baseSpan);
    TimeRanges changedBuckets = changedBuckets(view, baseSpan);
    TimeRanges refreshable = changedBuckets.and(baseSpan).minus(ViewBuckets.frozen(view));
    TimeRanges reached = refreshable.and(timesWithBasePartition);
    if (reached.isEmpty()) { // whole partitions are gone, so any other time must serve as the test
      reached = timesWithBasePartition;
    }
    boolean shouldBeInvalid =
        lostRowsAt.containsKey(Names.fold(view.base())) && !db.release().keepsViewsValid();
    if (shouldBeInvalid && !reached.isEmpty() && !refresh.responds(reached)) {
      return Outcome.NEEDS_FULL_REFRESH;
    }
    Optional<ViewRefresh.FailedRanges> failed = refresh.ranges(refreshable, timesWithBasePartition);
    refresh.incremental();
    refreshedTimesByView.put(Names.fold(view.name()), changedBuckets);
    if (!new KeptRows(db, view).within(changedBuckets).isEmpty()) {
      return Outcome.NEEDS_FULL_REFRESH;
    }
    // After a failed range, a full refresh would probably fail too, and leave the view empty.
    failed.ifPresent(ranges -> warnOfFailedRanges(view, refresh, ranges));
    return Outcome.MATCHES_BASE;
  }

  private TimeRanges changedBuckets(MaterializedView view, TimeRanges baseSpan)
      throws SqlFailure, InterruptedException {
    return new ViewBuckets(db, db.require(view.name()), view.sql())
        .toWholeBuckets(changedIn(view.base(), baseSpan));
  }

  /** The times in which a view's base has changed. */
  private TimeRanges changedIn(String base, TimeRanges baseSpan) {
    if (!base.equalsIgnoreCase(table)) {
      // The base is a view. It has no entry if a full refresh has emptied it.
      return refreshedTimesByView.getOrDefault(Names.fold(base), writtenTimes);
    }
    // Before the table's old and new rows, a view can have only history, which must stay.
    TimeRanges fromFirstOldPartition = rules.beforeFirstPartition().not();
    TimeRanges oldOrNewRows = fromFirstOldPartition.or(baseSpan);
    return writtenTimes.and(oldOrNewRows);
  }

  private static boolean hasLimit(MaterializedView view) {
    return !ViewBuckets.frozen(view).isEmpty();
  }

  private void refreshInFull(MaterializedView view, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    if (hasLimit(view)) {
      refreshLimitedInFull(view, refresh);
    } else {
      refresh.full();
    }
    noteLostRows(view.name());
  }

  private void refreshLimitedInFull(MaterializedView view, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    TimeRanges baseSpan = KeptRows.firstToLastRow(db, db.require(view.base()));
    TimeRanges changedBuckets =
        rules.isGivenUp(view) ? TimeRanges.all() : changedBuckets(view, baseSpan);
    refresh.full();
    refreshedTimesByView.put(Names.fold(view.name()), changedBuckets);
    removeKeptRows(view, refresh, changedBuckets);
  }

  /**
   * Removes the rows that a full refresh has left. The view may be erased, so it is safe to drop
   * whole partitions of it. Their other rows come back with a second full refresh.
   */
  private void removeKeptRows(MaterializedView view, ViewRefresh refresh, TimeRanges changedBuckets)
      throws SqlFailure, InterruptedException {
    KeptRows rows = new KeptRows(db, view);
    TimeRanges kept = rows.within(changedBuckets);
    if (kept.isEmpty()) {
      return;
    }
    String drop = rows.dropSql(kept);
    String why = "dropping its partitions did not remove them";
    try {
      db.runRepeatable(drop);
      refresh.full();
      if (rows.within(changedBuckets).isEmpty()) {
        return;
      }
    } catch (SqlFailure e) {
      why = "removing them failed (%s)".formatted(e.describe());
    }
    warnOfStale(
        view,
        ("may be invalid, and show removed rows %s. A full refresh keeps them because of the view's"
                + " REFRESH LIMIT, and %s. To remove them, run: %s; %s")
            .formatted(kept, why, drop, refresh.sql("FULL")));
  }

  private void warnOfFailedRanges(
      MaterializedView view, ViewRefresh refresh, ViewRefresh.FailedRanges failed) {
    warnOfStale(
        view,
        "may be invalid, and show old rows %s, because their refresh failed (%s). Fix the cause, and run: %s"
            .formatted(
                failed.times(), failed.error(), refresh.sql(ViewRefresh.clause(failed.times()))));
  }

  /** Says whether the view has stopped, as far as the server still tells. */
  private void markStaleAndWarn(MaterializedView view, String why) throws InterruptedException {
    MaterializedView now = view;
    String state = "may be invalid, so it may take no new rows and show old ones";
    String advice = null;
    try {
      ViewRefresh refresh = new ViewRefresh(db, view);
      String base = Names.fold(view.base());
      boolean isValid = !stoppedViews.contains(base) && isValidAfterWait(base, refresh);
      now = refresh.current();
      if (isValid) {
        state = "may show old rows";
        TimeRanges changed =
            refreshedTimesByView.getOrDefault(Names.fold(view.name()), writtenTimes);
        advice =
            new KeptRows(db, now).advice(changeKind == Change.ADDS ? TimeRanges.none() : changed);
      } else {
        stoppedViews.add(Names.fold(view.name()));
        state = "is invalid, so it takes no new rows and may show old ones";
      }
    } catch (SqlFailure | SfException e) {
      LOG.debug("The state of view '{}' is unknown.", view.name(), e);
    }
    warnOfStale(
        view,
        "%s: %s. %s"
            .formatted(
                state,
                why.replaceFirst("\\.$", ""),
                advice != null
                    ? advice
                    : ViewRestart.advice(db.withoutRetries().sql(), db.host(), now)));
  }

  private void warnOfStale(MaterializedView view, String what) {
    staleViews.add(Names.fold(view.name()));
    String message = view.title() + " " + what;
    warnings.accept(new Warning(WarningCode.VIEW_INVALID, message));
  }
}
