package org.questdbsf.views;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.questdbsf.error.Warning;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/** Warns of the materialized views that do not follow new rows. Waits for nothing. */
public final class ViewFaults {
  private ViewFaults() {}

  /** For a read that does not wait: the invalid ones among these views and their bases. */
  public static List<Warning> behindViews(SqlOverHttp sql, Endpoint host, Collection<String> views)
      throws SqlFailure, InterruptedException {
    ViewList all = views.isEmpty() ? ViewList.none() : ViewList.ifAllowed(sql, host);
    return invalid(sql, host, all.withBases(views));
  }

  static List<Warning> invalid(SqlOverHttp sql, Endpoint host, List<MaterializedView> views)
      throws InterruptedException {
    List<Warning> warnings = new ArrayList<>();
    for (MaterializedView view : views) {
      if (view.isInvalid()) {
        warnings.add(ViewRestart.warning(sql, host, view));
      }
    }
    return warnings;
  }
}
