package org.questdbsf.deliver.core;

import java.util.concurrent.TimeUnit;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.TerminalFailure;

/** One admitted connection, from its first frame until its end is judged. */
final class Session {
  private static final long CLOSE_MILLIS = 1000;

  private final Context context;
  private final Link link;
  private final FrameHistory history;
  private final RefusalHandler refusals;
  private final LookupWait wait;
  private final InFlight inFlight = new InFlight();
  private final OkAudit audit = new OkAudit();
  private final HeldOks held;
  private final AckTracker acks;
  private final Lookups lookups;
  private final FrameConverter converter;
  private final FrameTransmitter transmitter;
  private final KeepaliveMonitor keepalive;
  private final Bracket bracket;
  private final long firstFsn;

  private boolean timedOut; // a missing OK casts no doubt on the held ones
  private long ackedBefore;
  private long okBefore;
  private boolean permitRecalled;
  private int pongsAtPing = -1; // the count of PONGs at the last PING of a wait for lookups

  Session(
      Context context,
      Link link,
      TableWatch tables,
      FrameHistory history,
      RefusalHandler refusals,
      LookupWait wait) {
    this.context = context;
    this.link = link;
    this.history = history;
    this.refusals = refusals;
    this.wait = wait;
    this.firstFsn = context.head();
    this.ackedBefore = context.ring.ackedFsn();
    inFlight.begin(context.head());
    history.connectionBegins();
    context.parts.symbols().enter(context.head());
    wait.connected();
    this.okBefore = inFlight.okFsn();
    this.keepalive =
        new KeepaliveMonitor(
            context.config.ackTimeoutMillis(),
            context.config.durableAckKeepaliveIntervalMillis(),
            context.now());
    Wire wire = new Wire(link, tables, inFlight, audit);
    this.held = new HeldOks(context, wire, wait);
    this.acks = new AckTracker(context, wire, held, history, refusals);
    this.lookups = new Lookups(context, wire, held);
    this.converter = new FrameConverter(context, wire, history);
    this.bracket = new Bracket(context, wire, history, keepalive);
    this.transmitter =
        new FrameTransmitter(
            context, wire, history, lookups, wait, converter, held, keepalive, bracket);
  }

  boolean isInGroup() {
    return audit.isInGroup() || bracket.isOpen();
  }

  void recallPermit() {
    permitRecalled = true;
  }

  /** Takes an OK or a durable acknowledgement. */
  void accepted(ServerReply reply) throws Disconnect, TerminalFailure {
    if (reply instanceof ServerReply.DurableAck durable) {
      acks.onDurableAck(durable);
    } else if (reply instanceof ServerReply.Ok ok && bracket.counts(ok)) {
      boolean isNews = !audit.isAnswered(ok.sequence());
      acks.onOk(ok, /* isOfCheckedTables= */ bracket.mayBeSplit());
      if (isNews && !held.isEmpty()) {
        keepalive.progressed(context.now());
      }
      transmitter.onOk(ok);
    }
    noteProgress();
  }

  /**
   * Takes the answer to a lookup.
   *
   * @param ended whether the connection has ended, so that no further OK will come
   */
  void answered(TableWatch.Answer answer, boolean ended) throws Disconnect, TerminalFailure {
    HeldOks.Decision decision = lookups.answered(answer, ended);
    acks.apply(decision);
    if (decision.tables() == TableWatch.LookupResult.ALTERED) {
      transmitter.tableAltered();
    }
    noteProgress();
  }

  /**
   * Sends the rest of the frame whose refused rows have just been saved. No event may come between:
   * a stop would have the letter written again, and a lookup might let those rows be sent too.
   */
  void sendAfterLetters() throws Disconnect, TerminalFailure, Letters {
    lookups.approve(inFlight.nextFsn());
    transmitter.sendNext(true);
  }

  /** Does what is due, sends at most one frame, and returns the state. */
  State poll(Event.Poll poll) throws Disconnect, TerminalFailure, Letters {
    skipRetired();
    if (permitRecalled && inFlight.nextFsn() <= context.head()) {
      context.emit(new Action.Close(CLOSE_MILLIS));
      throw Disconnect.planned("another sender needs its connection permit");
    }
    acks.apply(held.leaveIfAnswered());
    if (transmitter.awaitsOrder()) {
      acks.accept(held.takeNamed());
      noteProgress();
    }
    lookups.askForOks(acks.confirmationsPending() && wait.untilRetry() <= 0);
    transmitter.checkWindow(poll.pongs());
    bracket.countPongs(poll.pongs());
    long sentBefore = inFlight.lastSequence();
    State state =
        permitRecalled || held.isLeaving()
            ? State.LEAVING
            : held.isQuestioned()
                ? State.EXPLAINING
                : transmitter.sendNext(poll.writable() && refusals.maySend(inFlight));
    limitWait(); // after the frame, which may have just ended the wait
    long nanos = checkSilence(poll.pongs());
    if (inFlight.lastSequence() == sentBefore) {
      lookups.askForVisibleRows();
      nanos = Math.min(nanos, Math.min(lookups.untilDue(), transmitter.untilDue()));
      if (nanos > 0) {
        context.emit(new Action.Sleep(nanos));
      }
    }
    return state;
  }

  /**
   * Drops the frames of a deferred group that another client began and never committed. They end a
   * recovered slot, and go once all earlier frames are acknowledged.
   */
  private void skipRetired() {
    long fsn = inFlight.nextFsn();
    if (context.plan.isRetired(fsn) && context.head() == fsn) {
      acks.drop(context.plan.tailLast());
      noteProgress();
      inFlight.skipTo(context.plan.tailLast() + 1);
    }
  }

  /**
   * Pings a silent server, gives a dead one up, and returns the nanoseconds until the next check.
   *
   * <p>Only an answer that the WebSocket owes counts against {@code ack_timeout_millis}. An OK that
   * has arrived and waits for SQL says nothing against the connection, however long the lookup
   * takes. Ending the connection then would send stored rows a second time. While lookups fail and
   * no OK is owed, a PING shows whether the server is still there.
   */
  private long checkSilence(int pongs) throws Disconnect, TerminalFailure {
    long now = context.now();
    long counted = Math.max(context.ring.ackedFsn(), inFlight.okFsn());
    boolean owesOk = inFlight.sent(counted + 1) && !held.coverAllSent();
    owesOk &= !(audit.isInGroup() && lookups.isAsking()); // a group is answered only at its end
    owesOk &= !bracket.isKeptOpen();
    owesOk |= bracket.awaitsPong();
    keepalive.unacknowledged(owesOk || wait.isWaiting() && pongsAtPing == pongs, now);
    boolean confirming = acks.confirmationsPending();
    switch (keepalive.check(now, confirming)) {
      case DEAD -> {
        acceptCompleteOks();
        Disconnect timeout =
            refusals.unacknowledged(link.host(), keepalive.lacksConfirmations(now));
        timedOut = true;
        throw timeout;
      }
      case PING -> {
        pongsAtPing = wait.isWaiting() ? pongs : -1;
        context.emit(new Action.Ping());
        keepalive.pinged(now);
      }
      case NOTHING -> {}
    }
    if (keepalive.waited(now) >= DeliveryProgress.UNANSWERED_NANOS) {
      context.progress.unanswered(keepalive.waited(now), link.host());
    }
    return keepalive.nanosToNextCheck(now, confirming);
  }

  /** Ends a wait for lookups that is over its budget, or that another server may end sooner. */
  private void limitWait() throws Disconnect, TerminalFailure {
    if (!wait.isWaiting() || lookups.isAsking()) {
      return; // the lookup that is under way may end the wait
    }
    if (wait.isOverBudget()) {
      TerminalFailure failure = wait.failure(link.host());
      acceptCompleteOks();
      throw failure;
    }
    long timeout = TimeUnit.MILLISECONDS.toNanos(context.config.ackTimeoutMillis());
    if (wait.isForSql()
        && wait.onConnection(context.now()) >= timeout
        && context.config.endpoints().size() > 1
        && inFlight.nextFsn() <= context.head()) {
      throw Disconnect.transport(wait.cause(), wait.causeKind());
    }
  }

  private void acceptCompleteOks() {
    acks.accept(held.takeComplete());
    noteProgress();
  }

  /**
   * Records that the socket is closed.
   *
   * @param decides whether the held OKs may still count
   */
  void end(boolean decides) {
    bracket.end();
    lookups.end(decides || timedOut);
    timedOut = false;
  }

  /** Limits how long {@link #decide} lets a lookup take, because the sender stops. */
  void limitPatience(long nanos) {
    lookups.limitPatience(nanos);
  }

  /**
   * Decides the OKs of a connection that has ended.
   *
   * <p>Whatever is not acknowledged now is sent again, so the held OKs get one more lookup. If that
   * fails, or is too slow for a sender that stops, the OKs count that show by themselves that their
   * rows are stored.
   *
   * @return the nanoseconds to wait for a lookup, or 0 when all is decided
   */
  long decide() {
    long nanos = lookups.askForLastOks();
    if (nanos == 0 && lookups.mayAcceptComplete()) {
      acceptCompleteOks();
    }
    return nanos;
  }

  /** Judges a refusal; see {@link RefusalHandler#onNack}. */
  Disconnect refused(ServerReply.Nack nack) throws TerminalFailure, Letters {
    if (bracket.isOpen()) {
      try {
        return refusals.onNack(
            nack, bracket.culprit(nack), link.host(), acks::leaveOut, converter::asLetter);
      } catch (Disconnect repairable) {
        return repairable;
      }
    }
    long fsn = inFlight.refusedFsn(nack.sequence());
    history.rejected(fsn);
    // A refused dictionary message stops the oldest frame, which needs its symbols. Dropping that
    // frame would not help, because the next one needs the same symbols.
    boolean ofDictionary = inFlight.isDictionary(nack.sequence());
    var culprit = new RefusalHandler.Culprit(ofDictionary ? context.head() : fsn, !ofDictionary);
    return refusals.onNack(nack, culprit, link.host(), acks::drop, converter::asLetter);
  }

  /** Judges the end of the socket. */
  Disconnect closed(CloseInfo info) throws TerminalFailure {
    return refusals.closed(info, inFlight, link.host());
  }

  /** Reports new OKs and a new watermark, and returns whether this session has moved the latter. */
  boolean noteProgress() {
    boolean released = context.ring.ackedFsn() != ackedBefore;
    if (released || inFlight.okFsn() != okBefore) {
      okBefore = inFlight.okFsn();
      ackedBefore = context.ring.ackedFsn();
      keepalive.progressed(context.now());
      if (!transmitter.isBlocked()) {
        wait.end();
      }
      if (released) {
        keepalive.confirmed(context.now());
        context.progress.progressed();
        if (context.parts.order() != null) {
          context.parts.order().changed();
        }
      }
      context.emit(new Action.Progressed(released));
    }
    return context.head() != firstFsn;
  }
}
