package org.questdbsf.deliver;

import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.questdbsf.ack.InFlight;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.Policy;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.ws.CloseInfo;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.PoisonDetector;
import org.questdbsf.reject.Refusal.Hope;
import org.questdbsf.reject.SenderError;
import org.questdbsf.reject.TableActivity;
import org.questdbsf.reject.UnansweredEnds;
import org.questdbsf.replay.FramePeek;
import org.questdbsf.replay.FrameReader;
import org.questdbsf.status.TerminalFailure;

/**
 * Decides whether to retry after the head frame is refused, either by an error frame with a retry
 * policy or by a WebSocket close code. Codes 1000, 1001 and 1006, a missing close frame and role
 * changes do not implicate a frame; they are reported if they persist. Transient refusals are
 * retried for up to {@code reconnect_max_duration_millis}. Loop's thread only.
 */
final class RefusalRetry {
  /**
   * Close codes that fail a plain sender but count as ordinary strikes for the sink
   * (docs/protocol.md, "Replies").
   */
  private static final Set<Integer> TERMINAL = Set.of(1002, 1003, 1007, 1008, 1009, 1010);

  private static final int ABNORMAL = 1006;
  private static final int ROLE_CHANGE = 4001;

  private final SendLoopContext context;
  private final InFlight inFlight;
  private final StopAndWait stopAndWait;
  private final PoisonDetector poison;
  private final TableActivity activity;
  private final FrameReader frameReader;
  private final UnansweredEnds unanswered = new UnansweredEnds();

  RefusalRetry(
      SendLoopContext context,
      InFlight inFlight,
      StopAndWait stopAndWait,
      PoisonDetector poison,
      TableActivity activity) {
    this.context = context;
    this.inFlight = inFlight;
    this.stopAndWait = stopAndWait;
    this.poison = poison;
    this.activity = activity;
    this.frameReader = new FrameReader(context.ring());
  }

  /** Handles a retryable refusal of the head frame. */
  Disconnect refused(SenderError error, Hope hope) throws TerminalFailure {
    long now = context.clock().nanoTime();
    boolean byHost = error.policy() == Policy.RETRY_OTHER;
    boolean strike = hope == Hope.NONE || (hope != Hope.PASSING && !byHost);
    poison.refused(context.ring().ackedFsn() + 1, strike, now);
    if (strike && isPoison(error.table(), hope, now)) {
      String text = refusedSince(poison.firstStrike(), now) + "; last: " + error.describe();
      throw new TerminalFailure(
          ErrorCode.POISON_FRAME, error.asEnd(Category.PROTOCOL_VIOLATION, text), null);
    }
    if (isOverBudget(poison.firstRefusal(), now)) {
      String text = refusedSince(poison.firstRefusal(), now);
      text += " (reconnect_max_duration_millis); last: " + error.message();
      throw new TerminalFailure(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED, error.asEnd(error.category(), text), null);
    }
    context.inbox().offer(error);
    context.status().rejecting(error.describe(), error.endpoint());
    if (byHost) {
      return Disconnect.of(Disconnect.Kind.HOST_REFUSES, error.describe());
    }
    // After the second refusal, try another host.
    Disconnect.Kind kind =
        poison.refusals() > 1 ? Disconnect.Kind.TRANSPORT : Disconnect.Kind.FRAME;
    return new Disconnect(kind, error.describe(), poison.pauseMillis());
  }

  /** Handles the end of a connection, with or without a close frame. */
  Disconnect closed(CloseInfo info, String host) throws TerminalFailure {
    String text = describe(info);
    boolean frameless = info.code() == CloseInfo.NONE || info.code() == ABNORMAL;
    if (frameless || info.orderly()) {
      return unanswered(text, host);
    }
    if (info.code() == ROLE_CHANGE) {
      return Disconnect.of(Disconnect.Kind.HOST_REFUSES, text);
    }
    if (context.defaults() == ConfigPreset.ENGINE && TERMINAL.contains(info.code())) {
      throw context.failure(
          ErrorCode.PROTOCOL_VIOLATION, Category.PROTOCOL_VIOLATION, text, host, info.cause());
    }
    long head = context.ring().ackedFsn() + 1;
    if (!inFlight.sent(head)) {
      return Disconnect.of(Disconnect.Kind.TRANSPORT, text);
    }
    // Only sending the in-flight frames one by one can identify the culprit.
    stopAndWait.upTo(inFlight.nextFsn() - 1);
    Disconnect disconnect = refused(ofHead(head, text, host), Hope.UNCLEAR);
    return new Disconnect(Disconnect.Kind.TRANSPORT, disconnect.cause(), disconnect.pauseMillis());
  }

  /** Handles an acknowledgement timeout. Other server traffic does not prevent one. */
  Disconnect unacknowledged(String host, boolean durable) throws TerminalFailure {
    long millis = context.config().ackTimeoutMillis();
    String text =
        durable
            ? "nothing became durable for %s ms (ten times ack_timeout_millis) at %s"
                .formatted(KeepaliveMonitor.DURABLE_FACTOR * millis, host)
            : "no acknowledgement for " + millis + " ms (ack_timeout_millis) from " + host;
    count(context.ring().ackedFsn() + 1, text, host);
    return Disconnect.of(Disconnect.Kind.TRANSPORT, text);
  }

  private Disconnect unanswered(String text, String host) throws TerminalFailure {
    long head = context.ring().ackedFsn() + 1;
    if (inFlight.sent(head) && inFlight.okFsn() < head) {
      count(head, text, host);
    }
    return Disconnect.of(Disconnect.Kind.TRANSPORT, text);
  }

  private void count(long head, String text, String host) throws TerminalFailure {
    long now = context.clock().nanoTime();
    int ends = unanswered.ended(head, now);
    String description =
        ends
            + " connections in a row ended after this frame was sent, and it was not acknowledged;"
            + " it is kept and sent again. Look at the server's log, and at proxies on the way;"
            + " last: "
            + text;
    if (isOverBudget(unanswered.firstEnd(), now)) {
      throw context.failure(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          Category.OUTAGE,
          description + " (reconnect_max_duration_millis)",
          host,
          null);
    }
    if (ends >= UnansweredEnds.FIRST_REPORT) {
      SenderError error = ofHead(head, description, host);
      context.status().rejecting(error.describe(), host);
      if (unanswered.isReportDue()) {
        context.inbox().offer(error);
      }
    }
  }

  private SenderError ofHead(long head, String text, String host) {
    FramePeek peek = frameReader.peek(head);
    return new SenderError(
        Category.PROTOCOL_VIOLATION,
        Policy.RETRY,
        -1,
        -1,
        head,
        head,
        peek.table(),
        peek.rows(),
        text,
        host,
        context.clock().now(),
        null);
  }

  /** Records that all frames through {@code fsn} were accepted or dropped. */
  void settled(long fsn) {
    poison.settled(fsn);
  }

  private boolean isPoison(String table, Hope hope, long now) {
    if (!poison.isPoison(now)) {
      return false;
    }
    // If no sender's rows reach the table, the table or server is at fault and may recover.
    return hope != Hope.UNCLEAR
        || context.defaults() == ConfigPreset.ENGINE
        || activity.acceptedSince(table, poison.firstStrike());
  }

  private boolean isOverBudget(long since, long now) {
    long budget = context.config().reconnectMaxDurationMillis();
    return budget > 0 && now - since >= TimeUnit.MILLISECONDS.toNanos(budget);
  }

  private String refusedSince(long since, long now) {
    long millis = TimeUnit.NANOSECONDS.toMillis(now - since);
    return "refused " + poison.refusals() + " times in " + millis + " ms";
  }

  private static String describe(CloseInfo info) {
    return info.code() == CloseInfo.NONE
        ? "connection lost: " + info.reason()
        : "ws-close[" + info.code() + "]: " + info.reason();
  }
}
