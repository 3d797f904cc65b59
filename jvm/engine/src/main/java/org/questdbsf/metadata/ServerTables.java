package org.questdbsf.metadata;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;

/**
 * The tables of a list of servers. Each call tries the servers in order, once, until one answers.
 * Blocking and thread-safe.
 *
 * <p>Calls throw {@link SfException}: TABLE_MISSING or SERVER_REJECTED if a server refuses a
 * statement, with the {@link SqlFailure} as the cause; AUTH_FAILED; CONNECT_FAILED, also when the
 * thread is interrupted, which it then stays.
 */
public final class ServerTables {
  /** How long a server may apply nothing of a table's log, by default. */
  public static final long PATIENCE_MILLIS = 60_000;

  private static final int UNAUTHORIZED = 401;
  private static final int FORBIDDEN = 403;

  /** Queries that belong together on one server. They may run again on another. */
  public interface Work<T> {
    /** Runs the queries. */
    T on(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException;
  }

  private final SqlOverHttp sql;
  private final List<Endpoint> hosts;

  public ServerTables(ConnectSettings settings) {
    this(new SqlOverHttp(settings), settings.endpoints());
  }

  public ServerTables(SqlOverHttp sql, List<Endpoint> hosts) {
    this.sql = sql;
    this.hosts = List.copyOf(hosts);
  }

  /** The names of all tables and views, sorted. */
  public List<String> list() {
    return TableEntry.all(query("SELECT table_name FROM tables()")).stream()
        .map(TableEntry::name)
        .sorted()
        .toList();
  }

  /** Describes a table or a view, whose name may be in any case; empty if there is none. */
  public Optional<TableDescription> describe(String name) {
    return run((sql, host) -> describe(sql, host, name));
  }

  /** As {@link #describe(String)}, on one server. */
  public static Optional<TableDescription> describe(SqlOverHttp sql, Endpoint host, String name)
      throws SqlFailure, InterruptedException {
    return TableEntry.find(
        sql,
        host,
        name,
        entry ->
            TableDescription.of(
                entry, TableColumns.of(sql.query(host, TableColumns.query(entry.name())))));
  }

  /** Runs a statement that may run twice. */
  public SqlResult query(String statement) {
    return run((sql, host) -> sql.query(host, statement));
  }

  /** Runs a statement that must not run twice, such as DDL, on the first server that allows it. */
  public void execute(String statement) {
    run(
        (sql, host) -> {
          sql.query(host, "SELECT 1"); // tells a server that is down from a lost answer
          try {
            return sql.query(host, statement);
          } catch (SqlFailure e) {
            if (!e.isUnanswered()) {
              throw e;
            }
            throw new SfException(
                ErrorCode.CONNECT_FAILED,
                "%s. Check whether this statement ran: %s"
                    .formatted(e.describe(), Sql.abbreviate(statement)),
                e);
          }
        });
  }

  /**
   * Waits until a table has applied what its log holds now. Returns at once if it has no log.
   *
   * @throws SfException TABLE_SUSPENDED
   */
  public void awaitApplied(String name) {
    run(
        (sql, host) ->
            TableEntry.find(
                sql,
                host,
                name,
                entry -> {
                  awaitApplied(sql, host, entry.name(), PATIENCE_MILLIS);
                  return entry;
                }));
  }

  /** As {@link #awaitApplied(String)}, on one server and for a name as that server spells it. */
  public static void awaitApplied(SqlOverHttp sql, Endpoint host, String table, long patienceMillis)
      throws SqlFailure, InterruptedException {
    WalProgress progress = WalProgress.await(sql, host, table, patienceMillis);
    if (progress == WalProgress.APPLIED) {
      return;
    }
    String state =
        progress == WalProgress.SUSPENDED
            ? "is suspended. Fix the cause that wal_tables() shows, then run ALTER TABLE %s RESUME WAL"
                .formatted(Sql.identifier(table))
            : "has applied nothing for %s ms. Look at wal_tables() and the server's log"
                .formatted(patienceMillis);
    throw new SfException(
        ErrorCode.TABLE_SUSPENDED,
        "table '%s' on %s has acknowledged changes that are not visible yet, and %s."
            .formatted(table, host, state));
  }

  /** Does the work on the first server that answers all of it. */
  public <T> T run(Work<T> work) {
    List<String> failures = new ArrayList<>();
    SqlFailure last = null;
    boolean denied = true;
    for (Endpoint host : hosts) {
      try {
        return work.on(sql, host);
      } catch (SqlFailure e) {
        if (e.isStatementError()) {
          ErrorCode code = e.isTableMissing() ? ErrorCode.TABLE_MISSING : ErrorCode.SERVER_REJECTED;
          throw new SfException(code, host + " refused the SQL: " + e.serverMessage(), e);
        }
        failures.add(e.getMessage());
        denied &= e.httpStatus() == UNAUTHORIZED || e.httpStatus() == FORBIDDEN;
        last = e;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new SfException(ErrorCode.CONNECT_FAILED, "interrupted while asking " + host, e);
      }
    }
    String advice =
        denied
            ? "Check username and password, or token, and the user's permissions"
            : "Check addr, tls and sql_path, and that the server is running";
    throw new SfException(
        denied ? ErrorCode.AUTH_FAILED : ErrorCode.CONNECT_FAILED,
        "no server answered the SQL: %s. %s.".formatted(String.join("; ", failures), advice),
        last);
  }
}
