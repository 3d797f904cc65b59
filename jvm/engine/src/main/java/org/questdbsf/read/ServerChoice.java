package org.questdbsf.read;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.result.ServerInfo;
import org.slf4j.Logger;

/**
 * Chooses the server for a read. By default that is the one that a write would choose, because a
 * replica may lack acknowledged rows.
 *
 * @param target {@code primary}, {@code replica} or {@code any}; null for the default
 * @param zone the zone to prefer among the servers that suit the target; null for none
 */
public record ServerChoice(String target, String zone) {
  private static final Logger LOG = EscapingLogger.of(ServerChoice.class);
  private static final long QUEUE_BYTES = 1 << 16;

  private record Answer(Endpoint host, ServerInfo info) {}

  /**
   * Returns the best server; if none answers, all servers in their order.
   *
   * @throws SfException CONNECT_FAILED if the target is {@code primary} and only replicas answer
   */
  public ServerTables among(ConnectSettings settings) {
    SqlOverHttp sql = new SqlOverHttp(settings);
    List<Endpoint> hosts = settings.endpoints();
    if (hosts.size() == 1 && !"primary".equals(target)) {
      return new ServerTables(sql, hosts);
    }
    List<Answer> answers = new ArrayList<>();
    for (Endpoint host : hosts) {
      greeting(sql, settings, host).ifPresent(info -> answers.add(new Answer(host, info)));
      if (answers.stream().anyMatch(answer -> rank(answer) == 0)) {
        break;
      }
    }
    Answer best = answers.stream().min(Comparator.comparingInt(this::rank)).orElse(null);
    if (best == null) {
      return new ServerTables(sql, hosts);
    }
    if (!suits(best.info())) {
      reportOtherRole(hosts);
    }
    return new ServerTables(sql, List.of(best.host()));
  }

  private void reportOtherRole(List<Endpoint> hosts) {
    if ("primary".equals(target)) {
      throw new SfException(
          ErrorCode.CONNECT_FAILED,
          ("none of %s answers as a primary. Add the primary to addr, or remove target=primary to"
                  + " read from a replica, which may lack the newest rows.")
              .formatted(hosts));
    } else if ("replica".equals(target)) {
      LOG.warn("None of {} answers as a replica, so the read goes to the primary.", hosts);
    } else {
      LOG.warn("None of {} answers as a primary. A replica may lack the newest rows.", hosts);
    }
  }

  /**
   * Lower is better: the role counts most, then the zone; with any role, a primary is preferred.
   */
  private int rank(Answer answer) {
    ServerInfo info = answer.info();
    boolean inZone = zone == null || info.zone().filter(zone::equalsIgnoreCase).isPresent();
    return (suits(info) ? 0 : 4)
        + (inZone ? 0 : 2)
        + ("any".equals(target) && info.replica() ? 1 : 0);
  }

  private boolean suits(ServerInfo info) {
    return "any".equals(target) || info.replica() == "replica".equals(target);
  }

  private static Optional<ServerInfo> greeting(
      SqlOverHttp sql, ConnectSettings settings, Endpoint host) {
    try {
      QueryConnection connection = QueryConnection.open(host, settings, QUEUE_BYTES, sql.context());
      try {
        return Optional.ofNullable(connection.poll(settings.authTimeoutMillis()))
            .map(ServerInfo::of);
      } finally {
        connection.close();
      }
    } catch (ConnectFailure | IOException | SfException e) {
      LOG.info("Not reading from {}: {}", host, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the next request reports it
    }
    return Optional.empty();
  }
}
