package org.questdbsf.views;

import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * A {@link CatchUp} for tables and views whose rows the job does not read. It ends after a minute
 * without progress, and then only warns.
 */
public record LenientWait(SqlOverHttp sql, Endpoint host, Consumer<Warning> warnings) {
  /** Waits, and warns of each lag that it returns, unless the view lags by design. */
  public List<Lag> awaitUnread(ViewList views, Collection<String> names, BooleanSupplier isTimeOver)
      throws SqlFailure, InterruptedException {
    List<Lag> lags = awaitSilently(views, names, isTimeOver);
    lags.stream()
        .filter(lag -> lag.cause() != Lag.Cause.NOT_DUE && lag.cause() != Lag.Cause.NOT_FLUSHED)
        .forEach(lag -> warnings.accept(lag.warning()));
    return lags;
  }

  /**
   * Call this before rows are removed from these tables or views. A view that is behind would never
   * count them, and a copy of its history would lack them. Warns only of a view that is too slow.
   */
  public void awaitViewsOver(ViewList all, Collection<String> names)
      throws SqlFailure, InterruptedException {
    List<String> views =
        names.stream()
            .flatMap(name -> Stream.concat(all.find(name).stream(), all.over(name).stream()))
            .map(MaterializedView::name)
            .toList();
    awaitSilently(all, views, () -> false).stream()
        .filter(lag -> lag.cause() == Lag.Cause.SLOW)
        .forEach(lag -> warnings.accept(lag.warning()));
  }

  /** Leaves the warnings to the caller. */
  public List<Lag> awaitSilently(
      ViewList views, Collection<String> names, BooleanSupplier isTimeOver)
      throws SqlFailure, InterruptedException {
    return new CatchUp(sql, host, views, names)
        .await((positions, idle) ->
            idle.millis() >= ServerTables.TIMEOUT_MILLIS || isTimeOver.getAsBoolean());
  }
}
