package org.questdbsf.sender;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.Outbox;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.RowSize;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.FrameCopy;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.runtime.StandIns;

/**
 * Cuts blocks of rows into frames that fit, encodes them, and hands them to the outbox. Starts an
 * empty symbol dictionary when the current one is full. Producer's thread only.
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

  private final SenderConfig config;
  private final Outbox outbox;
  private final SymbolEpochs symbols;
  private final PlainTables tables; // null if the caller supplied the admission check
  private final MessageEncoder encoder;
  private final RowSize rowSize = new RowSize();

  /** Blocks with a large row that was accepted without a cap. A later cap does not revoke that. */
  private final Set<TableBlock> unjudged = Collections.newSetFromMap(new WeakHashMap<>());

  private boolean retiring; // no frame may use the current dictionary any more
  private int publishedSymbols; // number of symbols in the current dictionary already published

  /**
   * @param tables receives the columns of the frames before they are published, or null
   */
  FramePublisher(SenderConfig config, Outbox outbox, PlainTables tables) {
    this.config = config;
    this.outbox = outbox;
    this.symbols = outbox.symbols();
    this.publishedSymbols = symbols.current().size();
    this.retiring = !symbols.canContinue();
    this.tables = tables;
    // The buffer never needs to exceed the maximum frame size.
    this.encoder = new MessageEncoder((int) Math.min(config.initBufSize(), outbox.segmentLimit()));
  }

  /** Refuses a whole block if its table is known not to take one of its unpublished rows. */
  void validate(TableBlock block, Set<String> nulls, long firstNumber) throws InterruptedException {
    int step = config.frameRows();
    for (int from = block.published(); tables != null && from < block.rows(); from += step) {
      int to = Math.min(block.rows(), from + step);
      var rows = new RowValidator.Rows(block, from, to, TableSpec.Origin.CHECKED, nulls, null);
      tables.validate(rows, firstNumber);
    }
  }

  /**
   * Publishes a block's completed, unpublished rows and clears the block; see {@link
   * Sender#publish}.
   *
   * @param origin SPARSE for rows that {@link #validateLastRow} has passed, and CHECKED after
   *     {@link #validate}
   * @param firstNumber the number of the block's first row in error messages
   * @return FSN of the newest frame
   */
  long publish(TableBlock block, TableSpec.Origin origin, long firstNumber, OnTooLarge onTooLarge)
      throws InterruptedException {
    if (tables != null && tables.isNew(block)) {
      tables.register(block, origin);
    }
    outbox.awaitAppendable();
    while (block.published() < block.rows()) {
      if (retiring || (isFull(publishedSymbols) && outbox.canRetireSymbols())) {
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
    if (!unjudged.isEmpty()) {
      unjudged.remove(block);
    }
    return outbox.nextFsn() - 1;
  }

  /** Announces a block that is about to be published, so that one lookup covers a whole flush. */
  void expect(TableBlock block) {
    if (block.published() < block.rows()) {
      outbox.expect(block.table(), block.oldestPossibleMicros(block.published(), block.rows()));
    }
  }

  /**
   * Refuses the open row if its exact size exceeds {@link Outbox#frameLimit}, unless the outbox
   * {@linkplain Outbox#lacksCap lacks a cap}. {@link TableBlock#rowBytes} is only an upper bound.
   */
  void checkRow(TableBlock block) throws InterruptedException {
    if (block.rowBytes() > outbox.frameLimit()) {
      long bytes = rowSize.messageBytes(block, block.rows());
      if (outbox.takesUnjudged(bytes) && outbox.lacksCap()) {
        unjudged.add(block);
      } else if (!outbox.fits(bytes)) {
        throw tooLarge(block, block.rows(), "the row", bytes);
      }
    }
  }

  /**
   * Refuses the row that has just ended if its table is known not to take it.
   *
   * @param nulls folded names of the columns that it gave as null
   */
  void validateLastRow(TableBlock block, Set<String> nulls, Cell[] cells)
      throws InterruptedException {
    if (tables != null) {
      int end = block.rows();
      tables.validate(
          new RowValidator.Rows(block, end - 1, end, TableSpec.Origin.SPARSE, nulls, cells), -1);
    }
  }

  /** Whether the dictionary is full with {@code ids} symbols. */
  boolean isFull(int ids) {
    return ids >= config.maxSymbolsPerSlot()
        || symbols.inEachFrame()
            && symbols.current().encodedBytes(0, ids) > outbox.frameLimit() / 4;
  }

  private void retireSymbols() throws InterruptedException {
    retiring = true;
    outbox.retireSymbols();
    retiring = false;
    publishedSymbols = 0;
  }

  /** Returns the next frame's end row (exclusive), or {@code from} if that row is too large. */
  private int endOfFrame(TableBlock block, int from, int rows) throws InterruptedException {
    int to = largestFrame(block, from, rows);
    if (to > from) {
      return to;
    }
    long bytes = rowSize.messageBytes(block, from);
    if (bytes > outbox.frameLimit()
        && outbox.takesUnjudged(bytes)
        && (unjudged.contains(block) || outbox.lacksCap())
        && isolate(block, from)) {
      return from + 1;
    }
    if (!outbox.fits(bytes)) {
      return largestFrame(block, from, rows);
    }
    // The row fits alone, but not with the symbols of other rows that have lower ids.
    if (!symbols.inEachFrame()) {
      appendSymbols(deltaEnd(block, from, from + 1));
    }
    if (largestFrame(block, from, rows) == from) {
      retireSymbols();
      block.moveTo(symbols.current());
    }
    return largestFrame(block, from, rows);
  }

  /**
   * Prepares a frame for one unjudged row, and returns whether there can be one. Its symbols must
   * fit the usual limit, because later frames need them even if the row is dropped.
   */
  private boolean isolate(TableBlock block, int row) throws InterruptedException {
    int end = deltaEnd(block, row, row + 1);
    if (!symbols.inEachFrame()) {
      appendSymbols(end);
    }
    long bytes = size(block, row, row + 1);
    return end <= QwpLimits.MAX_SYMBOLS
        && overhead(block, row, row + 1) <= outbox.frameLimit()
        && (bytes <= outbox.frameLimit() || outbox.takesUnjudged(bytes));
  }

  /** Publishes the symbols below {@code end} in frames without rows, as far as they fit. */
  private void appendSymbols(int end) throws InterruptedException {
    SymbolDictionary dictionary = symbols.current();
    while (publishedSymbols < end && end <= QwpLimits.MAX_SYMBOLS) {
      int limit = outbox.frameLimit();
      int to = publishedSymbols;
      while (to < end
          && MessageEncoder.overheadBytes(dictionary, publishedSymbols, to + 1) <= limit) {
        to++;
      }
      if (to == publishedSymbols) {
        return;
      }
      encoder.encodeDictionary(dictionary, publishedSymbols, to);
      appendEncoded(List.of(ByteBuffer.wrap(encoder.array(), 0, encoder.length())), 0, to);
    }
  }

  private int largestFrame(TableBlock block, int from, int rows) {
    int hard = outbox.frameLimit();
    int to = (int) Math.min(rows, (long) from + config.frameRows());
    while (to > from + 1 && deltaEnd(block, from, to) > QwpLimits.MAX_SYMBOLS) {
      to = from + (to - from) / 2;
    }
    long bytes = size(block, from, to);
    long target = Math.min(hard, target(overhead(block, from, to)));
    while (bytes > target && to > from + 1) {
      long fitting = (to - from) * target / bytes;
      to = from + (int) Math.max(1, Math.min(fitting, to - from - 1));
      bytes = size(block, from, to);
    }
    return bytes > hard || deltaEnd(block, from, to) > QwpLimits.MAX_SYMBOLS ? from : to;
  }

  /** The size that a frame should have. It is raised so that symbols do not dominate the frame. */
  private long target(long overhead) {
    return Math.max(config.frameBytes(), 4 * overhead);
  }

  /** See {@link Sender#rowsToSpare}. */
  long rowsToSpare(TableBlock block) {
    boolean current = block.dictionary() == symbols.current();
    long overhead = current ? overhead(block, block.published(), block.rows()) : 0;
    long bytes = block.encodedBytes();
    long room = Math.min(config.frameBytes(), target(overhead) - overhead) - bytes;
    long perRow = 1 + (overhead + bytes) / (block.rows() - block.published());
    // Stop short of the target: a block just above it would leave a tiny second frame.
    return room < Math.max(perRow, config.frameBytes() / 16) ? 0 : Math.max(1, room / perRow / 2);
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
    List<ByteBuffer> frame =
        encoder.encodeInParts(block, from, to, symbols.current(), deltaStart(), deltaEnd);
    outbox.expect(block.table(), block.oldestPossibleMicros(from, to));
    if (outbox.order() != null) {
      long oldest = block.oldestMicros(from, to);
      outbox.order().add(outbox.nextFsn(), block.table(), oldest, block.newestMicros(from, to));
    }
    appendEncoded(frame, to - from, deltaEnd);
  }

  private void appendEncoded(List<ByteBuffer> frame, int rows, int deltaEnd)
      throws InterruptedException {
    if (deltaEnd > publishedSymbols) {
      outbox.refersTo(deltaEnd);
    }
    outbox.append(frame, rows);
    publishedSymbols = Math.max(publishedSymbols, deltaEnd);
  }

  private SfException tooLarge(TableBlock block, int row, String label, long bytes) {
    int cap = outbox.serverCap();
    boolean bySegment = cap == 0 && bytes > outbox.segmentLimit();
    int limit = bySegment ? outbox.segmentLimit() : outbox.frameLimit();
    String basis =
        cap == 0
            ? (bySegment ? "(a segment)" : "until a server advertises its cap")
            : "(90 % of the server's cap of " + cap + ", within a segment)";
    String largest = RowSize.largestValue(block, row);
    return new SfException(
        ErrorCode.FRAME_TOO_LARGE,
        ("%s for table '%s' takes %s bytes with its symbols, most of them in %s; the frame limit is"
                + " %s %s. Make the value smaller, or raise sf_max_segment_bytes and the server's"
                + " http.recv.buffer.size")
            .formatted(label, StandIns.shown(block.table()), bytes, largest, limit, basis));
  }

  /** Encodes a block's rows as frames that carry their own symbols, and clears the block. */
  List<byte[]> encodeApart(TableBlock block) {
    List<byte[]> frames = new ArrayList<>();
    for (int from = block.published(); from < block.rows(); from += config.frameRows()) {
      encodeApart(block, from, Math.min(block.rows(), from + config.frameRows()), frames);
    }
    block.clear();
    return frames;
  }

  /**
   * A frame leaves room for what a {@link FrameCopy} adds. {@link #checkRow} has judged one row.
   */
  private void encodeApart(TableBlock block, int from, int to, List<byte[]> frames) {
    boolean isOneRow = to - from == 1;
    if (isOneRow || block.encodedBytes(from, to) <= outbox.frameLimit()) {
      SymbolDictionary known = block.dictionary();
      encoder.encode(block, from, to, known, known.size(), known.size());
      StoredFrame frame =
          StoredFrame.of(encoder.array(), 0, encoder.length(), known::utf8).orElseThrow();
      byte[] message =
          new FrameCopy(frame, SymbolEpochs.dictionary(), block.table(), null).message(0);
      if (isOneRow || message.length + FrameCopy.growthOf(frame) <= outbox.frameLimit()) {
        frames.add(message);
        return;
      }
    }
    int middle = (from + to) >>> 1;
    encodeApart(block, from, middle, frames);
    encodeApart(block, middle, to, frames);
  }

  /** Publishes a frame of {@link #encodeApart} for another table, with numbered rows. */
  void publishCopy(StoredFrame frame, String table, FrameCopy.Numbers numbers)
      throws InterruptedException {
    if (retiring || isFull(publishedSymbols)) {
      retireSymbols();
    }
    FrameCopy copy = new FrameCopy(frame, symbols.current(), table, numbers);
    byte[] message = copy.message(publishedSymbols);
    if (message.length
        > outbox.frameLimit()) { // with the symbols of rows that were never published
      appendSymbols(copy.symbolLimit());
      message = copy.message(publishedSymbols);
    }
    outbox.expect(table, frame.oldestMicros());
    appendEncoded(List.of(ByteBuffer.wrap(message)), frame.rows(), copy.symbolLimit());
  }

  /**
   * Publishes frames of {@link #encodeApart}, each as one frame, or else one frame without rows.
   * They begin an empty dictionary, and so a new connection.
   */
  void publishTogether(Map<String, Long> oldestByTable, List<StoredFrame> frames)
      throws InterruptedException {
    retireSymbols();
    long last = outbox.nextFsn() + frames.size() - 1;
    // First, so that one lookup covers all tables.
    oldestByTable.forEach((table, oldest) -> outbox.expect(table, last, oldest));
    for (StoredFrame frame : frames) {
      FrameCopy copy = new FrameCopy(frame, symbols.current(), frame.table(), null);
      appendEncoded(copy.parts(publishedSymbols), frame.rows(), copy.symbolLimit());
    }
    if (frames.isEmpty()) {
      encoder.encodeDictionary(symbols.current(), 0, 0);
      appendEncoded(List.of(ByteBuffer.wrap(encoder.array(), 0, encoder.length())), 0, 0);
    }
  }
}
