package org.questdbsf.read;

import java.io.IOException;
import java.util.List;
import org.questdbsf.error.ShownLog;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.result.ResultDecoder;
import org.slf4j.Logger;

/** Chooses the server that a write would choose, because a replica may lack acknowledged rows. */
public final class ServerChoice {
  private static final Logger LOG = ShownLog.of(ServerChoice.class);
  private static final long QUEUE_BYTES = 1 << 16;

  private ServerChoice() {}

  /** The first server that takes writes; if there is none, all servers in their order. */
  public static ServerTables of(ConnectSettings settings) {
    SqlOverHttp sql = new SqlOverHttp(settings);
    List<Endpoint> hosts = settings.endpoints();
    if (hosts.size() > 1) {
      for (Endpoint host : hosts) {
        if (takesWrites(sql, settings, host)) {
          return new ServerTables(sql, List.of(host));
        }
      }
      LOG.warn("None of {} answers as a primary. A replica may lack the newest rows.", hosts);
    }
    return new ServerTables(sql, hosts);
  }

  private static boolean takesWrites(SqlOverHttp sql, ConnectSettings settings, Endpoint host) {
    try {
      QueryConnection connection = QueryConnection.open(host, settings, QUEUE_BYTES, sql.context());
      try {
        byte[] greeting = connection.poll(settings.authTimeoutMillis());
        return greeting != null && ResultDecoder.announcesWriter(greeting);
      } finally {
        connection.close();
      }
    } catch (ConnectFailure | IOException e) {
      LOG.info("Not reading from {}: {}", host, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the next request reports it
    }
    return false;
  }
}
