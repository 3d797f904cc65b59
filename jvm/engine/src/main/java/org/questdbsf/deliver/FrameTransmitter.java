package org.questdbsf.deliver;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.reject.PoisonDetector;
import org.questdbsf.reject.TableActivity;
import org.questdbsf.replay.FramePeek;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.TerminalFailure;
import org.questdbsf.table.AdmissionCheck;
import org.questdbsf.table.AdmissionDenied;

/**
 * Sends frames and reads replies. Each connection starts at the first unacknowledged frame. One
 * instance per loop; loop's thread only.
 */
final class FrameTransmitter {
  private static final int FRAMES_BETWEEN_MAIL = 16;

  /**
   * Bounds reply handling so that other work can run: replies may arrive faster than they are read.
   */
  private static final int MOST_MAIL = 256;

  private static final long CLOSE_MILLIS = 1000;

  /** The maximum wait for an OK between frames. Servers normally acknowledge after each read. */
  private static final long ACK_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long DISCARD_MILLIS = 250;

  /** The connection counts as unhealthy after this long without an acknowledgement. */
  private static final long UNWELL = TimeUnit.SECONDS.toNanos(5);

  private final SendLoopContext context;
  private final Clock clock;
  private final SegmentRing ring;
  private final Mailbox mailbox;
  private final StopSignal stopSignal;
  private final StopAndWait stopAndWait;
  private final InFlight inFlight;
  private final RefusalRetry refusalRetry;
  private final OkAudit audit = new OkAudit();
  private final AckTracker acks;
  private final NackHandler nacks;
  private final DictionaryCatchUp catchUp;
  private final ReconnectPacer pacer;
  private final BatchLimitTracker batchLimits;
  private final NoProgressLog noProgress;
  private final SymbolEpochs symbols;

  private KeepaliveMonitor keepalive;
  private AdmittedConnection admitted;
  private long admissionVersion;
  private long highestSent = -1;
  private boolean patient;
  private long waitFor; // message whose OK the next frame waits for
  private long waitUntil;
  private long ackedBefore;
  private long okBefore;

  FrameTransmitter(
      SendLoopContext context,
      Mailbox mailbox,
      StopSignal stopSignal,
      ReconnectPacer pacer,
      BatchLimitTracker batchLimits,
      NoProgressLog noProgress,
      PoisonDetector poison) {
    this.context = context;
    this.clock = context.clock();
    this.ring = context.ring();
    this.mailbox = mailbox;
    this.stopSignal = stopSignal;
    this.pacer = pacer;
    this.batchLimits = batchLimits;
    this.noProgress = noProgress;
    TableActivity activity = TableActivity.of(context.config().endpoints(), context.engine());
    this.inFlight = new InFlight();
    this.stopAndWait = new StopAndWait(context.plan());
    this.refusalRetry = new RefusalRetry(context, inFlight, stopAndWait, poison, activity);
    AckRejections rejections = new AckRejections(context, inFlight, refusalRetry, activity);
    this.acks = new AckTracker(context, inFlight, audit, rejections, activity, this::progressed);
    this.nacks = new NackHandler(context, inFlight, stopAndWait, refusalRetry, acks);
    this.symbols = context.symbols();
    this.catchUp = symbols.inEachFrame() ? null : new DictionaryCatchUp(this::sentDictionary);
    this.ackedBefore = ring.ackedFsn();
  }

  /**
   * Sends frames until the connection must end.
   *
   * @return the reason to disconnect, or null if the loop is stopping and the connection is closed
   * @throws TerminalFailure if the loop cannot continue; the caller closes the connection
   */
  Disconnect serve(AdmittedConnection next) throws TerminalFailure, InterruptedException {
    admitted = next;
    admissionVersion = next.admissionVersion();
    inFlight.begin(ring.ackedFsn() + 1);
    symbols.enter(ring.ackedFsn() + 1);
    acks.begin(next);
    patient = true;
    waitFor = -1;
    okBefore = inFlight.okFsn();
    long pingMillis = context.config().durableAckKeepaliveIntervalMillis();
    keepalive =
        new KeepaliveMonitor(context.config().ackTimeoutMillis(), pingMillis, clock.nanoTime());
    while (true) {
      Disconnect disconnect = readMail();
      if (disconnect != null) {
        return disconnect;
      }
      if (stopSignal.stopping()) {
        finish();
        return null;
      }
      disconnect = ship();
      if (disconnect == null) {
        disconnect = listen();
      }
      if (disconnect != null) {
        return disconnect;
      }
    }
  }

  private Disconnect readMail() throws TerminalFailure, InterruptedException {
    for (int read = 0; read < MOST_MAIL; read++) {
      Mailbox.Event event = mailbox.poll();
      if (event == null) {
        return null;
      }
      if (event.connection() != admitted.number()) {
        continue;
      }
      if (acks.awaitsLook() && endsConnection(event)) {
        // Resolve the undecided OKs first, to avoid resending their frames.
        Disconnect disconnect = lookSince(clock.nanoTime());
        if (disconnect != null) {
          return disconnect;
        }
      }
      if (event instanceof Mailbox.Closed closed) {
        return refusalRetry.closed(closed.info(), admitted.host());
      }
      Mailbox.Reply reply = (Mailbox.Reply) event;
      admitted.connection().replyProcessed(reply.bytes());
      Disconnect disconnect = read(reply.reply());
      if (disconnect != null) {
        return disconnect;
      }
    }
    return null;
  }

  private static boolean endsConnection(Mailbox.Event event) {
    return event instanceof Mailbox.Closed
        || event instanceof Mailbox.Reply reply && reply.reply() instanceof ServerReply.Nack;
  }

  private Disconnect read(ServerReply reply) throws TerminalFailure {
    if (reply instanceof ServerReply.Nack nack) {
      return nacks.onNack(nack, admitted.host());
    }
    if (reply instanceof ServerReply.DurableAck durable) {
      acks.onDurableAck(durable);
    } else if (reply instanceof ServerReply.Ok ok) {
      return acks.onOk(ok);
    }
    return null;
  }

  private void progressed() {
    stopAndWait.settled(ring.ackedFsn());
    refusalRetry.settled(inFlight.okFsn());
    refusalRetry.settled(ring.ackedFsn());
    if (inFlight.okFsn() != okBefore || ring.ackedFsn() != ackedBefore) {
      okBefore = inFlight.okFsn();
      keepalive.progressed(clock.nanoTime());
    }
    if (ring.ackedFsn() != ackedBefore) {
      ackedBefore = ring.ackedFsn();
      keepalive.confirmed(clock.nanoTime());
      pacer.progressed();
      batchLimits.forgetAll();
      context.status().progressed();
    }
  }

  private boolean somethingToShip() {
    long fsn = inFlight.nextFsn();
    return stopSignal.stopping()
        || (admitted.connection().isWritable()
            && fsn <= ring.publishedFsn()
            && !context.plan().isRetired(fsn)
            && stopAndWait.maySend(fsn, inFlight.okFsn(), ring.ackedFsn())
            && !waitsToBeHead(fsn)
            && !waitsForFirstOk());
  }

  private boolean waitsForFirstOk() {
    if (audit.isAnswered(waitFor)) {
      return false;
    }
    patient &= clock.nanoTime() - waitUntil < 0;
    return patient;
  }

  private boolean waitsToBeHead(long fsn) {
    boolean alone = admitted.tooLarge(ring.frameLength(fsn)) || symbols.begins(fsn);
    return alone && fsn > ring.ackedFsn() + 1;
  }

  private Disconnect ship() throws TerminalFailure, InterruptedException {
    skipRetired();
    for (int sent = 0; sent < FRAMES_BETWEEN_MAIL && somethingToShip(); sent++) {
      if (stopSignal.stopping()) {
        return null;
      }
      // Read this after seeing the frame: its requirements are registered before it is published.
      long version = context.admission().version();
      if (version != admissionVersion) {
        Disconnect disconnect =
            askAdmission(
                () -> context.admission().admitMore(admitted.connection().endpoint()), () -> {});
        if (disconnect != null) {
          return disconnect;
        }
        admissionVersion = version;
      }
      Disconnect disconnect = lookAgain();
      if (disconnect != null) {
        return disconnect;
      }
      long fsn = inFlight.nextFsn();
      if (symbols.begins(fsn)) {
        if (!inFlight.fresh()) {
          return Disconnect.of(
              Disconnect.Kind.DICTIONARY, "the next frames go by an empty symbol dictionary");
        }
        symbols.enter(fsn);
      }
      disconnect = send(fsn, ring.frameLength(fsn));
      if (disconnect != null) {
        return disconnect;
      }
      skipRetired();
    }
    return null;
  }

  /**
   * Retires an aborted transaction at the end of a recovered slot once all earlier frames are
   * acknowledged.
   */
  private void skipRetired() {
    long fsn = inFlight.nextFsn();
    if (context.plan().isRetired(fsn) && ring.ackedFsn() == fsn - 1) {
      acks.giveUp(context.plan().tailLast());
      inFlight.skipTo(context.plan().tailLast() + 1);
    }
  }

  private Disconnect lookAgain() throws TerminalFailure, InterruptedException {
    long now = clock.nanoTime();
    if (acks.isLookDue(now)) {
      return lookSince(now); // the OKs are valid only if the tables are still the same
    }
    boolean quiet = inFlight.okFsn() + 1 >= inFlight.nextFsn();
    return context.admission().isDue(quiet, now)
        ? lookSince(now - context.admission().maxLookupAge(quiet))
        : null;
  }

  private Disconnect lookSince(long since) throws TerminalFailure, InterruptedException {
    Endpoint endpoint = admitted.connection().endpoint();
    return askAdmission(
        () -> context.admission().admitAgain(endpoint, since), () -> acks.sameTables(since));
  }

  private Disconnect askAdmission(
      StopSignal.Interruptible<AdmissionCheck.LookupResult, AdmissionDenied> question,
      Runnable same)
      throws TerminalFailure, InterruptedException {
    try {
      switch (stopSignal.interruptibly(question)) {
        case REPLACED -> {
          return Disconnect.of(
              Disconnect.Kind.FRAME,
              "a table was dropped, renamed or recreated; a server loses what comes through a"
                  + " connection that has written to the old one");
        }
        case UNKNOWN -> {
          return acks.unknownTables(clock.nanoTime());
        }
        case SAME -> same.run();
      }
      return null;
    } catch (AdmissionDenied denied) {
      if (denied.terminal()) {
        throw context.admissionDenied(denied, admitted.host());
      }
      return Disconnect.of(Disconnect.Kind.TRANSPORT, denied.getMessage());
    }
  }

  private Disconnect send(long fsn, int length) {
    QwpConnection connection = admitted.connection();
    if (admitted.tooLarge(length)) {
      String cause = Connector.tooLarge(length, connection.maxBatchBytes());
      return Disconnect.of(Disconnect.Kind.CAP, cause);
    }
    ByteBuf message = connection.allocate(length);
    boolean sent = false;
    try {
      int offset = message.arrayOffset() + message.writerIndex();
      ring.copyFrame(fsn, message.array(), offset);
      audit.next(message.array(), offset, length);
      if (patient
          && audit.shouldWait()
          && !context.admission().identifiesTables(connection.endpoint())) {
        waitFor = inFlight.lastSequence();
        waitUntil = clock.nanoTime() + ACK_WAIT_NANOS;
        return null;
      }
      if (catchUp != null && inFlight.fresh()) {
        int known = FramePeek.at(message.array(), offset, length).deltaStart();
        if (!catchUp.send(admitted, symbols.shipping(), known)) {
          return Disconnect.of(Disconnect.Kind.CAP, "a symbol is larger than the server takes");
        }
      }
      message.writerIndex(message.writerIndex() + length);
      audit.sent(clock.nanoTime());
      connection.send(message);
      sent = true;
    } finally {
      if (!sent) {
        message.release();
      }
    }
    inFlight.sentFrame(length);
    context.counters().framesSent.increment();
    if (fsn <= highestSent) {
      context.counters().framesReplayed.increment();
    } else {
      highestSent = fsn;
    }
    long now = clock.nanoTime();
    keepalive.sent(now);
    if (audit.isInGroup()) {
      keepalive.progressed(now); // the server acknowledges a group only at its end
    }
    return null;
  }

  private void sentDictionary() {
    inFlight.sentDictionary();
    audit.sentDictionary(clock.nanoTime());
  }

  private Disconnect listen() throws TerminalFailure, InterruptedException {
    long now = clock.nanoTime();
    noProgress.check(now);
    QwpConnection connection = admitted.connection();
    long settled = Math.max(ring.ackedFsn(), inFlight.okFsn());
    keepalive.unacknowledged(inFlight.sent(settled + 1), now); // durable confirmations take longer
    boolean pending = acks.confirmationsPending();
    if (pending || acks.isLookDue(now)) {
      Disconnect disconnect = lookAgain();
      if (disconnect != null) {
        return disconnect;
      }
    }
    KeepaliveMonitor.Verdict verdict = keepalive.check(now, pending);
    long waited = keepalive.waited(now);
    switch (verdict) {
      case DEAD -> {
        return refusalRetry.unacknowledged(admitted.host(), keepalive.lacksConfirmations(now));
      }
      case PING -> {
        connection.ping();
        keepalive.pinged(now);
      }
      case NOTHING -> {}
    }
    if (waited >= UNWELL) {
      context.status().unanswered(waited, admitted.host());
    }
    long nanos = keepalive.nanosToNextCheck(now, pending);
    nanos = Math.min(nanos, acks.untilLook(now));
    if (!audit.isAnswered(waitFor) && patient) {
      nanos = Math.max(1, Math.min(nanos, waitUntil - now));
    }
    mailbox.await(nanos, this::somethingToShip);
    return null;
  }

  /** Closes the connection and processes the remaining replies. */
  private void finish() throws TerminalFailure {
    boolean polite = stopSignal.how() == StopSignal.Stop.CLOSE;
    admitted.connection().close(polite ? CLOSE_MILLIS : DISCARD_MILLIS);
    for (Mailbox.Event event = mailbox.poll(); event != null; event = mailbox.poll()) {
      if (event.connection() == admitted.number() && event instanceof Mailbox.Reply reply) {
        if (polite && read(reply.reply()) != null) {
          return; // ignore all replies after a refusal
        }
      }
    }
  }
}
