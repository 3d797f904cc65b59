package org.questdbsf.staged.server;

import static org.questdbsf.metadata.Sql.literal;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Brings a table's materialized views up to date after a write that adds, replaces or deletes rows,
 * and warns of each view that cannot be refreshed safely. An instance serves one write: call {@link
 * #before}, change the table, and call {@link #after}.
 *
 * <p>A materialized view stores an aggregate of another table or view, its <i>base</i>, by
 * intervals of time called <i>buckets</i>. Its <i>history</i> is the rows whose source rows are
 * gone, as after a TTL. A <i>full refresh</i>, or rebuild, computes the whole view anew, and so
 * erases history. <i>Live views</i> are another kind of QuestDB view, about which this class only
 * warns.
 */
public final class Views {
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

  /** The views as last listed, each after its base; null until then. */
  private List<MaterializedView> found;

  /** How each view may be refreshed; null until {@link #before} or {@link #revive}. */
  private RefreshRules rules;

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
  public static Optional<List<Object>> live(StagingSql db, String base)
      throws SqlFailure, InterruptedException {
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
    rules = new RefreshRules(db, table, how, times);
    return classifyViews(/* removed= */ TimeRanges.none());
  }

  private List<String> classifyViews(TimeRanges removed) throws SqlFailure, InterruptedException {
    return exist() ? rules.classify(reloadViews(), removed) : new ArrayList<>();
  }

  /**
   * Before a DELETE, copies the rows that the named views will lose into backup tables. A view
   * whose rows are not saved gets no refresh at all, so that it keeps them.
   *
   * @param names the result of {@link #before}
   * @return the views that may still get a full refresh
   */
  public List<String> saveDeletedRows(List<String> names) throws InterruptedException {
    return rules.saveDeletedRows(found, names, warnings);
  }

  /**
   * Call this after the change. Refreshes the views, waits for them, and warns of each view that
   * must be left alone. Never throws, because the table has changed.
   *
   * @param rebuildable the views that may get a full refresh
   */
  public void after(List<String> rebuildable) {
    RefreshPass pass = new RefreshPass(db, table, rules, warnings);
    boolean hasLostRows = rules.change() != Change.ADDS;
    if (hasLostRows) {
      pass.noteLostRows(table);
    }
    if (!found.isEmpty() || hasLostRows) {
      refreshAll(pass, rebuildable);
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
    rules = new RefreshRules(db, table, how, removed);
    List<String> still = classifyViews(removed);
    still.retainAll(rebuildable);
    refreshAll(new RefreshPass(db, table, rules, warnings), still);
  }

  private void refreshAll(RefreshPass pass, List<String> rebuildable) {
    try {
      for (MaterializedView view : reloadViews()) {
        pass.update(view, rebuildable.contains(view.name()));
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      warnings.accept(
          "Materialized views of table '%s' may be invalid (%s); see materialized_views()."
              .formatted(table, e));
    }
  }

  /** Warns that the table's live views keep their results for the removed rows. Never throws. */
  public void warnOfLive() {
    try {
      for (Object view : live(db, table).orElse(List.of())) {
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
