package org.questdbsf.deliver;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Instant;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.replay.Transaction;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.OutageNote;
import org.questdbsf.status.SenderState;
import org.slf4j.Logger;

/**
 * Warns while frames are pending and none is acknowledged, whether the server is down, refusing or
 * silent. A task blocked on the ring shows no other sign, because Spark reports no progress until a
 * batch ends. The outage is also recorded for {@code questdb-sf doctor}. Loop's thread only; times
 * are nanoseconds.
 */
final class NoProgressLog {
  static final long FIRST = SECONDS.toNanos(10);
  static final long AGAIN = SECONDS.toNanos(30);

  /** Counting rows reads every frame, which would take too long in a large slot. */
  private static final long MAX_COUNTED_BYTES = 256L << 20;

  private record LastLine(AtomicLong at) {}

  private static final Logger LOG = EscapingLogger.of(NoProgressLog.class);

  private final SendLoopContext context;
  private final OutageNote note = new OutageNote();
  private boolean logged;
  private boolean wasPending;
  private boolean warned;
  private long acked;
  private long since;
  private long next;
  private long checkedAt;

  NoProgressLog(SendLoopContext context) {
    this.context = context;
  }

  /** Call this periodically, and at least after every wait. */
  void check(long now) {
    long unencoded = context.admission().awaited() != null ? 1 : 0;
    Transaction open = context.transaction().get();
    excuseIf(open != null && open.turn() != null && unencoded == 0, now);
    String line = check(now, context.ring().ackedFsn(), context.ring().publishedFsn() + unencoded);
    if (line == null) {
      return;
    }
    SenderState state = context.progress().state();
    if (!warned) {
      if (logged) {
        WarningLog.status(LOG, "sender '{}': {}, host {}", context.name(), line, state.host());
      }
      logged = false;
      context.outageNote().accept(Map.of());
      note.close();
      return;
    }
    Instant at = context.clock().now();
    Map<String, String> entries = OutageNote.entries(state, at.minusNanos(now - since), at);
    if (state.kind() != SenderState.Kind.RECONNECTING || mayLog(now)) {
      logged = true;
      WarningLog.status(
          LOG,
          "sender '{}': {}; {}, host {}: {}. Try: questdb-sf doctor",
          context.name(),
          line,
          state.kind(),
          state.host(),
          entries.get("cause"));
    }
    context.outageNote().accept(entries);
    note.write(pending() + " of sender '" + context.name() + "'", entries);
  }

  /** Leaves time out in which the loop waited for a connection permit. */
  void excuse(long nanos) {
    since += nanos;
    next += nanos;
  }

  /**
   * Leaves out the time since the last check if the producer has its turn, in which it may copy or
   * compare millions of rows.
   */
  void excuseIf(boolean isProducersTurn, long now) {
    excuse(isProducersTurn ? now - checkedAt : 0);
    checkedAt = now;
  }

  /** All senders of a process that wait for the same servers share one line. */
  private boolean mayLog(long now) {
    AtomicLong line =
        context.server().part(LastLine.class, () -> new LastLine(new AtomicLong(now - AGAIN))).at;
    long last = line.get();
    return now - last >= AGAIN && line.compareAndSet(last, now);
  }

  private String pending() {
    SegmentRing ring = context.ring();
    long published = ring.publishedFsn();
    if (ring.bytesUsed() > MAX_COUNTED_BYTES) {
      return (published - ring.ackedFsn()) + " frames";
    }
    long rows = 0;
    for (long fsn = context.head(); fsn <= published; fsn++) {
      rows += context.peek(fsn).rows();
    }
    return rows == 0 ? "the first rows" : rows + " rows";
  }

  /** Call this when the loop ends. */
  void close() {
    note.close();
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
