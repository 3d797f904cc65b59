package org.questdbsf.read;

import java.util.List;
import java.util.Map;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.Retry;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.EngineContext;

/** The hosts that a read or a catalog may use, and how long it waits for them. */
public record ReadServers(SenderConfig config, List<Endpoint> hosts, SqlOverHttp sql, Retry retry) {
  /** Enough to bridge a restart. */
  private static final long OUTAGE_MILLIS = 30_000;

  /** A server is silent until a query has its first rows, so this is far above its own limit. */
  private static final long SILENCE_MILLIS = 600_000;

  /**
   * All hosts of these settings.
   *
   * @param stream learns of the waits of a read in a stream; null for any other read. A failure
   *     would end the stream, so by default such a read waits without a limit
   * @param cancellation is run often during a wait, and ends it by throwing
   */
  public static ReadServers of(
      SenderConfig config, Retry.Observer stream, Runnable cancellation, EngineContext context) {
    long millis = stream != null ? 0 : OUTAGE_MILLIS;
    if (config.isSet(ConnectKey.RECONNECT_MAX_DURATION_MILLIS)) {
      millis = config.reconnectMaxDurationMillis();
    }
    long first = config.reconnectInitialBackoffMillis();
    Retry retry =
        new Retry(millis, first, config.reconnectMaxBackoffMillis(), cancellation, stream);
    SqlOverHttp sql = new SqlOverHttp(config.connectSettings(), context);
    return new ReadServers(config, config.endpoints(), sql, retry);
  }

  /** Keeps to one host, because another may hold other rows. */
  public ReadServers only(Endpoint host) {
    return new ReadServers(config, List.of(host), sql, retry);
  }

  /** Their tables. */
  public ServerTables tables() {
    return new ServerTables(sql, hosts, retry);
  }

  QueryConnection open(Endpoint host, long maxQueuedBytes, Map<String, String> headers)
      throws ConnectFailure, InterruptedException {
    ConnectSettings settings = config.connectSettings();
    return sql.upgrade(
        host, to -> QueryConnection.open(to, settings, maxQueuedBytes, headers, sql.context()));
  }

  /** How long a server may send nothing before its connection counts as lost. */
  public long silenceMillis() {
    return config.isSet(ConnectKey.ACK_TIMEOUT_MILLIS) ? config.ackTimeoutMillis() : SILENCE_MILLIS;
  }
}
