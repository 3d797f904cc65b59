package org.questdbsf.deliver;

import java.util.HashMap;
import java.util.Map;
import org.questdbsf.deliver.core.Action;
import org.questdbsf.net.ConnectFailure;
import org.questdbsf.net.ConnectFailure.Kind;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.PortProbe;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.ws.ConnectionEvents;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.runtime.Clock;

/** Opens the WebSockets of one send loop, no faster than its pacer allows. Loop's thread only. */
final class Connector {
  /** A full server leaves a WebSocket waiting, while the loop holds a connection for SQL. */
  private static final long SCARCE_CONNECT_MILLIS = 5000;

  private final SendLoopContext context;
  private final Clock clock;
  private final StopSignal stopSignal;
  private final ReconnectPacer pacer;
  private final PermitHolder permit;
  private final ConnectSettings settings;

  /** The probe's explanation for each host that hung up at the first attempt. */
  private final Map<Endpoint, ConnectFailure> probed = new HashMap<>();

  Connector(
      SendLoopContext context, StopSignal stopSignal, ReconnectPacer pacer, PermitHolder permit) {
    this.context = context;
    this.clock = context.clock();
    this.stopSignal = stopSignal;
    this.pacer = pacer;
    this.permit = permit;
    this.settings = context.config().connectSettings();
  }

  /**
   * Blocks until a host has answered.
   *
   * @throws InterruptedException when stopping
   */
  QwpConnection dial(Action.Dial dial, ConnectionEvents events)
      throws ConnectFailure, InterruptedException {
    for (long wait; (wait = pacer.waitNanos(dial.firstOfRound(), clock.nanoTime())) > 0; ) {
      stopSignal.pause(wait);
    }
    long began = clock.nanoTime();
    pacer.attempt(dial.firstOfRound(), began);
    try {
      return stopSignal.interruptibly(() -> open(dial.host(), events));
    } catch (ConnectFailure failure) {
      if (failure.kind() == Kind.TRANSPORT) {
        context.server().host(dial.host()).failed(began);
      }
      throw explained(failure);
    }
  }

  /**
   * Where the server may be full, SQL comes first and the WebSocket gets little time. Otherwise all
   * executors could hold one connection and wait for a second.
   */
  private QwpConnection open(Endpoint endpoint, ConnectionEvents events)
      throws ConnectFailure, InterruptedException {
    if (!permit.isScarce()) {
      return QwpConnection.open(endpoint, settings, events, context.engine());
    }
    try {
      context.sql().query(endpoint, "SELECT 1");
    } catch (SqlFailure e) {
      if (e.isUnanswered()) {
        throw ConnectFailure.transport(endpoint, e.describe(), e);
      }
    }
    return QwpConnection.open(
        endpoint, settings.within(SCARCE_CONNECT_MILLIS), events, context.engine());
  }

  /** Once a server has answered, the port is right and a hang-up is an outage. */
  private ConnectFailure explained(ConnectFailure failure) throws InterruptedException {
    if (!failure.hungUp() || context.progress().connectedOnce()) {
      return failure;
    }
    ConnectFailure found = probed.get(failure.endpoint());
    if (found == null) {
      found = stopSignal.interruptibly(() -> PortProbe.explain(failure, settings, clock));
      probed.put(failure.endpoint(), found);
    }
    return found.kind() == Kind.WRONG_PORT ? found : failure;
  }
}
