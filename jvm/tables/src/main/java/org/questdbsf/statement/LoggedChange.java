package org.questdbsf.statement;

import java.util.Optional;
import java.util.function.UnaryOperator;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableEntry;
import org.questdbsf.metadata.WalGoal;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.metadata.WalMetadata.Status;
import org.questdbsf.metadata.WalMetadata.Suspension;
import org.questdbsf.metadata.WalState;
import org.questdbsf.metadata.WalWait;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Wait;
import org.questdbsf.statement.SuspendedTable.Trace;

/**
 * Waits until a table has applied a statement from its WAL.
 *
 * <p>A table's status may leave out a schema change (see {@link WalMetadata}). So after an ALTER,
 * the WAL itself tells its end. That reads the table's whole history, which other statements do
 * without.
 *
 * <p>The server runs an UPDATE or an ALTER only when it applies the WAL, so these can fail after
 * they were accepted. The status may then count them as applied (see {@link Suspension}), so their
 * success needs other evidence. The table is also looked at before they are sent, to tell their
 * failure from that of another transaction.
 */
final class LoggedChange {
  static final String ACCEPTED =
      "QuestDB accepted the statement, so do not run it again. Its effect is not confirmed: ";

  private static final long PAUSE_MILLIS = 20;

  /** Enough for the last commits of a live feed. A backlog only makes an error less specific. */
  private static final long CATCH_UP_MILLIS = 1000;

  /** Far longer than a server takes to suspend a table, once it has counted the failure. */
  private static final long SUSPENSION_MILLIS = 3000;

  private final StatementText statement;
  private final Endpoint host;
  private final String name;

  /** Null if unknown. */
  private Status before;

  private TableEntry entry; // null if unknown
  private long succeeded = -1;
  private boolean isBehindBacklog;

  private LoggedChange(StatementText statement, Endpoint host, String name) {
    this.statement = statement;
    this.host = host;
    this.name = name;
  }

  /** Notes where the table's WAL ends. The statement can be sent also if that is unknown. */
  static LoggedChange before(StatementText statement, SqlOverHttp sql, Endpoint host, String name)
      throws InterruptedException {
    LoggedChange change = new LoggedChange(statement, host, name);
    if (change.mayFailLater() && statement.clause().indexOf("resume") != 0) {
      change.prepare(sql);
    }
    return change;
  }

  /** Whether the table had earlier transactions to apply when the statement was sent. */
  boolean isBehindBacklog() {
    return isBehindBacklog;
  }

  /** The table as it was before an UPDATE or an ALTER; empty if that is unknown. */
  Optional<TableEntry> entry() {
    return Optional.ofNullable(entry);
  }

  private boolean mayFailLater() {
    return statement.isUpdate() || statement.isAlter();
  }

  private void prepare(SqlOverHttp sql) throws InterruptedException {
    try {
      TableEntry table = TableCache.of(sql, host).entry(name).orElse(null);
      entry = table;
      Optional<Status> now = table == null ? Optional.empty() : status(sql, table);
      if (now.isEmpty()) {
        return;
      }
      before = now.get();
      Wait time = Wait.doubling(sql.context().clock(), 2, PAUSE_MILLIS).atMost(CATCH_UP_MILLIS);
      WalGoal backlog = WalGoal.exactly(before.logged());
      Status seen =
          WalWait.within(time)
              .poll(
                  before,
                  () -> status(sql, table).orElse(before),
                  log -> backlog.check(log) != WalState.BEHIND);
      isBehindBacklog = seen.applied() < before.logged();
      succeeded = Math.min(seen.applied(), WalMetadata.lastSucceeded(sql, host, table.name()));
    } catch (SqlFailure | SfException e) {
      before = null;
    }
  }

  /**
   * Returns at once if there is no such table, or it has no WAL.
   *
   * @param updated the number in the response to an UPDATE
   * @param timeoutMillis how long the table may apply nothing. It gets at least a minute, because a
   *     timeout that suits a write's acknowledgements can be far shorter than an UPDATE
   * @param clean removes secrets from the server's text
   * @return TABLE_SUSPENDED or ROWS_NOT_VISIBLE, unless the statement is applied
   */
  Optional<SfException> await(
      SqlOverHttp sql, long updated, long timeoutMillis, UnaryOperator<String> clean)
      throws SqlFailure, InterruptedException {
    TableEntry table = TableCache.of(sql, host).entry(name).orElse(null);
    Status now = table == null ? null : status(sql, table).orElse(null);
    if (now == null) {
      return Optional.empty();
    }
    long last =
        statement.isAlter()
            ? WalMetadata.lastLogged(sql, host, table.name(), table.id())
            : now.logged();
    long first = before == null ? 1 : before.logged() + 1;
    if (statement.isUpdate() && before != null && first <= updated && updated <= last) {
      first = updated;
      last = updated;
    }
    long limitMillis = Math.max(timeoutMillis, ServerTables.TIMEOUT_MILLIS);
    return new Sent(sql, table, first, last, limitMillis, clean).await(now);
  }

  /**
   * What one look has found. A final verdict without an error means that the statement is applied.
   */
  private record Verdict(boolean isFinal, SfException error) {
    static final Verdict PENDING = new Verdict(false, null);
    static final Verdict APPLIED = new Verdict(true, null);

    static Verdict failed(SfException error) {
      return new Verdict(true, error);
    }
  }

  /** The statement after it was sent, as one of the transactions {@code first} to {@code last}. */
  private final class Sent {
    private final SqlOverHttp sql;
    private final TableEntry table;
    private final long first;
    private final long last;
    private final long limitMillis;
    private final UnaryOperator<String> clean;

    /** Has no limit of its own, because none applies once the status counts the statement. */
    private final Wait stall;

    Sent(
        SqlOverHttp sql,
        TableEntry table,
        long first,
        long last,
        long limitMillis,
        UnaryOperator<String> clean) {
      this.sql = sql;
      this.table = table;
      this.first = first;
      this.last = last;
      this.limitMillis = limitMillis;
      this.clean = clean;
      this.stall = Wait.every(sql.context().clock(), PAUSE_MILLIS);
    }

    Optional<SfException> await(Status now) throws SqlFailure, InterruptedException {
      WalWait wait = WalWait.untilStalled(stall);
      Verdict verdict =
          wait.poll(
              judge(now, wait),
              () -> judge(status(sql, table).orElse(null), wait),
              Verdict::isFinal);
      return Optional.ofNullable(verdict.error());
    }

    private Verdict judge(Status now, WalWait wait) throws SqlFailure, InterruptedException {
      if (now == null || now.applied() > last) {
        return Verdict.APPLIED;
      }
      wait.notePosition(now.applied());
      boolean counted = now.applied() == last;
      boolean needsEvidence = mayFailLater() && first <= last;
      if (counted
          && (!needsEvidence || WalMetadata.lastSucceeded(sql, host, table.name()) >= last)) {
        return Verdict.APPLIED;
      } else if (now.suspended()) {
        Suspension stop = WalMetadata.suspension(sql, host, table.name()).orElse(null);
        if (stop != null && stop.applied() == now.applied()) {
          return counted && stop.message().isEmpty()
              ? Verdict.APPLIED // somebody has suspended it by hand since
              : Verdict.failed(suspended(stop));
        }
      } else if (counted && stall.millis() >= SUSPENSION_MILLIS) {
        return Verdict.APPLIED;
      }
      return !counted && stall.millis() >= limitMillis
          ? Verdict.failed(late(table, limitMillis))
          : Verdict.PENDING;
    }

    private SfException suspended(Suspension stop) throws SqlFailure, InterruptedException {
      Suspension explained = SuspendedTable.explained(stop, sql, host, table.name());
      SuspendedTable suspended =
          new SuspendedTable(statement, host, table.name(), explained, clean);
      if (before == null) {
        return suspended.waiting();
      }
      long known = Math.max(succeeded, WalMetadata.lastSucceeded(sql, host, table.name()));
      long own = suspended.ownFailure(new Trace(before, known, first, last));
      if (own < 0) {
        return suspended.waiting();
      }
      // A table never applies its WAL again after a schema change was skipped.
      boolean skippable =
          statement.isUpdate()
              || !sql.lookUp(host, WalMetadata.writersSql(table.name(), own - 1, own), true)
                  .rows()
                  .isEmpty();
      return skippable ? suspended.failed(own) : suspended.inSchemaChange();
    }
  }

  private SfException late(TableEntry table, long limitMillis) {
    return new SfException(
        ErrorCode.ROWS_NOT_VISIBLE,
        ACCEPTED
            + ("table '%s' on %s has not applied it within %s ms (ack_timeout_millis), and may"
                    + " still be working on it. Check its progress in wal_tables().")
                .formatted(table.name(), host, limitMillis));
  }

  private Optional<Status> status(SqlOverHttp sql, TableEntry table)
      throws SqlFailure, InterruptedException {
    return WalMetadata.status(sql, host, table.name());
  }
}
