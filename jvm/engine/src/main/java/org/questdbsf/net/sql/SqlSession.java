package org.questdbsf.net.sql;

import io.netty.channel.Channel;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ForeignText;

/**
 * Runs queries in sequence on one server, keeping the connection for some seconds between them.
 * Only for statements that may run twice: if the server has closed the connection, the query is
 * retried on a new one. One thread at a time.
 */
public final class SqlSession {
  private final SqlOverHttp sql;
  private final ConnectSettings settings;
  private final Endpoint endpoint;
  private Channel kept;
  private long dialed;

  SqlSession(SqlOverHttp sql, ConnectSettings settings, Endpoint endpoint) {
    this.sql = sql;
    this.settings = settings;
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
    String authorization = sql.authorization(endpoint);
    ForeignText foreign = ForeignText.of(authorization);
    Channel channel = kept;
    kept = null;
    SqlExchange again =
        new SqlExchange(endpoint, settings, authorization, statement, foreign, true);
    if (channel != null && dialed - dialedSince < 0) {
      channel.close();
    } else if (channel != null && take(channel, again)) {
      try {
        return read(again, channel, foreign);
      } catch (SqlFailure e) {
        if (e.httpStatus() != 0 || again.timedOut()) {
          throw e;
        }
      }
    }
    dialed = sql.context().clock().nanoTime();
    SqlExchange exchange = sql.dial(endpoint, statement, authorization, foreign, true);
    return read(exchange, exchange.channel(), foreign);
  }

  /** When dialing began for the last query's connection, in clock nanoseconds. */
  public long dialed() {
    return dialed;
  }

  /** Starts the exchange on a parked connection. Returns false if it is no longer usable. */
  private static boolean take(Channel channel, SqlExchange exchange) {
    return channel
        .eventLoop()
        .submit(
            () -> {
              boolean good =
                  channel.isActive() && channel.pipeline().get(ParkedHandler.NAME) != null;
              if (good) {
                channel.pipeline().replace(ParkedHandler.NAME, "exchange", exchange);
              }
              return good;
            })
        .syncUninterruptibly()
        .getNow();
  }

  private SqlResult read(SqlExchange exchange, Channel channel, ForeignText foreign)
      throws SqlFailure, InterruptedException {
    try {
      return SqlOverHttp.read(endpoint, exchange, foreign);
    } finally {
      kept = channel; // the exchange closes it if it cannot be reused
    }
  }
}
