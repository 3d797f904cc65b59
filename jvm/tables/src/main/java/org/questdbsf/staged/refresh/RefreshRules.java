package org.questdbsf.staged.refresh;

import static org.questdbsf.error.ErrorCode.VIEW_HISTORY_LOST;
import static org.questdbsf.error.ErrorCode.VIEW_LEFT_STALE;
import static org.questdbsf.server.StagingSql.statement;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.refresh.Views.Change;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewList;
import org.questdbsf.views.ViewRestart;

/**
 * The rule that a statement leaves each view right, or is rejected before it changes a row.
 *
 * <p>A view can follow in place, or by a full refresh if it has no history. Otherwise the user must
 * choose: {@code VIEW_HISTORY_LOST} gives up the history, and {@code VIEW_LEFT_STALE} leaves the
 * view as it is. An instance serves one statement, and keeps its decisions for the {@link
 * RefreshPass}. {@link MaterializedView} defines the terms.
 */
final class RefreshRules {
  private static final String HAS_HISTORY = "it has rows that its base can no longer produce";

  private final StagingSql db;
  private final String table;
  private final BaseChange change;
  private final Allowed allowed;

  // All keys are names in lower case.
  private final Map<String, String> whyNoFullRefresh = new HashMap<>();
  private final Map<String, String> whyNoRefresh = new HashMap<>();
  private final Set<String> givenUp = new HashSet<>();

  /** The times in which each view gets new rows, which its own views then read. */
  private final Map<String, TimeRanges> insertedByView = new HashMap<>();

  /**
   * The rows of the table's first partition that stay. If they are gone after the write, another
   * writer has made them expire, and a full refresh would erase history.
   */
  private TimeRanges watchedForExpiry = TimeRanges.none();

  private TimeRanges beforeFirstPartition = TimeRanges.none();
  private boolean followsCrash;
  private ViewList all = ViewList.none();

  RefreshRules(StagingSql db, String table, BaseChange change, Allowed allowed) {
    this.db = db;
    this.table = table;
    this.change = change;
    this.allowed = allowed;
  }

  BaseChange change() {
    return change;
  }

  /** The times before the table's first partition, as it was before the write. */
  TimeRanges beforeFirstPartition() {
    return beforeFirstPartition;
  }

  boolean followsCrash() {
    return followsCrash;
  }

  /** Applies the rule before the change, and returns the views that may get a full refresh. */
  List<String> check(ViewList listed) throws SqlFailure, InterruptedException {
    all = listed;
    for (MaterializedView view : all.liveOn(table)) {
      checkLiveView(view);
    }
    List<MaterializedView> views = all.over(table).stream().filter(view -> !view.isLive()).toList();
    for (MaterializedView view : all.joining(table)) {
      if (change.newColumns() != null) {
        brokenQuery(view).ifPresent(why -> leave(view, why));
      }
    }
    List<String> rebuildable = new ArrayList<>();
    if (!views.isEmpty()) {
      TimeRanges filled = watchFirstPartition();
      beforeFirstPartition =
          filled.isEmpty() ? TimeRanges.all() : TimeRanges.before(filled.start());
    }
    for (MaterializedView view : views) {
      if (mayRebuildIfReadable(view)) {
        rebuildable.add(view.name());
      }
    }
    return rebuildable;
  }

  private boolean mayRebuildIfReadable(MaterializedView view)
      throws SqlFailure, InterruptedException {
    String why;
    try {
      return mayRebuild(view);
    } catch (SqlFailure | SfException e) {
      why = whyUnreadable(e);
    }
    if (change.how() != Change.ADDS) {
      leave(view, why);
    }
    whyNoRefresh.put(key(view), why);
    return false;
  }

  /** Throws the failure again if it is an outage or a rejection by these rules. */
  private static String whyUnreadable(Exception failure) throws SqlFailure {
    if (failure instanceof SqlFailure e && !e.isPermanent() && !e.isDenied()) {
      throw e;
    }
    if (failure instanceof SfException e && Allowed.RULES.contains(e.code())) {
      throw e;
    }
    return "its rows could not be compared with its base (%s)"
        .formatted(
            failure instanceof SqlFailure e ? e.describe() : ((SfException) failure).detail());
  }

  private boolean mayRebuild(MaterializedView view) throws SqlFailure, InterruptedException {
    boolean onlyAdds = change.how() == Change.ADDS;
    Optional<String> broken = brokenQuery(view);
    if (broken.isPresent()) {
      if (!onlyAdds || !view.isInvalid()) { // new rows make a stopped view no worse
        leave(view, broken.get());
      }
      whyNoRefresh.put(key(view), broken.get());
      return false;
    }
    ViewHistory history = ViewHistory.of(db, view);
    boolean stops = view.isInvalid() || (!onlyAdds && !db.release().keepsViewsValid());
    if (!view.isInvalid() && (!stops || db.release().number() == 0)) {
      requireServerKeepsHistory(view, history);
    }
    if (onlyAdds && !view.isInvalid()) {
      return false;
    }
    Optional<String> loss = lossOfFullRefresh(view, history, TimeRanges.none());
    boolean needsChoice =
        !onlyAdds && loss.isPresent() && (stops || needsFullRefresh(view, history));
    boolean givesUp = needsChoice && allowed.lifts(VIEW_HISTORY_LOST);
    if (givesUp || givenUp.contains(Names.fold(view.base()))) {
      givenUp.add(key(view));
      requireNoLiveView(view);
      return true;
    }
    if (loss.isEmpty()) {
      if (all.liveOver(view.name()).isEmpty()) {
        return true;
      }
      if (!onlyAdds && (stops || needsFullRefresh(view, history))) {
        requireNoLiveView(view);
        return true;
      }
      whyNoFullRefresh.put(key(view), "that would stop its live views");
      return false;
    }
    if (needsChoice && !allowed.lifts(VIEW_LEFT_STALE)) {
      throw Allowed.rejection(
              VIEW_HISTORY_LOST,
              ("cannot change table '%s'. Materialized view '%s' can follow this statement only by"
                   + " a full refresh, which would erase its history: %s. To keep the view's rows,"
                   + " and leave it stale or stopped, set allow=%s.")
                  .formatted(table, view.name(), loss.get(), VIEW_LEFT_STALE),
              "To erase the history")
          .with(AdvisedSettings.allow(VIEW_LEFT_STALE));
    }
    boolean rangeErases =
        needsChoice
            && !stops
            && (history.existsIn(change.times().and(history.baseRanges()))
                || changesExpiredJoin(history));
    (rangeErases ? whyNoRefresh : whyNoFullRefresh).put(key(view), loss.get());
    return false;
  }

  /** The server computes each bucket with a new row again, whatever the connector does. */
  private void requireServerKeepsHistory(MaterializedView view, ViewHistory history)
      throws SqlFailure, InterruptedException {
    TimeRanges inserted = insertedByView.getOrDefault(Names.fold(view.base()), change.inserted());
    TimeRanges buckets = history.buckets().toWholeBuckets(inserted).minus(history.surelyFrozen());
    insertedByView.put(key(view), buckets);
    if (buckets.isEmpty() || allowed.lifts(VIEW_HISTORY_LOST)) {
      return;
    }
    TimeRanges reloaded =
        change.removed().wholeTimes().minus(new Partitions(db, history.base()).expired());
    Optional<String> source =
        history.existsIn(buckets.minus(reloaded))
            ? Optional.of(view.base())
            : history.expiredJoin(buckets);
    if (source.isPresent()) {
      throw Allowed.rejection(
          VIEW_HISTORY_LOST,
          ("cannot change table '%s'. QuestDB would compute the buckets %s of materialized view"
                  + " '%s' again, without the rows that '%s' no longer has. Limit the statement to"
                  + " later buckets.")
              .formatted(table, buckets, view.name(), source.get()),
          "To accept smaller aggregates in these buckets");
    }
  }

  /** For a view that stays valid: whether a refresh in place would erase or miss any rows. */
  private boolean needsFullRefresh(MaterializedView view, ViewHistory history)
      throws SqlFailure, InterruptedException {
    // The condition of an erasure also names times that only the view still has.
    TimeRanges named = change.removed().times().or(change.times());
    if (history.existsIn(named) || history.hasFrozenRowsIn(named)) {
      return true;
    }
    Partitions partitions = new Partitions(db, db.require(table));
    TimeRanges changed = history.buckets().toWholeBuckets(change.times());
    return changesExpiredJoin(history)
        || new KeptRows(db, view).anyWithin(changed, change.reachAfter(partitions));
  }

  private boolean changesExpiredJoin(ViewHistory history) throws SqlFailure, InterruptedException {
    TimeRanges changed = history.buckets().toWholeBuckets(change.times());
    return history.expiredJoin(changed.and(surviving(history))).isPresent();
  }

  /** The buckets that may keep rows, which includes one that is only partly deleted. */
  private TimeRanges surviving(ViewHistory history) throws SqlFailure, InterruptedException {
    return history.buckets().toWholeBuckets(change.deleted().not());
  }

  /** What a full refresh would erase, outside of the buckets that touch some times. */
  private Optional<String> lossOfFullRefresh(
      MaterializedView view, ViewHistory history, TimeRanges ignored)
      throws SqlFailure, InterruptedException {
    if (history.hasFrozenRowsOutside(change.deleted())) {
      return Optional.of("it has rows before its REFRESH LIMIT");
    }
    if (history.existsOutside(ignored)) {
      return Optional.of(HAS_HISTORY);
    }
    boolean isDirect = view.base().equalsIgnoreCase(table);
    if (isDirect && (change.isRetention() || change.expiresRows(history.partitions()))) {
      return Optional.of("it has the aggregates of the table's oldest rows, which are about to go");
    }
    TimeRanges others = surviving(history).minus(history.buckets().toWholeBuckets(ignored));
    return history
        .expiredJoin(others)
        .map("it joins table '%s', whose old rows may have expired"::formatted);
  }

  /** Why the view's query will fail, or return other types than the view stores. */
  private Optional<String> brokenQuery(MaterializedView view) throws InterruptedException {
    if (change.newColumns() == null) {
      return view.isInvalid() ? obstacle(view, "") : Optional.empty();
    }
    String with = statement("WITH %s AS (", table);
    Optional<String> after = obstacle(view, with + change.newColumns() + ") ");
    boolean wasThere =
        after.isPresent()
            && !view.isInvalid()
            && obstacle(view, with + statement("SELECT * FROM %s) ", table)).isPresent();
    return wasThere ? Optional.empty() : after;
  }

  private Optional<String> obstacle(MaterializedView view, String with)
      throws InterruptedException {
    return ViewRestart.obstacle(db.sql(), db.host(), view, with);
  }

  /** A full refresh empties a view, which makes its live views invalid. */
  private void requireNoLiveView(MaterializedView base) {
    for (MaterializedView live : all.liveOver(base.name())) {
      leave(live, "it would stop at the full refresh that '%s' needs".formatted(base.name()));
    }
  }

  /** Applies the {@link LiveViewRules} to a valid live view of the table. */
  private void checkLiveView(MaterializedView view) throws SqlFailure, InterruptedException {
    if (change.isSwap()) {
      leave(view, "it would stop when a new table takes the name");
      return;
    }
    boolean removesRows =
        change.how() != Change.ADDS && !change.removed().times().isEmpty() && !change.isRetention();
    Optional<String> why = Optional.empty();
    try {
      LiveViewRules rules = LiveViewRules.of(db, view);
      why = removesRows ? rules.objection(change) : why;
      if (why.isEmpty() && !change.inserted().isEmpty()) {
        TimeRanges recomputed = TimeRanges.of(change.inserted().start(), null);
        TimeRanges kept = recomputed.minus(change.removed().wholeTimes());
        rules.requireNoHistoryIn(kept, "when it takes the earlier rows of this statement", allowed);
        rules.requireNoHistoryBefore(recomputed.start(), change.removed().wholeTimes(), allowed);
        rules.requireNoHistoryBeside(recomputed.start(), change.removed().wholeTimes(), allowed);
      }
    } catch (SqlFailure | SfException e) {
      why = Optional.of(whyUnreadable(e)).filter(unused -> removesRows);
    }
    if (why.isPresent()) {
      leave(view, why.get());
      whyNoRefresh.put(key(view), why.get());
    }
  }

  private void leave(MaterializedView view, String why) {
    if (!allowed.lifts(VIEW_LEFT_STALE)) {
      throw Views.cannotFollow(table, view.title(), why);
    }
  }

  /**
   * After a write has crashed, returns the views that still lose nothing by a full refresh. Its
   * rows were removed on purpose, so their buckets are history only if they have expired.
   */
  List<String> afterCrash(List<MaterializedView> views) throws SqlFailure, InterruptedException {
    followsCrash = !change.times().isEmpty();
    List<String> rebuildable = new ArrayList<>();
    for (MaterializedView view : views) {
      try {
        watchFirstPartition();
        ViewHistory history = ViewHistory.of(db, view);
        TimeRanges ignored =
            view.base().equalsIgnoreCase(table)
                ? change.times().minus(history.partitions().expired())
                : TimeRanges.none();
        lossOfFullRefresh(view, history, ignored)
            .ifPresentOrElse(
                why -> whyNoFullRefresh.put(key(view), why), () -> rebuildable.add(view.name()));
      } catch (SqlFailure | SfException e) {
        whyNoRefresh.put(key(view), "it could not be read (%s)".formatted(e.getMessage()));
      }
    }
    return rebuildable;
  }

  /** Returns the partitions that have rows. */
  private TimeRanges watchFirstPartition() throws SqlFailure, InterruptedException {
    Partitions partitions = new Partitions(db, db.require(table));
    TimeRanges filled = partitions.filled();
    if (!filled.isEmpty()) {
      TimeRanges staying = partitions.partitionAt(filled.start()).minus(change.times());
      watchedForExpiry =
          db.counts().count(partitions.table(), staying) == 0 ? TimeRanges.none() : staying;
    }
    return filled;
  }

  /** Whether the user has chosen a full refresh, although the view has history. */
  boolean isGivenUp(MaterializedView view) {
    return givenUp.contains(key(view));
  }

  /** Why a view must get no refresh at all; empty if it may get one. */
  Optional<String> objectionToRefresh(MaterializedView view) {
    return Optional.ofNullable(whyNoRefresh.get(key(view)));
  }

  /**
   * After the write, why a view must get no full refresh; empty if it may get one.
   *
   * @param wasAllowed whether a full refresh was found safe before the write
   */
  Optional<String> objectionToFullRefresh(MaterializedView view, boolean wasAllowed)
      throws SqlFailure, InterruptedException {
    if (!wasAllowed) {
      return Optional.of(whyNoFullRefresh.getOrDefault(key(view), "it may have history"));
    }
    boolean hasExpired =
        !allowed.lifts(VIEW_HISTORY_LOST)
            && !watchedForExpiry.isEmpty()
            && db.counts().count(db.require(table), watchedForExpiry) == 0;
    return hasExpired ? Optional.of(HAS_HISTORY) : Optional.empty();
  }

  private static String key(MaterializedView view) {
    return Names.fold(view.name());
  }
}
