package org.questdbsf.deliver;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.net.ws.QwpConnection;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.reject.TableActivity;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.TerminalFailure;

/**
 * Sends frames and reads replies. Each connection starts at the first unacknowledged frame. One
 * instance per loop; loop's thread only.
 */
final class FrameTransmitter {
  private static final int FRAMES_PER_PASS = 16;

  /**
   * Bounds reply handling so that other work can run: replies may arrive faster than they are read.
   */
  private static final int EVENTS_PER_PASS = 256;

  private static final long CLOSE_MILLIS = 1000;

  /** The maximum wait for an OK between frames. Servers normally acknowledge after each read. */
  private static final long ACK_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long DISCARD_MILLIS = 250;
  private static final int DICTIONARY_HEADROOM = MessageHeader.SIZE + 16;
  private static final int DEFAULT_DICTIONARY_CAP = 64 * 1024;

  /** The connection counts as unhealthy after this long without an acknowledgement. */
  private final SendLoopContext context;

  private final Clock clock;
  private final SegmentRing ring;
  private final Mailbox mailbox;
  private final StopSignal stopSignal;
  private final StopAndWait stopAndWait;
  private final InFlight inFlight = new InFlight();
  private final FramePeek peek = new FramePeek();
  private final RefusalHandler refusals;
  private final OkAudit audit = new OkAudit();
  private final LookupWait wait;
  private final UndecidedOks undecided;
  private final AckTracker acks;
  private final FrameConverter converter;
  private final MessageEncoder catchUp; // null if each frame carries its symbols
  private final Connector connector;
  private final ConnectionTurn turn;
  private final NoProgressLog noProgress;
  private final SymbolEpochs symbols;

  private KeepaliveMonitor keepalive;
  private AdmittedConnection admitted;

  private long highestSent = -1;
  private boolean mayWaitForOk;
  private long waitFor; // message whose OK the next frame waits for
  private long waitUntil;
  private long ackedBefore;
  private long okBefore;
  private long alone; // a frame that waits until all earlier ones are acknowledged
  private boolean altered; // a table has changed under this connection
  private boolean blocked; // the next frame waits for another lookup
  private int pongsAtPing = -1; // of a PING that was sent during a wait for lookups

  FrameTransmitter(
      SendLoopContext context,
      Mailbox mailbox,
      StopSignal stopSignal,
      Connector connector,
      ConnectionTurn turn,
      NoProgressLog noProgress) {
    this.context = context;
    this.clock = context.clock();
    this.ring = context.ring();
    this.mailbox = mailbox;
    this.stopSignal = stopSignal;
    this.connector = connector;
    this.noProgress = noProgress;
    TableActivity activity = context.server().part(TableActivity.class, TableActivity::new);
    this.stopAndWait = new StopAndWait(context.plan());
    this.refusals = new RefusalHandler(context, inFlight, stopAndWait, activity);
    this.turn = turn;
    this.wait = new LookupWait(context);
    this.undecided = new UndecidedOks(context, stopSignal, inFlight, audit, wait);
    this.acks = new AckTracker(context, inFlight, audit, undecided, refusals, activity);
    this.converter = new FrameConverter(context);
    this.symbols = context.symbols();
    this.catchUp = symbols.inEachFrame() ? null : new MessageEncoder();
    this.ackedBefore = ring.ackedFsn();
  }

  /**
   * Sends frames until the loop is stopping, then closes the connection.
   *
   * @throws Disconnect if the connection must be replaced
   * @throws TerminalFailure if the loop cannot continue; the caller closes the connection
   */
  void serve(AdmittedConnection next) throws Disconnect, TerminalFailure, InterruptedException {
    admitted = next;

    inFlight.begin(ring.ackedFsn() + 1);
    symbols.enter(ring.ackedFsn() + 1);
    acks.begin(next);
    mayWaitForOk = true;
    waitFor = -1;
    alone = -1;
    altered = blocked = false;
    pongsAtPing = -1;
    wait.connected(clock.nanoTime());
    converter.begin();
    okBefore = inFlight.okFsn();
    long pingMillis = context.config().durableAckKeepaliveIntervalMillis();
    keepalive =
        new KeepaliveMonitor(context.config().ackTimeoutMillis(), pingMillis, clock.nanoTime());
    try {
      readEvents();
      while (!stopSignal.stopping()) {
        if (mustLeave()) {
          admitted.connection().close(CLOSE_MILLIS);
          throw Disconnect.of(Disconnect.Kind.PLANNED, "its turn is over");
        }
        sendFrames();
        awaitWork();
        readEvents();
      }
      finish();
    } catch (InterruptedException stopping) {
      apply(undecided.withoutLookup());
      throw stopping;
    } finally {
      noteProgress(); // frames may be settled on the way to a disconnect
    }
  }

  private void readEvents() throws Disconnect, TerminalFailure, InterruptedException {
    for (int read = 0; read < EVENTS_PER_PASS; read++) {
      Mailbox.Event event = mailbox.poll();
      if (event == null) {
        return;
      }
      if (event.connection() != admitted.number()) {
        continue;
      }
      if (endsConnection(event)) {
        apply(undecided.beforeDisconnect());
      }
      if (event instanceof Mailbox.Closed closed) {
        throw refusals.closed(closed.info(), admitted.host());
      }
      Mailbox.Reply reply = (Mailbox.Reply) event;
      admitted.connection().replyProcessed(reply.bytes());
      read(reply.reply());
    }
  }

  private static boolean endsConnection(Mailbox.Event event) {
    return event instanceof Mailbox.Closed
        || event instanceof Mailbox.Reply reply && reply.reply() instanceof ServerReply.Nack;
  }

  private void read(ServerReply reply) throws Disconnect, TerminalFailure {
    if (reply instanceof ServerReply.Nack nack) {
      throw refusals.onNack(
          nack, admitted.host(), acks::drop, frame -> FrameConverter.asLetter(frame, admitted));
    } else if (reply instanceof ServerReply.DurableAck durable) {
      acks.onDurableAck(durable);
    } else if (reply instanceof ServerReply.Ok ok) {
      boolean isNews = !audit.isAnswered(ok.sequence());
      acks.onOk(ok);
      if (isNews && undecided.areStuck()) {
        keepalive.progressed(clock.nanoTime());
      }
      waitFor = -1; // the next frame looks again
      mayWaitForOk |= !ok.tables().isEmpty();
    }
    noteProgress();
  }

  private void noteProgress() {
    if (inFlight.okFsn() != okBefore || ring.ackedFsn() != ackedBefore) {
      okBefore = inFlight.okFsn();
      keepalive.progressed(clock.nanoTime());
      turn.progressed();
      if (!blocked) {
        wait.end();
      }
    }
    if (ring.ackedFsn() != ackedBefore) {
      ackedBefore = ring.ackedFsn();
      keepalive.confirmed(clock.nanoTime());
      connector.progressed();
      context.progress().progressed();
    }
  }

  /** A loop leaves only when all that it has sent is acknowledged, so nothing is sent twice. */
  private boolean mustLeave() {
    boolean settled = inFlight.nextFsn() <= context.head();
    boolean stuck = blocked && wait.onConnection(clock.nanoTime()) >= LookupWait.NOTICEABLE;
    return !audit.isInGroup() && turn.endIfDue(stuck || !context.hasRows()) && settled;
  }

  private boolean hasWork() {
    long fsn = inFlight.nextFsn();
    return stopSignal.stopping()
        || (admitted.connection().isWritable()
            && fsn <= ring.publishedFsn()
            && !context.plan().isRetired(fsn)
            && stopAndWait.maySend(fsn, inFlight.okFsn(), ring.ackedFsn())
            && !turn.isOver()
            && !undecided.awaitsExplanation()
            && !(blocked && wait.untilRetry(clock.nanoTime()) > 0)
            && !waitsToBeHead(fsn)
            && !waitsForFirstOk());
  }

  private boolean waitsForFirstOk() {
    if (audit.isAnswered(waitFor)) {
      return false;
    }
    mayWaitForOk &= clock.nanoTime() - waitUntil < 0;
    return mayWaitForOk;
  }

  private boolean waitsToBeHead(long fsn) {
    boolean waits =
        altered || fsn == alone || admitted.tooLarge(ring.frameLength(fsn)) || symbols.begins(fsn);
    return waits && fsn > ring.ackedFsn() + 1;
  }

  private void sendFrames() throws Disconnect, TerminalFailure, InterruptedException {
    skipRetired();
    for (int sent = 0; sent < FRAMES_PER_PASS && hasWork(); sent++) {
      if (stopSignal.stopping()) {
        return;
      }
      long fsn = inFlight.nextFsn();
      send(fsn, ring.frameLength(fsn));
      skipRetired();
    }
  }

  /**
   * Makes the lookup that a frame needs, and says whether the frame may be sent now.
   *
   * @param table null if it has none or several
   */
  private boolean isCleared(long fsn, String table)
      throws Disconnect, TerminalFailure, InterruptedException {
    apply(undecided.beforeFrame(table));
    if (undecided.awaitsExplanation() || waitsForTable(fsn, table) || waitsToBeHead(fsn)) {
      return false;
    }
    if (altered && !inFlight.fresh()) {
      throw Disconnect.of(Disconnect.Kind.PLANNED, "the server holds outdated writers of tables");
    }
    altered = false;
    return true;
  }

  /**
   * A frame is not sent on a guess: it waits on this connection until a lookup clears it. A table
   * that can never take it ends the loop only after the earlier frames are acknowledged.
   */
  private boolean waitsForTable(long fsn, String table) throws TerminalFailure {
    try {
      Obstacle obstacle = admitted.watch().obstacle(table);
      blocked = obstacle != null;
      if (blocked) {
        wait.met(obstacle, clock.nanoTime(), admitted.host());
      } else if (!undecided.areStuck()) {
        wait.end();
      }
      return blocked;
    } catch (AdmissionDenied denied) {
      // The server acknowledges a deferred group only at its end.
      if (fsn == context.head() || audit.isInGroup()) {
        throw context.admissionDenied(denied, admitted.host());
      }
      alone = fsn;
      return true;
    }
  }

  private void enterDictionary(long fsn) throws Disconnect {
    if (symbols.begins(fsn)) {
      if (!inFlight.fresh()) {
        throw Disconnect.of(
            Disconnect.Kind.PLANNED, "the next frames need a new symbol dictionary");
      }
      symbols.enter(fsn);
    }
  }

  /**
   * Retires an aborted transaction at the end of a recovered slot once all earlier frames are
   * acknowledged.
   */
  private void skipRetired() {
    long fsn = inFlight.nextFsn();
    if (context.plan().isRetired(fsn) && ring.ackedFsn() == fsn - 1) {
      acks.drop(context.plan().tailLast());
      noteProgress();
      inFlight.skipTo(context.plan().tailLast() + 1);
    }
  }

  private void apply(UndecidedOks.Decision decision) throws Disconnect, TerminalFailure {
    altered |= acks.apply(decision);
    noteProgress();
  }

  private void send(long fsn, int length) throws Disconnect, TerminalFailure, InterruptedException {
    QwpConnection connection = admitted.connection();
    if (admitted.tooLarge(length)) {
      String cause = Connector.tooLarge(length, connection.maxBatchBytes());
      throw Disconnect.of(Disconnect.Kind.CAP, cause);
    }
    ByteBuf message = connection.allocate(length);
    boolean sent = false;
    try {
      int offset = message.arrayOffset() + message.writerIndex();
      ring.copyFrame(fsn, message.array(), offset);
      peek.read(message.array(), offset, length);
      final String table = peek.table();
      final boolean isStored = acks.isStored(fsn);
      final boolean hasRows = peek.tableCount() > 0 && !isStored;
      if (hasRows && !isCleared(fsn, table)) {
        return;
      }
      enterDictionary(fsn);
      if (isStored) { // later frames still need its symbols, and its number an OK
        catchUp();
        sendInstead(List.of(peek.withoutTables()));
        inFlight.sentFrame(length);
        keepalive.sent(clock.nanoTime());
        return;
      }
      FrameConverter.Replacement replacement =
          converter.convert(fsn, message.array(), offset, length, admitted);
      if (replacement != null && replacement.goesAlone() && fsn > context.head()) {
        alone = fsn;
        return;
      }
      if (replacement != null && replacement.isPremature()) {
        return;
      }
      audit.next(message.array(), offset, length);
      if (audit.shouldWait() && admitted.watch().release().isEmpty()
          || undecided.needsSingleOks() && audit.wouldShareOk()) {
        if (mayWaitForOk) {
          waitFor = inFlight.lastSequence();
          waitUntil = clock.nanoTime() + ACK_WAIT_NANOS;
          return;
        }
        audit.overrun();
      }
      if (replacement != null) {
        converter.settleRefused(replacement, admitted.host());
      }
      catchUp();
      if (hasRows) {
        admitted.watch().sending(table);
      }
      if (replacement == null) {
        message.writerIndex(message.writerIndex() + length);
        audit.sent(clock.nanoTime());
        connection.send(message);
        sent = true;
      } else {
        sendInstead(replacement.messages());
      }
    } finally {
      if (!sent) {
        message.release();
      }
    }
    inFlight.sentFrame(length);
    context.counters().framesSent.increment();
    if (fsn <= highestSent) {
      context.counters().framesReplayed.increment();
      context.counters().rowsReplayed.add(peek.rows());
    } else {
      highestSent = fsn;
      converter.countExpired();
    }
    long now = clock.nanoTime();
    keepalive.sent(now);
    if (audit.isInGroup()) {
      keepalive.progressed(now); // the server acknowledges a group only at its end
    }
  }

  /** Sends a new connection the symbols that the inspected frame needs. */
  private void catchUp() throws Disconnect {
    if (catchUp != null && inFlight.fresh()) {
      int known = peek.deltaStart();
      sendDictionary(symbols.shipping(), Math.max(known, symbols.catchUp()));
    }
  }

  private void sendInstead(List<byte[]> messages) {
    for (byte[] bytes : messages) {
      audit.next(bytes, 0, bytes.length);
      audit.sent(clock.nanoTime());
      admitted.connection().send(admitted.connection().allocate(bytes.length).writeBytes(bytes));
    }
    if (messages.size() > 1) {
      inFlight.sentParts(messages.size() - 1);
    }
  }

  /**
   * Sends a new connection the symbols below {@code end}, which earlier frames defined
   * (docs/internals/protocol.md, "Columns"): as many messages as the server's cap requires, in
   * order.
   *
   * @throws Disconnect with nothing sent, if a single symbol exceeds the server's cap
   */
  private void sendDictionary(SymbolDictionary dictionary, int end) throws Disconnect {
    int cap = admitted.connection().maxBatchBytes();
    long capacity = (cap == 0 ? DEFAULT_DICTIONARY_CAP : cap) - DICTIONARY_HEADROOM;
    for (int id = 0; cap > 0 && id < end; id++) {
      if (dictionary.encodedBytes(id, id + 1) > capacity) {
        throw Disconnect.of(Disconnect.Kind.CAP, "a symbol exceeds the server's cap");
      }
    }
    int from = 0;
    while (from < end) {
      long bytes = dictionary.encodedBytes(from, from + 1);
      int to = from + 1;
      while (to < end && bytes + dictionary.encodedBytes(to, to + 1) <= capacity) {
        bytes += dictionary.encodedBytes(to, to + 1);
        to++;
      }
      catchUp.encodeDictionary(dictionary, from, to);
      ByteBuf message = admitted.connection().allocate(catchUp.length());
      message.writeBytes(catchUp.array(), 0, catchUp.length());
      admitted.connection().send(message);
      inFlight.sentDictionary();
      audit.sentDictionary(clock.nanoTime());
      from = to;
    }
  }

  private void awaitWork() throws Disconnect, TerminalFailure, InterruptedException {
    long now = clock.nanoTime();
    noProgress.check(now);
    QwpConnection connection = admitted.connection();
    // Durable confirmations take longer, and OKs that wait for SQL say nothing against the server.
    long settled = Math.max(ring.ackedFsn(), inFlight.okFsn());
    boolean owesOk =
        inFlight.sent(settled + 1) && !(undecided.areStuck() && undecided.coverAllSent());
    keepalive.unacknowledged(owesOk || wait.isWaiting() && pongsAtPing == connection.pongs(), now);
    boolean pending = acks.confirmationsPending();
    apply(undecided.betweenFrames(pending));
    limitWait();
    KeepaliveMonitor.Verdict verdict = keepalive.check(now, pending);
    long waited = keepalive.waited(now);
    switch (verdict) {
      case DEAD -> {
        apply(undecided.withoutLookup());
        throw refusals.unacknowledged(admitted.host(), keepalive.lacksConfirmations(now));
      }
      case PING -> {
        pongsAtPing = wait.isWaiting() ? connection.pongs() : -1;
        connection.ping();
        keepalive.pinged(now);
      }
      case NOTHING -> {}
    }
    if (waited >= DeliveryProgress.UNANSWERED_NANOS) {
      context.progress().unanswered(waited, admitted.host());
    }
    long nanos = keepalive.nanosToNextCheck(now, pending);
    nanos = Math.min(nanos, undecided.untilLookup(clock.nanoTime()));
    nanos = Math.min(nanos, untilVisibleRows());
    if (blocked && wait.untilRetry(clock.nanoTime()) > 0) {
      nanos = Math.min(nanos, Math.max(1, wait.untilRetry(clock.nanoTime())));
    }
    if (!audit.isAnswered(waitFor) && mayWaitForOk) {
      nanos = Math.max(1, Math.min(nanos, waitUntil - now));
    }
    mailbox.await(nanos, () -> hasWork() || mustLeave());
  }

  /** Ends a wait for lookups that is over its budget, or that another server may end sooner. */
  private void limitWait() throws Disconnect, TerminalFailure {
    long now = clock.nanoTime();
    if (wait.overBudget(now, admitted.host()) != null) {
      TerminalFailure failure = wait.overBudget(now, admitted.host());
      apply(undecided.withoutLookup());
      throw failure;
    }
    long timeout = TimeUnit.MILLISECONDS.toNanos(context.config().ackTimeoutMillis());
    if (wait.isForSql()
        && wait.onConnection(now) >= timeout
        && context.config().endpoints().size() > 1
        && inFlight.nextFsn() <= context.head()) {
      throw Disconnect.transport(wait.cause());
    }
  }

  /** Looks for visible rows if that is due, and returns the nanoseconds until it is next. */
  private long untilVisibleRows() throws InterruptedException {
    TableWatch watch = admitted.watch();
    if (watch.untilVisibleRows(clock.nanoTime()) <= 0) {
      stopSignal.interruptibly(
          () -> {
            watch.lookForVisibleRows();
            return null;
          });
    }
    return Math.max(1, watch.untilVisibleRows(clock.nanoTime()));
  }

  /** Closes the connection and processes the remaining replies. */
  private void finish() throws Disconnect, TerminalFailure {
    boolean graceful = stopSignal.how() == StopSignal.Stop.CLOSE;
    admitted.connection().close(graceful ? CLOSE_MILLIS : DISCARD_MILLIS);
    for (Mailbox.Event event = mailbox.poll(); event != null; event = mailbox.poll()) {
      boolean current = event.connection() == admitted.number();
      if (graceful && current && event instanceof Mailbox.Reply reply) {
        try {
          read(reply.reply());
        } catch (Disconnect refusal) {
          break; // ignore all replies after a refusal
        }
      }
    }
    apply(undecided.withoutLookup());
  }
}
