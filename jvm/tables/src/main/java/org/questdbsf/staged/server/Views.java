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
 * The views of a table. After a write, each materialized view shows the new rows for the replaced
 * times and has kept its {@link ViewHistory history}, or a warning names it. An instance serves one
 * write.
 *
 * <p>Before 10.4, a server invalidates a view whose base loses rows. Only a full refresh revives
 * such a view, so a view with history is left alone. A view that stays valid keeps the rows of
 * removed partitions, and is refreshed for the replaced times. That refresh reaches no time for
 * which the base has no partition, so rows there take a full refresh too.
 */
public final class Views {
  /**
   * A server invalidates views a moment after the change, and skips a view that is being refreshed.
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

  private TimeRanges replaced = TimeRanges.none();

  public Views(StagingSql db, String table, Consumer<String> warnings) {
    this.db = db;
    this.table = table;
    this.warnings = warnings;
  }

  private List<MaterializedView> list() throws SqlFailure, InterruptedException {
    found = MaterializedView.over(db, table);
    return found;
  }

  /** Whether the table has materialized views. Asks only the first time. */
  public boolean exist() throws SqlFailure, InterruptedException {
    if (found == null) {
      list();
    }
    return !found.isEmpty();
  }

  /**
   * The live views of a table or a view. There is no list at all if this login may not ask.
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
   * Call this before the table's rows of these times change. No other write may be replacing rows,
   * or its gap would look like history.
   *
   * @return the views that may get a full refresh
   */
  public List<String> before(Change how, TimeRanges times) throws SqlFailure, InterruptedException {
    change = how;
    replaced = times;
    return judge(TimeRanges.none());
  }

  /**
   * Records why views must not be refreshed, and returns the views that may get a full refresh.
   *
   * @param removed the times whose rows a dead write may have removed; none before a change
   */
  private List<String> judge(TimeRanges removed) throws SqlFailure, InterruptedException {
    List<String> names = new ArrayList<>();
    if (!exist()) {
      return names;
    }
    boolean beforeChange = removed.isEmpty();
    for (MaterializedView view : list()) {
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
          whyNoFullRefresh.put(key, "it may hold history"); // the view will need no full refresh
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
   * Saves the rows that a DELETE takes from these views. All other views keep their rows.
   *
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
      followAll(rebuildable);
    }
  }

  /**
   * Does for a dead write what it has left undone. Its views are judged again, because partitions
   * may have expired since.
   *
   * @param removed the times whose rows that write may have removed, which are no history
   */
  public void revive(List<String> rebuildable, TimeRanges removed, Change how)
      throws SqlFailure, InterruptedException {
    change = how;
    replaced = removed;
    List<String> still = judge(removed);
    still.retainAll(rebuildable);
    followAll(still);
  }

  private void followAll(List<String> rebuildable) {
    try {
      for (MaterializedView view : list()) {
        try {
          follow(view, rebuildable.contains(view.name()));
        } catch (SqlFailure | SfException e) {
          warn(view, e.getMessage());
        }
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      warnings.accept(
          "Materialized views of table '%s' may be invalid (%s); see materialized_views()."
              .formatted(table, e));
    }
  }

  private void follow(MaterializedView view, boolean mayRebuild)
      throws SqlFailure, InterruptedException {
    String key = Names.fold(view.name());
    String base = Names.fold(view.base());
    ViewRefresh refresh = new ViewRefresh(db, view);
    if (whyNoRefresh.containsKey(key)) {
      warn(view, whyNoRefresh.get(key));
      return;
    }
    boolean baseIsStale = stale.contains(base);
    boolean baseGotNoRefresh = baseIsStale && !changed.containsKey(base);
    if (!baseGotNoRefresh && staysValid(base, refresh)) {
      boolean isCurrent = refreshInPlace(view, refresh);
      if (isCurrent) {
        if (baseIsStale) {
          warn(view, "its base has kept old rows");
        }
        return;
      }
    }
    // Only a full refresh can help now.
    if (baseIsStale) {
      warn(view, "its base was not refreshed");
    } else if (!mayRebuild) {
      warn(view, whyNoFullRefresh.getOrDefault(key, "it may hold history"));
    } else if (!oldest.isEmpty() && db.count(db.require(table), oldest) == 0) {
      warn(view, HISTORY); // a partition has expired meanwhile
    } else {
      rebuild(view, refresh);
    }
  }

  /** Whether the view is valid, once the server has had time to notice that the base lost rows. */
  private boolean staysValid(String base, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    Long lostAt = lostRowsAt.get(base);
    long deadline = lostAt == null ? Long.MIN_VALUE : lostAt + INVALIDATION_MILLIS;
    return !refresh.holdsBy(deadline, MaterializedView::isInvalid);
  }

  /** Refreshes a valid view for the replaced times. False if the view keeps rows that are gone. */
  private boolean refreshInPlace(MaterializedView view, ViewRefresh refresh)
      throws SqlFailure, InterruptedException {
    Partitions base = new Partitions(db, db.require(view.base()));
    TimeRanges baseSpan = span(base.table());
    if (change != Change.ADDS) {
      return followRemoval(view, refresh, base, baseSpan);
    }
    db.require(view.name()); // a view that was dropped meanwhile is reported as missing
    TimeRanges added = changedIn(view.base(), baseSpan);
    boolean refreshesItself = view.immediate() && view.appliedTxn() >= 0;
    refresh.incremental(/* asks= */ !refreshesItself);
    changed.put(Names.fold(view.name()), added);
    warnIfFrozen(view, added.and(baseSpan));
    return true;
  }

  /**
   * The server follows added rows, but each bucket that has lost rows needs a refresh of its own.
   */
  private boolean followRemoval(
      MaterializedView view, ViewRefresh refresh, Partitions base, TimeRanges baseSpan)
      throws SqlFailure, InterruptedException {
    TimeRanges basePartitions = base.filled().and(baseSpan);
    ViewBuckets buckets = new ViewBuckets(db, db.require(view.name()), view.sql());
    TimeRanges changedBuckets = buckets.widened(changedIn(view.base(), baseSpan));
    refresh.ranges(changedBuckets.and(baseSpan).and(view.frozen().not()), basePartitions);
    refresh.incremental(/* asks= */ true);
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
    Optional<Instant> first = db.timeOfRow(of, TimeRanges.all(), 0);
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

  private void warn(MaterializedView view, String why) {
    stale.add(Names.fold(view.name()));
    warnings.accept(
        "Materialized view '%s' may be invalid, and show old rows: %s. To rebuild it, run: %s. %s"
            .formatted(
                view.name(),
                why.replaceFirst("\\.$", ""),
                statement("REFRESH MATERIALIZED VIEW %s FULL", view.name()),
                Sql.FULL_REFRESH_RISK));
  }

  /** A live view keeps what it has computed from rows that are gone. Never throws. */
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
