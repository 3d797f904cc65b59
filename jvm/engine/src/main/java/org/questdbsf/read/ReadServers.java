package org.questdbsf.read;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableEntry;
import org.questdbsf.net.Backoff;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;

/** The servers of one cursor: connects with failover, and waits in a way that can be cancelled. */
final class ReadServers {
  /** How often a wait looks for cancellation. */
  static final long POLL_MILLIS = 100;

  /** Spark retries a failed task, so this only has to bridge a restart. */
  private static final long OUTAGE_MILLIS = 30_000;

  /** A server is silent until a query has its first rows, so this is far above its own limit. */
  private static final long SILENCE_MILLIS = 600_000;

  /** The sequencer counts a transaction before it is visible. */
  private static final String VERSION =
      "SELECT sequencerTxn FROM wal_tables() WHERE name = %s AND writerTxn = sequencerTxn";

  private final SenderConfig config;
  private final ConnectSettings settings;
  private final EngineContext context;
  private final Runnable cancellation;
  private Endpoint endpoint;

  ReadServers(SenderConfig config, EngineContext context, Runnable cancellation) {
    this.config = config;
    this.settings = config.connectSettings();
    this.context = context;
    this.cancellation = cancellation;
  }

  /** The server of the last connection. */
  Endpoint endpoint() {
    return endpoint;
  }

  /**
   * Connects to the first server that accepts.
   *
   * @param same whether only the last server will do, because another may hold other rows
   */
  QueryConnection connect(boolean same, long maxQueuedBytes, Map<String, String> headers)
      throws InterruptedException {
    return retried(
        same, host -> QueryConnection.open(host, settings, maxQueuedBytes, headers, context));
  }

  /** The identity of the table that has a name now; empty if there is none. */
  Optional<String> identity(boolean same, String table) throws InterruptedException {
    SqlOverHttp sql = new SqlOverHttp(settings, context);
    return retried(
        same,
        host -> {
          try {
            return TableCache.of(sql, host).entry(table).map(TableEntry::identity);
          } catch (SqlFailure e) {
            throw e.on(host);
          }
        });
  }

  /** Tries the servers in order, again and again during an outage. */
  private <T> T retried(boolean same, HostRound.Attempt<T> attempt) throws InterruptedException {
    long budget =
        config.isSet(ConnectKey.RECONNECT_MAX_DURATION_MILLIS)
            ? config.reconnectMaxDurationMillis()
            : OUTAGE_MILLIS;
    Backoff backoff = backoff();
    long start = now();
    while (true) {
      HostRound round = new HostRound();
      Optional<T> result =
          round.first(
              same ? List.of(endpoint) : settings.endpoints(),
              host -> {
                checkCancelled();
                T answer = attempt.on(host);
                endpoint = host;
                return answer;
              });
      if (result.isPresent()) {
        return result.get();
      }
      long left = budget == 0 ? Long.MAX_VALUE : budget - millisSince(start);
      if (left <= 0 || !round.mayPass()) {
        ErrorCode code = round.only(Kind.AUTH) ? ErrorCode.AUTH_FAILED : ErrorCode.CONNECT_FAILED;
        throw new SfException(code, round.describe(), round.failures().get(0));
      }
      pause(Math.min(left, backoff.nextSleepMillis()));
    }
  }

  /**
   * Returns a value that is equal at two times only if the table's rows did not change between
   * them; empty if the last server cannot tell.
   */
  Optional<List<Object>> version(String table) throws InterruptedException {
    try {
      String sql = VERSION.formatted(Sql.literal(table));
      return new SqlOverHttp(settings, context).query(endpoint, sql).rows().stream().findFirst();
    } catch (SqlFailure e) {
      return Optional.empty();
    }
  }

  Backoff backoff() {
    return new Backoff(
        config.reconnectInitialBackoffMillis(),
        config.reconnectMaxBackoffMillis(),
        ThreadLocalRandom.current());
  }

  /** How long a server may send nothing before its connection counts as lost. */
  long silenceMillis() {
    return config.isSet(ConnectKey.ACK_TIMEOUT_MILLIS) ? config.ackTimeoutMillis() : SILENCE_MILLIS;
  }

  void pause(long millis) throws InterruptedException {
    for (long left = millis; left > 0; left -= POLL_MILLIS) {
      checkCancelled();
      Thread.sleep(Math.min(left, POLL_MILLIS));
    }
  }

  void checkCancelled() {
    cancellation.run();
  }

  long now() {
    return context.clock().nanoTime();
  }

  long millisSince(long start) {
    return TimeUnit.NANOSECONDS.toMillis(now() - start);
  }
}
