package org.questdbsf.deliver;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Instant;
import java.util.Map;
import org.questdbsf.error.ShownLog;
import org.questdbsf.status.SenderState;
import org.slf4j.Logger;

/**
 * Warns while frames are pending and none is acknowledged, whether the server is down, refusing or
 * silent. A task blocked on the ring shows no other sign, because Spark reports no progress until a
 * batch ends. The outage is also recorded in the slot for {@code questdb-sf doctor}. Loop's thread
 * only; times are nanoseconds.
 */
final class NoProgressLog {
  static final long FIRST = SECONDS.toNanos(10);
  static final long AGAIN = SECONDS.toNanos(60);

  private static final Logger LOG = ShownLog.of(NoProgressLog.class);

  private final SendLoopContext context;
  private boolean wasPending;
  private boolean warned;
  private long acked;
  private long since;
  private long next;

  NoProgressLog(SendLoopContext context) {
    this.context = context;
  }

  /** Call this periodically, and at least after every wait. */
  void check(long now) {
    String line = check(now, context.ring().ackedFsn(), context.ring().publishedFsn());
    if (line != null) {
      SenderState state = context.progress().state();
      LOG.warn(
          "sender '{}': {}; {}, host {}: {}",
          context.name(),
          line,
          state.kind(),
          state.host(),
          cause(state));
      context.outageNote().accept(warned ? note(state, now) : Map.of());
    }
  }

  private Map<String, String> note(SenderState state, long now) {
    Instant at = context.clock().now();
    return Map.of(
        "state", state.kind().name(),
        "host", String.valueOf(state.host()),
        "attempts", Integer.toString(state.attempts()),
        "cause", cause(state),
        "since", state.since().toString(),
        "waiting_since", at.minusNanos(now - since).toString(),
        "noted_at", at.toString());
  }

  private static String cause(SenderState state) {
    return state.kind() == SenderState.Kind.OK ? "connected" : String.valueOf(state.cause());
  }

  /**
   * Checks how long frames have waited.
   *
   * @return the message to log, or null
   */
  String check(long now, long ackedFsn, long publishedFsn) {
    long seconds = NANOSECONDS.toSeconds(now - since);
    boolean pending = publishedFsn > ackedFsn;
    if (!pending || !wasPending || ackedFsn != acked) {
      String recovery = warned ? "frames are acknowledged again after " + seconds + " s" : null;
      wasPending = pending;
      warned = false;
      acked = ackedFsn;
      since = now;
      next = now + FIRST;
      return recovery;
    }
    if (now - next < 0) {
      return null;
    }
    warned = true;
    next = now + AGAIN;
    return "no frame was acknowledged for %s s, %s pending"
        .formatted(seconds, publishedFsn - ackedFsn);
  }
}
