package org.questdbsf.deliver;

import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.admission.TableWatch.LookupResult;
import org.questdbsf.config.Policy;
import org.questdbsf.deliver.SendLoopContext.Frames;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.DurableAckLedger;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.net.ws.ServerReply.TableTxn;
import org.questdbsf.qwp.Names;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.FrameRefusal.Retryability;
import org.questdbsf.reject.SenderError;
import org.questdbsf.reject.TableActivity;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;

/**
 * Advances the ring's watermark from the server's cumulative acknowledgements. The watermark covers
 * only sent frames that an OK proves ({@link OkAudit}), and never splits a deferred group. In
 * durable mode it covers only durable frames. {@link UndecidedOks} holds the OKs that need a
 * lookup; if none can explain an OK that falls short, its frames are sent again. Loop's thread
 * only.
 */
final class AckTracker {
  private static final Logger LOG = EscapingLogger.of(AckTracker.class);

  /** A dropped table explains one rejection, or two if it races with the replay, but no more. */
  private static final int EXPLAINED_BY_DROPS = 2;

  private final SendLoopContext context;
  private final Clock clock;
  private final SegmentRing ring;
  private final InFlight inFlight;
  private final OkAudit audit;
  private final RefusalHandler refusals;
  private final TableActivity activity;
  private TableWatch watch;
  private final UndecidedOks undecided;
  private final DurableAckLedger durableAcks = new DurableAckLedger();

  /** Frames behind the head that a server has stored, while an earlier one must be sent again. */
  private final NavigableSet<Long> stored = new TreeSet<>();

  private boolean durable;
  private AdmittedConnection admitted;
  private long rejectedHead = -1;
  private int headRejections; // OKs rejected while rejectedHead was the head frame

  AckTracker(
      SendLoopContext context,
      InFlight inFlight,
      OkAudit audit,
      UndecidedOks undecided,
      RefusalHandler refusals,
      TableActivity activity) {
    this.context = context;
    this.clock = context.clock();
    this.ring = context.ring();

    this.inFlight = inFlight;
    this.audit = audit;
    this.undecided = undecided;
    this.refusals = refusals;
    this.activity = activity;
  }

  /** Resets the state for a new connection. */
  void begin(AdmittedConnection next) {
    admitted = next;
    watch = next.watch();
    durable = next.connection().durableAck();
    durableAcks.reset();
    undecided.begin(next);
    audit.onCommit(watch::committed);
    // In durable mode the audit gets no table identities. A lookup could not explain a shortfall
    // there, because SQL cannot say which transaction must become durable.
    audit.begin(
        clock.nanoTime(),
        table -> durable || watch.match(table) == null ? null : watch.match(table).identity(),
        () -> watch.release().orElse(ServerRelease.UNKNOWN));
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
    OkAudit.Verdict verdict = audit.validate(ok.sequence(), tables, now);
    if (verdict == OkAudit.Verdict.UNPROVEN) {
      verdict = reassess(ok);
    }
    if (verdict == OkAudit.Verdict.UNPROVEN
        && (durable || !watch.hasOthersThan(audit.fallenShort()))) {
      throw reject(ours);
    }
    if (!undecided.holds(ours, verdict, now)) {
      accept(ours);
    }
  }

  private void accept(ServerReply.Ok ok) {
    inFlight.ok(context.plan().boundary(inFlight.fsnOf(ok.sequence())));
    acknowledgeSequence(durable ? durableAcks.onOk(ok.sequence(), ok.tables()) : ok.sequence());
    refusals.settled();
  }

  /**
   * Applies the outcome of a lookup.
   *
   * @return whether a column was removed or has another type
   */
  boolean apply(UndecidedOks.Decision decision) throws Disconnect, TerminalFailure {
    for (int i = 0; i < decision.accepted().size(); i++) {
      accept(decision.accepted().get(i));
    }
    ServerReply.Ok unexplained = decision.unexplained();
    if (decision.spared() != null && !durable) {
      spare(decision.spared());
    }
    if (unexplained != null && inFlight.fsnOf(unexplained.sequence()) > inFlight.okFsn()) {
      throw reject(unexplained);
    }
    if (decision.tables() == LookupResult.REPLACED) {
      throw Disconnect.of(
          Disconnect.Kind.FRAME,
          "a table was dropped, renamed or recreated; the server may lose rows sent on a"
              + " connection that wrote to the old table");
    }
    return decision.tables() == LookupResult.ALTERED;
  }

  private void spare(UndecidedOks.Spared spared) {
    long last = inFlight.fsnOf(spared.sequence());
    for (long fsn = context.head(); fsn <= last; fsn++) {
      String table = context.peek(fsn).table();
      ReplayPlan.Unit unit = context.plan().unitOf(fsn);
      if (table != null
          && unit.first() == unit.last()
          && !spared.except().contains(Names.fold(table))) {
        stored.add(fsn);
      }
    }
    long leading = ring.ackedFsn();
    while (stored.contains(leading + 1)) {
      leading++;
    }
    inFlight.ok(leading);
    acknowledge(leading);
  }

  /** Whether a frame's rows are in their table, although the watermark has not passed it. */
  boolean isStored(long fsn) {
    return !stored.isEmpty() && stored.contains(fsn);
  }

  void onDurableAck(ServerReply.DurableAck ack) {
    if (durable) {
      acknowledgeSequence(durableAcks.onDurableAck(audit.known(ack.tables())));
      refusals.settled();
    }
  }

  private void acknowledgeSequence(long sequence) {
    if (sequence >= 0) {
      acknowledge(context.plan().boundary(inFlight.fsnOf(sequence)));
    }
  }

  private void acknowledge(long fsn) {
    long before = ring.ackedFsn();
    if (fsn > before) {
      context.counters().framesAcked.add(fsn - before);
      context.times().acknowledged(before + 1, fsn, clock.nanoTime(), context.counters());
      context.counters().bytesSettled.add(inFlight.releaseBytes(fsn));
      ring.acknowledge(fsn);
      if (!stored.isEmpty()) {
        stored.headSet(fsn, true).clear();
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
    refusals.settled();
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
    return watch.release().isPresent() ? OkAudit.Verdict.UNDECIDED : OkAudit.Verdict.UNPROVEN;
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
    watch.unproven(audit.unprovenTable());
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
                + " reached the server's qwp.max.uncommitted.rows. Its unacknowledged frames are"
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
