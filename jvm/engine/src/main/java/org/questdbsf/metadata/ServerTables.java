package org.questdbsf.metadata;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;

/**
 * The tables of a list of servers. Each call tries the servers until one answers or its {@link
 * Retry} gives up. Blocking and thread-safe.
 *
 * <p>Calls throw {@link SfException}: TABLE_MISSING or SERVER_REJECTED if a server refuses a
 * statement, with the {@link SqlFailure} as the cause; AUTH_FAILED; CONNECT_FAILED, also when the
 * thread is interrupted, which it then stays.
 */
public final class ServerTables {
  /** How long a server may apply nothing of a table's log, by default. */
  public static final long TIMEOUT_MILLIS = 60_000;

  private static final Pattern SKIP_KEYS = Pattern.compile("\\bDEDUP\\s+SKIP\\s+KEYS\\s*\\(");

  /** Queries that belong together on one server. They may run again on another. */
  public interface Work<T> {
    /** Runs the queries. */
    T on(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException;
  }

  private final SqlOverHttp sql;
  private final List<Endpoint> hosts;
  private final Retry retry;

  public ServerTables(ConnectSettings settings) {
    this(new SqlOverHttp(settings), settings.endpoints());
  }

  public ServerTables(SqlOverHttp sql, List<Endpoint> hosts) {
    this(sql, hosts, Retry.NEVER);
  }

  /** With one host, only the statement that failed is repeated, which a rate limit lets through. */
  public ServerTables(SqlOverHttp sql, List<Endpoint> hosts, Retry retry) {
    this.sql = hosts.size() == 1 && !retry.equals(Retry.NEVER) ? sql.with(retry) : sql;
    this.hosts = List.copyOf(hosts);
    this.retry = retry;
  }

  /** The names of all tables and views, sorted. */
  public List<String> list() {
    return query("SELECT table_name FROM tables()").rows().stream()
        .map(row -> (String) row.get(0))
        .sorted()
        .toList();
  }

  /** Describes a table or a view, whose name may be in any case; empty if there is none. */
  public Optional<TableDescription> describe(String name) {
    return run((sql, host) -> TableCache.of(sql, host).describe(name));
  }

  /** Runs a statement that may run twice. */
  public SqlResult query(String statement) {
    return run((sql, host) -> sql.query(host, statement));
  }

  /** As {@link #query}, for one that reads rows and so may be slow. */
  public SqlResult queryAside(String statement) {
    return run((sql, host) -> sql.queryAside(host, statement));
  }

  /** Runs a statement that must not run twice, such as DDL, on the first server that allows it. */
  public void execute(String statement) {
    run((sql, host) -> {
      sql.query(host, "SELECT 1"); // tells a server that is down from a lost answer
      try {
        return sql.query(host, statement);
      } catch (SqlFailure e) {
        if (!e.mayHaveRun()) {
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
    awaitTransaction(name, Long.MAX_VALUE);
  }

  /** As {@link #awaitApplied(String)}, on one server and for a name as that server spells it. */
  public static void awaitApplied(SqlOverHttp sql, Endpoint host, String table, long timeoutMillis)
      throws SqlFailure, InterruptedException {
    awaitTransaction(sql, host, table, Long.MAX_VALUE, timeoutMillis);
  }

  /** As {@link #awaitApplied(String)}, but waits for no transaction after this one. */
  public void awaitTransaction(String name, long transaction) {
    run((sql, host) -> {
      Optional<TableEntry> entry = TableCache.of(sql, host).entry(name);
      if (entry.isPresent()) {
        awaitTransaction(sql, host, entry.get().name(), transaction, TIMEOUT_MILLIS);
      }
      return entry;
    });
  }

  /**
   * Waits until a table has applied a transaction, or its whole log if that is shorter.
   *
   * @throws SfException TABLE_SUSPENDED
   */
  public static void awaitTransaction(
      SqlOverHttp sql, Endpoint host, String table, long transaction, long timeoutMillis)
      throws SqlFailure, InterruptedException {
    WalState reached =
        WalWait.awaitTable(sql, host, table, WalGoal.upTo(transaction), timeoutMillis);
    if (reached.isCaughtUp()) {
      return;
    }
    String state =
        reached == WalState.SUSPENDED
            ? "is suspended. Fix the cause that wal_tables() shows, then run ALTER TABLE %s RESUME WAL"
                .formatted(Sql.identifier(table))
            : "has applied nothing for %s ms. Look at wal_tables() and the server's log"
                .formatted(timeoutMillis);
    throw new SfException(
        ErrorCode.TABLE_SUSPENDED,
        "table '%s' on %s has acknowledged changes that are not visible yet, and %s."
            .formatted(table, host, state));
  }

  /** A table's CREATE TABLE statement; empty if this login may not see it. */
  public static String definition(SqlOverHttp sql, Endpoint host, String table)
      throws SqlFailure, InterruptedException {
    try {
      return sql.query(host, "SHOW CREATE TABLE " + Sql.identifier(table))
          .rows()
          .get(0)
          .get(0)
          .toString();
    } catch (SqlFailure e) {
      if (e.isPermanent()) {
        return "";
      }
      throw e;
    }
  }

  /** Whether a {@link #definition} keeps the first row of a key. Nothing else shows that mode. */
  public static boolean skipsKeys(String definition) {
    return SKIP_KEYS.matcher(definition).find();
  }

  /** Does the work on the first server that answers all of it. */
  public <T> T run(Work<T> work) {
    try {
      return retry
          .first(sql.server(), hosts, host -> Optional.ofNullable(attempt(work, host)))
          .orElse(null);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SfException(ErrorCode.CONNECT_FAILED, "interrupted while asking " + hosts, e);
    } catch (ConnectFailure e) {
      if (e.getCause() instanceof SqlFailure cause && cause.denial().isPresent()) {
        throw new SfException(ErrorCode.SERVER_REJECTED, e.getMessage() + ".", cause);
      }
      boolean denied = e.kind() == ConnectFailure.Kind.AUTH;
      String advice = "Check addr, and that the server is running";
      if (denied) {
        advice =
            "Check username and password, or token, including any trailing whitespace, and the"
                + " user's permissions";
      } else if (e.getCause() instanceof SqlFailure cause && cause.isNoSql()) {
        advice = "Check addr and sql_path";
      }
      throw new SfException(
          denied ? ErrorCode.AUTH_FAILED : ErrorCode.CONNECT_FAILED,
          "no server answered the SQL: %s. %s.".formatted(e.getMessage(), advice),
          e.getCause());
    }
  }

  private <T> T attempt(Work<T> work, Endpoint host) throws ConnectFailure, InterruptedException {
    try {
      return work.on(sql, host);
    } catch (SqlFailure e) {
      if (e.isStatementError()) {
        ErrorCode code = e.isTableMissing() ? ErrorCode.TABLE_MISSING : ErrorCode.SERVER_REJECTED;
        throw new SfException(code, host + " rejected the SQL: " + e.serverMessage(), e);
      }
      throw e.on(host);
    }
  }
}
