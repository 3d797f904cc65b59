package org.questdbsf.net;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.questdbsf.runtime.Clock;

/**
 * Limits how many send loops of a context connect to the same servers at once. Tables take turns,
 * however many loops each has, and a failing table goes last. If budgets differ, the smallest one
 * among the loops that hold or want a permit applies. Thread-safe.
 */
public final class ConnectionPermits {
  /** After holding a permit in vain, a table yields for this many times as long. */
  private static final int PENALTY_FACTOR = 4;

  /** A send loop. */
  public interface Holder {
    /** The number of permits that its budget allows now. */
    int permits();

    /** The table of the frame that it sends first. */
    String table();

    /** Tells it that it has got a permit, or that its permit is wanted. Must not block. */
    void wake();
  }

  private final Clock clock;
  private final Set<Holder> holding = new HashSet<>();
  private final Set<Holder> leaving = new HashSet<>();
  private final Map<Holder, Long> waiting = new LinkedHashMap<>(); // since when
  private final Map<String, Long> yieldsUntil = new HashMap<>(); // by failing table
  private volatile int demand; // holders and waiters
  private volatile boolean contended;
  private volatile long connections;

  ConnectionPermits(Clock clock) {
    this.clock = clock;
  }

  /** Joins the queue, unless the loop is in it. Returns whether the loop has a permit. */
  public synchronized boolean request(Holder loop) {
    if (!holding.contains(loop)) {
      waiting.putIfAbsent(loop, clock.nanoTime());
      grant();
    }
    return holding.contains(loop);
  }

  /** Takes a permit only if that makes nobody wait or leave. */
  public synchronized boolean takeIfFree(Holder loop) {
    return demand < Math.min(limit(), loop.permits()) && request(loop);
  }

  /**
   * Gives a permit back, or leaves the queue.
   *
   * @param wastedNanos how long the loop was connected, if nothing was acknowledged; otherwise 0
   * @return whether no loop has or wants a permit now
   */
  public synchronized boolean release(Holder loop, long wastedNanos) {
    if (holding.remove(loop)) {
      long now = clock.nanoTime();
      yieldsUntil.put(loop.table(), now + PENALTY_FACTOR * wastedNanos);
      waiting.replaceAll((other, since) -> other.table().equals(loop.table()) ? now : since);
    }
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
    long now = clock.nanoTime();
    yieldsUntil.values().removeIf(until -> until - now <= 0);
    for (Holder next = next(limit, now); next != null; next = next(limit, now)) {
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

  /** A failing table that has a permit leaves the last one to others. */
  private Holder next(int limit, long now) {
    int free = limit - holding.size();
    return waiting.keySet().stream()
        .filter(loop -> free > 1 || free == 1 && !(isFailing(loop) && isServed(loop.table())))
        .min(
            Comparator.comparing(this::isFailing)
                .thenComparingLong(loop -> waiting.get(loop) - now))
        .orElse(null);
  }

  private boolean isFailing(Holder loop) {
    return yieldsUntil.containsKey(loop.table());
  }

  private boolean isServed(String table) {
    return holding.stream().anyMatch(loop -> loop.table().equals(table));
  }

  private int limit() {
    return Stream.concat(holding.stream(), waiting.keySet().stream())
        .mapToInt(Holder::permits)
        .min()
        .orElse(Integer.MAX_VALUE);
  }
}
