package org.questdbsf.deliver;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.config.Policy;
import org.questdbsf.deliver.SendLoopContext.Frames;
import org.questdbsf.error.ShownLog;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.DurableAckLedger;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.net.ws.ServerReply.TableTxn;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.Refusal.Retryability;
import org.questdbsf.reject.SenderError;
import org.questdbsf.reject.TableActivity;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;

/**
 * Advances the ring's watermark from the server's cumulative acknowledgements. The watermark covers
 * only sent frames that an OK proves ({@link OkAudit}), and never splits a deferred group. In
 * durable mode it covers only durable frames. An OK that falls short is held, and nothing more is
 * sent, until a lookup explains it; if none can, its frames are sent again. Loop's thread only.
 */
final class AckTracker {
  private static final Logger LOG = ShownLog.of(AckTracker.class);

  /** A dropped table explains one rejection, or two if it races with the replay, but no more. */
  private static final int EXPLAINED_BY_DROPS = 2;

  /** How long undecided OKs wait for the next table lookup while frames are in flight. */
  private static final long LOOKUP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** An OK that waits for a lookup; {@code exact} as in {@link OkAudit#wasExact}. */
  private record Held(ServerReply.Ok ok, boolean exact) {}

  private final SendLoopContext context;
  private final Clock clock;
  private final SegmentRing ring;
  private final InFlight inFlight;
  private final OkAudit audit;
  private final RefusalHandler refusals;
  private final TableActivity activity;
  private final Runnable onProgress;
  private final DurableAckLedger durableAcks = new DurableAckLedger();

  /** OKs that wait for a lookup to confirm the identity of their tables. */
  private final ArrayDeque<Held> undecided = new ArrayDeque<>();

  private ServerReply.Ok questioned; // the newest held OK that fell short, or null
  private boolean moved; // a held OK is of a new table
  private boolean unexplained; // a lookup did not explain the questioned OK
  private long undecidedSince;
  private long newestUndecided;
  private long lookupAt;
  private boolean lookupFailed;
  private boolean durable;
  private AdmittedConnection admitted;
  private long rejectedHead = -1;
  private int headRejections; // OKs rejected while rejectedHead was the head frame

  /**
   * @param onProgress runs whenever the watermark or the highest accepted OK may have advanced
   */
  AckTracker(
      SendLoopContext context,
      InFlight inFlight,
      OkAudit audit,
      RefusalHandler refusals,
      TableActivity activity,
      Runnable onProgress) {
    this.context = context;
    this.clock = context.clock();
    this.ring = context.ring();
    this.inFlight = inFlight;
    this.audit = audit;
    this.refusals = refusals;
    this.activity = activity;
    this.onProgress = onProgress;
  }

  /** Resets the state for a new connection. */
  void begin(AdmittedConnection next) {
    admitted = next;
    durable = next.connection().durableAck();
    durableAcks.reset();
    undecided.clear();
    questioned = null;
    moved = false;
    unexplained = false;
    // SQL cannot say which transaction must become durable.
    audit.begin(
        clock.nanoTime(),
        table -> durable ? null : context.admission().identity(next.endpoint(), table));
  }

  /** Whether durable acks are pending. */
  boolean confirmationsPending() {
    return durableAcks.waiting() > 0;
  }

  /** Handles an OK. Disconnects if it fails the audit. */
  void onOk(ServerReply.Ok ok) throws Disconnect, TerminalFailure {
    long now = clock.nanoTime();
    List<TableTxn> tables = audit.known(ok.tables());
    activity.accepted(tables, now);
    ServerReply.Ok ours = new ServerReply.Ok(ok.sequence(), tables);
    OkAudit.Verdict verdict = audit.judge(ok.sequence(), tables, now);
    if (verdict == OkAudit.Verdict.UNPROVEN) {
      verdict = reassess(ok);
    }
    switch (verdict) {
      case UNPROVEN -> throw reject(ours);
      case DOUBTFUL, MOVED -> {
        questioned = ours;
        moved |= verdict == OkAudit.Verdict.MOVED;
        context.admission().unproven(admitted.endpoint(), audit.unprovenTable());
        hold(ours, now);
      }
      case UNDECIDED -> {
        if (context.admission().identifiesTables(admitted.endpoint())) {
          hold(ours, now);
        } else {
          acceptInTurn(ours, now);
        }
      }
      case PROVEN -> acceptInTurn(ours, now);
    }
  }

  /** OKs are cumulative, so none may overtake a held one. */
  private void acceptInTurn(ServerReply.Ok ok, long now) {
    if (undecided.isEmpty()) {
      accept(ok);
    } else if (ok.sequence() > undecided.getLast().ok.sequence()) {
      hold(ok, now);
    }
  }

  private void hold(ServerReply.Ok ok, long now) {
    if (undecided.isEmpty()) {
      undecidedSince = now;
      lookupAt = now + LOOKUP_NANOS;
      lookupFailed = false;
    }
    undecided.add(new Held(ok, audit.wasExact()));
    newestUndecided = now;
  }

  private void accept(ServerReply.Ok ok) {
    inFlight.ok(context.plan().boundary(inFlight.fsnOf(ok.sequence())));
    acknowledgeSequence(durable ? durableAcks.onOk(ok.sequence(), ok.tables()) : ok.sequence());
    onProgress.run();
  }

  /** Whether any OKs are waiting for a table lookup. */
  boolean awaitsLookup() {
    return !undecided.isEmpty();
  }

  /** Whether nothing may be sent before a lookup: the connection may be losing rows. */
  boolean awaitsExplanation() {
    return questioned != null;
  }

  /**
   * Whether a lookup is due: the undecided OKs cover all sent frames or have waited long enough.
   */
  boolean isLookupDue(long now) {
    return !undecided.isEmpty()
        && (now - lookupAt >= 0
            || !lookupFailed && undecided.getLast().ok.sequence() == inFlight.lastSequence());
  }

  /** Nanoseconds until the timer of {@link #isLookupDue} expires. */
  long untilLookup(long now) {
    return undecided.isEmpty() ? Long.MAX_VALUE : Math.max(1, lookupAt - now);
  }

  /**
   * Records that a lookup started at or after {@code since} found the tables unchanged, so they
   * contain the rows acknowledged before it. A lookup cannot confirm an OK that is newer than
   * itself.
   */
  void tablesUnchanged(long since) {
    audit.tablesUnchanged(since);
    if (undecided.isEmpty() || since - newestUndecided < 0) {
      return;
    }
    if (questioned != null) {
      unexplained = moved || !audit.areDoubtedTablesTheSame();
      if (unexplained) {
        return;
      }
      questioned = null;
      warnOfEarlyCommits();
    }
    while (!undecided.isEmpty()) {
      accept(undecided.removeFirst().ok);
    }
  }

  /** Disconnects if {@link #tablesUnchanged} could not vouch for an OK that fell short. */
  void rejectIfUnexplained() throws Disconnect, TerminalFailure {
    if (unexplained) {
      throw reject(questioned);
    }
  }

  /**
   * Records that a table was replaced by one that has passed its check. If the server has moved on
   * to the new table without a loss, the frames that it named one by one need not be sent again.
   */
  void tablesReplaced() throws Disconnect, TerminalFailure {
    while (moved && !undecided.isEmpty() && undecided.getFirst().exact) {
      accept(undecided.removeFirst().ok);
    }
    if (questioned != null && inFlight.fsnOf(questioned.sequence()) > inFlight.okFsn()) {
      throw reject(questioned);
    }
  }

  /** Records that a table failed its check, which ends the connection. */
  void tablesDenied() {
    if (questioned != null) {
      context.inbox().offer(countRejection(questioned));
    }
  }

  private void warnOfEarlyCommits() {
    if (context.engine().warnOnce().isFirst(AckTracker.class, admitted.endpoint())) {
      LOG.warn(
          "Server {} left commits to table '{}' out of an acknowledgement. SQL shows that the table"
              + " is unchanged, so the rows are not sent again. The server's"
              + " qwp.max.uncommitted.rows may be lower than the rows of a frame; smaller frames"
              + " (frame_rows) avoid this check.",
          admitted.endpoint(),
          audit.unprovenTable());
    }
  }

  /**
   * Records that a lookup was inconclusive because the server's SQL is busy.
   *
   * @throws Disconnect if OKs have waited too long
   */
  void lookupInconclusive(long now) throws Disconnect {
    lookupAt = now + LOOKUP_NANOS;
    lookupFailed = true;
    long timeout = context.config().ackTimeoutMillis();
    if (!undecided.isEmpty() && now - undecidedSince >= TimeUnit.MILLISECONDS.toNanos(timeout)) {
      throw Disconnect.transport(
          ("could not verify through SQL that acknowledged rows reached the right tables within %s"
                  + " ms (ack_timeout_millis)")
              .formatted(timeout));
    }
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
  void drop(long lastFsn) {
    context.counters().framesDropped.add(lastFsn - ring.ackedFsn());
    context.counters().bytesSettled.add(inFlight.releaseBytes(lastFsn));
    for (long unsent = inFlight.nextFsn(); unsent <= lastFsn; unsent++) {
      context.counters().bytesSettled.add(ring.frameLength(unsent));
    }
    ring.acknowledge(lastFsn);
    onProgress.run();
  }

  /**
   * Evaluates an unproven OK against earlier ones. Rejections on successive connections rule out a
   * dropped table. In that case the tables are identified by SQL if possible, and a server that has
   * never named a table is assumed not to name tables.
   */
  private OkAudit.Verdict reassess(ServerReply.Ok ok) {
    Endpoint endpoint = admitted.endpoint();
    boolean nameless = ok.tables().isEmpty() && !activity.namesTables();
    if (nameless && activity.isNameless()) {
      return OkAudit.Verdict.PROVEN;
    }
    if (rejectionsOfHead() < EXPLAINED_BY_DROPS) {
      return OkAudit.Verdict.UNPROVEN;
    }
    if (nameless) {
      if (activity.foundNameless()) {
        reportNameless(endpoint);
      }
      return OkAudit.Verdict.PROVEN;
    }
    return context.admission().identifiesTables(endpoint)
        ? OkAudit.Verdict.UNDECIDED
        : OkAudit.Verdict.UNPROVEN;
  }

  private int rejectionsOfHead() {
    return rejectedHead == context.head() ? headRejections : 0;
  }

  private void reportNameless(Endpoint endpoint) {
    String text =
        ("Server %s acknowledges rows without naming their tables. Its OKs cannot be audited, so"
                + " rows lost when a table is dropped, renamed or recreated will go undetected.")
            .formatted(endpoint);
    LOG.warn("sender '{}': {}", context.name(), text);
    context.notice(text);
  }

  /**
   * Ignores an OK that does not prove what it acknowledges. The connection must be replaced,
   * because the server may lose rows written through it. All unacknowledged frames are sent again.
   *
   * @return the reason to disconnect
   * @throws TerminalFailure if repeated rejections make the head frame poison or exhaust the outage
   *     budget
   */
  private Disconnect reject(ServerReply.Ok ok) throws TerminalFailure {
    context.admission().unproven(admitted.endpoint(), audit.unprovenTable());
    SenderError error = countRejection(ok);
    if (headRejections > EXPLAINED_BY_DROPS) {
      return refusals.refused(error, Retryability.UNCLEAR);
    }
    context.inbox().offer(error);
    return Disconnect.of(Disconnect.Kind.FRAME, error.describe());
  }

  /** Counts and logs a rejected OK, and returns the error to report. */
  private SenderError countRejection(ServerReply.Ok ok) {
    String table = audit.unprovenTable();
    long first = context.head();
    long last = inFlight.fsnOf(ok.sequence());
    headRejections = rejectionsOfHead() + 1;
    rejectedHead = first;
    context.counters().acksRejected.increment();
    String text =
        ("the acknowledgement of frames %s to %s proves nothing for table '%s': it %s. The table"
                + " may have been dropped, renamed or recreated, and rows discarded; or a frame"
                + " reached the server's qwp.max.uncommitted.rows. All unacknowledged frames are"
                + " sent again through a new connection, which may duplicate rows")
            .formatted(first, last, table, audit.reason());
    Frames frames = new Frames(first, last, table, 0);
    SenderError error =
        context.error(
            Category.PROTOCOL_VIOLATION,
            Policy.RETRY,
            -1,
            ok.sequence(),
            frames,
            text,
            admitted.host());
    if (!context.inbox().logs()) {
      LOG.warn("sender '{}': {}", context.name(), error.describe());
    }
    return error;
  }
}
