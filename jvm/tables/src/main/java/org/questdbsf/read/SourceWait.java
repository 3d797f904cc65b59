package org.questdbsf.read;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.recovery.RewriteWatch;
import org.questdbsf.views.CatchUp;
import org.questdbsf.views.Lag;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewList;

/**
 * The {@link CatchUp} of a read, which fails if a source stays behind. A view that is not due lags
 * by its user's choice.
 *
 * @param cancellation is run often during a wait, and ends it by throwing
 */
public record SourceWait(SqlOverHttp sql, Endpoint host, Runnable cancellation) {
  /** A refresh shows no progress until it ends, so it gets more time than a table. */
  private static final long REFRESH_MILLIS = 600_000;

  /**
   * Waits for materialized views, and returns their bases at any depth, in lower case.
   *
   * @throws SfException TABLE_SUSPENDED
   */
  public Set<String> await(Collection<String> views) throws SqlFailure, InterruptedException {
    return await(views.isEmpty() ? ViewList.none() : ViewList.ifAllowed(sql, host), views);
  }

  /** As the other {@code await}, for tables and views, with a new listing of the latter. */
  public Set<String> await(ViewList first, Collection<String> names)
      throws SqlFailure, InterruptedException {
    ViewList views = first;
    while (true) {
      Set<String> bases =
          views.withBases(names).stream()
              .map(view -> Names.fold(view.base()))
              .collect(Collectors.toSet());
      List<Lag> lags = catchUp(views, names);
      if (lags.isEmpty()) {
        return bases;
      }
      // An overwrite or a DELETE stops the views of its table, and restarts them before it ends.
      boolean isStopped = lags.stream().anyMatch(lag -> lag.cause() == Lag.Cause.INVALID);
      boolean wasRewritten =
          isStopped
              && new RewriteWatch(Set.of(), TimeRanges.all(), bases, cancellation).await(sql, host);
      views = isStopped ? ViewList.of(sql, host) : views;
      boolean staysStopped = views.withBases(names).stream().anyMatch(MaterializedView::isInvalid);
      if (!wasRewritten && (!isStopped || staysStopped)) {
        throw RewriteWatch.incomplete(
            lags.stream().map(Lag::message).collect(Collectors.joining("\n")));
      }
    }
  }

  /** For views that were current and have changed since: waits only for a full refresh. */
  void awaitRefill(Collection<String> names) throws SqlFailure, InterruptedException {
    ViewList views = ViewList.ifAllowed(sql, host);
    boolean isEmptied = views.withBases(names).stream().anyMatch(view -> view.appliedTxn() < 0);
    await(isEmptied ? views : ViewList.none(), names); // else only their WALs, as for tables
  }

  private List<Lag> catchUp(ViewList views, Collection<String> names)
      throws SqlFailure, InterruptedException {
    CatchUp wait = new CatchUp(sql, host, views, names);
    CatchUp.Patience patience =
        (positions, idle) -> {
          cancellation.run();
          long limit = wait.isRefreshing() ? REFRESH_MILLIS : ServerTables.TIMEOUT_MILLIS;
          return idle.millis() >= limit;
        };
    return wait.await(patience).stream().filter(lag -> lag.cause() != Lag.Cause.NOT_DUE).toList();
  }
}
