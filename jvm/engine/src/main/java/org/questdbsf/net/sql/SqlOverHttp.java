package org.questdbsf.net.sql;

import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Dialer;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlExchange.Page;
import org.questdbsf.net.sql.SqlExchange.Request;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;

/**
 * SQL over {@code GET /exec}, or another path, on the same port as the WebSocket, with the same
 * TLS, credentials and time-outs; uses no proxy and follows no redirects. Blocking, interruptible,
 * one connection per query. Thread-safe.
 *
 * <p>A statement that is too long for a URL goes to {@link SqlOverQwp} instead.
 */
public final class SqlOverHttp {
  private static final PerContext<KeptConnections> KEPT = PerContext.of(KeptConnections::new);

  /** A server reads 64 KiB of a request's head by default. The rest is left to the headers. */
  private static final int MAX_URL_BYTES = 48 << 10;

  /** Any proxy takes a URL of this length, so it refuses such a request for its other headers. */
  private static final int SHORT_URL_BYTES = 2 << 10;

  /** The statuses with which a proxy refuses a long URL. */
  private static final Set<Integer> URL_TOO_LONG = Set.of(414, 431);

  private interface Fetch {
    Page page(Request request) throws SqlFailure, InterruptedException;
  }

  private final ConnectSettings settings;
  private final EngineContext context;

  /** Uses the TLS, credentials and time-outs of these settings, and the network of this process. */
  public SqlOverHttp(ConnectSettings settings) {
    this(settings, EngineContext.shared());
  }

  /** Uses these settings and the network of the given context. */
  public SqlOverHttp(ConnectSettings settings, EngineContext context) {
    this.settings = Objects.requireNonNull(settings, "settings");
    this.context = Objects.requireNonNull(context, "context");
  }

  /** Returns a client whose time-outs are at most this long. */
  public SqlOverHttp within(long millis) {
    return new SqlOverHttp(settings.within(millis), context);
  }

  /** The context that provides the network. */
  public EngineContext context() {
    return context;
  }

  /**
   * Runs one statement. The answer must come within the auth time-out and have at most 16 MiB.
   *
   * @throws SqlFailure when it cannot be sent, is refused, or the answer cannot be read
   * @throws org.questdbsf.error.SfException LIMIT_EXCEEDED if it has more than 1 MiB
   * @throws InterruptedException when interrupted; whether the statement ran is then unknown
   */
  public SqlResult query(Endpoint endpoint, String sql) throws SqlFailure, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    KeptConnections kept = KEPT.in(context);
    kept.makeRoom(endpoint);
    try {
      return route(
          endpoint, sql, request -> dial(endpoint, authorization(endpoint), request, false).read());
    } finally {
      kept.release(endpoint);
    }
  }

  /** Sends a statement in a URL if it fits, and otherwise over QWP. */
  private SqlResult route(Endpoint endpoint, String sql, Fetch fetch)
      throws SqlFailure, InterruptedException {
    if (path().equals(ConnectSettings.SQL_OFF)) {
      throw new SqlFailure(
          SqlFailure.Source.NO_SQL, 0, "SQL is turned off (sql_path=off)", null, null);
    }
    int bytes = SqlExchange.urlBytes(sql);
    if (bytes <= MAX_URL_BYTES) {
      try {
        return whole(endpoint, sql, fetch);
      } catch (SqlFailure e) {
        if (bytes <= SHORT_URL_BYTES || !URL_TOO_LONG.contains(e.httpStatus())) {
          throw e;
        }
      }
    }
    KeptConnections kept = KEPT.in(context);
    kept.makeRoom(endpoint);
    try {
      return new SqlOverQwp(new QwpStatement(endpoint, settings, context)).query(sql);
    } finally {
      kept.release(endpoint);
    }
  }

  /** Fetches the rest of a result that {@code http.security.max.response.rows} has cut. */
  private static SqlResult whole(Endpoint endpoint, String sql, Fetch fetch)
      throws SqlFailure, InterruptedException {
    Page first = fetch.page(new Request(sql, null));
    List<List<Object>> rows = new ArrayList<>(first.result().rows());
    while (rows.size() < first.total()) {
      Page next = fetch.page(new Request(sql, (rows.size() + 1) + "," + first.total()));
      if (next.total() != first.total()
          || !rows.addAll(next.result().rows())
          || rows.size() > first.total()) {
        String message =
            "%s cut an SQL result of %s rows (http.security.max.response.rows), and the rest did"
                + " not match";
        throw new SqlFailure(200, message.formatted(endpoint, first.total()), null);
      }
    }
    return new SqlResult(first.result().columns(), first.result().types(), List.copyOf(rows));
  }

  /** The value of {@code sql_path}. */
  public String path() {
    return settings.sqlPath();
  }

  /** Returns a session that reuses its connection to one server. */
  public Session session(Endpoint endpoint) {
    return new Session(endpoint);
  }

  /**
   * Returns a key that is equal for clients with the same endpoint, TLS settings, secret and
   * timeouts. Contains the secret; never display it.
   *
   * @throws SqlFailure when the secret cannot be resolved
   */
  public Object connectionKey(Endpoint endpoint) throws SqlFailure {
    return Arrays.<Object>asList(
        endpoint,
        settings.sqlPath(),
        settings.tls(),
        settings.tlsSettings().verify(),
        settings.tlsSettings().roots(),
        authorization(endpoint),
        settings.connectTimeoutMillis(),
        settings.authTimeoutMillis());
  }

  private String authorization(Endpoint endpoint) throws SqlFailure {
    try {
      return settings.credentials().resolve(endpoint);
    } catch (ConnectFailure e) {
      throw new SqlFailure(0, e.getMessage(), e);
    }
  }

  /** Begins an exchange on a fresh connection. */
  private SqlExchange dial(
      Endpoint endpoint, String authorization, Request request, boolean keepAlive)
      throws SqlFailure, InterruptedException {
    Supplier<SqlExchange> exchanges =
        () -> new SqlExchange(endpoint, settings, authorization, request, keepAlive);
    try {
      return Dialer.of(context).dial(endpoint, settings, exchanges);
    } catch (ConnectFailure e) {
      throw new SqlFailure(0, e.getMessage(), e);
    }
  }

  /**
   * Runs queries in sequence on one server, keeping the connection for some seconds between them.
   * Only for statements that may run twice: if the server has closed the connection, the query is
   * retried on a new one. One thread at a time.
   */
  public final class Session {

    private final Endpoint endpoint;
    private Channel idle;
    private long dialed;

    private Session(Endpoint endpoint) {
      this.endpoint = endpoint;
    }

    /**
     * Runs one statement, like {@link SqlOverHttp#query}.
     *
     * @param dialedSince a connection dialed before this time, in clock nanoseconds, is not reused
     * @throws SqlFailure when it cannot be sent, is refused, or the answer cannot be read
     */
    public SqlResult query(String statement, long dialedSince)
        throws SqlFailure, InterruptedException {
      return route(endpoint, statement, request -> page(request, dialedSince));
    }

    private Page page(Request request, long dialedSince) throws SqlFailure, InterruptedException {
      String authorization = authorization(endpoint);
      Channel channel = idle != null && KEPT.in(context).take(idle) ? idle : null;
      idle = null;
      SqlExchange reuse = new SqlExchange(endpoint, settings, authorization, request, true);
      if (channel != null && dialed - dialedSince < 0) {
        channel.close();
      } else if (channel != null && reuse.startOn(channel)) {
        try {
          return read(reuse);
        } catch (SqlFailure e) {
          if (e.httpStatus() != 0 || reuse.timedOut()) {
            throw e;
          }
        }
      }
      dialed = context.clock().nanoTime();
      return read(dial(endpoint, authorization, request, true));
    }

    /** When dialing began for the last query's connection, in clock nanoseconds. */
    public long dialed() {
      return dialed;
    }

    private Page read(SqlExchange exchange) throws SqlFailure, InterruptedException {
      try {
        return exchange.read();
      } finally {
        idle = exchange.channel(); // the exchange closes it if it cannot be reused
        KEPT.in(context).keep(endpoint, idle);
      }
    }
  }
}
