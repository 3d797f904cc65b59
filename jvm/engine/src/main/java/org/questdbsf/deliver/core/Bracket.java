package org.questdbsf.deliver.core;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.reject.FrameRefusal;
import org.questdbsf.replay.Transaction;

/**
 * What one connection has done with a {@link Transaction}: its turn, the messages before the
 * frames, and the message that commits.
 *
 * <p>A server commits a connection's tables in the order of their first use, so a transaction
 * begins on a new connection. Its commit is sent only after a PONG has shown that the server has
 * taken all frames, and, if there are several, a lookup after it that no table was replaced. Until
 * then, a lost connection leaves no doubt that the tables have none of the rows.
 */
final class Bracket {
  private static final long NO_FRAME = -1;

  /** Another writer's fence rejects a commit once. More rejections are reported. */
  private static final int QUIET_REFUSALS = 3;

  private final Context context;
  private final Wire wire;
  private final FrameHistory history;
  private final KeepaliveMonitor keepalive;

  /** The frame of each message, by its sequence number. */
  private final List<Long> frames = new ArrayList<>();

  private final List<String> ownTables = new ArrayList<>();
  private Transaction transaction; // null until its turn is offered
  private byte[] closing; // null until there is a verdict
  private Iterator<byte[]> opening;
  private boolean awaitsFlush; // the last opening message commits
  private boolean owesSecondTurn;
  private boolean isPinging; // for the producer, who gets another turn
  private Transaction.Stage stage;
  private long closingSequence = Long.MAX_VALUE;

  private int pongs;
  private long pingedAfter = -1; // the last message before the last PING of a flush
  private int awaitedPongs;

  Bracket(Context context, Wire wire, FrameHistory history, KeepaliveMonitor keepalive) {
    this.context = context;
    this.wire = wire;
    this.history = history;
    this.keepalive = keepalive;
  }

  /** Whether a transaction is opened, and its frames are not acknowledged yet. */
  boolean isOpen() {
    return closing != null && context.head() <= transaction.last();
  }

  /** Whether all frames are sent, and their commit is not. */
  boolean awaitsCommit() {
    return isOpen()
        && closingSequence == Long.MAX_VALUE
        && wire.inFlight().nextFsn() > transaction.last();
  }

  /** Whether the rows went in several messages. One message goes to one table, whole. */
  boolean mayBeSplit() {
    return isOpen() && frames.stream().filter(fsn -> fsn != NO_FRAME).skip(1).findAny().isPresent();
  }

  boolean awaitsVerdict() {
    return transaction != null && closing == null && transaction.verdict() == null;
  }

  /** Offers the turn, and opens the transaction once there is a verdict. Returns whether it has. */
  boolean open() {
    if (closing == null && !takeVerdict()) {
      return false;
    }
    // A server may merge the commits of messages that arrive together, and so defer an opening one.
    while (opening.hasNext() && (!awaitsFlush || isFlushed())) {
      byte[] message = opening.next();
      sendOwn(message);
      wire.inFlight().sentDictionary();
      wire.audit().sentDictionary(context.now());
      awaitsFlush = !MessageHeader.isDeferred(message, 0);
    }
    return !opening.hasNext();
  }

  private boolean takeVerdict() {
    if (transaction == null) {
      transaction = context.parts.transaction().get();
      offer(Transaction.Stage.CONNECTED);
    }
    Transaction.Verdict verdict = transaction.verdict();
    if (verdict == null) {
      return false;
    }
    leaveOut(verdict.leftOut());
    opening = verdict.opening().iterator();
    closing = verdict.closing();
    owesSecondTurn = verdict.asksAgain();
    return true;
  }

  private void offer(Transaction.Stage reached) {
    stage = reached;
    transaction.offer(wire.link().endpoint(), reached);
    if (reached != Transaction.Stage.CONNECTED) {
      context.progress.progressed(); // no OK will end an earlier delay before the commit
    }
    context.progress.wakeWaiters();
  }

  /** Whether the server has all frames, and the producer keeps their commit back. */
  boolean isKeptOpen() {
    return awaitsCommit() && stage != Transaction.Stage.CONNECTED && transaction.verdict() == null;
  }

  /** Whether the commit must wait for a lookup of its tables. */
  boolean needsLookup() {
    return stage != Transaction.Stage.PINGED && mayBeSplit();
  }

  /** Offers the turns that the producer wants after a flush. Returns whether to commit. */
  boolean mayCommit() throws Disconnect {
    if (owesSecondTurn) {
      owesSecondTurn = false;
      offer(Transaction.Stage.SENT);
    } else if (isPinging) {
      isPinging = false;
      offer(Transaction.Stage.PINGED);
    }
    Transaction.Verdict verdict = transaction.verdict();
    if (verdict != null && verdict.closing() == null) {
      throw Disconnect.planned("another run of the same write has begun");
    } else if (verdict != null && verdict.asksAgain()) {
      isPinging = true;
      ping();
    }
    return verdict != null && !isPinging;
  }

  private void leaveOut(Set<String> tables) {
    for (long fsn = transaction.first(); !tables.isEmpty() && fsn <= transaction.last(); fsn++) {
      String table = context.peek(fsn).table();
      if (table != null && tables.contains(Names.fold(table))) {
        history.markStored(fsn);
      }
    }
  }

  private void sendOwn(byte[] message) {
    Optional.ofNullable(FramePeek.at(message, 0, message.length).table()).ifPresent(ownTables::add);
    frames.add(NO_FRAME);
    context.emit(wire.link().sendOf(message));
    keepalive.sent(context.now());
  }

  /** Records that the messages since the last call belong to this frame. */
  void sent(long fsn) {
    while (isOpen() && frames.size() <= wire.inFlight().lastSequence()) {
      frames.add(fsn);
    }
  }

  void countPongs(int received) {
    pongs = received;
  }

  /** Whether the server owes the answer to a flush, whatever else the frames wait for. */
  boolean awaitsPong() {
    return isOpen() && pongs < awaitedPongs;
  }

  /** Whether the server has taken all sent messages. If that is not known, asks with a PING. */
  boolean isFlushed() {
    if (pingedAfter != wire.inFlight().lastSequence()) {
      ping();
    }
    return pongs >= awaitedPongs;
  }

  private void ping() {
    pingedAfter = wire.inFlight().lastSequence();
    context.emit(new Action.Ping());
    keepalive.pinged(context.now());
    awaitedPongs = keepalive.pings();
  }

  /** Sends the commit. The audit covers only the frames' tables, and not those of the producer. */
  void commit() {
    transaction.committing();
    sendOwn(closing);
    wire.inFlight().sentCommit();
    closingSequence = wire.inFlight().lastSequence();
    byte[] bare = FramePeek.at(closing, 0, closing.length).withoutTables();
    wire.audit().next(bare, 0, bare.length);
    wire.audit().sent(context.now());
    keepalive.progressed(context.now());
  }

  /** Takes an OK, and returns whether it counts. One from before the commit proves nothing. */
  boolean counts(ServerReply.Ok ok) {
    if (isOpen() && ok.sequence() >= closingSequence) {
      transaction.answered();
    }
    return !isOpen() || ok.sequence() >= closingSequence;
  }

  /**
   * Finds the frame that a server has rejected.
   *
   * @throws Disconnect if the rejection concerns a table of the producer's messages, or the number
   *     of tables. The producer deals with either at its next turn.
   */
  RefusalHandler.Culprit culprit(ServerReply.Nack nack) throws Disconnect {
    if (closingSequence != Long.MAX_VALUE) {
      transaction.answered(); // the server ignores all messages after a rejected one
    }
    if (FrameRefusal.isOfTableLimit(nack.rawMessage())) {
      transaction.exceededTableLimit();
      throw Disconnect.planned("the transaction has too many tables for one connection");
    }
    long fsn = frames.get((int) nack.sequence());
    if (fsn != NO_FRAME) {
      return new RefusalHandler.Culprit(fsn, /* isDroppable= */ true);
    }
    boolean isOwn = ownTables.stream().anyMatch(nack.rawMessage()::contains);
    if (isOwn && transaction.refused() <= QUIET_REFUSALS) {
      throw Disconnect.planned("a marker table was renamed or dropped");
    }
    return new RefusalHandler.Culprit(transaction.first(), /* isDroppable= */ false);
  }

  /** The connection has ended. */
  void end() {
    if (transaction != null) {
      transaction.withdraw();
    }
  }
}
