package org.questdbsf.deliver;

import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.questdbsf.admission.AdmissionCheck;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.core.MachineParts;
import org.questdbsf.net.Server;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.ErrorPolicy;
import org.questdbsf.reject.SenderError;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.replay.Transaction;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.ErrorInbox;
import org.questdbsf.status.PublishTimestamps;
import org.questdbsf.status.SenderCounters;

/**
 * The dependencies and shared state of a send loop.
 *
 * @param engine provides the clock, threads and network
 * @param name the name of the slot or lane
 * @param ring holds the frames; the loop is its only consumer
 * @param symbols maps frames to dictionaries
 * @param plan the replay plan for the frames that were in the ring when it was opened
 * @param order the order of its frames among those of other slots, or null
 * @param deadLetters where dropped frames go, or null if they are only reported
 * @param times when frames were published
 * @param sizeLimit receives the batch caps of the servers
 * @param inbox receives errors
 * @param outageNote called periodically while frames wait and none is acknowledged, to inform other
 *     processes on the host; gets an empty map when the outage ends. Never blocks
 */
record SendLoopContext(
    EngineContext engine,
    String name,
    SegmentRing ring,
    SymbolEpochs symbols,
    ReplayPlan plan,
    AtomicReference<Transaction> transaction,
    SlotOrder order,
    SenderConfig config,
    ConfigPreset defaults,
    AdmissionCheck admission,
    DeadLetterSink deadLetters,
    SenderCounters counters,
    DeliveryProgress progress,
    PublishTimestamps times,
    FrameSizeLimit sizeLimit,
    ErrorInbox inbox,
    Consumer<Map<String, String>> outageNote) {

  /** The engine's clock. */
  Clock clock() {
    return engine.clock();
  }

  /** The FSN of the first unacknowledged frame. */
  long head() {
    return ring.ackedFsn() + 1;
  }

  /** Copies and inspects a published, unacknowledged frame. Loop thread only. */
  FramePeek peek(long fsn) {
    byte[] frame = new byte[ring.frameLength(fsn)];
    ring.copyFrame(fsn, frame, 0);
    return FramePeek.at(frame, 0, frame.length);
  }

  /** Creates the policy for refusals. */
  ErrorPolicy errorPolicy() {
    return new ErrorPolicy(config, defaults, deadLetters != null);
  }

  /**
   * Creates a client-side error.
   *
   * @param to the last frame that it is about; {@code from - 1} if it is about none
   */
  SenderError error(
      Category category, Policy policy, long from, long to, String table, int rows, String text) {
    return new SenderError(
        category, policy, -1, -1, from, to, table, rows, text, null, clock().now(), null);
  }

  /** Reports a non-fatal notice. Any thread. */
  void notice(String message) {
    long head = head();
    inbox.offer(error(Category.SCHEMA_MISMATCH, Policy.RETRY, head, head - 1, null, 0, message));
  }

  /** What the loop's machine works with. */
  MachineParts machineParts(boolean sharesPermits, SplittableRandom random) {
    return new MachineParts(
        name,
        ring,
        symbols,
        plan,
        transaction::get,
        order,
        config,
        defaults,
        deadLetters != null,
        counters,
        progress,
        times,
        sizeLimit::limit,
        sizeLimit::neverFitted,
        inbox,
        inbox.logs(),
        engine.warnOnce(),
        server(),
        sharesPermits,
        random);
  }

  /** What the process knows of the loop's server. */
  Server server() {
    return Server.of(config.connectSettings(), engine);
  }

  /** A client for the SQL connection that the whole process shares. */
  SqlOverHttp sql() {
    return new SqlOverHttp(config.connectSettings(), engine);
  }

  /** Whether the first unacknowledged frame is known to wait for an earlier batch. */
  boolean awaitsOrder() {
    return order != null && order.stillHolds(head());
  }

  /** Whether rows wait for the server, in the ring or before they are encoded. */
  boolean hasRows() {
    return ring.publishedFsn() >= head() || admission.awaited() != null;
  }
}
