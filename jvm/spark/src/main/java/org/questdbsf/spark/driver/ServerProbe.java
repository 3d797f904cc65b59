package org.questdbsf.spark.driver;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.spark.api.java.function.Function;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.Server;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.plan.LaneSettings;

/**
 * Tests whether a lane could connect, by trying each server once. Runs on the driver or as a task,
 * and sends no rows.
 */
record ServerProbe(LaneSettings lanes) implements Function<Object, String> {
  /**
   * Why a lane would wait.
   *
   * @param host the last server tried
   */
  record Unreachable(String host, String cause) {}

  /** Returns null if a lane would not wait: it would connect, or be refused for good. */
  Unreachable attempt() throws InterruptedException {
    return attempt(ConnectionEvents.IGNORED, QwpConnection::close);
  }

  /** As {@link #attempt()}, and hands over the connection if there is one. */
  Unreachable attempt(ConnectionEvents events, Consumer<QwpConnection> owner)
      throws InterruptedException {
    ConnectSettings settings = lanes.config().connectSettings();
    HostRound round = new HostRound();
    List<Endpoint> hosts = settings.endpoints();
    Server server = Server.of(settings, EngineContext.shared());
    var connection = round.first(server, hosts, host -> QwpConnection.open(host, settings, events));
    connection.ifPresent(owner);
    if (connection.isPresent() || round.only(Kind.AUTH) || round.only(Kind.DURABLE_NOT_GRANTED)) {
      return null;
    }
    return new Unreachable(hosts.get(hosts.size() - 1).toString(), round.describe());
  }

  /** Returns the cause, or no text. Any driver and any serializer can read a text. */
  @Override
  public String call(Object ignored) throws InterruptedException {
    try {
      lanes.requireSecrets();
    } catch (SfException e) {
      return ""; // this is no outage, and the tasks will say what is missing
    }
    return Optional.ofNullable(attempt()).map(Unreachable::cause).orElse("");
  }
}
