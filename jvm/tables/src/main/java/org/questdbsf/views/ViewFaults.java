package org.questdbsf.views;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/** Warns of the materialized views that do not follow new rows. Waits for nothing. */
public final class ViewFaults {
  private ViewFaults() {}

  /**
   * For a write: the views of these tables that are invalid, or whose buckets outlast a TTL. Costs
   * one request if the tables have no views.
   */
  public static List<String> overTables(SqlOverHttp sql, Endpoint host, Collection<String> tables)
      throws SqlFailure, InterruptedException {
    Set<String> names = tables.stream().map(Names::fold).collect(Collectors.toSet());
    ViewList all = ViewList.of(sql, host);
    List<MaterializedView> views =
        all.withDependents(view -> names.contains(Names.fold(view.base())));
    List<String> warnings = invalid(sql, host, views);
    warnings.addAll(ShortTtl.warnings(sql, host, all, views));
    return warnings;
  }

  /** For a read that does not wait: the invalid ones among these views and their bases. */
  public static List<String> behindViews(SqlOverHttp sql, Endpoint host, Collection<String> views)
      throws SqlFailure, InterruptedException {
    ViewList all = views.isEmpty() ? ViewList.none() : ViewList.ifAllowed(sql, host);
    return invalid(sql, host, all.withBases(views));
  }

  private static List<String> invalid(SqlOverHttp sql, Endpoint host, List<MaterializedView> views)
      throws InterruptedException {
    List<String> warnings = new ArrayList<>();
    for (MaterializedView view : views) {
      if (view.isInvalid()) {
        warnings.add(ViewRestart.warning(sql, host, view));
      }
    }
    return warnings;
  }
}
