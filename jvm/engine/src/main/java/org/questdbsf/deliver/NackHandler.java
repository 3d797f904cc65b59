package org.questdbsf.deliver;

import java.io.IOException;
import org.questdbsf.ack.InFlight;
import org.questdbsf.config.Policy;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.ws.ServerReply;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.ErrorPolicy;
import org.questdbsf.reject.Refusal;
import org.questdbsf.reject.Refusal.Hope;
import org.questdbsf.reject.SenderError;
import org.questdbsf.replay.FramePeek;
import org.questdbsf.replay.FrameReader;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.TerminalFailure;

/**
 * Handles error frames. An error frame says nothing about earlier frames, so its policy applies
 * only to the head frame. Otherwise frames are resent one at a time until the refused one succeeds
 * or becomes the head. Loop's thread only.
 */
final class NackHandler {
  private final SendLoopContext context;
  private final SegmentRing ring;
  private final InFlight inFlight;
  private final StopAndWait stopAndWait;
  private final RefusalRetry refusalRetry;
  private final AckTracker acks;
  private final ErrorPolicy errorPolicy;
  private final FrameReader frameReader;

  NackHandler(
      SendLoopContext context,
      InFlight inFlight,
      StopAndWait stopAndWait,
      RefusalRetry refusalRetry,
      AckTracker acks) {
    this.context = context;
    this.ring = context.ring();
    this.inFlight = inFlight;
    this.stopAndWait = stopAndWait;
    this.refusalRetry = refusalRetry;
    this.acks = acks;
    this.frameReader = new FrameReader(ring);
    this.errorPolicy =
        new ErrorPolicy(context.config(), context.defaults(), context.deadLetters() != null);
  }

  /**
   * @return the reason to disconnect; no further replies are read
   * @throws TerminalFailure if the policy is HALT, the frame is poison, or the outage budget is
   *     exhausted
   */
  Disconnect onNack(ServerReply.Nack nack, String host) throws TerminalFailure {
    context.counters().serverErrors.increment();
    long head = ring.ackedFsn() + 1;
    boolean ofDictionary = inFlight.isDictionary(nack.sequence());
    // A refused dictionary message stops the oldest frame, which needs its symbols.
    long fsn = ofDictionary ? head : inFlight.fsnOf(nack.sequence());
    if (fsn < head) {
      return Disconnect.of(
          Disconnect.Kind.TRANSPORT,
          "the server refused frame " + fsn + ", which it had acknowledged");
    }
    ReplayPlan.Unit unit = context.plan().unitOf(fsn);
    Category category = Category.ofStatus(nack.status());
    Refusal refusal = Refusal.of(category, nack.rawMessage());
    Policy policy = errorPolicy.of(category, refusal.hope());
    if (ofDictionary && policy == Policy.DROP) {
      // Dropping the frame would not help: the next one needs the same symbols.
      policy = Policy.RETRY;
    }
    FramePeek peek = frameReader.peek(fsn);
    SenderError error =
        new SenderError(
            category,
            policy,
            nack.status(),
            nack.sequence(),
            unit.first(),
            unit.last(),
            peek.table(),
            peek.rows(),
            refusal.explain(nack.message()),
            host,
            context.clock().now(),
            null);
    if (policy == Policy.HALT) {
      throw new TerminalFailure(ErrorCode.SERVER_REJECTED, error, null);
    }
    if (policy == Policy.RETRY_OTHER && refusal.hope() != Hope.NONE) {
      return refusalRetry.refused(error, refusal.hope());
    }
    stopAndWait.upTo(unit.last());
    if (unit.first() > head) {
      return Disconnect.of(Disconnect.Kind.FRAME, error.describe());
    }
    return policy == Policy.DROP ? drop(unit, error) : refusalRetry.refused(error, refusal.hope());
  }

  private Disconnect drop(ReplayPlan.Unit unit, SenderError error) throws TerminalFailure {
    long rows = 0;
    String keptIn = null;
    for (long fsn = ring.ackedFsn() + 1; fsn <= unit.last(); fsn++) {
      rows += frameReader.peek(fsn).rows();
      if (context.deadLetters() != null) {
        try {
          byte[] copy = frameReader.copy(fsn, context.symbols().shipping());
          keptIn = context.deadLetters().store(context.name(), fsn, copy, error);
        } catch (IOException | RuntimeException e) { // third-party file systems throw both
          String why = error.message() + "; not dropped, because it cannot be kept: " + e;
          return refusalRetry.refused(error.withMessage(why), Hope.PASSING);
        }
      }
    }
    context.counters().rowsDropped.add(rows);
    acks.giveUp(unit.last());
    context.inbox().offer(error.withDeadLetter(keptIn));
    return Disconnect.of(Disconnect.Kind.FRAME, error.describe());
  }
}
