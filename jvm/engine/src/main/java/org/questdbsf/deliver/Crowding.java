package org.questdbsf.deliver;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.table.AdmissionCheck;
import org.questdbsf.table.AdmissionDenied;

/**
 * Keeps the loops of a context from starving their own SQL on a server that is at its limit of
 * connections: a loop that waits long for SQL beside others gives up its place. One instance per
 * loop; loop's thread only.
 */
final class Crowding {
  private static final long LEAST_PATIENCE_MILLIS = 2000;
  private static final long RECENT_NANOS = MINUTES.toNanos(1);

  /** The connections of all loops. */
  private static final PerContext<Set<QwpConnection>> OPEN =
      PerContext.of(ConcurrentHashMap::newKeySet);

  /** When a loop last waited long for each server's SQL, in clock nanoseconds. */
  private static final PerContext<Map<Endpoint, Long>> STARVED_AT =
      PerContext.of(ConcurrentHashMap::new);

  private final Set<QwpConnection> open;
  private final Map<Endpoint, Long> starvedAt;
  private final Clock clock;
  private long patienceMillis = LEAST_PATIENCE_MILLIS;
  private QwpConnection current;
  private boolean gaveWay;

  Crowding(EngineContext engine) {
    open = OPEN.in(engine);
    starvedAt = STARVED_AT.in(engine);
    clock = engine.clock();
  }

  /** Whether another loop is connected to this server. */
  boolean hasOthers(Endpoint endpoint) {
    return open.stream()
        .anyMatch(other -> !other.equals(current) && other.endpoint().equals(endpoint));
  }

  /** Counts this loop's new connection until it ends. */
  void join(QwpConnection connection) {
    current = connection;
    gaveWay = false;
    open.add(connection);
    connection.onClose(() -> open.remove(connection));
  }

  /** Denies admission, long before the check would time out, if SQL finds no room. */
  void requireRoom(AdmissionCheck check) throws AdmissionDenied, InterruptedException {
    if (hasOthers(current.endpoint())) {
      long start = clock.nanoTime();
      try {
        check.requireAnswer(current.endpoint(), patienceMillis);
      } finally {
        waitedSince(start);
      }
    }
  }

  /** Runs SQL, and resets the connection if that takes long. It must await no reply. */
  <T, X extends Exception> T givingWay(StopSignal.Interruptible<T, X> sql)
      throws X, InterruptedException {
    if (gaveWay || !hasOthers(current.endpoint())) {
      return sql.run();
    }
    long start = clock.nanoTime();
    Future<?> abort = current.abortAfter(patienceMillis);
    try {
      return sql.run();
    } finally {
      gaveWay = !abort.cancel(false);
      waitedSince(start);
    }
  }

  /** Whether {@link #givingWay} has ended the connection. */
  boolean gaveWay() {
    return gaveWay;
  }

  /** Whether a loop has lately waited long for this server's SQL. If not, it may just hang. */
  boolean isRecent() {
    Long at = starvedAt.get(current.endpoint());
    return at != null && clock.nanoTime() - at < RECENT_NANOS;
  }

  /** A server that is only slow soon gets the time that it needs. */
  private void waitedSince(long start) {
    long waited = NANOSECONDS.toMillis(clock.nanoTime() - start);
    patienceMillis = Math.max(LEAST_PATIENCE_MILLIS, 2 * waited);
    if (waited >= LEAST_PATIENCE_MILLIS) {
      starvedAt.put(current.endpoint(), clock.nanoTime());
    }
  }
}
