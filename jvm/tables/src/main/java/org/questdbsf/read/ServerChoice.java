package org.questdbsf.read;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.Server;
import org.questdbsf.net.query.QueryConnection;
import org.questdbsf.qwp.result.ServerInfo;
import org.slf4j.Logger;

/**
 * Chooses the server for a read. By default that is the primary, because a replica may lack
 * acknowledged rows. The default takes a single address without asking for its role.
 *
 * @param target {@code primary}, {@code replica} or {@code any}; null for the default
 * @param zone the zone to prefer among the servers that suit the target; null for none
 */
public record ServerChoice(String target, String zone) {
  private static final Logger LOG = EscapingLogger.of(ServerChoice.class);
  private static final long QUEUE_BYTES = 1 << 16;

  private record Answer(Endpoint host, ServerInfo info) {}

  /**
   * Returns the best server; if none answers, all servers, whose SQL then tells why.
   *
   * @throws SfException CONNECT_FAILED if the primary is required and only replicas answer
   */
  public ServerTables among(ReadServers servers) {
    List<Endpoint> hosts = servers.hosts();
    if (hosts.size() == 1 && !"primary".equals(target)) {
      return servers.tables();
    }
    List<Answer> answers = new ArrayList<>();
    try {
      Answer best =
          servers.retry().rounds(servers.sql().server(), round -> best(servers, round, answers));
      if (!suits(best.info())) {
        rejectReplica(hosts);
      }
      return servers.only(best.host()).tables();
    } catch (ConnectFailure e) {
      if (!answers.isEmpty()) {
        rejectReplica(hosts);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the next request reports it
    }
    return new ServerTables(servers.sql(), hosts);
  }

  /** Empty if no server answers, or if the primary is required and may come back. */
  private Optional<Answer> best(ReadServers servers, HostRound round, List<Answer> answers)
      throws InterruptedException {
    Server server = servers.sql().server();
    answers.clear();
    for (Endpoint host : server.byHealth(servers.hosts())) {
      if (answers.stream().noneMatch(answer -> rank(answer) == 0)) {
        round.first(server, List.of(host), next -> greeting(servers, next)).ifPresent(answers::add);
      }
    }
    round
        .failures()
        .forEach(e -> LOG.info("Not reading from {}: {}", e.endpoint(), e.getMessage()));
    return answers.stream()
        .min(Comparator.comparingInt(this::rank))
        .filter(best -> suits(best.info()) || !requiresPrimary() || !round.mayPass());
  }

  private boolean requiresPrimary() {
    return target == null || target.equals("primary");
  }

  private void rejectReplica(List<Endpoint> hosts) {
    if (requiresPrimary()) {
      throw new SfException(
          ErrorCode.CONNECT_FAILED,
          ("none of %s answers as a primary. Add the primary to addr, or set target=any to read a"
                  + " DataFrame from a replica, which may lack the newest rows.")
              .formatted(hosts));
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

  private static Answer greeting(ReadServers servers, Endpoint host)
      throws ConnectFailure, InterruptedException {
    QueryConnection connection = servers.open(host, QUEUE_BYTES, Map.of());
    try {
      byte[] greeting = connection.poll(servers.config().authTimeoutMillis());
      if (greeting == null) {
        throw new IOException("no greeting within auth_timeout_ms");
      }
      return new Answer(host, ServerInfo.of(greeting));
    } catch (IOException | SfException e) {
      throw ConnectFailure.transport(host, e.getMessage(), e);
    } finally {
      connection.close();
    }
  }
}
