package org.questdbsf.net.sql;

import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.Map;
import org.questdbsf.net.Endpoint;

/**
 * The idle SQL connections of a context. They give way to statements that need a connection of
 * their own, which would otherwise starve on a server that has room for just one beside the lanes.
 * Thread-safe.
 */
final class KeptConnections {
  private final Map<Channel, Endpoint> idle = new HashMap<>();
  private final Map<Endpoint, Integer> waiting = new HashMap<>();

  /** Keeps a connection, or closes it if a statement needs its place. */
  synchronized void keep(Endpoint endpoint, Channel channel) {
    idle.keySet().removeIf(kept -> !kept.isOpen());
    if (waiting.containsKey(endpoint)) {
      channel.close();
    } else {
      idle.put(channel, endpoint);
    }
  }

  /** Takes a connection back. Returns false if it has given way. */
  synchronized boolean take(Channel channel) {
    return idle.remove(channel) != null;
  }

  /** Keeps no connection to a server until {@link #release}. */
  synchronized void makeRoom(Endpoint endpoint) {
    waiting.merge(endpoint, 1, Integer::sum);
    for (Channel channel : Map.copyOf(idle).keySet()) {
      if (idle.remove(channel, endpoint)) {
        channel.close();
      }
    }
  }

  synchronized void release(Endpoint endpoint) {
    waiting.computeIfPresent(endpoint, (key, count) -> count == 1 ? null : count - 1);
  }
}
