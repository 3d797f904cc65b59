package org.questdbsf.staged.server;

import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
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

/**
 * Brings a table's materialized views up to date after a write that adds, replaces or deletes rows,
 * and warns of each view that cannot be refreshed safely. An instance serves one write: call {@link
 * #before}, change the table, and call {@link #after}.
 *
 * <p>A materialized view stores an aggregate of another table or view, its <i>base</i>, by
 * intervals of time called <i>buckets</i>. Its <i>history</i> is the rows whose source rows are
 * gone, as after a TTL. A <i>full refresh</i>, or rebuild, computes the whole view anew, and so
 * erases history. A refresh <i>in place</i> computes only the changed buckets. Times older than a
 * view's REFRESH LIMIT are <i>frozen</i>: the server does not refresh them. <i>Live views</i> are
 * another kind of QuestDB view, about which this class only warns.
 *
 * <p>Before 10.4, a server invalidates a view whose base loses rows. Only a full refresh revives
 * such a view, so a view with history is left alone. A view that stays valid keeps the rows of
 * removed partitions, and is refreshed for the replaced times. That refresh reaches no time for
 * which the base has no partition, so rows there take a full refresh too.
 */
public final class Views {
  /**
   * How long to wait for a view to turn invalid after its base has lost rows. The server does that
   * a moment after the change, and skips a view that is being refreshed.
   */
  private static final long INVALIDATION_MILLIS = 2_000;

  private static final String HISTORY = "it has rows that its base can no longer produce";

  private static final String KEPT_ROWS =
      ", and keeps those of times that its base no longer has. From QuestDB 10.4 on, ALTER"
          + " MATERIALIZED VIEW ... DROP PARTITION removes rows from a view";

  /** What a write does to the rows of its times. */
  public enum Change {
    /** The write adds rows, or replaces rows by their keys. */
    ADDS,
    /** The write removes rows, and adds new rows. */
    REPLACES,
    /** The write only removes rows. */
    DELETES
  }

  private final StagingSql db;
  private final String table;
  private final Consumer<String> warnings;

  // The keys of the next five collections are names in lower case.

  /** Why a view gets no full refresh. */
  private final Map<String, String> whyNoFullRefresh = new HashMap<>();

  /** Why a view gets no refresh at all. */
  private final Map<String, String> whyNoRefresh = new HashMap<>();

  /** The views that may show old rows. A warning has named each. */
  private final Set<String> stale = new HashSet<>();

  /** The times for which a view was refreshed in place. */
  private final Map<String, TimeRanges> changed = new HashMap<>();

  /** When the table or a view lost rows, in {@link StagingSql#millis}. */
  private final Map<String, Long> lostRowsAt = new HashMap<>();

  /** The views as last listed, each after its base; null until then. */
  private List<MaterializedView> found;

  private Change change = Change.ADDS;

  /**
   * The table's first partition, without the times that the write replaces; none if that part has
   * no rows. If those rows are gone after the write, the partition has expired, and a full refresh
   * would erase history.
   */
  private TimeRanges oldest = TimeRanges.none();

  /** The times before the table's first partition, as it was before the write. */
  private TimeRanges expired = TimeRanges.none();

  /** The time ranges that the write changes. */
  private TimeRanges replaced = TimeRanges.none();

  public Views(StagingSql db, String table, Consumer<String> warnings) {
    this.db = db;
    this.table = table;
    this.warnings = warnings;
  }

  private List<MaterializedView> reloadViews() throws SqlFailure, InterruptedException {
    found = MaterializedView.over(db, table);
    return found;
  }

  /** Whether the table has materialized views. Asks only the first time. */
  public boolean exist() throws SqlFailure, InterruptedException {
    if (found == null) {
      reloadViews();
    }
    return !found.isEmpty();
  }

  /**
   * The names of the live views over a table or a view. The list is empty on a server without that
   * feature, and absent if the server refuses the query, as for a login that may not ask.
   */
  public Optional<List<Object>> live(String base) throws SqlFailure, InterruptedException {
    String query = "SELECT view_name FROM live_views() WHERE lower(base_table_name) = lower(%s)";
    try {
      return Optional.of(
          db.rows(query.formatted(literal(base))).stream().map(row -> row.get(0)).toList());
    } catch (SqlFailure e) {
      if (!e.isPermanent()) {
        throw e;
      }
      return e.isUnknownFunction() ? Optional.of(List.of()) : Optional.empty();
    }
  }

  /**
   * Decides how each view may be refreshed. Call this before the table's rows of these times
   * change. No other write may be replacing rows, or the view's rows for the times that it has just
   * emptied would look like history.
   *
   * @return the views that may get a full refresh
   */
  public List<String> before(Change how, TimeRanges times) throws SqlFailure, InterruptedException {
    change = how;
    replaced = times;
    return classifyViews(TimeRanges.none());
  }

  /**
   * Records why views must not be refreshed, and returns the views that may get a full refresh.
   *
   * @param removed the times whose rows a crashed write may have removed; none before a change
   */
  private List<String> classifyViews(TimeRanges removed) throws SqlFailure, InterruptedException {
    List<String> names = new ArrayList<>();
    if (!exist()) {
      return names;
    }
    boolean beforeChange = removed.isEmpty();
    for (MaterializedView view : reloadViews()) {
      String key = Names.fold(view.name());
      try {
        db.requireApplied(view.name());
        Partitions base = new Partitions(db, db.require(view.base()));
        TimeRanges filled = base.filled();
        boolean isDirect = view.base().equalsIgnoreCase(table);
        if (isDirect) {
          noteTableStart(base, filled, beforeChange);
        }
        var history = new ViewHistory(db, view, db.require(view.name()), base.table(), filled);
        TimeRanges deleted = change == Change.DELETES ? replaced : TimeRanges.none();
        TimeRanges withoutHistory = isDirect ? removed : TimeRanges.none();
        if (beforeChange && history.sharesBucketWith(replaced)) {
          whyNoRefresh.put(
              key, HISTORY + ", and a refresh of the bucket with the new rows drops them");
        } else if (change == Change.ADDS && !view.isInvalid()) {
          // Added rows need no full refresh of a valid view, so skip the search for history.
          whyNoFullRefresh.put(key, "it may hold history");
        } else if (history.hasFrozenRows(deleted)) {
          whyNoFullRefresh.put(key, "it has rows before its REFRESH LIMIT");
        } else if (history.exists(withoutHistory)) {
          whyNoFullRefresh.put(key, HISTORY);
        } else {
          names.add(view.name());
        }
      } catch (SqlFailure | SfException e) {
        whyNoRefresh.put(key, because("its rows could not be compared with its base", e));
      }
    }
    return names;
  }

  /** Sets {@link #expired} and {@link #oldest} from the times that have partitions. */
  private void noteTableStart(Partitions partitions, TimeRanges filled, boolean beforeChange)
      throws SqlFailure, InterruptedException {
    if (beforeChange) {
      expired = TimeRanges.of(null, filled.isEmpty() ? null : filled.start());
    }
    if (!filled.isEmpty()) {
      oldest = partitions.around(filled.start()).and(replaced.not());
      if (db.count(partitions.table(), oldest) == 0) {
        oldest = TimeRanges.none();
      }
    }
  }

  private static String because(String why, Exception cause) {
    return "%s (%s)".formatted(why, cause.getMessage());
  }

  /**
   * Before a DELETE, copies the rows that the named views will lose into backup tables. A view
   * whose rows are not saved gets no refresh at all, so that it keeps them.
   *
   * @param names the result of {@link #before}
   * @return the views that may still get a full refresh
   */
  public List<String> saveDeletedRows(List<String> names) throws InterruptedException {
    whyNoRefresh.putAll(whyNoFullRefresh);
    List<String> saved = new ArrayList<>();
    for (MaterializedView view : found) {
      String key = Names.fold(view.name());
      if (whyNoRefresh.containsKey(Names.fold(view.base()))) {
        whyNoRefresh.putIfAbsent(key, "its base was not refreshed");
      } else if (names.contains(view.name())) {
        try {
          save(view);
          saved.add(view.name());
        } catch (SqlFailure | SfException e) {
          whyNoRefresh.put(
              key, because("the rows that a refresh would erase could not be saved", e));
        }
      }
    }
    return saved;
  }

  private void save(MaterializedView view) throws SqlFailure, InterruptedException {
    SavedHistory history = new SavedHistory(db, db.require(view.name()));
    TimeRanges filled = new Partitions(db, db.require(table)).filled();
    long rows = filled.isEmpty() ? 0 : history.add(replaced, filled.start(), warnings);
    if (rows > 0) {
      warnings.accept(
          ("This DELETE takes %s rows from materialized view '%s', so they were saved in table"
                  + " '%s'. To keep them in the view, let the server remove old rows instead: %s."
                  + " To save nothing, set save_view_history=off.")
              .formatted(
                  rows,
                  view.name(),
                  history.name(),
                  statement("ALTER TABLE %s SET TTL 30 DAYS", table)));
    }
  }

  /**
   * Call this after the change. Refreshes the views, waits for them, and warns of each view that
   * must be left alone. Never throws, because the table has changed.
   *
   * @param rebuildable the views that may get a full refresh
   */
  public void after(List<String> rebuildable) {
    if (change != Change.ADDS) {
      lostRowsAt.put(Names.fold(table), db.millis());
    }
    boolean mayHaveViews = found == null || !found.isEmpty();
    if (mayHaveViews || change != Change.ADDS) {
      refreshAll(rebuildable);
    }
  }

  /**
   * Refreshes the views for an earlier write that crashed before it could. The views are classified
   * again, because partitions may have expired since.
   *
   * @param removed the times whose rows that write may have removed, which are no history
   */
  public void revive(List<String> rebuildable, TimeRanges removed, Change how)
      throws SqlFailure, InterruptedException {
    change = how;
    replaced = removed;
    List<String> still = classifyViews(removed);
    still.retainAll(rebuildable);
    refreshAll(still);
  }

  private void refreshAll(List<String> rebuildable) {
    try {
      for (MaterializedView view : reloadViews()) {
        try {
          refreshOrWarn(view, rebuildable.contains(view.name()));
        } catch (SqlFailure | SfException e) {
          markStaleAndWarn(view, e.getMessage());
        }
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      warnings.accept(
          "Materialized views of table '%s' may be invalid (%s); see materialized_views()."
              .formatted(table, e));
    }
  }

  /** Refreshes a view in place if that is enough, else in full if that is safe, and else warns. */
  private void refreshOrWarn(MaterializedView view, boolean mayRebuild)
      throws SqlFailure, InterruptedException {
    String key = Names.fold(view.name());
    String base = Names.fold(view.base());
    ViewRefresh refresh = new ViewRefresh(db, view);
    if (whyNoRefresh.containsKey(key)) {
      markStaleAndWarn(view, whyNoRefresh.get(key));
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
    } else if (!mayRebuild) {
      markStaleAndWarn(view, whyNoFullRefresh.getOrDefault(key, "it may hold history"));
    } else if (hasOldestPartitionExpired()) {
      markStaleAndWarn(view, HISTORY);
    } else {
      rebuild(view, refresh);
    }
  }

  private boolean hasOldestPartitionExpired() throws SqlFailure, InterruptedException {
    return !oldest.isEmpty() && db.count(db.require(table), oldest) == 0;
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
      whyNoFullRefresh.computeIfPresent(Names.fold(view.name()), (name, why) -> why + KEPT_ROWS);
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
        ? replaced.and(expired.not().or(span))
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
    lostRowsAt.put(Names.fold(view.name()), db.millis());
    if (change != Change.DELETES && !view.frozen().isEmpty()) {
      warnIfFrozen(view, replaced.and(span(db.require(view.base()))));
    }
    for (Object live : live(view.name()).orElse(List.of())) {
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

  /** Warns that the table's live views keep their results for the removed rows. Never throws. */
  public void warnOfLive() {
    try {
      for (Object view : live(table).orElse(List.of())) {
        warnings.accept(
            "Live view '%s' keeps its results for the rows that table '%s' has lost. To be rid of them, create it again."
                .formatted(view, table));
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      warnings.accept("Live views of table '%s' may show removed rows (%s).".formatted(table, e));
    }
  }
}
