package org.questdbsf.deliver;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.ServerReply.Ok;
import org.questdbsf.table.AdmissionDenied;
import org.questdbsf.table.TableWatch;
import org.questdbsf.table.TableWatch.Lookup;
import org.questdbsf.table.TableWatch.LookupResult;
import org.questdbsf.table.TableWatch.Query;
import org.slf4j.Logger;

/**
 * Holds back the OKs that do not prove a commit until an SQL lookup has checked their tables. Also
 * runs the lookups that an admitted connection needs before a frame. Each lookup returns a {@link
 * Decision}, which {@link AckTracker} applies. Loop's thread only.
 */
final class UndecidedOks {
  private static final Logger LOG = EscapingLogger.of(AckTracker.class);

  /** How long undecided OKs wait for the next table lookup while frames are in flight. */
  private static final long LOOKUP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * The outcome of a lookup.
   *
   * @param accepted the OKs that count now, oldest first
   * @param unexplained an OK that fell short and that the lookup does not explain, or null
   * @param denied why nothing more may be sent, or null
   */
  record Decision(LookupResult tables, List<Ok> accepted, Ok unexplained, AdmissionDenied denied) {
    static final Decision NONE = new Decision(LookupResult.SAME, List.of(), null, null);
  }

  /** An OK that waits for a lookup; {@code exact} as in {@link OkAudit#wasExact}. */
  private record Held(Ok ok, boolean exact) {}

  private final SendLoopContext context;
  private TableWatch watch;
  private final StopSignal stopSignal;
  private final InFlight inFlight;
  private final OkAudit audit;
  private final ArrayDeque<Held> held = new ArrayDeque<>();

  private Endpoint endpoint;
  private String failure;
  private Ok questioned; // the newest held OK that fell short, or null
  private boolean moved; // a held OK is of a new table
  private long oldestHeldAt;
  private long newestHeldAt;
  private long lookupAt;
  private boolean lookupFailed;

  UndecidedOks(SendLoopContext context, StopSignal stopSignal, InFlight inFlight, OkAudit audit) {
    this.context = context;

    this.stopSignal = stopSignal;
    this.inFlight = inFlight;
    this.audit = audit;
  }

  /** Resets the state for a new connection. */
  void begin(AdmittedConnection next) {
    endpoint = next.endpoint();
    watch = next.watch();
    held.clear();
    questioned = null;
    moved = false;
  }

  /**
   * Holds an OK that the audit did not reject, if it needs a lookup or would overtake a held one.
   *
   * @return false if it counts at once
   */
  boolean holds(Ok ok, OkAudit.Verdict verdict, long now) {
    if (verdict == OkAudit.Verdict.DOUBTFUL || verdict == OkAudit.Verdict.MOVED) {
      questioned = ok;
      moved |= verdict == OkAudit.Verdict.MOVED;
      watch.unproven(audit.unprovenTable());
    } else if (verdict == OkAudit.Verdict.PROVEN || watch.release().isEmpty()) {
      if (held.isEmpty()) {
        return false;
      }
      if (ok.sequence() <= held.getLast().ok.sequence()) {
        return true;
      }
    }
    if (held.isEmpty()) {
      oldestHeldAt = now;
      lookupAt = now + LOOKUP_NANOS;
      lookupFailed = false;
    }
    held.add(new Held(ok, audit.wasExact()));
    newestHeldAt = now;
    return true;
  }

  /** Whether nothing may be sent before a lookup: the connection may be losing rows. */
  boolean awaitsExplanation() {
    return questioned != null;
  }

  /**
   * Looks the tables up if a held OK or the frame that is about to be sent needs it. Call it once
   * that frame is seen to be published, because its requirements are registered before.
   */
  Decision beforeFrame() throws Disconnect, InterruptedException {
    long now = context.clock().nanoTime();
    failure = null;
    return isLookupDue(now) ? settle(now, true) : refreshIfDue(now);
  }

  /** Looks up all read-only partitions of a frame's table. */
  Decision beforeBackfill(String table) throws Disconnect, InterruptedException {
    Decision decision =
        decide(new Query(context.clock().nanoTime(), true, audit.suspects(), table));
    if (failure == null && lookupFailed) {
      failure = "cannot list the partitions of table '" + table + "'";
    }
    return decision;
  }

  /** Why the next frame must wait: the lookup that it needed has failed. Otherwise null. */
  String failure() {
    return failure;
  }

  /**
   * Looks the tables up if that is due although no frame is about to be sent.
   *
   * @param confirmationsPending whether durable acks are awaited, which a dropped table never gets
   */
  Decision betweenFrames(boolean confirmationsPending) throws Disconnect, InterruptedException {
    long now = context.clock().nanoTime();
    if (isLookupDue(now)) {
      // Skip reading the columns if the held OKs cover all sent frames. A producer may be waiting
      // for these OKs, and deciding them needs no columns.
      return coverAllSent() ? settle(newestHeldAt, false) : settle(now, true);
    }
    return confirmationsPending ? refreshIfDue(now) : Decision.NONE;
  }

  /** Decides the held OKs before the connection ends, so that their frames are not sent again. */
  Decision beforeDisconnect() throws Disconnect, InterruptedException {
    return held.isEmpty() ? Decision.NONE : settle(context.clock().nanoTime(), false);
  }

  /** Nanoseconds until {@link #betweenFrames} has something to do. */
  long untilLookup(long now) {
    return held.isEmpty() ? Long.MAX_VALUE : Math.max(1, lookupAt - now);
  }

  private boolean isLookupDue(long now) {
    return !held.isEmpty() && (now - lookupAt >= 0 || !lookupFailed && coverAllSent());
  }

  private boolean coverAllSent() {
    return held.getLast().ok.sequence() == inFlight.lastSequence();
  }

  private Decision refreshIfDue(long now) throws Disconnect, InterruptedException {
    boolean quiet = inFlight.okFsn() + 1 >= inFlight.nextFsn();
    OptionalLong since = watch.dueSince(quiet, now);
    return since.isPresent() ? settle(since.getAsLong(), true) : Decision.NONE;
  }

  private Decision settle(long since, boolean columns) throws Disconnect, InterruptedException {
    return decide(new Query(since, columns, audit.suspects(), null));
  }

  private Decision decide(Query query) throws Disconnect, InterruptedException {
    Lookup lookup;
    try {
      lookup = stopSignal.interruptibly(() -> watch.lookUp(query));
    } catch (AdmissionDenied denied) {
      return new Decision(LookupResult.UNKNOWN, List.of(), questioned, denied);
    }
    failure = lookup.failure();
    lookupFailed = false;
    return switch (lookup.result()) {
      case REPLACED -> replaced();
      case UNKNOWN -> inconclusive();
      case SAME, ALTERED -> unchanged(lookup);
    };
  }

  /** The tables hold the rows of every OK that arrived before the lookup began. */
  private Decision unchanged(Lookup lookup) {
    audit.tablesUnchanged(lookup.began());
    if (!held.isEmpty() && lookup.began() - newestHeldAt < 0) {
      return new Decision(lookup.result(), List.of(), null, null);
    }
    if (questioned != null) {
      if (moved || !audit.areDoubtedTablesTheSame()) {
        return new Decision(lookup.result(), List.of(), questioned, null);
      }
      questioned = null;
      warnOfEarlyCommits();
    }
    List<Ok> accepted = held.stream().map(Held::ok).toList();
    held.clear();
    audit.clearSuspects();
    return new Decision(lookup.result(), accepted, null, null);
  }

  /**
   * A table was replaced by one that has passed its check. If the server has moved on to the new
   * table without a loss, the frames that it named one by one need not be sent again.
   */
  private Decision replaced() {
    List<Ok> accepted = new ArrayList<>();
    while (moved && !held.isEmpty() && held.getFirst().exact) {
      accepted.add(held.removeFirst().ok);
    }
    return new Decision(LookupResult.REPLACED, accepted, questioned, null);
  }

  /** The server's SQL is busy. */
  private Decision inconclusive() throws Disconnect {
    long now = context.clock().nanoTime();
    lookupAt = now + LOOKUP_NANOS;
    lookupFailed = true;
    long timeout = context.config().ackTimeoutMillis();
    if (!held.isEmpty() && now - oldestHeldAt >= TimeUnit.MILLISECONDS.toNanos(timeout)) {
      throw Disconnect.transport(
          ("could not verify through SQL that acknowledged rows reached the right tables within %s"
                  + " ms (ack_timeout_millis)")
              .formatted(timeout));
    }
    return Decision.NONE;
  }

  private void warnOfEarlyCommits() {
    if (context.engine().warnOnce().isFirst(UndecidedOks.class, endpoint)) {
      LOG.warn(
          "Server {} left commits to table '{}' out of an acknowledgement. SQL shows that the table"
              + " is unchanged, so the rows are not sent again. The server's"
              + " qwp.max.uncommitted.rows may be lower than the rows of a frame; smaller frames"
              + " (frame_rows) avoid this check.",
          endpoint,
          audit.unprovenTable());
    }
  }
}
