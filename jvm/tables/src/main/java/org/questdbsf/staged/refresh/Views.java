package org.questdbsf.staged.refresh;

import java.util.List;
import java.util.function.Consumer;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.views.LenientWait;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewList;

/**
 * Keeps a table's materialized and live views right through one statement. Call {@link #check}
 * before the change, and {@link #refreshAfterChange} after it. To finish for a crashed write, call
 * only {@link #refreshAfterCrash}. {@link MaterializedView} defines the terms.
 */
public final class Views {
  /** What a write does to the rows in the time ranges that it touches. */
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
  private final Consumer<Warning> warnings;

  private ViewList all = ViewList.none();
  private Allowed allowed = Allowed.NONE;

  /** The table's views as last listed, each after its base; null until then. */
  private List<MaterializedView> found;

  /** How each view may be refreshed; null until that is decided. */
  private RefreshRules rules;

  public Views(StagingSql db, String table, Consumer<Warning> warnings) {
    this.db = db;
    this.table = table;
    this.warnings = warnings;
  }

  /** Takes the rules that the user has lifted. */
  public void allow(Allowed lifted) {
    allowed = lifted;
  }

  private List<MaterializedView> reloadViews() throws SqlFailure, InterruptedException {
    all = ViewList.of(db.sql(), db.host());
    found = all.over(table);
    return found;
  }

  /** Whether the table has materialized or live views. Asks only the first time. */
  public boolean exist() throws SqlFailure, InterruptedException {
    if (found == null) {
      reloadViews();
    }
    return !found.isEmpty();
  }

  /** The error for a view that no refresh can bring up to date. */
  public static SfException cannotFollow(String table, String view, String why) {
    return Allowed.rejection(
        ErrorCode.VIEW_LEFT_STALE,
        "cannot change table '%s'. %s cannot follow this statement: %s."
            .formatted(table, view, why),
        "To run the statement, and repair the view yourself");
  }

  /**
   * Rejects a change that a view cannot follow; see {@link RefreshRules}. Must not overlap another
   * overwrite, whose briefly empty partitions would make a view's rows look like history.
   *
   * @return the views that may get a full refresh
   * @throws SfException VIEW_HISTORY_LOST or VIEW_LEFT_STALE
   */
  public List<String> check(BaseChange change) throws SqlFailure, InterruptedException {
    boolean isOutdated = found != null;
    if (exist() && change.how() != Change.ADDS) {
      new LenientWait(db.sql(), db.host(), warnings).awaitViewsOver(all, List.of(table));
      isOutdated = true;
    }
    if (isOutdated && !found.isEmpty()) {
      reloadViews();
    }
    rules = new RefreshRules(db, table, change, allowed);
    return rules.check(all);
  }

  /**
   * Rejects a DELETE while a table exists to which release 0.11.0 or earlier has copied rows of one
   * of the views. The deleted rows would live on there, under a name that the user never chose.
   */
  public void requireNoOldCopy() throws SqlFailure, InterruptedException {
    if (!exist()) {
      return;
    }
    String copies = "SELECT table_name FROM tables() WHERE table_name ~ '_(saved_history|kept)'";
    for (List<Object> row : db.rows(copies)) {
      String copy = (String) row.get(0);
      String view = copy.replaceFirst("_(saved_history|kept)(_\\d+)*$", "");
      if (!view.equals(copy) && all.find(view).filter(found::contains).isPresent()) {
        String own = view + "_archive" + copy.substring(view.length()).replaceAll("_[a-z]+", "");
        throw new SfException(
            ErrorCode.TABLE_MISMATCH,
            ("cannot change table '%s'. An earlier release has copied rows of materialized view"
                    + " '%s' to table '%s', which a DELETE no longer adds to, and never deletes"
                    + " from. A DELETE now removes its rows from the view for good, so use a TTL"
                    + " for retention. To keep the copy as a table of your own, run: %s")
                .formatted(
                    table, view, copy, StagingSql.statement("RENAME TABLE %s TO %s", copy, own)));
      }
    }
  }

  /**
   * Call this after the change. Refreshes the views, waits for them, and warns of each view that
   * must be left alone. Never throws, because the table has changed.
   *
   * @param rebuildable the views that may get a full refresh
   */
  public void refreshAfterChange(List<String> rebuildable) {
    RefreshPass pass = new RefreshPass(db, table, rules, warnings);
    boolean hasLostRows = rules.change().how() != Change.ADDS;
    if (hasLostRows) {
      pass.noteLostRows(table);
    }
    // After a removal, look again even if no view was found: one may have been created since.
    if (!found.isEmpty() || hasLostRows) {
      refreshAll(pass, rebuildable);
    }
  }

  /**
   * Refreshes the views for an earlier write that crashed before it could. The views are classified
   * again, because partitions may have expired since.
   *
   * @param removed the times whose rows that write may have removed; view rows there do not count
   *     as history
   */
  public void refreshAfterCrash(List<String> rebuildable, TimeRanges removed, Change how)
      throws SqlFailure, InterruptedException {
    if (exist()) {
      rules = new RefreshRules(db, table, BaseChange.of(how, RowSet.of(removed)), Allowed.NONE);
      List<String> stillRebuildable =
          rules.afterCrash(found.stream().filter(view -> !view.isLive()).toList());
      stillRebuildable.retainAll(rebuildable);
      refreshAll(new RefreshPass(db, table, rules, warnings), stillRebuildable);
    }
  }

  private void refreshAll(RefreshPass pass, List<String> rebuildable) {
    try {
      for (MaterializedView view : reloadViews()) {
        if (!view.isLive()) {
          pass.update(view, rebuildable.contains(view.name()));
        }
      }
      if (found.stream().anyMatch(MaterializedView::isLive)) {
        pass.confirmLiveViews();
      }
    } catch (SqlFailure | InterruptedException e) {
      StagingSql.keepInterrupt(e);
      warnings.accept(
          new Warning(
              WarningCode.VIEW_NOT_CHECKED,
              "Materialized views of table '%s' may be invalid (%s); see materialized_views()."
                  .formatted(table, e)));
    }
  }
}
