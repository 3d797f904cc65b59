package org.questdbsf.metadata;

import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.net.ConnectionLimit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/** Derives the default of {@code max_connections} from a server's settings. */
public final class ServerLimits {
  /** The setting that limits the writers of one table. */
  public static final String WRITERS = "cairo.wal.writer.pool.max.segments";

  private static final int WRITERS_IN_SEGMENT = 32;
  private static final long ANSWER_MILLIS = 2000;
  private static final long KEEP_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private volatile OptionalInt connections; // null until the server is asked
  private volatile long askedAt;

  private ServerLimits() {}

  /**
   * Three quarters of the server's limit of connections, and at most as many as may write to one
   * table. The usual default if the server does not show its settings; empty if it does not answer.
   */
  public static OptionalInt maxConnections(SqlOverHttp sql, Endpoint host)
      throws InterruptedException {
    ServerLimits limits = of(sql, host);
    long now = sql.context().clock().nanoTime();
    OptionalInt known = limits.connections;
    if (known == null || now - limits.askedAt > (known.isPresent() ? KEEP_NANOS : RETRY_NANOS)) {
      known = ask(sql.within(ANSWER_MILLIS), host);
      limits.askedAt = now;
      limits.connections = known;
    }
    return known;
  }

  /** Forgets the limits of a host that may have restarted. */
  static void forget(SqlOverHttp sql, Endpoint host) {
    of(sql, host).connections = null;
  }

  private static ServerLimits of(SqlOverHttp sql, Endpoint host) {
    return sql.server().host(host).part(ServerLimits.class, ServerLimits::new);
  }

  /** As {@link #maxConnections}, without its cache and its short time limit. */
  public static OptionalInt ask(SqlOverHttp sql, Endpoint host) throws InterruptedException {
    try {
      Map<String, String> shown =
          ServerSettings.read(
              query -> sql.query(host, query).rows(), ConnectionLimit.SETTING, WRITERS);
      long connections =
          ServerSettings.number(shown, ConnectionLimit.SETTING, ConnectionLimit.DEFAULT) * 3 / 4;
      long writers = ServerSettings.number(shown, WRITERS, Integer.MAX_VALUE) * WRITERS_IN_SEGMENT;
      return OptionalInt.of((int) Math.min(connections, writers));
    } catch (SqlFailure e) {
      return e.isPermanent() ? OptionalInt.of(ConnectionBudget.DEFAULT) : OptionalInt.empty();
    }
  }
}
