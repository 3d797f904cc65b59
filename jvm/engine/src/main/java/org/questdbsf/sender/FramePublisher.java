package org.questdbsf.sender;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.questdbsf.deliver.FrameSizeLimit;
import org.questdbsf.deliver.SendLoopContext;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.RowSize;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.runtime.Clock;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.SenderState;

/**
 * Cuts blocks of rows into frames that fit, encodes them, and appends them to the ring. Starts an
 * empty symbol dictionary when the current one is full. Producer's thread only; nothing per frame
 * is allocated once the encoder has grown.
 */
final class FramePublisher {
  /** Handles a row that is too large for a frame. The row is its block's first unpublished row. */
  @FunctionalInterface
  interface OnTooLarge {
    /**
     * Either throws or marks the row as {@linkplain TableBlock#published(int) published}.
     *
     * @param bytes the size of a message with only this row
     */
    void row(TableBlock block, long bytes, SfException tooLarge);
  }

  private final SendLoopContext context;
  private final Clock clock;
  private final SegmentRing ring;
  private final FrameSizeLimit sizeLimit;
  private final SymbolEpochs symbols;
  private final PlainTables tables; // null if the caller supplied the admission check
  private final long deadlineMillis;
  private final MessageEncoder encoder;
  private final RowSize rowSize = new RowSize();
  private final Supplier<String> stallDetail = this::describeState;

  private int publishedSymbols; // number of symbols in the current dictionary already published
  private volatile long appendingSince;

  /**
   * @param context the context of the loop that sends the frames
   * @param tables receives the columns of the frames before they are published, or null
   * @param deadlineMillis the maximum wait for ring space; negative for no limit
   */
  FramePublisher(SendLoopContext context, PlainTables tables, long deadlineMillis) {
    this.context = context;
    this.clock = context.clock();
    this.ring = context.ring();
    this.sizeLimit = context.sizeLimit();
    this.symbols = context.symbols();
    this.publishedSymbols = symbols.inEachFrame() ? symbols.current().size() : 0;
    this.tables = tables;
    this.deadlineMillis = deadlineMillis;
    // The buffer never needs to exceed the maximum frame size.
    long capacity = Math.min(context.config().initBufSize(), ring.maxFrameBytes());
    this.encoder = new MessageEncoder((int) capacity);
  }

  /**
   * Publishes a block's completed, unpublished rows and clears the block; see {@link
   * Sender#publish}.
   *
   * @param firstNumber the number of the block's first row in error messages
   * @return FSN of the newest frame
   */
  long publish(TableBlock block, long firstNumber, OnTooLarge onTooLarge)
      throws InterruptedException {
    if (tables != null && block.hasNewColumns()) {
      tables.register(block);
    }
    awaitAppendable();
    while (block.published() < block.rows()) {
      if (isFull(publishedSymbols)) {
        retireSymbols();
      }
      block.moveTo(symbols.current());
      int from = block.published();
      int to = endOfFrame(block, from, block.rows());
      if (to > from) {
        append(block, from, to);
        block.published(to);
      } else {
        String row = "row " + (firstNumber + from);
        long bytes = rowSize.messageBytes(block, from);
        onTooLarge.row(block, bytes, tooLarge(block, from, row, bytes));
      }
    }
    block.clear();
    return ring.publishedFsn();
  }

  /**
   * Refuses the open row if its exact size exceeds {@link FrameSizeLimit#limit}. {@link
   * TableBlock#rowBytes} is only an upper bound.
   */
  void checkRow(TableBlock block) throws InterruptedException {
    if (block.rowBytes() > sizeLimit.limit()) {
      long bytes = rowSize.messageBytes(block, block.rows());
      if (!fits(bytes)) {
        throw tooLarge(block, block.rows(), "the row", bytes);
      }
    }
  }

  /** Whether the dictionary is full with {@code ids} symbols. */
  boolean isFull(int ids) {
    return ids >= context.config().maxSymbolsPerSlot()
        || symbols.inEachFrame() && symbols.current().encodedBytes(0, ids) > sizeLimit.limit() / 4;
  }

  private void retireSymbols() {
    symbols.retire(ring.publishedFsn() + 1);
    publishedSymbols = 0;
  }

  /** Waits for the recovered frames that must be acknowledged before any append. */
  private void awaitAppendable() throws InterruptedException {
    long lastRecovered = context.plan().appendAfter();
    if (ring.ackedFsn() < lastRecovered) {
      await(() -> ring.ackedFsn() >= lastRecovered, "recovered frames to be acknowledged");
    }
  }

  private void await(BooleanSupplier condition, String what) throws InterruptedException {
    long nanos = deadlineMillis < 0 ? -1 : TimeUnit.MILLISECONDS.toNanos(deadlineMillis);
    if (!context.status().await(condition, nanos)) {
      throw new SfException(
          ErrorCode.BACKPRESSURE_TIMEOUT,
          "sender '%s' waited %s ms (sf_append_deadline_millis) for %s; %s"
              .formatted(context.name(), deadlineMillis, what, describeState()));
    }
  }

  /** Describes the send loop's state for back-pressure messages. */
  private String describeState() {
    SenderState state = context.status().state();
    String host = state.host() == null ? "no host yet" : "host " + state.host();
    return switch (state.kind()) {
      case OK, BACKPRESSURE -> "publishing to " + host;
      case UNANSWERED -> "unanswered since " + state.since() + " by " + host;
      case REJECTING -> "rejected since " + state.since() + " by " + host + ": " + state.cause();
      case RECONNECTING ->
          "reconnecting since %s (UTC), %s attempts, %s, last: %s"
              .formatted(state.since(), state.attempts(), host, state.cause());
      case FAILED -> "failed: " + state.cause();
    };
  }

  /** Returns the next frame's end row (exclusive), or {@code from} if that row is too large. */
  private int endOfFrame(TableBlock block, int from, int rows) throws InterruptedException {
    int to = largestFrame(block, from, rows);
    if (to > from) {
      return to;
    }
    if (fits(rowSize.messageBytes(block, from))) {
      // The row fits alone, so start a dictionary without the symbols of earlier rows.
      retireSymbols();
      block.moveTo(symbols.current());
    }
    return largestFrame(block, from, rows);
  }

  /** Whether a frame fits. If not, and no cap is known yet, waits for the first connection. */
  private boolean fits(long bytes) throws InterruptedException {
    if (bytes > sizeLimit.limit() && sizeLimit.smallest() == 0) {
      await(() -> context.status().connectedOnce(), "a server to advertise its frame size limit");
    }
    return bytes <= sizeLimit.limit();
  }

  private int largestFrame(TableBlock block, int from, int rows) {
    int hard = sizeLimit.limit();
    int to = (int) Math.min(rows, (long) from + context.config().frameRows());
    while (to > from + 1 && deltaEnd(block, from, to) > QwpLimits.MAX_SYMBOLS) {
      to = from + (to - from) / 2;
    }
    long bytes = size(block, from, to);
    long target = Math.min(context.config().frameBytes(), hard);
    if (bytes > target && to > from + 1) {
      // Raise the target size so that symbols do not dominate the frame.
      target = Math.min(hard, Math.max(target, 4 * overhead(block, from, to)));
    }
    while (bytes > target && to > from + 1) {
      long fitting = (to - from) * target / bytes;
      to = from + (int) Math.max(1, Math.min(fitting, to - from - 1));
      bytes = size(block, from, to);
    }
    return bytes > hard || deltaEnd(block, from, to) > QwpLimits.MAX_SYMBOLS ? from : to;
  }

  /** Returns the size in bytes of a single frame with all of a block's unpublished rows. */
  long frameBytes(TableBlock block) {
    return size(block, block.published(), block.rows());
  }

  private long size(TableBlock block, int from, int to) {
    return overhead(block, from, to) + block.encodedBytes(from, to);
  }

  private long overhead(TableBlock block, int from, int to) {
    int end = deltaEnd(block, from, to);
    return MessageEncoder.overheadBytes(symbols.current(), deltaStart(), end);
  }

  private int deltaStart() {
    return symbols.inEachFrame() ? 0 : publishedSymbols;
  }

  private int deltaEnd(TableBlock block, int from, int to) {
    return Math.max(deltaStart(), block.symbolLimit(from, to));
  }

  private void append(TableBlock block, int from, int to) throws InterruptedException {
    int deltaEnd = deltaEnd(block, from, to);
    encoder.encode(block, from, to, symbols.current(), deltaStart(), deltaEnd);
    long now = clock.nanoTime();
    context.times().published(ring.publishedFsn() + 1, ring.ackedFsn(), now);
    appendingSince = now;
    try {
      ring.append(encoder.array(), 0, encoder.length(), deadlineMillis, stallDetail);
    } finally {
      appendingSince = 0;
    }
    publishedSymbols = Math.max(publishedSymbols, deltaEnd);
    context.counters().rowsWritten.add(to - from);
    context.counters().framesWritten.increment();
    context.counters().bytesWritten.add(encoder.length());
  }

  private SfException tooLarge(TableBlock block, int row, String label, long bytes) {
    int cap = sizeLimit.smallest();
    String basis =
        cap == 0
            ? "until a server advertises its cap"
            : "(90 % of the server's cap of " + cap + ", within a segment)";
    String largest = RowSize.largestValue(block, row);
    return new SfException(
        ErrorCode.FRAME_TOO_LARGE,
        ("%s for table '%s' takes %s bytes with its symbols, most of them in %s; the frame limit is"
                + " %s %s. Make the value smaller, or raise sf_max_segment_bytes and the server's"
                + " http.recv.buffer.size")
            .formatted(label, block.table(), bytes, largest, sizeLimit.limit(), basis));
  }

  /** Returns when the current append began, in nanoseconds, or 0 if none is in progress. */
  long appendingSince() {
    return appendingSince;
  }
}
