package org.questdbsf.net.sql;

import io.netty.channel.Channel;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Supplier;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Dialer;
import org.questdbsf.net.Endpoint;
import org.questdbsf.runtime.EngineContext;

/**
 * SQL over {@code GET /exec} on the same port as the WebSocket, with the same TLS, credentials and
 * time-outs; uses no proxy and follows no redirects. Blocking, interruptible, one connection per
 * query. Thread-safe.
 */
public final class SqlOverHttp {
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
   * @throws InterruptedException when interrupted; whether the statement ran is then unknown
   */
  public SqlResult query(Endpoint endpoint, String sql) throws SqlFailure, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    return dial(endpoint, authorization(endpoint), sql, false).read();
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
  private SqlExchange dial(Endpoint endpoint, String authorization, String sql, boolean keepAlive)
      throws SqlFailure, InterruptedException {
    Supplier<SqlExchange> exchanges =
        () -> new SqlExchange(endpoint, settings, authorization, sql, keepAlive);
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
      String authorization = authorization(endpoint);
      Channel channel = idle;
      idle = null;
      SqlExchange reuse = new SqlExchange(endpoint, settings, authorization, statement, true);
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
      return read(dial(endpoint, authorization, statement, true));
    }

    /** When dialing began for the last query's connection, in clock nanoseconds. */
    public long dialed() {
      return dialed;
    }

    private SqlResult read(SqlExchange exchange) throws SqlFailure, InterruptedException {
      try {
        return exchange.read();
      } finally {
        idle = exchange.channel(); // the exchange closes it if it cannot be reused
      }
    }
  }
}
