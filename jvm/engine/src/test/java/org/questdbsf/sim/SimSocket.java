package org.questdbsf.sim;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.questdbsf.deliver.core.Event;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.testserver.Release;

/** A WebSocket between a {@link SimLoop} and the model server. It keeps each way in order. */
final class SimSocket {
  final Endpoint host;
  final ModelConnection server;
  int pongs;

  private final Simulation world;
  private final Scheduler time;
  private final ArrayDeque<Runnable> held = new ArrayDeque<>();
  private Consumer<Event> client;
  private long stalledUntil;
  private long answered = -1;
  private boolean open = true;
  private boolean lingers; // the client has lost it, and the server has not

  SimSocket(Simulation world, Endpoint host, Consumer<Event> client) {
    this.world = world;
    this.time = world.time;
    this.host = host;
    this.client = client;
    this.server =
        new ModelConnection(world.server, this::reply, () -> carry(() -> end(1000, "closed")));
  }

  private void reply(ServerReply reply) {
    if (!(reply instanceof ServerReply.Ok ok)) {
      carry(() -> client.accept(new Event.Replied(reply)));
      return;
    }
    long madeAt = time.now();
    Runnable arrived = world.oracle.resends(server).acknowledging(ok.sequence() > answered + 1);
    answered = ok.sequence();
    carry(() -> {
      arrived.run();
      if (world.history.release() == Release.V10_2) {
        world.oracle.told(madeAt, time.now());
      }
      client.accept(new Event.Replied(reply));
    });
  }

  private void carry(Runnable arrival) {
    time.after(
        world.latency,
        () -> {
          held.add(arrival);
          deliver();
        });
  }

  private void deliver() {
    while (open && !held.isEmpty() && time.now() >= stalledUntil) {
      held.remove().run();
    }
  }

  /** A stalled socket soon takes no more. */
  boolean isWritable() {
    return held.size() < 4;
  }

  void send(byte[] bytes) {
    long sentAt = time.now();
    carry(() -> server.receive(bytes, sentAt));
  }

  void ping() {
    carry(() -> server.ping(() -> carry(() -> pongs++)));
  }

  /** Sends a close frame, and gives the connection up if its echo takes too long. */
  void close(long waitMillis) {
    send(null);
    time.after(waitMillis * Scheduler.MILLI, () -> cut("close without its echo"));
  }

  void stall(long nanos) {
    stalledUntil = time.now() + nanos;
    time.at(
        stalledUntil,
        () -> {
          deliver();
          client.accept(null);
        });
  }

  /** Breaks the connection. What is on its way is lost. */
  void cut(String cause) {
    if (open && !lingers) {
      world.oracle.broken(server, cause);
      end(CloseInfo.NONE, cause);
    }
  }

  /** Breaks the client's end. What is on its way reaches the server later, as through a proxy. */
  void cutAndDelay(long nanos) {
    if (open && !lingers) {
      lingers = true;
      stall(nanos);
      end(CloseInfo.NONE, "cut");
      client = event -> {};
      time.after(
          nanos + Scheduler.SECOND,
          () -> {
            lingers = false;
            abort();
          });
    }
  }

  private void end(int code, String reason) {
    abort();
    client.accept(new Event.Closed(new CloseInfo(code, reason, null, code == 1000)));
  }

  void abort() {
    if (lingers) {
      return;
    }
    if (open) {
      // The OKs of the frames that a stall has held take another round trip.
      if (stalledUntil > 0 && time.now() <= stalledUntil + 2 * world.latency) {
        world.oracle.broken(server, "stall");
      }
      world.oracle.disconnected(server);
    }
    open = false;
    server.reset();
  }
}
