package org.questdbsf.net.sql;

import io.netty.channel.Channel;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Dialer;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.Login;
import org.questdbsf.net.Retry;
import org.questdbsf.net.Server;
import org.questdbsf.net.sql.SqlExchange.Page;
import org.questdbsf.net.sql.SqlExchange.Request;
import org.questdbsf.runtime.EngineContext;

/**
 * SQL over {@code GET /exec}, or {@linkplain SqlPaths another path}, on the same port as the
 * WebSocket, with the same TLS, credentials and time-outs; follows no redirects. Blocking,
 * interruptible and thread-safe. All clients of a context that log in alike share one {@link
 * KeptConnection} to a server, which closes after some seconds without a statement.
 *
 * <p>A statement that is too long for a URL goes to {@link SqlOverQwp} instead.
 */
public final class SqlOverHttp {

  /** The statements that may run twice, as one does whose kept connection the server had closed. */
  private static final Pattern REPEATABLE = Pattern.compile("(?i)\\W*(select|show|explain)\\b");

  /** By default a server has 63 KiB for a request's head, and keeps the statement there twice. */
  static final int MAX_URL_BYTES = 30 << 10;

  /** Any proxy takes a URL of this length, so it refuses such a request for its other headers. */
  static final int SHORT_URL_BYTES = 2 << 10;

  /** Statements that belong together. */
  public interface Statements<T> {
    /** Runs them. */
    T run() throws SqlFailure, InterruptedException;
  }

  /** Answers statements in place of the network, as the model server of a simulation does. */
  @FunctionalInterface
  public interface Transport {
    /** Runs one statement, and fails if that takes longer than the time-out. */
    SqlResult run(Endpoint endpoint, String sql, long timeoutMillis)
        throws SqlFailure, InterruptedException;
  }

  private final Transport transport; // null for the network
  private final ConnectSettings settings;
  private final EngineContext context;
  private final Retry retry;
  private final Server server;

  /** Uses the TLS, credentials and time-outs of these settings, and the network of this process. */
  public SqlOverHttp(ConnectSettings settings) {
    this(settings, EngineContext.shared());
  }

  /** Uses these settings and the network of the given context. */
  public SqlOverHttp(ConnectSettings settings, EngineContext context) {
    this(settings, context, Retry.NEVER, null);
  }

  /** Sends its statements through a transport instead of the network. */
  public SqlOverHttp(ConnectSettings settings, EngineContext context, Transport transport) {
    this(settings, context, Retry.NEVER, transport);
  }

  private SqlOverHttp(
      ConnectSettings settings, EngineContext context, Retry retry, Transport transport) {
    this.transport = transport;
    this.retry = retry;
    this.settings = Objects.requireNonNull(settings, "settings");
    this.context = Objects.requireNonNull(context, "context");
    this.server = Server.of(settings, context);
  }

  /** Returns a client whose time-outs are at most this long. */
  public SqlOverHttp within(long millis) {
    return new SqlOverHttp(settings.within(millis), context, retry, transport);
  }

  /** Returns a client that waits at least this long for an answer. */
  public SqlOverHttp answeredWithin(int millis) {
    return new SqlOverHttp(settings.answeredWithin(millis), context, retry, transport);
  }

  /** Returns a client that waits out passing failures, but repeats no change that may have run. */
  public SqlOverHttp with(Retry patience) {
    return new SqlOverHttp(settings, context, patience, transport);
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
    return exclusively(endpoint, () -> watched(endpoint, new Request(sql, null, false)));
  }

  /**
   * As {@link #query}, for one of the connector's own questions about tables. Only the errors that
   * {@link SqlFailure} lists are final for these.
   *
   * @param aside whether it may be slow; see {@link #exclusivelyAside}
   */
  public SqlResult lookUp(Endpoint endpoint, String sql, boolean aside)
      throws SqlFailure, InterruptedException {
    Statements<SqlResult> lookup =
        () -> {
          try {
            return watched(endpoint, new Request(sql, null, aside));
          } catch (SqlFailure e) {
            e.ofLookup = true;
            throw e;
          }
        };
    return aside
        ? retried(endpoint, () -> exclusivelyAside(endpoint, lookup))
        : exclusively(endpoint, lookup);
  }

  /** Runs slow lookups one at a time, on one more connection, which lasts while any are waiting. */
  public <T> T exclusivelyAside(Endpoint endpoint, Statements<T> statements)
      throws SqlFailure, InterruptedException {
    KeptConnection aside = aside(endpoint);
    if (aside.isLockedByMe()) {
      return statements.run();
    }
    return locked(
        endpoint,
        aside,
        () -> {
          try {
            return statements.run();
          } finally {
            if (!aside.isAwaited()) {
              aside.retireIfDialedBy(context.clock().nanoTime());
            }
          }
        });
  }

  private KeptConnection aside(Endpoint endpoint) {
    return server().host(endpoint).part(Aside.class, () -> new Aside(new KeptConnection())).kept;
  }

  private record Aside(KeptConnection kept) {}

  /** As {@link #query}, on a connection of its own: for a user's query, and all that reads rows. */
  public SqlResult queryAside(Endpoint endpoint, String sql)
      throws SqlFailure, InterruptedException {
    return retried(endpoint, () -> watched(endpoint, new Request(sql, null, true)));
  }

  /** Returns the rows of a query, which runs once on a WebSocket such as a read opens. */
  public List<List<Object>> queryAsRead(Endpoint endpoint, String sql)
      throws SqlFailure, InterruptedException {
    return new QwpStatement(endpoint, settings, context, "a query").run(sql).rows();
  }

  /**
   * Opens a WebSocket. After a first 404, SQL tells a withdrawn route from a server without QWP.
   */
  public <T> T upgrade(Endpoint endpoint, HostRound.Attempt<T> open)
      throws ConnectFailure, InterruptedException {
    try {
      return open.on(endpoint);
    } catch (ConnectFailure e) {
      if (e.httpStatus() != 404
          || e.kind() == ConnectFailure.Kind.TRANSPORT
          || !server().host(endpoint).hasServed(path())) {
        throw e;
      }
    }
    try {
      query(endpoint, "SELECT 1");
    } catch (SqlFailure e) {
      throw e.on(endpoint);
    }
    return open.on(endpoint); // the route may just have come back
  }

  /**
   * Waits for the server's connection, at most for the auth time-out, and keeps other threads from
   * it meanwhile. A client that retries gives the connection up for each pause, and starts over.
   */
  public <T> T exclusively(Endpoint endpoint, Statements<T> statements)
      throws SqlFailure, InterruptedException {
    return kept(endpoint).isLockedByMe()
        ? statements.run()
        : retried(endpoint, () -> locked(endpoint, kept(endpoint), statements));
  }

  /**
   * Runs statements with this client's patience. After a passing failure, all of them run again.
   */
  public <T> T retried(Endpoint endpoint, Statements<T> statements)
      throws SqlFailure, InterruptedException {
    if (retry.equals(Retry.NEVER)) {
      return statements.run();
    }
    try {
      return retry
          .first(
              server(),
              List.of(endpoint),
              host -> {
                try {
                  return Optional.ofNullable(statements.run());
                } catch (SqlFailure e) {
                  throw e.on(host);
                }
              })
          .orElse(null);
    } catch (ConnectFailure e) {
      throw ((SqlFailure) e.getCause()).finalIf(true);
    }
  }

  private <T> T locked(Endpoint endpoint, KeptConnection kept, Statements<T> statements)
      throws SqlFailure, InterruptedException {
    if (!kept.lock(settings.authTimeoutMillis())) {
      String message =
          "cannot run SQL on %s: no response to an earlier statement within %s ms"
              + " (auth_timeout_ms)";
      throw new SqlFailure(0, message.formatted(endpoint, settings.authTimeoutMillis()), null);
    }
    try {
      return statements.run();
    } finally {
      kept.unlock();
    }
  }

  /** Closes the server's connection if it was dialed by this time of the clock, and says so. */
  public boolean disconnectIfDialedBy(Endpoint endpoint, long time) {
    return kept(endpoint).retireIfDialedBy(time);
  }

  /** Closes the server's connection. The next statement opens another. */
  public void disconnect(Endpoint endpoint) {
    disconnectIfDialedBy(endpoint, context.clock().nanoTime());
  }

  private KeptConnection kept(Endpoint endpoint) {
    return server().host(endpoint).part(KeptConnection.class, KeptConnection::new);
  }

  private SqlResult watched(Endpoint endpoint, Request request)
      throws SqlFailure, InterruptedException {
    OwnedBy owned = OwnedBy.of(request.sql(), settings.owner());
    try {
      return route(endpoint, new Request(owned.sql(), request.limit(), request.costly()));
    } catch (SqlFailure e) {
      FailureListeners.tell(context, request.sql(), owned.explain(e));
      throw e;
    }
  }

  /** Sends a statement in a URL if it fits, and otherwise over QWP. */
  private SqlResult route(Endpoint endpoint, Request request)
      throws SqlFailure, InterruptedException {
    if (path().equals(ConnectSettings.SQL_OFF)) {
      throw new SqlFailure(
          SqlFailure.Source.NO_SQL, 0, "SQL is turned off (sql_path=off)", null, null);
    }
    if (transport != null) {
      return transport.run(endpoint, request.sql(), settings.authTimeoutMillis());
    }
    boolean repeatable = REPEATABLE.matcher(request.sql()).lookingAt();
    int bytes = URLEncoder.encode(request.sql(), StandardCharsets.UTF_8).length();
    if (bytes <= SHORT_URL_BYTES || bytes + authorizationLength(endpoint) / 2 <= MAX_URL_BYTES) {
      try {
        SqlPaths.Attempt attempt =
            (path, sql) -> whole(endpoint, new Request(sql, null, request.costly(), path));
        return paths(endpoint).run(request.sql(), repeatable, attempt);
      } catch (SqlFailure e) {
        if (bytes <= SHORT_URL_BYTES || !e.mayBeTooLong(repeatable)) {
          throw e.finalIf(!repeatable && e.mayHaveRun());
        }
      }
    }
    if (!request.costly()) {
      disconnect(endpoint); // the WebSocket takes its place in the budget
    }
    try {
      var statement = new QwpStatement(endpoint, settings, context, "a long SQL statement");
      return new SqlOverQwp(statement).query(request.sql());
    } catch (SqlFailure e) {
      throw e.finalIf(!repeatable && e.mayHaveRun());
    }
  }

  /** Fetches the rest of a result that {@code http.security.max.response.rows} has cut. */
  private SqlResult whole(Endpoint endpoint, Request request)
      throws SqlFailure, InterruptedException {
    Page first = page(endpoint, request);
    List<List<Object>> rows = new ArrayList<>(first.result().rows());
    while (rows.size() < first.total()) {
      String rest = (rows.size() + 1) + "," + first.total();
      Page next =
          page(endpoint, new Request(request.sql(), rest, request.costly(), request.path()));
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

  private SqlPaths paths(Endpoint endpoint) {
    return new SqlPaths(path(), server.host(endpoint));
  }

  /** The value of {@code sql_path}. */
  public String path() {
    return settings.sqlPath();
  }

  /** What the context knows of this client's server. */
  public Server server() {
    return server;
  }

  private int authorizationLength(Endpoint endpoint) {
    try {
      return Objects.toString(settings.credentials().resolve(endpoint), "").length();
    } catch (ConnectFailure e) {
      return 0; // the request itself fails for this reason
    }
  }

  private Page page(Endpoint endpoint, Request request) throws SqlFailure, InterruptedException {
    Login.Request<Page> exchange =
        authorization -> {
          try {
            return page(endpoint, request, authorization);
          } catch (SqlFailure e) {
            throw e.on(endpoint);
          }
        };
    try {
      return Login.send(server, endpoint, settings, path(), exchange);
    } catch (ConnectFailure e) {
      throw SqlFailure.of(e);
    }
  }

  private Page page(Endpoint endpoint, Request request, String authorization)
      throws SqlFailure, InterruptedException {
    Supplier<SqlExchange> exchanges =
        () -> new SqlExchange(endpoint, settings, authorization, request);
    boolean own = request.costly() && !aside(endpoint).isLockedByMe();
    KeptConnection kept =
        own ? new KeptConnection() : request.costly() ? aside(endpoint) : kept(endpoint);
    Channel channel = kept.take();
    SqlExchange reuse = exchanges.get();
    if (channel != null && reuse.startOn(channel, server())) {
      try {
        return read(reuse, kept);
      } catch (SqlFailure e) {
        if (!e.hungUp || !REPEATABLE.matcher(request.sql()).lookingAt()) {
          throw e;
        }
      }
    }
    if (!own) { // otherwise it is not kept
      kept.dialing(context.clock().nanoTime());
    }
    try {
      return read(Dialer.of(context).dial(endpoint, settings, exchanges), kept);
    } catch (ConnectFailure e) {
      throw new SqlFailure(0, e.getMessage(), e);
    }
  }

  private static Page read(SqlExchange exchange, KeptConnection kept)
      throws SqlFailure, InterruptedException {
    try {
      return exchange.read();
    } finally {
      kept.keep(exchange.channel()); // the exchange closes it if it cannot be reused
    }
  }
}
