package org.questdbsf.deliver;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.net.ws.DurableAckLedger;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.net.ws.TableTxn;
import org.questdbsf.reject.TableActivity;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.TerminalFailure;

/**
 * Advances the ring's watermark from the server's cumulative acknowledgements. The watermark covers
 * only sent frames that an OK proves ({@link OkAudit}), and never splits a deferred group. In
 * durable mode it covers only durable frames. Loop's thread only.
 */
final class AckTracker {
  /** How long undecided OKs wait for the next table lookup while frames are in flight. */
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final SendLoopContext context;
  private final Clock clock;
  private final SegmentRing ring;
  private final InFlight inFlight;
  private final OkAudit audit;
  private final AckRejections rejections;
  private final TableActivity activity;
  private final Runnable onProgress;
  private final DurableAckLedger durableAcks = new DurableAckLedger();

  /** OKs that wait for a lookup to confirm the identity of their tables. */
  private final ArrayDeque<ServerReply.Ok> undecided = new ArrayDeque<>();

  private long undecidedSince;
  private long newestUndecided;
  private long lookAt;
  private boolean lookFailed;
  private boolean durable;
  private AdmittedConnection admitted;

  /**
   * @param onProgress runs whenever the watermark or the highest accepted OK may have advanced
   */
  AckTracker(
      SendLoopContext context,
      InFlight inFlight,
      OkAudit audit,
      AckRejections rejections,
      TableActivity activity,
      Runnable onProgress) {
    this.context = context;
    this.clock = context.clock();
    this.ring = context.ring();
    this.inFlight = inFlight;
    this.audit = audit;
    this.rejections = rejections;
    this.activity = activity;
    this.onProgress = onProgress;
  }

  /** Resets the state for a new connection. */
  void begin(AdmittedConnection next) {
    admitted = next;
    durable = next.connection().durableAck();
    durableAcks.reset();
    undecided.clear();
    audit.begin(clock.nanoTime());
  }

  /** Whether durable acks are pending. */
  boolean confirmationsPending() {
    return durableAcks.waiting() > 0;
  }

  /**
   * Handles an OK.
   *
   * @return the reason to disconnect if the OK fails the audit, otherwise null
   */
  Disconnect onOk(ServerReply.Ok ok) throws TerminalFailure {
    long now = clock.nanoTime();
    List<TableTxn> tables = audit.known(ok.tables());
    activity.accepted(tables, now);
    ServerReply.Ok ours = new ServerReply.Ok(ok.sequence(), tables);
    OkAudit.Verdict verdict = audit.judge(ok.sequence(), tables, now);
    if (verdict == OkAudit.Verdict.UNPROVEN) {
      verdict = rejections.secondOpinion(ok, admitted);
    }
    switch (verdict) {
      case UNPROVEN -> {
        return rejections.reject(ours, audit.whichTable(), audit.why(), admitted);
      }
      case UNDECIDED -> {
        if (context.admission().identifiesTables(admitted.connection().endpoint())) {
          hold(ours, now);
        } else {
          accept(ours);
        }
      }
      case PROVEN -> {
        if (undecided.isEmpty()) {
          accept(ours);
        } else if (ours.sequence() > undecided.getLast().sequence()) {
          undecided.add(ours);
          newestUndecided = now;
        }
      }
    }
    return null;
  }

  private void hold(ServerReply.Ok ok, long now) {
    if (undecided.isEmpty()) {
      undecidedSince = now;
      lookAt = now + LOOK_NANOS;
      lookFailed = false;
    }
    undecided.add(ok);
    newestUndecided = now;
  }

  private void accept(ServerReply.Ok ok) {
    inFlight.ok(context.plan().boundary(inFlight.fsnOf(ok.sequence())));
    if (durable) {
      acknowledgeSequence(durableAcks.onOk(ok.sequence(), ok.tables()));
    } else {
      acknowledgeSequence(ok.sequence());
    }
    onProgress.run();
  }

  /** Whether any OKs are waiting for a table lookup. */
  boolean awaitsLook() {
    return !undecided.isEmpty();
  }

  /**
   * Whether a lookup is due: the undecided OKs cover all sent frames or have waited long enough.
   */
  boolean isLookDue(long now) {
    return !undecided.isEmpty()
        && (now - lookAt >= 0
            || !lookFailed && inFlight.isLastSent(undecided.getLast().sequence()));
  }

  /** Nanoseconds until the timer of {@link #isLookDue} expires. */
  long untilLook(long now) {
    return undecided.isEmpty() ? Long.MAX_VALUE : Math.max(1, lookAt - now);
  }

  /**
   * Records that a lookup started at or after {@code since} found the tables unchanged, so they
   * contain the rows acknowledged before it. A lookup cannot confirm an OK that is newer than
   * itself.
   */
  void sameTables(long since) {
    audit.same(since);
    while (!undecided.isEmpty() && since - newestUndecided >= 0) {
      accept(undecided.removeFirst());
    }
  }

  /**
   * Records that a lookup was inconclusive because the server's SQL is busy.
   *
   * @return the reason to disconnect if OKs have waited too long, otherwise null
   */
  Disconnect unknownTables(long now) {
    lookAt = now + LOOK_NANOS;
    lookFailed = true;
    long longest = context.config().ackTimeoutMillis();
    if (!undecided.isEmpty() && now - undecidedSince >= TimeUnit.MILLISECONDS.toNanos(longest)) {
      return Disconnect.of(
          Disconnect.Kind.TRANSPORT,
          ("whether acknowledged rows went to the right tables could not be looked up through"
                  + " SQL for %s ms (ack_timeout_millis)")
              .formatted(longest));
    }
    return null;
  }

  void onDurableAck(ServerReply.DurableAck ack) {
    if (durable) {
      acknowledgeSequence(durableAcks.onDurableAck(audit.known(ack.tables())));
      onProgress.run();
    }
  }

  private void acknowledgeSequence(long sequence) {
    if (sequence >= 0) {
      long before = ring.ackedFsn();
      long now = clock.nanoTime();
      long fsn = context.plan().boundary(inFlight.fsnOf(sequence));
      if (fsn > before) {
        context.counters().framesAcked.add(fsn - before);
        context.times().acknowledged(before + 1, fsn, now, context.counters());
        context.counters().bytesSettled.add(inFlight.releaseBytes(fsn));
        ring.acknowledge(fsn);
      }
    }
  }

  /** Drops the head frames through {@code lastFsn} by advancing the watermark. */
  void giveUp(long lastFsn) {
    context.counters().framesDropped.add(lastFsn - ring.ackedFsn());
    context.counters().bytesSettled.add(inFlight.releaseBytes(lastFsn));
    for (long unsent = inFlight.nextFsn(); unsent <= lastFsn; unsent++) {
      context.counters().bytesSettled.add(ring.frameLength(unsent));
    }
    ring.acknowledge(lastFsn);
    onProgress.run();
  }
}
