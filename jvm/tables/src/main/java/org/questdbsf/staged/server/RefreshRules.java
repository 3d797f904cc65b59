package org.questdbsf.staged.server;

import static org.questdbsf.staged.server.StagingSql.statement;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.staged.server.Views.Change;

/**
 * Decides which of a table's materialized views may be refreshed after one write, and keeps the
 * reason for each that may not. Before a DELETE it also backs up the rows that views will lose.
 * Call {@link #classify} first. One thread at a time.
 *
 * <p>A materialized view stores an aggregate of another table or view, its <i>base</i>, by
 * intervals of time called <i>buckets</i>. Its <i>history</i> is the rows whose source rows are
 * gone, as after a TTL. A <i>full refresh</i> computes the whole view anew, and so erases history.
 * Times older than a view's REFRESH LIMIT are <i>frozen</i>: the server does not refresh them.
 */
final class RefreshRules {
  private static final String REASON_HAS_HISTORY =
      "it has rows that its base can no longer produce";

  private static final String KEPT_ROWS_SUFFIX =
      ", and keeps those of times that its base no longer has. From QuestDB 10.4 on, ALTER"
          + " MATERIALIZED VIEW ... DROP PARTITION removes rows from a view";

  private final StagingSql db;
  private final String table;
  private final Change change;
  private final TimeRanges replaced; // the time ranges that the write changes

  /** Why a view gets no full refresh, by its name in lower case. */
  private final Map<String, String> whyNoFullRefresh = new HashMap<>();

  /** Why a view gets no refresh at all, by its name in lower case. */
  private final Map<String, String> whyNoRefresh = new HashMap<>();

  /**
   * The table's first partition, without the times that the write replaces; none if that part has
   * no rows. If those rows are gone after the write, the partition has expired, and a full refresh
   * would erase history.
   */
  private TimeRanges untouchedPartOfFirstPartition = TimeRanges.none();

  /** The times before the table's first partition, as it was before the write. */
  private TimeRanges beforeFirstPartition = TimeRanges.none();

  RefreshRules(StagingSql db, String table, Change change, TimeRanges replaced) {
    this.db = db;
    this.table = table;
    this.change = change;
    this.replaced = replaced;
  }

  Change change() {
    return change;
  }

  TimeRanges replaced() {
    return replaced;
  }

  TimeRanges beforeFirstPartition() {
    return beforeFirstPartition;
  }

  /**
   * Records why views must not be refreshed, and returns the views that may get a full refresh.
   * Runs either before a write changes the table, or after a write has crashed.
   *
   * @param removed the times whose rows a crashed write may have removed; empty if the table has
   *     not been changed
   */
  List<String> classify(List<MaterializedView> views, TimeRanges removed)
      throws SqlFailure, InterruptedException {
    List<String> fullyRefreshable = new ArrayList<>();
    for (MaterializedView view : views) {
      try {
        if (classifyView(view, removed)) {
          fullyRefreshable.add(view.name());
        }
      } catch (SqlFailure | SfException e) {
        String key = Names.fold(view.name());
        whyNoRefresh.put(key, because("its rows could not be compared with its base", e));
      }
    }
    return fullyRefreshable;
  }

  /** Returns true if the view may get a full refresh, and otherwise records why not. */
  private boolean classifyView(MaterializedView view, TimeRanges removed)
      throws SqlFailure, InterruptedException {
    boolean beforeChange = removed.isEmpty();
    String key = Names.fold(view.name());
    db.requireApplied(view.name());
    Partitions base = new Partitions(db, db.require(view.base()));
    TimeRanges filled = base.filled();
    boolean isDirect = view.base().equalsIgnoreCase(table);
    if (isDirect) {
      noteTableStart(base, filled, beforeChange);
    }
    var history = new ViewHistory(db, view, db.require(view.name()), base.table(), filled);
    TimeRanges deleted = change == Change.DELETES ? replaced : TimeRanges.none();
    TimeRanges emptiedByCrashedWrite = isDirect ? removed : TimeRanges.none();
    if (beforeChange && history.wouldRefreshPartlyExpiredBucket(replaced)) {
      whyNoRefresh.put(
          key, REASON_HAS_HISTORY + ", and a refresh of the bucket with the new rows drops them");
    } else if (change == Change.ADDS && !view.isInvalid()) {
      // Added rows need no full refresh of a valid view, so skip the search for history.
      whyNoFullRefresh.put(key, "it may hold history");
    } else if (history.hasFrozenRowsOutside(deleted)) {
      whyNoFullRefresh.put(key, "it has rows before its REFRESH LIMIT");
    } else if (history.existsOutside(emptiedByCrashedWrite)) {
      whyNoFullRefresh.put(key, REASON_HAS_HISTORY);
    } else {
      return true;
    }
    return false;
  }

  /** Notes where the table begins, given the times that have partitions. */
  private void noteTableStart(Partitions partitions, TimeRanges filled, boolean beforeChange)
      throws SqlFailure, InterruptedException {
    if (beforeChange) {
      beforeFirstPartition =
          filled.isEmpty() ? TimeRanges.all() : TimeRanges.before(filled.start());
    }
    if (!filled.isEmpty()) {
      untouchedPartOfFirstPartition = partitions.partitionAt(filled.start()).minus(replaced);
      if (db.count(partitions.table(), untouchedPartOfFirstPartition) == 0) {
        untouchedPartOfFirstPartition = TimeRanges.none();
      }
    }
  }

  private static String because(String why, Exception cause) {
    return "%s (%s)".formatted(why, cause.getMessage());
  }

  /**
   * Before a DELETE, backs up the rows that views will lose, and forbids any refresh of a view
   * whose rows are not saved. Returns the views that may still get a full refresh.
   *
   * @param views all views, each after its base
   * @param fullyRefreshable the result of {@link #classify}
   */
  List<String> saveDeletedRows(
      List<MaterializedView> views, List<String> fullyRefreshable, Consumer<String> warnings)
      throws InterruptedException {
    // Only fully refreshable views are backed up, so the others must not be refreshed at all.
    whyNoRefresh.putAll(whyNoFullRefresh);
    List<String> saved = new ArrayList<>();
    for (MaterializedView view : views) {
      String key = Names.fold(view.name());
      if (whyNoRefresh.containsKey(Names.fold(view.base()))) {
        whyNoRefresh.putIfAbsent(key, "its base was not refreshed");
      } else if (fullyRefreshable.contains(view.name())) {
        try {
          save(view, warnings);
          saved.add(view.name());
        } catch (SqlFailure | SfException e) {
          whyNoRefresh.put(
              key, because("the rows that a refresh would erase could not be saved", e));
        }
      }
    }
    return saved;
  }

  private void save(MaterializedView view, Consumer<String> warnings)
      throws SqlFailure, InterruptedException {
    SavedHistory backup = new SavedHistory(db, db.require(view.name()));
    TimeRanges filled = new Partitions(db, db.require(table)).filled();
    long rows = filled.isEmpty() ? 0 : backup.copyRows(replaced, filled.start(), warnings);
    if (rows > 0) {
      warnings.accept(
          ("This DELETE takes %s rows from materialized view '%s', so they were saved in table"
                  + " '%s'. To keep them in the view, let the server remove old rows instead: %s."
                  + " To save nothing, set save_view_history=off.")
              .formatted(
                  rows,
                  view.name(),
                  backup.name(),
                  statement("ALTER TABLE %s SET TTL 30 DAYS", table)));
    }
  }

  /** Why a view must get no refresh at all; empty if it may get one. */
  Optional<String> objectionToRefresh(MaterializedView view) {
    return Optional.ofNullable(whyNoRefresh.get(Names.fold(view.name())));
  }

  /**
   * After the write, why a view must get no full refresh; empty if it may get one.
   *
   * @param wasAllowed whether a full refresh was found safe before the write
   */
  Optional<String> objectionToFullRefresh(MaterializedView view, boolean wasAllowed)
      throws SqlFailure, InterruptedException {
    if (!wasAllowed) {
      return Optional.of(
          whyNoFullRefresh.getOrDefault(Names.fold(view.name()), "it may hold history"));
    }
    return hasOldestPartitionExpired() ? Optional.of(REASON_HAS_HISTORY) : Optional.empty();
  }

  private boolean hasOldestPartitionExpired() throws SqlFailure, InterruptedException {
    return !untouchedPartOfFirstPartition.isEmpty()
        && db.count(db.require(table), untouchedPartOfFirstPartition) == 0;
  }

  /** Adds to a view's reason that it keeps removed rows, and how to be rid of them. */
  void noteKeptRows(MaterializedView view) {
    whyNoFullRefresh.computeIfPresent(
        Names.fold(view.name()), (name, why) -> why + KEPT_ROWS_SUFFIX);
  }
}
