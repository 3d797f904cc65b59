package org.questdbsf.spark.driver;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.spark.api.java.function.Function;
import org.questdbsf.error.SfException;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.spark.plan.LaneSettings;

/**
 * One round of connection attempts as a lane makes it, on the driver or as a task. Sends no row.
 */
record ServerProbe(LaneSettings lanes) implements Function<Integer, ServerProbe.Away> {
  /**
   * Why a lane would wait.
   *
   * @param host the last server tried
   */
  record Away(String host, String cause) implements Serializable {}

  /** Returns null if a lane would not wait: it would connect, or be refused for good. */
  Away attempt() throws InterruptedException {
    return attempt(ConnectionEvents.IGNORED, QwpConnection::close);
  }

  /** As {@link #attempt()}, and hands over the connection if there is one. */
  Away attempt(ConnectionEvents events, Consumer<QwpConnection> owner) throws InterruptedException {
    ConnectSettings settings = lanes.config().connectSettings();
    List<ConnectFailure> failures = new ArrayList<>();
    for (Endpoint endpoint : settings.endpoints()) {
      try {
        owner.accept(QwpConnection.open(endpoint, settings, events));
        return null;
      } catch (ConnectFailure e) {
        failures.add(e);
      }
    }
    if (failures.stream().allMatch(e -> e.kind() == Kind.AUTH)
        || failures.stream().allMatch(e -> e.kind() == Kind.DURABLE_NOT_GRANTED)) {
      return null;
    }
    return new Away(
        failures.get(failures.size() - 1).endpoint().toString(),
        failures.stream().map(ConnectFailure::getMessage).collect(Collectors.joining("; ")));
  }

  @Override
  public Away call(Integer ignored) throws InterruptedException {
    try {
      lanes.requireSecrets();
    } catch (SfException e) {
      return null; // this is no outage, and the tasks will say what is missing
    }
    return attempt();
  }
}
