package org.questdbsf.deliver.core;

import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import org.questdbsf.ack.InFlight;
import org.questdbsf.config.Behavior;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.core.Context.Frames;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.FrameRefusal;
import org.questdbsf.reject.FrameRefusal.Retryability;
import org.questdbsf.reject.PoisonDetector;
import org.questdbsf.reject.RefusalCount;
import org.questdbsf.reject.SenderError;
import org.questdbsf.reject.TableActivity;
import org.questdbsf.reject.UnansweredDisconnects;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.status.TerminalFailure;

/**
 * Retries, drops or halts, as {@code ErrorPolicy} decides, after a frame is refused, either by an
 * error frame or by a WebSocket close code. Codes 1000, 1001 and 1006, a missing close frame and
 * role changes do not implicate a frame; they are reported if they persist. Transient refusals are
 * retried for up to {@code reconnect_max_duration_millis}.
 */
final class RefusalHandler {
  /**
   * Close codes that fail a plain sender but count as ordinary strikes for the sink
   * (docs/internals/protocol.md, "Replies").
   */
  private static final Set<Integer> TERMINAL = Set.of(1002, 1003, 1007, 1008, 1009, 1010);

  private static final int ABNORMAL = 1006;
  private static final int ROLE_CHANGE = 4001;

  /**
   * The frame that a refusal stops.
   *
   * @param isDroppable false if the server has refused another message that the frame needs
   */
  record Culprit(long fsn, boolean isDroppable) {}

  private final Context context;
  private final FrameHistory history;
  private final StopAndWait stopAndWait;
  private final PoisonDetector poison;
  private final TableActivity activity;
  private final UnansweredDisconnects unanswered = new UnansweredDisconnects();

  RefusalHandler(Context context, FrameHistory history) {
    this.history = history;
    this.context = context;
    this.stopAndWait = new StopAndWait(context.plan);
    this.activity = context.parts.server().part(TableActivity.class, TableActivity::new);
    SenderConfig config = context.config;
    this.poison =
        new PoisonDetector(
            config.maxFrameRejections(),
            config.poisonMinEscalationWindowMillis(),
            config.reconnectInitialBackoffMillis(),
            config.reconnectMaxBackoffMillis(),
            context.parts.random());
  }

  /** Whether the search for a refused frame lets the next one go. */
  boolean maySend(InFlight inFlight) {
    return stopAndWait.maySend(inFlight.nextFsn(), inFlight.okFsn(), context.ring.ackedFsn());
  }

  /**
   * Handles an error frame. It says nothing about earlier frames, so only the head frame is ever
   * dropped. Otherwise frames are resent one at a time until the refused one succeeds or becomes
   * the head.
   *
   * @param dropThrough advances the watermark past dropped frames
   * @param asLetter prepares a self-contained frame for its dead letter
   * @return the reason to disconnect; no further replies are read
   * @throws TerminalFailure if the policy is HALT, the frame is poison, or the outage budget is
   *     exhausted
   */
  Disconnect onNack(
      ServerReply.Nack nack,
      Culprit culprit,
      String host,
      LongConsumer dropThrough,
      UnaryOperator<byte[]> asLetter)
      throws TerminalFailure, Letters {
    context.counters.serverErrors.increment();
    long head = context.head();
    long fsn = culprit.fsn();
    if (fsn < head) {
      return Disconnect.transport(
          "the server refused frame " + fsn + ", which it had acknowledged");
    }
    ReplayPlan.Unit unit = context.plan.unitOf(fsn);
    Category category = Category.ofStatus(nack.status());
    FrameRefusal refusal = FrameRefusal.of(category, nack.rawMessage());
    Policy policy = context.errorPolicy.of(category, refusal);
    if (!culprit.isDroppable() && policy == Policy.DROP) {
      policy = Policy.RETRY;
    }
    FramePeek peek = context.peek(fsn);
    Frames frames = new Frames(unit.first(), unit.last(), peek.table(), peek.rows());
    String text = refusal.explain(StandIns.inServerText(nack.message()));
    SenderError error =
        context.error(category, policy, nack.status(), nack.sequence(), frames, text, host);
    if (policy == Policy.HALT) {
      throw new TerminalFailure(ErrorCode.SERVER_REJECTED, error, null);
    }
    if (policy == Policy.RETRY_OTHER && refusal.retryability() != Retryability.PERMANENT) {
      return refused(error, refusal.retryability());
    }
    suspect(unit.last());
    if (context.followsOthers(unit.first())) {
      return Disconnect.of(Disconnect.Kind.FRAME, error.describe());
    }
    return policy == Policy.DROP
        ? drop(error, dropThrough, asLetter)
        : refused(error, refusal.retryability());
  }

  /** The server answers no part of a transaction, so its frames cannot be tried one at a time. */
  private void suspect(long lastFsn) {
    if (!context.isInTransaction(lastFsn)) {
      stopAndWait.upTo(lastFsn);
    }
  }

  private Disconnect drop(
      SenderError error, LongConsumer dropThrough, UnaryOperator<byte[]> asLetter) throws Letters {
    if (!context.parts.keepsLetters()) {
      return dropped(error, dropThrough);
    }
    LongFunction<byte[]> letter =
        fsn -> asLetter.apply(context.peek(fsn).selfContained(context.parts.symbols().shipping()));
    throw new Letters(new Action.SaveLetters(error.fromFsn(), error.toFsn(), letter, error)) {
      private static final long serialVersionUID = 1L;

      @Override
      void saved(String keptIn) throws Disconnect {
        throw dropped(error.withDeadLetter(keptIn), dropThrough);
      }

      @Override
      void failed(Exception cause) throws Disconnect, TerminalFailure {
        throw refused(error.withMessage(notDropped(error, cause)), Retryability.TRANSIENT);
      }
    };
  }

  private Disconnect dropped(SenderError error, LongConsumer dropThrough) {
    for (long fsn = error.fromFsn(); fsn <= error.toFsn(); fsn++) {
      int alreadyCounted = history.droppedRows(fsn).cardinality();
      context.counters.rowsDropped.add(context.peek(fsn).rows() - alreadyCounted);
    }
    dropThrough.accept(error.toFsn());
    context.report(error);
    return Disconnect.of(Disconnect.Kind.FRAME, error.withDeadLetter(null).describe());
  }

  /** Handles a retryable refusal of the head frame. */
  Disconnect refused(SenderError error, Retryability retryability) throws TerminalFailure {
    long now = context.now();
    boolean byHost = error.policy() == Policy.RETRY_OTHER;
    boolean strike =
        retryability == Retryability.PERMANENT
            || (retryability != Retryability.TRANSIENT && !byHost);
    poison.refused(context.head(), strike, now);
    if (strike && isPoison(error.table(), retryability, now)) {
      String text = refusedSince(poison.firstStrike(), now) + "; last: " + error.describe();
      throw new TerminalFailure(
          ErrorCode.POISON_FRAME, error.asEnd(Category.PROTOCOL_VIOLATION, text), null);
    }
    if (context.isOverBudget(poison.firstRefusal())) {
      String text = refusedSince(poison.firstRefusal(), now);
      text += " (reconnect_max_duration_millis); last: " + error.message();
      throw new TerminalFailure(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED, error.asEnd(error.category(), text), null);
    }
    context.report(error);
    context.progress.refusing(error.describe(), error.endpoint());
    if (byHost) {
      return Disconnect.of(Disconnect.Kind.HOST_REFUSES, error.describe());
    }
    // After the second refusal, try another host.
    Disconnect.Kind kind =
        poison.refusals() > 1 ? Disconnect.Kind.TRANSPORT : Disconnect.Kind.FRAME;
    return new Disconnect(kind, error.describe(), poison.pauseMillis());
  }

  /** Handles the end of a connection, with or without a close frame. */
  Disconnect closed(CloseInfo info, InFlight inFlight, String host) throws TerminalFailure {
    String how =
        info.code() == CloseInfo.NONE ? "connection lost" : "ws-close[" + info.code() + "]";
    String text = how + ": " + info.reason();
    long head = context.head();
    boolean frameless = info.code() == CloseInfo.NONE || info.code() == ABNORMAL;
    if (frameless || info.orderly()) {
      if (inFlight.sent(head) && inFlight.okFsn() < head) {
        countUnanswered(head, text, host);
      }
      return Disconnect.transport(text);
    }
    if (info.code() == ROLE_CHANGE) {
      return Disconnect.of(Disconnect.Kind.HOST_REFUSES, text);
    }
    if (context.parts.defaults().has(Behavior.HALT_ON_PROTOCOL_CLOSE)
        && TERMINAL.contains(info.code())) {
      throw context.failure(
          ErrorCode.PROTOCOL_VIOLATION, Category.PROTOCOL_VIOLATION, text, host, info.cause());
    }
    if (!inFlight.sent(head)) {
      return Disconnect.transport(text);
    }
    // Only sending the in-flight frames one by one can identify the culprit.
    suspect(inFlight.nextFsn() - 1);
    Disconnect disconnect = refused(headError(head, text, host), Retryability.UNCLEAR);
    return new Disconnect(
        Disconnect.Kind.TRANSPORT, disconnect.getMessage(), disconnect.pauseMillis);
  }

  /** Handles an acknowledgement timeout. Other server traffic does not prevent one. */
  Disconnect unacknowledged(String host, boolean durable) throws TerminalFailure {
    long millis = context.config.ackTimeoutMillis();
    String text =
        durable
            ? "nothing became durable for %s ms (ten times ack_timeout_millis) at %s"
                .formatted(KeepaliveMonitor.DURABLE_FACTOR * millis, host)
            : "no acknowledgement for " + millis + " ms (ack_timeout_millis) from " + host;
    countUnanswered(context.head(), text, host);
    return Disconnect.transport(text);
  }

  private void countUnanswered(long head, String text, String host) throws TerminalFailure {
    long now = context.now();
    int disconnects = unanswered.ended(head, now);
    String description =
        ("%s connections in a row ended without acknowledging this frame; it is kept and sent"
                + " again. Check the server's log and any proxies; last: %s")
            .formatted(disconnects, text);
    if (context.isOverBudget(unanswered.firstDisconnect())) {
      description += " (reconnect_max_duration_millis)";
      throw context.failure(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED, Category.OUTAGE, description, host, null);
    }
    if (disconnects >= UnansweredDisconnects.FIRST_REPORT) {
      SenderError error = headError(head, description, host);
      context.progress.refusing(error.describe(), host);
      if (unanswered.isReportDue()) {
        context.report(error);
      }
    }
  }

  private SenderError headError(long head, String text, String host) {
    FramePeek peek = context.peek(head);
    Frames frames = new Frames(head, head, peek.table(), peek.rows());
    return context.error(Category.PROTOCOL_VIOLATION, Policy.RETRY, frames, text, host);
  }

  /** Records that frames were accepted or dropped. */
  void released(InFlight inFlight) {
    long acked = context.ring.ackedFsn();
    stopAndWait.released(acked);
    poison.released(Math.max(acked, inFlight.okFsn()));
  }

  private boolean isPoison(String table, Retryability retryability, long now) {
    if (!poison.isPoison(now)) {
      return false;
    }
    // If no sender's rows reach the table, the table or server is at fault and may recover.
    return retryability != Retryability.UNCLEAR
        || context.parts.defaults().has(Behavior.POISON_ON_UNCLEAR_REFUSALS)
        || activity.acceptedSince(table, poison.firstStrike());
  }

  private String refusedSince(long since, long now) {
    long millis = TimeUnit.NANOSECONDS.toMillis(now - since);
    return new RefusalCount(poison.refusals(), millis).describe();
  }
}
