package org.questdbsf.statement;

import org.questdbsf.error.Allowed;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.staged.refresh.LiveViewRules;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.views.KnownViews;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewList;
import org.slf4j.Logger;

/**
 * Rejects a change of a table's definition if a live view has history. Before 10.3, QuestDB then
 * computes the view again at the next late row, or at any row if the table has deduplication keys.
 */
public final class DefinitionChange {
  private static final Logger LOG = EscapingLogger.of(DefinitionChange.class);
  private static final long TIMEOUT_MILLIS = 10_000;

  private DefinitionChange() {}

  /**
   * For a write whose rows add columns. A user who cannot see the views can still write.
   *
   * @param since how new a lookup of the table must be to show that it has no view
   */
  public static void checkWrite(
      SqlOverHttp sql, Endpoint host, String table, long since, Allowed allowed)
      throws InterruptedException {
    try {
      ViewList views = KnownViews.unlessUnrelated(sql, host, Names.fold(table), since);
      String when = "once this write has added its new columns";
      check(new StagingSql(sql, host, TIMEOUT_MILLIS), views, table, when, allowed);
    } catch (SqlFailure e) {
      LOG.info("Cannot check the live views of table '{}': {}", table, e.describe());
    }
  }

  static void check(StagingSql db, ViewList views, String table, String when, Allowed allowed)
      throws SqlFailure, InterruptedException {
    for (MaterializedView view : views.liveOn(table)) {
      LiveViewRules rules = LiveViewRules.of(db, view); // its lookup also shows the release
      if (db.release().number() == 0 || db.release().repairsLiveViewsByTime()) {
        rules.requireNoHistoryIn(TimeRanges.all(), when, allowed);
      }
    }
  }
}
