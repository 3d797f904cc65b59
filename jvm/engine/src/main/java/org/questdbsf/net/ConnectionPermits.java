package org.questdbsf.net;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;

/**
 * Limits how many send loops of a context connect to the same servers at once. Permits are granted
 * in request order. If budgets differ, the smallest one among the loops that hold or want a permit
 * applies. Thread-safe.
 */
public final class ConnectionPermits {
  private static final PerContext<Map<Set<Endpoint>, ConnectionPermits>> ALL =
      PerContext.of(ConcurrentHashMap::new);

  /** A send loop. */
  public interface Holder {
    /** The number of permits that its budget allows now. */
    int permits();

    /** Tells it that it has got a permit, or that its permit is wanted. Must not block. */
    void wake();
  }

  private final Set<Holder> holding = new HashSet<>();
  private final Set<Holder> leaving = new HashSet<>();
  private final Set<Holder> waiting = new LinkedHashSet<>();
  private volatile int demand; // holders and waiters
  private volatile boolean contended;
  private volatile long connections;

  /** The permits for these servers. */
  public static ConnectionPermits of(List<Endpoint> servers, EngineContext engine) {
    return ALL.in(engine).computeIfAbsent(Set.copyOf(servers), key -> new ConnectionPermits());
  }

  /** Joins the queue, unless the loop is in it. Returns whether the loop has a permit. */
  public synchronized boolean request(Holder loop) {
    if (!holding.contains(loop)) {
      waiting.add(loop);
      grant();
    }
    return holding.contains(loop);
  }

  /** Takes a permit only if that makes nobody wait or leave. */
  public synchronized boolean takeIfFree(Holder loop) {
    return demand < Math.min(limit(), loop.permits()) && request(loop);
  }

  /** Gives a permit back, or leaves the queue. Returns whether no loop has or wants one now. */
  public synchronized boolean release(Holder loop) {
    holding.remove(loop);
    leaving.remove(loop);
    waiting.remove(loop);
    grant();
    return demand == 0;
  }

  /** Whether this loop must give its permit back. Only as many loops as necessary are recalled. */
  public boolean recall(Holder loop) {
    if (!contended && demand <= loop.permits()) {
      return false;
    }
    synchronized (this) {
      int excess = holding.size() + waiting.size() - limit();
      return leaving.size() < excess && leaving.add(loop);
    }
  }

  /** Counts a connection. Waiting loops learn from it that an outage is over. */
  public synchronized void connected() {
    connections = connections + 1;
  }

  public long connections() {
    return connections;
  }

  private void grant() {
    int limit = limit();
    while (holding.size() < limit && !waiting.isEmpty()) {
      Holder next = waiting.iterator().next();
      waiting.remove(next);
      holding.add(next);
      next.wake();
    }
    demand = holding.size() + waiting.size();
    contended = demand > limit;
    if (contended) {
      holding.forEach(Holder::wake);
    }
  }

  private int limit() {
    return Stream.concat(holding.stream(), waiting.stream())
        .mapToInt(Holder::permits)
        .min()
        .orElse(Integer.MAX_VALUE);
  }
}
