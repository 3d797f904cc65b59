package org.questdbsf.deliver;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.questdbsf.config.Behavior;
import org.questdbsf.config.Policy;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.FrameRefusal.Retryability;
import org.questdbsf.reject.SenderError;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.slot.log.Symbols;
import org.questdbsf.status.SenderState;

/**
 * The producer's end of a {@link Delivery}: says how large a frame may be, and takes encoded
 * frames. Producer's thread only, except for the limits.
 */
public final class Outbox {
  /** A backlog above this is not waited for, unless the dictionary can take no more. */
  private static final long SHORT_BACKLOG_BYTES = 32L << 20;

  private static final long SHORT_WAIT_MILLIS = 1000;

  /** A first connection that takes longer counts as an outage. */
  private static final long FIRST_ATTEMPT_TIMEOUT_MILLIS = 5000;

  private final SendLoopContext context;
  private final boolean onDisk;
  private final SegmentRing ring;
  private final FrameSizeLimit sizeLimit;
  private final long deadlineMillis; // negative for no limit
  private final Supplier<String> stallDetail = this::describeState;
  private long waitedInVainFor = -1; // a head frame; one wait for each is enough
  private boolean awaitedFirstAttempt;
  private volatile long appendingSince;

  Outbox(SendLoopContext context, boolean onDisk) {
    this.onDisk = onDisk;
    this.context = context;
    this.ring = context.ring();
    this.sizeLimit = context.sizeLimit();
    SenderConfig config = context.config();
    this.deadlineMillis =
        config.preset().has(Behavior.APPEND_DEADLINE) ? config.appendDeadlineMillis() : -1;
    ring.stallExplainedWhen(
        () -> context.progress().state().kind() == SenderState.Kind.RECONNECTING);
  }

  /** The dictionaries that new frames refer to. */
  public SymbolEpochs symbols() {
    return context.symbols();
  }

  /** Where the times of new frames are recorded; null if their order does not matter. */
  public SlotOrder order() {
    return context.order();
  }

  /** Records that the next frame needs this many symbols, so that a slot keeps them. */
  public void refersTo(int symbols) {
    if (onDisk && !symbols().inEachFrame()) {
      ring.refersTo(new Symbols(symbols, symbols().current()::encoded));
    }
  }

  /**
   * Whether {@link #retireSymbols} need not wait for a server. Waits briefly if the server is well
   * and nearly done; in an outage, a slot goes on with the dictionary that it has.
   */
  public boolean canRetireSymbols() throws InterruptedException {
    if (!onDisk || isDrained()) {
      return true;
    }
    if (context.head() == waitedInVainFor
        || context.progress().state().kind() != SenderState.Kind.OK
        || context.counters().unackedBytes() > SHORT_BACKLOG_BYTES) {
      return false;
    }
    long millis = deadlineMillis < 0 ? SHORT_WAIT_MILLIS : deadlineMillis;
    long nanos = TimeUnit.MILLISECONDS.toNanos(Math.min(millis, SHORT_WAIT_MILLIS));
    boolean drained = context.progress().await(this::isDrained, nanos);
    waitedInVainFor = drained ? -1 : context.head();
    return drained;
  }

  private boolean isDrained() {
    return ring.ackedFsn() >= ring.publishedFsn();
  }

  /**
   * Begins an empty dictionary. A slot is emptied first, which waits for all acknowledgements. If
   * this throws, call it again before the next append.
   *
   * @throws SfException as {@link #append}
   */
  public void retireSymbols() throws InterruptedException {
    if (onDisk) {
      appendingSince = context.clock().nanoTime();
      try {
        while (!isDrained()) { // each acknowledgement renews the deadline
          long head = context.head();
          await(
              () -> ring.ackedFsn() >= head || isDrained(),
              "its slot to empty, because the symbol dictionary is full");
        }
        ring.clear(deadlineMillis, stallDetail);
      } finally {
        appendingSince = 0;
      }
    }
    symbols().retire(nextFsn());
  }

  /** The FSN that the next frame gets. */
  public long nextFsn() {
    return ring.publishedFsn() + 1;
  }

  /** The maximum size of a new frame in bytes. It follows the caps that the servers advertise. */
  public int frameLimit() {
    return sizeLimit.limit();
  }

  /** The smallest cap that a server has advertised, or 0 if none is known. */
  public int serverCap() {
    return sizeLimit.smallest();
  }

  /** The size of the largest frame that fits a segment; {@link #frameLimit} never exceeds it. */
  public int segmentLimit() {
    return ring.maxFrameBytes();
  }

  /**
   * Whether a slot must take a large row unjudged, because no server has been reached that could
   * tell its cap. Waits for the first attempt, so that a healthy server still refuses a row at
   * once.
   */
  public boolean lacksCap() throws InterruptedException {
    if (!onDisk || serverCap() > 0) {
      return false;
    }
    var progress = context.progress();
    if (!awaitedFirstAttempt) {
      long millis =
          Math.min(
              FIRST_ATTEMPT_TIMEOUT_MILLIS, deadlineMillis < 0 ? Long.MAX_VALUE : deadlineMillis);
      progress.await(
          () -> progress.connectedOnce() || progress.state().attempts() > 0,
          TimeUnit.MILLISECONDS.toNanos(millis));
      awaitedFirstAttempt = true;
    }
    return !progress.connectedOnce() && serverCap() == 0;
  }

  /** Whether the send loop may be left to judge a frame of one row by its size. */
  public boolean takesUnjudged(long bytes) {
    boolean couldHalt =
        context.errorPolicy().of(Category.SCHEMA_MISMATCH, Retryability.PERMANENT) != Policy.DROP;
    if (couldHalt && context.config().preset().has(Behavior.LARGE_ROWS_AWAIT_CAP)) {
      return false;
    }
    return bytes > FrameSizeLimit.DEFAULT_LIMIT && bytes <= segmentLimit();
  }

  /** Whether a frame fits. If not, and no cap is known yet, waits for the first connection. */
  public boolean fits(long bytes) throws InterruptedException {
    if (bytes > segmentLimit() && lacksCap()) {
      return false;
    }
    if (bytes > frameLimit() && serverCap() == 0) {
      await(context.progress()::connectedOnce, "a server to advertise its frame size limit");
    }
    return bytes <= frameLimit();
  }

  /** Waits for the recovered frames that must be acknowledged before any append. */
  public void awaitAppendable() throws InterruptedException {
    long lastRecovered = context.plan().appendAfter();
    if (ring.ackedFsn() < lastRecovered) {
      await(() -> ring.ackedFsn() >= lastRecovered, "recovered frames to be acknowledged");
    }
  }

  /** Announces rows of a table that go into the next frame, or into one that soon follows it. */
  public void expect(String table, long oldestMicros) {
    expect(table, nextFsn(), oldestMicros);
  }

  /** Announces rows of a table that wait until this frame is acknowledged. */
  public void expect(String table, long fsn, long oldestMicros) {
    context.admission().expect(table, fsn, oldestMicros);
  }

  /**
   * Publishes the first {@code length} bytes as a frame of {@code rows} rows. Waits for space in
   * the ring.
   *
   * @throws SfException BACKPRESSURE_TIMEOUT, or the failure of the ring or the send loop
   */
  public void append(List<ByteBuffer> frame, int rows) throws InterruptedException {
    long now = context.clock().nanoTime();
    context.times().published(nextFsn(), ring.ackedFsn(), now);
    appendingSince = now;
    try {
      ring.append(frame, deadlineMillis, stallDetail);
    } finally {
      appendingSince = 0;
    }
    context.counters().rowsWritten.add(rows);
    context.counters().framesWritten.increment();
    context.counters().bytesWritten.add(SegmentRing.lengthOf(frame));
  }

  /** Applies {@code sf_durability} to all published frames. */
  public void persist() throws InterruptedException {
    ring.persist();
  }

  /** Waits until all published frames are on stable storage, whatever the durability. */
  public void force() throws InterruptedException {
    ring.force();
  }

  /**
   * Drops a row that fits no frame, if no host accepts it and the policy for frames that do not fit
   * their table is to drop them. The row is stored as a dead letter, counted and reported.
   *
   * @param bytes the size of a message with only this row
   * @param message encodes that message
   * @throws SfException FRAME_TOO_LARGE if the row is not dropped
   */
  public void dropRow(String table, long bytes, Supplier<byte[]> message, SfException tooLarge) {
    Policy policy = context.errorPolicy().of(Category.LOCAL_FAILURE, Retryability.PERMANENT);
    if (policy != Policy.DROP || !sizeLimit.fitsNoHost(bytes)) {
      throw tooLarge;
    }
    SenderError error =
        context.error(
            Category.LOCAL_FAILURE,
            Policy.DROP,
            nextFsn(),
            nextFsn() - 1,
            table,
            1,
            tooLarge.getMessage());
    String keptIn = context.deadLetters() == null ? null : storeDeadLetter(message, error);
    context.counters().rowsDropped.increment();
    context.inbox().offer(error.withDeadLetter(keptIn));
  }

  private String storeDeadLetter(Supplier<byte[]> message, SenderError error) {
    try {
      DeadLetterSink sink = context.deadLetters();
      return sink.store(context.name(), DeadLetterSink.NO_FRAME, message.get(), error);
    } catch (IOException | RuntimeException e) { // third-party file systems throw both
      String text = error.message() + "; not dropped, because the dead letter write failed: " + e;
      throw new SfException(ErrorCode.FRAME_TOO_LARGE, text, e);
    }
  }

  /** For how long the current append has waited, or 0 if none is in progress. Any thread. */
  long stalledMillis() {
    long since = appendingSince;
    return since == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(context.clock().nanoTime() - since);
  }

  private void await(BooleanSupplier condition, String what) throws InterruptedException {
    long nanos = deadlineMillis < 0 ? -1 : TimeUnit.MILLISECONDS.toNanos(deadlineMillis);
    if (!context.progress().await(condition, nanos)) {
      throw new SfException(
          ErrorCode.BACKPRESSURE_TIMEOUT,
          "sender '%s' waited %s ms (sf_append_deadline_millis) for %s; %s"
              .formatted(context.name(), deadlineMillis, what, describeState()));
    }
  }

  /** Describes the send loop's state for back-pressure messages. */
  private String describeState() {
    SenderState state = context.progress().state();
    String host = state.host() == null ? "no host yet" : "host " + state.host();
    return switch (state.kind()) {
      case OK, BACKPRESSURE -> "publishing to " + host;
      case UNANSWERED -> "unanswered since " + state.since() + " by " + host + ": " + state.cause();
      case REJECTING -> "rejected since " + state.since() + " by " + host + ": " + state.cause();
      case RECONNECTING ->
          "reconnecting since %s (UTC), %s attempts, %s, last: %s"
              .formatted(state.since(), state.attempts(), host, state.cause());
      case FAILED -> "failed: " + state.cause();
    };
  }
}
