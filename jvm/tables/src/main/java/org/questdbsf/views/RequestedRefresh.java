package org.questdbsf.views;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalState;
import org.questdbsf.metadata.WalWait;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Wait;

/**
 * Waits for a user's full or incremental REFRESH, which the server only queues.
 *
 * @param before the view just before the statement
 * @param goal the last transaction that its base had applied then
 */
public record RequestedRefresh(MaterializedView before, long goal, boolean isFull) {
  /** Call this before the statement. Waits for the view's base; empty if there is no such view. */
  public static Optional<RequestedRefresh> prepare(
      SqlOverHttp sql, Endpoint host, String name, boolean isFull, Consumer<Warning> warnings)
      throws SqlFailure, InterruptedException {
    ViewList views = ViewList.ifAllowed(sql, host);
    String base = views.find(name).map(view -> Names.fold(view.base())).orElse(null);
    if (base == null) {
      return Optional.empty();
    }
    new LenientWait(sql, host, warnings).awaitUnread(views, List.of(base), () -> false);
    WalMetadata.Status log = status(sql, host, base);
    long goal = log == null ? 0 : log.applied();
    return ViewList.of(sql, host).find(name).map(view -> new RequestedRefresh(view, goal, isFull));
  }

  /**
   * Waits until the refresh has ended or failed. Returns a warning if the view is suspended, or
   * after a minute without progress.
   */
  Optional<Warning> await(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    Wait time = Wait.doubling(sql.context().clock(), 5, 100).atMost(ServerTables.TIMEOUT_MILLIS);
    WalWait wait = WalWait.untilStalled(time);
    WalState reached = wait.poll(() -> look(sql, host, wait), state -> state != WalState.BEHIND);
    return switch (reached) {
      case APPLIED, NO_WAL -> Optional.empty();
      case SUSPENDED ->
          Optional.of(new Warning(WarningCode.WAL_SUSPENDED, CatchUp.suspended(before)));
      case BEHIND ->
          Optional.of(
              new Warning(
                  WarningCode.CHANGES_PENDING,
                  "The refresh of materialized view '%s' has not ended yet. Check materialized_views()."
                      .formatted(before.name())));
    };
  }

  /** Only the listing of views shows the end. The view's WAL shows progress. */
  private WalState look(SqlOverHttp sql, Endpoint host, WalWait wait)
      throws SqlFailure, InterruptedException {
    if (ViewList.of(sql, host).find(before.name()).map(this::hasEnded).orElse(true)) {
      return WalState.APPLIED;
    }
    WalMetadata.Status log = status(sql, host, Names.fold(before.name()));
    wait.notePosition(log == null ? 0L : log.applied());
    return log != null && log.suspended() ? WalState.SUSPENDED : WalState.BEHIND;
  }

  private boolean hasEnded(MaterializedView now) {
    boolean isUntouched = isFull && Objects.equals(now.lastFinish(), before.lastFinish());
    return !isUntouched && (now.isInvalid() || now.appliedTxn() >= goal);
  }

  /** Null without a WAL. */
  private static WalMetadata.Status status(SqlOverHttp sql, Endpoint host, String name)
      throws SqlFailure, InterruptedException {
    return WalMetadata.statusOfSome(sql, host, List.of(name)).get(name);
  }
}
