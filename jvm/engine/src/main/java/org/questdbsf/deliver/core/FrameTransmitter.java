package org.questdbsf.deliver.core;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.questdbsf.ack.InFlight;
import org.questdbsf.ack.OkAudit;
import org.questdbsf.admission.AdmissionDenied;
import org.questdbsf.admission.SchemaMatch;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.admission.TableWatch.Obstacle;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.status.TerminalFailure;

/** Decides whether the next frame of a connection may go, and sends it. */
final class FrameTransmitter {
  /** After so long without the OK that a frame waits for, the server is asked with a PING. */
  private static final long ACK_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long PONG_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The order wakes a frame that waits for it, so this is only a safeguard. */
  private static final long ORDER_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A cast to a recorded type moves a time by its zone's offset, or to the start of its day. */
  private static final long CAST_SLACK_MICROS = TimeUnit.DAYS.toMicros(4);

  private static final int DICTIONARY_HEADROOM = MessageHeader.SIZE + 16;
  private static final int DEFAULT_DICTIONARY_CAP = 64 * 1024;

  /** Why the next frame was not sent when it was last copied from the ring. */
  private enum Hold {
    NONE,
    /** Its table is being looked up. */
    LOOKUP,
    /** The lookup has found that its table cannot take it yet. */
    OBSTACLE,
    /** All earlier frames must be acknowledged first. */
    EARLIER_FRAMES,
    /** An earlier batch in another slot must be delivered first. */
    ORDER,
    /** The producer must say what its transaction sends. */
    VERDICT,
    /** The server must have taken the earlier frames of its transaction. */
    FLUSH,
    /** Its table's frames in flight must get their OK first; see {@link #isWindowFull}. */
    WINDOW
  }

  private final Context context;
  private final Link link;
  private final TableWatch tables;
  private final InFlight inFlight;
  private final OkAudit audit;
  private final FrameHistory history;
  private final Lookups lookups;
  private final LookupWait wait;
  private final FrameConverter converter;
  private final HeldOks held;
  private final KeepaliveMonitor keepalive;
  private final SymbolEpochs symbols;
  private final RepeatedRows repeated;
  private final Bracket bracket;
  private final FramePeek peek = new FramePeek();

  private Hold hold = Hold.NONE;
  private long windowUntil;
  private int pongsAtPing = -1; // the count of PONGs at the PING of this wait for an OK
  private boolean okComesSoon = true; // false once the server has let a frame wait in vain
  private boolean altered; // the server holds a writer with a table's old columns

  FrameTransmitter(
      Context context,
      Wire wire,
      FrameHistory history,
      Lookups lookups,
      LookupWait wait,
      FrameConverter converter,
      HeldOks held,
      KeepaliveMonitor keepalive,
      Bracket bracket) {
    this.bracket = bracket;
    this.context = context;
    this.link = wire.link();
    this.tables = wire.tables();
    this.inFlight = wire.inFlight();
    this.audit = wire.audit();
    this.history = history;
    this.lookups = lookups;
    this.wait = wait;
    this.converter = converter;
    this.held = held;
    this.keepalive = keepalive;
    this.symbols = context.parts.symbols();
    this.repeated = new RepeatedRows(context, tables, history);
  }

  /**
   * Records that a column was removed or has another type. The server applies a connection's next
   * frame to the old columns, so further rows need a new connection.
   */
  void tableAltered() {
    altered = true;
  }

  void onOk(ServerReply.Ok ok) {
    hold = hold == Hold.WINDOW ? Hold.NONE : hold;
    okComesSoon |= !ok.tables().isEmpty();
  }

  /**
   * Ends a wait for an OK if the server withholds it. A server sends the OKs that it owes before a
   * PONG. So one that is only slow keeps the frame waiting, and one whose PONG comes first does
   * not.
   */
  void checkWindow(int pongs) {
    if (hold != Hold.WINDOW || context.now() - windowUntil < 0) {
      return;
    }
    if (pongsAtPing < 0) {
      pongsAtPing = pongs;
      context.emit(new Action.Ping());
      keepalive.pinged(context.now());
    }
    okComesSoon &= pongs == pongsAtPing;
  }

  /** Whether the next frame waits because of what a lookup has found. */
  boolean isBlocked() {
    return hold == Hold.OBSTACLE;
  }

  boolean awaitsOrder() {
    return hold == Hold.ORDER;
  }

  /** Nanoseconds until the next frame is worth another look, if no event comes. */
  long untilDue() {
    long nanos =
        switch (hold) {
          case OBSTACLE -> wait.untilRetry();
          case WINDOW -> pongsAtPing < 0 ? windowUntil - context.now() : PONG_POLL_NANOS;
          case ORDER -> ORDER_POLL_NANOS;
          case NONE, LOOKUP, EARLIER_FRAMES, VERDICT, FLUSH -> 0;
        };
    return nanos > 0 ? nanos : Long.MAX_VALUE;
  }

  /**
   * Sends the next frame if nothing holds it back, and returns the state that follows.
   *
   * @param open whether the socket is writable, and {@link StopAndWait} allows a frame
   */
  State sendNext(boolean open) throws Disconnect, TerminalFailure, Letters {
    long fsn = inFlight.nextFsn();
    if (open && fsn <= context.ring.publishedFsn() && !context.plan.isRetired(fsn) && !waits(fsn)) {
      hold = attempt(fsn);
    } else if (open && bracket.awaitsCommit() && bracket.isFlushed()) {
      hold =
          !bracket.mayCommit()
              ? Hold.VERDICT
              : bracket.needsLookup() ? checkTablesForCommit() : Hold.NONE;
      if (hold == Hold.NONE) {
        bracket.commit();
      }
    }
    lookups.expireApproval();
    return switch (hold) {
      case NONE -> State.SENDING;
      case LOOKUP, OBSTACLE -> State.AWAITING_LOOKUP;
      case ORDER -> State.AWAITING_ORDER;
      case VERDICT -> State.AWAITING_VERDICT;
      case EARLIER_FRAMES, WINDOW, FLUSH -> State.AWAITING_OKS;
    };
  }

  /**
   * Holds a commit back until a lookup has shown that its tables are still those that its first
   * frames went to. From 10.0.1 on, a server that finds another table under a name commits the rows
   * so far to the renamed table, takes the rest into the new one, and acknowledges them all.
   */
  private Hold checkTablesForCommit() {
    if (isBlocked() && wait.untilRetry() > 0) {
      return Hold.OBSTACLE;
    }
    TableWatch.Lookup found = lookups.takeForCommit().orElse(null);
    if (found == null) {
      return isBlocked() ? Hold.OBSTACLE : Hold.LOOKUP;
    } else if (found.failure() != null) {
      wait.met(found.failure(), link.host());
      return Hold.OBSTACLE;
    }
    wait.end();
    return Hold.NONE;
  }

  /** Whether the last reason to wait still holds, so that copying the frame would be in vain. */
  private boolean waits(long fsn) {
    return switch (hold) {
      case NONE -> false;
      case LOOKUP -> lookups.isAwaitedBy(fsn);
      case OBSTACLE -> lookups.isAwaitedBy(fsn) || wait.untilRetry() > 0;
      case EARLIER_FRAMES -> fsn > context.head();
      case ORDER -> context.parts.order().stillHolds(fsn);
      case VERDICT -> bracket.awaitsVerdict();
      case FLUSH -> !bracket.isFlushed();
      case WINDOW -> okComesSoon;
    };
  }

  /** A frame that needs a new connection waits to be the head, so that no other is sent twice. */
  private Hold attempt(long fsn) throws Disconnect, TerminalFailure, Letters {
    int length = context.ring.frameLength(fsn);
    if (context.followsOthers(fsn) && (altered || link.isTooLarge(length) || symbols.begins(fsn))) {
      return Hold.EARLIER_FRAMES;
    }
    if (link.isTooLarge(length) && !context.parts.neverFitted().test(length)) {
      throw Disconnect.of(Disconnect.Kind.CAP, link.describeTooLarge(length));
    }
    if (context.isInTransaction(fsn)) {
      enterDictionary(
          fsn); // first, because a lookup on the last transaction's connection is wasted
    }
    Link.Buffer buffer = link.buffers().apply(length);
    Action.Send original = new Action.Send(buffer, length);
    try {
      context.ring.copyFrame(fsn, buffer.array(), buffer.offset());
      peek.read(buffer.array(), buffer.offset(), length);
      return attempt(fsn, original);
    } finally {
      if (!context.wasLastEmitted(original)) {
        buffer.release();
      }
    }
  }

  private Hold attempt(long fsn, Action.Send original) throws Disconnect, TerminalFailure, Letters {
    final String table = peek.table();
    final boolean hasRows = peek.tableCount() > 0 && !history.isStored(fsn);
    Hold byTable = hasRows ? checkTable(fsn, table) : Hold.NONE;
    if (byTable != Hold.NONE) {
      return byTable;
    } else if (hasRows && isOutOfOrder(fsn, table)) {
      return Hold.ORDER;
    }
    enterDictionary(fsn);
    if (context.isInTransaction(fsn) && !bracket.open()) {
      return Hold.VERDICT;
    }
    // Later frames still need its symbols, and its number needs an OK.
    if (history.isStored(fsn)) {
      sendDictionary();
      sendInstead(List.of(peek.withoutTables()));
      sent(fsn, original.length());
      return Hold.NONE;
    }
    byte[] bytes = original.buffer().array();
    int offset = original.buffer().offset();
    FrameConverter.Replacement replacement =
        converter.convert(fsn, bytes, offset, original.length());
    if (replacement != null && converter.goesAlone(replacement) && context.followsOthers(fsn)) {
      return Hold.EARLIER_FRAMES;
    }
    if (replacement != null && replacement.isPremature()) {
      lookups.expireApproval();
      if (bracket.isOpen() && !bracket.isFlushed()) {
        return Hold.FLUSH; // or the lookup might not show the columns of the earlier frames
      }
      // The converter has made a lookup due, for which the next attempt waits. Without SQL it has
      // forgotten the earlier types instead, and the next attempt sends the frame.
      return attempt(fsn, original);
    }
    if (bracket.isOpen()) {
      MessageHeader.defer(bytes, offset); // only now, because the converter takes no deferred frame
    }
    audit.next(bytes, offset, original.length());
    if (isWindowFull(table)) {
      windowUntil = context.now() + ACK_WAIT_NANOS;
      pongsAtPing = -1;
      return Hold.WINDOW;
    }
    if (replacement != null) {
      converter.dropRefusedRows(replacement);
    }
    sendDictionary();
    if (hasRows) {
      tables.sending(table);
    }
    if (!bracket.isOpen()) {
      repeated.sending(fsn, peek);
    }
    if (replacement == null) {
      audit.sent(context.now());
      context.emit(original);
    } else {
      sendInstead(replacement.messages());
      if (replacement.messages().size() > 1) { // the server may store only the first
        history.markInDoubt(fsn);
      }
    }
    sent(fsn, original.length());
    count(fsn);
    return Hold.NONE;
  }

  /**
   * A frame is never sent on a guess. It waits on this connection until a lookup has checked its
   * table. A table that can never take it ends the sender, but only after the earlier frames are
   * acknowledged, so that they are not sent twice.
   *
   * @param table null if the frame has none or several
   */
  private Hold checkTable(long fsn, String table) throws Disconnect, TerminalFailure {
    if (!lookups.isCurrent(fsn, table, hold == Hold.ORDER)) {
      return hold == Hold.OBSTACLE ? Hold.OBSTACLE : Hold.LOOKUP;
    }
    try {
      Obstacle obstacle = tables.obstacle(table);
      if (obstacle != null) {
        wait.met(obstacle, link.host());
        return Hold.OBSTACLE;
      }
    } catch (AdmissionDenied denied) {
      // The server acknowledges a deferred group only at its end.
      if (!context.followsOthers(fsn) || audit.isInGroup()) {
        throw context.admissionDenied(denied, link.host());
      }
      return Hold.EARLIER_FRAMES;
    }
    if (!held.areStuck()) {
      wait.end();
    }
    if (altered && !inFlight.fresh()) {
      throw Disconnect.planned("the server holds outdated writers of tables");
    }
    altered = false;
    return Hold.NONE;
  }

  /** Rows replace each other only in a table with keys. An unknown table may have some. */
  private boolean isOutOfOrder(long fsn, String table) {
    SlotOrder order = context.parts.order();
    if (order == null || table == null) {
      return false;
    }
    SchemaMatch match = tables.match(table);
    return (match == null || match.mayHaveKeys())
        && order.holds(fsn, table, match != null && match.mayCastTime() ? CAST_SLACK_MICROS : 0);
  }

  /**
   * Whether the inspected frame must wait for an OK. One OK for several frames of a table can hide
   * that the server has discarded the first. Normally a lookup reveals that. Where none can, fewer
   * frames may be in flight. A server that withholds its OKs gets the frames anyway; see {@link
   * #checkWindow}.
   */
  private boolean isWindowFull(String table) {
    boolean full =
        audit.shouldWait() && !tables.checksAll()
            || audit.wouldShareOk() && (held.needSingleOks() || tables.needsSingleOks(table));
    if (full && !okComesSoon) {
      audit.overrun();
    }
    return full && okComesSoon && !audit.isAnswered(inFlight.lastSequence());
  }

  private void enterDictionary(long fsn) throws Disconnect {
    if (symbols.begins(fsn)) {
      if (!inFlight.fresh()) {
        throw Disconnect.planned("the next frames need a new symbol dictionary");
      }
      symbols.enter(fsn);
    }
  }

  private void sent(long fsn, int length) {
    inFlight.sentFrame(length);
    bracket.sent(fsn);
    keepalive.sent(context.now());
    if (audit.isInGroup()) {
      keepalive.progressed(context.now()); // the server acknowledges a group only at its end
    }
  }

  private void count(long fsn) {
    context.counters.framesSent.increment();
    if (history.isReplay(fsn)) {
      context.counters.framesReplayed.increment();
      context.counters.rowsReplayed.add(peek.rows());
    } else {
      converter.countExpired();
    }
  }

  private void sendInstead(List<byte[]> messages) {
    for (byte[] bytes : messages) {
      if (bracket.isOpen()) {
        MessageHeader.defer(bytes, 0);
      }
      audit.next(bytes, 0, bytes.length);
      audit.sent(context.now());
      context.emit(link.sendOf(bytes));
    }
    if (messages.size() > 1) {
      inFlight.sentParts(messages.size() - 1);
    }
  }

  /**
   * Sends a new connection the symbols that earlier frames defined, before its first frame
   * (docs/internals/protocol.md, "Columns"). It takes as many messages as the server's cap
   * requires.
   *
   * @throws Disconnect with nothing sent, if a single symbol exceeds the server's cap
   */
  private void sendDictionary() throws Disconnect {
    if (symbols.inEachFrame() || !inFlight.fresh()) {
      return;
    }
    SymbolDictionary dictionary = symbols.shipping();
    int end = Math.max(peek.deltaStart(), symbols.catchUp());
    int cap = link.cap();
    long capacity = (cap == 0 ? DEFAULT_DICTIONARY_CAP : cap) - DICTIONARY_HEADROOM;
    for (int id = 0; cap > 0 && id < end; id++) {
      if (dictionary.encodedBytes(id, id + 1) > capacity) {
        throw Disconnect.of(Disconnect.Kind.CAP, "a symbol exceeds the server's cap");
      }
    }
    MessageEncoder encoder = end > 0 ? new MessageEncoder() : null;
    int from = 0;
    while (from < end) {
      long bytes = dictionary.encodedBytes(from, from + 1);
      int to = from + 1;
      while (to < end && bytes + dictionary.encodedBytes(to, to + 1) <= capacity) {
        bytes += dictionary.encodedBytes(to, to + 1);
        to++;
      }
      encoder.encodeDictionary(dictionary, from, to);
      context.emit(link.sendOf(encoder.array(), encoder.length()));
      inFlight.sentDictionary();
      audit.sentDictionary(context.now());
      from = to;
    }
  }
}
