package org.questdbsf.staged;

import java.util.List;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.commit.CommitContext;
import org.questdbsf.staged.commit.Plan;
import org.questdbsf.staged.commit.Rewrite;
import org.questdbsf.staged.commit.TableOverwrite;
import org.questdbsf.staged.ending.Ending;
import org.questdbsf.staged.ending.InterruptHold;
import org.questdbsf.staged.recovery.Leftovers;
import org.questdbsf.staged.recovery.SwapRecovery;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.StagedRequest;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.request.ValueTable;
import org.questdbsf.staged.rows.Numbering;

/**
 * Chooses the host of a {@link StagedWrite}, finishes the work of dead writes there, and looks up
 * the target. An instance serves one call.
 */
final class Preparation {
  private final SqlOverHttp sql;
  private final List<Endpoint> hosts;
  private final long timeoutMillis;
  private final StagedRequest request;
  private final InterruptHold hold;
  private final WriteListeners listeners;

  private Endpoint lastHost;
  private boolean anyHostRefused;

  Preparation(
      SqlOverHttp sql,
      List<Endpoint> hosts,
      long timeoutMillis,
      StagedRequest request,
      InterruptHold hold,
      WriteListeners listeners) {
    this.sql = sql;
    this.hosts = hosts;
    this.timeoutMillis = timeoutMillis;
    this.request = request;
    this.hold = hold;
    this.listeners = listeners;
  }

  /** A failure of SQL moves on to the next host. */
  private interface Step<T> {
    T on(Endpoint host) throws SqlFailure, InterruptedException;
  }

  PreparedWrite run() throws InterruptedException {
    return onFirstHost(this::prepareOn);
  }

  /** Only finishes the work of dead writes. */
  void recover() throws InterruptedException {
    onFirstHost(host ->
        new Leftovers(new StagingSql(sql, host, timeoutMillis), request, listeners::warn)
            .recoverAndListLiveClaims());
  }

  private <T> T onFirstHost(Step<T> step) throws InterruptedException {
    try {
      return Retry.within(timeoutMillis).first(sql.server(), hosts, host -> attempt(step, host));
    } catch (ConnectFailure e) {
      Obstacle obstacle =
          e.getCause() instanceof SqlFailure cause && cause.denial().isPresent()
              ? request.withoutStaging(cause)
              : request.withoutStaging(anyHostRefused, e.getMessage());
      throw Ending.before(obstacle, request, lastHost);
    } catch (Obstacle e) { // there is no lock or staged row yet to ask about
      throw Ending.before(e, request, lastHost);
    }
  }

  private <T> T attempt(Step<T> step, Endpoint host) throws ConnectFailure, InterruptedException {
    lastHost = host;
    try {
      return step.on(host);
    } catch (SqlFailure e) {
      anyHostRefused |= e.httpStatus() != 0;
      throw e.on(host);
    }
  }

  /** Prepares the write on one host, which it then keeps. */
  private PreparedWrite prepareOn(Endpoint host) throws SqlFailure, InterruptedException {
    String table = request.table();
    // Repair a swap that stopped halfway. Do not retry, because another host may be up.
    SwapRecovery.recover(sql.with(Retry.NEVER), host, table);
    StagingSql db = new StagingSql(sql, host, timeoutMillis);
    if (hosts.size() > 1) {
      requireWritableHost(db);
    }
    Leftovers otherWrites = new Leftovers(db, request, listeners::warn);
    // The result is ignored: live writes are checked when the lock is taken.
    otherWrites.recoverAndListLiveClaims();
    TargetTable target =
        request.isCreation() ? TargetTable.absent(db, table) : TargetTable.existing(db, table);
    StagedRequest fitted = request.withPartitioning(db, target).fittedTo(target);
    requireOtherRowsCanSurvive(db, target, fitted);
    CommitContext context =
        CommitContext.of(
            db, target, fitted.names(), otherWrites, hold, listeners::warn, listeners::step);
    new ValueTable(db, fitted).store();
    return new PreparedWrite(new WriteScope(fitted, context));
  }

  /** Fails on a replica, which refuses to create a table. */
  private void requireWritableHost(StagingSql db) throws SqlFailure, InterruptedException {
    db.create(request.names().staging(), request.names().createBare());
    db.drop(request.names().staging());
  }

  /** Refuses, before any task runs, a write that would destroy rows which it does not replace. */
  private static void requireOtherRowsCanSurvive(
      StagingSql db, TargetTable target, StagedRequest request)
      throws SqlFailure, InterruptedException {
    RowSet removed = request.replaced().condition().orElse(null);
    if (removed != null && !target.supportsUpsert()) {
      Rewrite.requirePossible(target, removed, Numbering.fits(target.table(), List.of()));
    } else if (Plan.Aim.of(request) == Plan.Aim.REPLACE_ALL) {
      TableOverwrite.requireNoneDetached(db, target.name());
    }
  }
}
