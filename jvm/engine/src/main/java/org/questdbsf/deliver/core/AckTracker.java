package org.questdbsf.deliver.core;

import java.util.List;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.admission.TableWatch.LookupResult;
import org.questdbsf.config.Policy;
import org.questdbsf.deliver.core.Context.Frames;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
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
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.TerminalFailure;
import org.slf4j.Logger;

/**
 * Advances the ring's watermark from the server's cumulative acknowledgements. The watermark covers
 * only sent frames that an OK proves ({@link OkAudit}), and never splits a deferred group. In
 * durable mode it covers only durable frames. {@link HeldOks} holds the OKs that need a lookup; if
 * none can explain an OK that falls short, its frames are sent again.
 */
final class AckTracker {
  private static final Logger LOG = EscapingLogger.of(AckTracker.class);

  /** A dropped table explains one rejection, or two if it races with the replay, but no more. */
  private static final int EXPLAINED_BY_DROPS = 2;

  private final Context context;
  private final SegmentRing ring;
  private final Link link;
  private final TableWatch tables;
  private final InFlight inFlight;
  private final OkAudit audit;
  private final HeldOks held;
  private final FrameHistory history;
  private final RefusalHandler refusals;
  private final TableActivity activity;
  private final DurableAckLedger durableAcks = new DurableAckLedger();
  private final boolean durable;

  AckTracker(
      Context context, Wire wire, HeldOks held, FrameHistory history, RefusalHandler refusals) {
    this.context = context;
    this.ring = context.ring;
    this.link = wire.link();
    this.tables = wire.tables();
    this.inFlight = wire.inFlight();
    this.audit = wire.audit();
    this.held = held;
    this.history = history;
    this.refusals = refusals;
    this.activity = context.parts.server().part(TableActivity.class, TableActivity::new);
    this.durable = link.durable();
    audit.onCommit((table, transaction, rows, now) ->
        tables.committed(table, transaction, rows, inFlight.fsnOf(audit.answered()), now));
    // In durable mode the audit gets no table identities. A lookup could not explain a shortfall
    // there, because SQL cannot say which transaction must become durable.
    audit.begin(
        context.now(),
        table -> durable || tables.match(table) == null ? null : tables.match(table).identity(),
        () -> tables.release().orElse(ServerRelease.UNKNOWN));
  }

  /** Whether durable acks are pending. */
  boolean confirmationsPending() {
    return durableAcks.waiting() > 0;
  }

  /**
   * Handles an OK. Disconnects if it fails the audit.
   *
   * @param isOfCheckedTables whether a lookup between the frames and their commit has found no
   *     table replaced, so that the OK need only name the tables
   */
  void onOk(ServerReply.Ok ok, boolean isOfCheckedTables) throws Disconnect, TerminalFailure {
    long now = context.now();
    List<TableTxn> named = audit.known(ok.tables());
    activity.accepted(named, now);
    ServerReply.Ok ours = new ServerReply.Ok(ok.sequence(), named);
    OkAudit.Evidence verdict = audit.validate(ok.sequence(), named, now);
    if (verdict == OkAudit.Evidence.UNDECIDED && isOfCheckedTables) {
      verdict = OkAudit.Evidence.PROVEN;
    } else if (verdict == OkAudit.Evidence.UNPROVEN) {
      verdict = reassess(ok);
    }
    if (verdict == OkAudit.Evidence.UNPROVEN
        && (durable || !tables.hasOthersThan(audit.fallenShort()))) {
      throw reject(ours);
    }
    if (!held.holds(ours, verdict)) {
      accept(ours);
    }
  }

  private void accept(ServerReply.Ok ok) {
    inFlight.ok(context.plan.boundary(inFlight.fsnOf(ok.sequence())));
    acknowledgeSequence(durable ? durableAcks.onOk(ok.sequence(), ok.tables()) : ok.sequence());
    refusals.released(inFlight);
  }

  /** Lets held OKs count. */
  void accept(List<ServerReply.Ok> oks) {
    for (int i = 0; i < oks.size(); i++) {
      accept(oks.get(i));
    }
  }

  /** Applies what follows from a lookup. */
  void apply(HeldOks.Decision decision) throws Disconnect, TerminalFailure {
    accept(decision.accepted());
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
  }

  private void spare(HeldOks.Spared spared) {
    long last = inFlight.fsnOf(spared.sequence());
    for (long fsn = context.head(); fsn <= last; fsn++) {
      String table = context.peek(fsn).table();
      ReplayPlan.Unit unit = context.plan.unitOf(fsn);
      if (table != null
          && unit.first() == unit.last()
          && !spared.except().contains(Names.fold(table))) {
        history.markStored(fsn);
      }
    }
    long leading = ring.ackedFsn();
    while (history.isStored(leading + 1)) {
      leading++;
    }
    inFlight.ok(leading);
    acknowledge(leading);
  }

  void onDurableAck(ServerReply.DurableAck ack) {
    if (durable) {
      acknowledgeSequence(durableAcks.onDurableAck(audit.known(ack.tables())));
      refusals.released(inFlight);
    }
  }

  private void acknowledgeSequence(long sequence) {
    if (sequence >= 0) {
      acknowledge(context.plan.boundary(inFlight.fsnOf(sequence)));
    }
  }

  private void acknowledge(long fsn) {
    long before = ring.ackedFsn();
    if (fsn > before) {
      context.counters.framesAcked.add(fsn - before - history.takeLeftOut());
      context.parts.times().acknowledged(before + 1, fsn, context.now(), context.counters);
      context.counters.bytesSettled.add(inFlight.releaseBytes(fsn));
      ring.acknowledge(fsn);
      history.release(fsn);
    }
  }

  /** Drops one frame of a transaction, whose other frames are sent again. */
  void leaveOut(long fsn) {
    context.counters.framesDropped.increment();
    history.leaveOut(fsn);
  }

  /** Drops the head frames through {@code lastFsn} by advancing the watermark. */
  void drop(long lastFsn) {
    context.counters.framesDropped.add(lastFsn - ring.ackedFsn());
    context.counters.bytesSettled.add(inFlight.releaseBytes(lastFsn));
    for (long unsent = inFlight.nextFsn(); unsent <= lastFsn; unsent++) {
      context.counters.bytesSettled.add(ring.frameLength(unsent));
    }
    ring.acknowledge(lastFsn);
    history.release(lastFsn);
    refusals.released(inFlight);
  }

  /**
   * Evaluates an unproven OK against earlier ones. Rejections on successive connections rule out a
   * dropped table. In that case the tables are identified by SQL if possible, and a server that has
   * never named a table is assumed not to name tables.
   */
  private OkAudit.Evidence reassess(ServerReply.Ok ok) {
    Endpoint endpoint = link.endpoint();
    boolean nameless = ok.tables().isEmpty() && !activity.namesTables();
    if (nameless && activity.isNameless()) {
      return OkAudit.Evidence.PROVEN;
    }
    if (history.headRejections() < EXPLAINED_BY_DROPS) {
      return OkAudit.Evidence.UNPROVEN;
    }
    if (nameless) {
      if (activity.foundNameless()) {
        reportNameless(endpoint);
      }
      return OkAudit.Evidence.PROVEN;
    }
    return tables.checksAll() ? OkAudit.Evidence.UNDECIDED : OkAudit.Evidence.UNPROVEN;
  }

  private void reportNameless(Endpoint endpoint) {
    String text =
        ("Server %s acknowledges rows without naming their tables. Its OKs cannot be audited, so"
                + " rows lost when a table is dropped, renamed or recreated will go undetected.")
            .formatted(endpoint);
    WarningLog.warn(
        LOG, WarningCode.LOSS_DETECTION_OFF, "sender '{}': {}", context.parts.name(), text);
    Frames none = new Frames(context.head(), ring.ackedFsn(), null, 0);
    context.report(context.error(Category.SCHEMA_MISMATCH, Policy.RETRY, none, text, null));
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
    tables.unproven(audit.unprovenTable());
    SenderError error = countRejection(ok);
    if (history.headRejections() > EXPLAINED_BY_DROPS) {
      return refusals.refused(error, Retryability.UNCLEAR);
    }
    context.report(error);
    return Disconnect.of(Disconnect.Kind.FRAME, error.describe());
  }

  /** Counts and logs a rejected OK, and returns the error to report. */
  private SenderError countRejection(ServerReply.Ok ok) {
    String table = audit.unprovenTable();
    long first = context.head();
    long last = inFlight.fsnOf(ok.sequence());
    history.countRejection();
    context.counters.acksRejected.increment();
    String text =
        ("the acknowledgement of frames %s to %s proves nothing for table '%s': it %s. The table"
                + " may have been dropped, renamed or recreated, and rows discarded; or a frame"
                + " reached the server's qwp.max.uncommitted.rows. Its unacknowledged frames are"
                + " sent again through a new connection, which may duplicate rows")
            .formatted(first, last, StandIns.shown(table), audit.reason());
    Frames frames = new Frames(first, last, table, 0);
    SenderError error =
        context.error(
            Category.PROTOCOL_VIOLATION,
            Policy.RETRY,
            -1,
            ok.sequence(),
            frames,
            text,
            link.host());
    if (!context.parts.errorsAreLogged()) {
      WarningLog.status(LOG, "sender '{}': {}", context.parts.name(), error.describe());
    }
    return error;
  }
}
