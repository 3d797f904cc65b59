package org.questdbsf.sender;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.LinkedHashMap;
import java.util.Map;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.FrameSizeLimit;
import org.questdbsf.deliver.SendLoopContext;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.runtime.Clock;

/**
 * Collects individual rows into one block per table, and decides when to flush (the {@code
 * auto_flush} keys). Producer's thread only.
 */
final class RowWriter {
  private static final int ROWS_BETWEEN_WEIGHINGS = 16;

  private final SenderConfig config;
  private final Clock clock;
  private final FrameSizeLimit sizeLimit;
  private final FramePublisher publisher;
  private final SymbolEpochs symbols;
  private final LargeRows largeRows;
  private final Map<String, TableBlock> blocks = new LinkedHashMap<>();
  private TableBlock row;
  private int symbolsBeforeRow;
  private int rows;
  private long firstRowAt;

  RowWriter(SendLoopContext context, FramePublisher publisher) {
    this.config = context.config();
    this.clock = context.clock();
    this.sizeLimit = context.sizeLimit();
    this.symbols = context.symbols();
    this.publisher = publisher;
    this.largeRows = new LargeRows(context);
  }

  void begin(String table) {
    if (row != null) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          ("a row of table '%s' is not ended yet; call at(), atNow() or cancelRow() before"
                  + " table('%s')")
              .formatted(row.table(), table));
    }
    TableBlock block = blocks.get(table);
    if (block == null) {
      block = new TableBlock(table, symbols.current(), config.maxNameLen());
      blocks.put(table, block);
    }
    if (block.rows() == 0) {
      block.moveTo(symbols.current());
    }
    symbolsBeforeRow = block.dictionary().size();
    row = block;
  }

  ColumnBuffer column(String name, QwpType type) {
    return current().column(name, type);
  }

  ColumnBuffer designated(QwpType type) {
    return current().designated(type);
  }

  private TableBlock current() {
    if (row == null) {
      throw new SfException(ErrorCode.VALUE_INVALID, "no row is begun; call table() first");
    }
    return row;
  }

  /** Discards the open row, including columns and symbols that only it uses. */
  void cancel() {
    if (row != null) {
      row.cancelRowAndItsColumns();
      row.dictionary().rollbackTo(symbolsBeforeRow);
      row = null;
    }
  }

  /**
   * Ends the open row.
   *
   * @throws SfException FRAME_TOO_LARGE if the row is too large for a frame; it then stays open
   */
  void end() throws InterruptedException {
    if (current().rowBytes() > sizeLimit.limit()) {
      publisher.checkLargeRow(row);
    }
    row.endRow();
    row = null;
    if (rows++ == 0) {
      firstRowAt = clock.nanoTime();
    }
  }

  /** Whether the buffered rows should be flushed now. */
  boolean isFlushDue() {
    // Computing the size scans the rows, so do it only periodically.
    boolean weigh = rows % ROWS_BETWEEN_WEIGHINGS == 0;
    if (!config.autoFlush()) {
      if (weigh) {
        checkRoom();
      }
      return false;
    }
    if (config.autoFlushRows() > 0 && rows >= config.autoFlushRows()) {
      return true;
    }
    long interval = config.autoFlushIntervalMillis();
    if (interval > 0 && clock.nanoTime() - firstRowAt >= MILLISECONDS.toNanos(interval)) {
      return true;
    }
    long limit = config.maxBufSize();
    if (config.autoFlushBytes() > 0) {
      limit = Math.min(limit, config.autoFlushBytes());
    }
    return weigh && gatheredBytes() >= limit;
  }

  private void checkRoom() {
    long gathered = gatheredBytes();
    if (gathered > config.maxBufSize()) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          "%s rows with %s bytes wait for flush(), max_buf_size is %s; flush more often"
              .formatted(rows, gathered, config.maxBufSize()));
    }
  }

  private long gatheredBytes() {
    long bytes = 0;
    for (TableBlock block : blocks.values()) {
      bytes += block.rows() == 0 ? 0 : block.encodedBytes();
    }
    return bytes;
  }

  /** Publishes all completed rows and keeps any that fail. No row may be open. */
  void flush() throws InterruptedException {
    if (row != null) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          ("a row of table '%s' is not ended yet; call at(), atNow() or cancelRow() before"
                  + " flush()")
              .formatted(row.table()));
    }
    try {
      publishAll();
    } finally {
      rows = 0;
      for (TableBlock block : blocks.values()) {
        rows += block.rows() - block.published();
      }
    }
  }

  private void publishAll() throws InterruptedException {
    SfException tooLarge = null;
    for (TableBlock block : blocks.values()) {
      try {
        if (block.rows() > 0) {
          publisher.publish(block, 0, largeRows::setAside);
        }
      } catch (SfException e) {
        if (e.code() != ErrorCode.FRAME_TOO_LARGE) {
          throw e;
        }
        tooLarge = e; // the servers lowered their caps after the row was written
      }
    }
    if (tooLarge != null) {
      throw tooLarge;
    }
  }

  /** Publishes all completed rows on close, and discards an open row. */
  void publishRest() throws InterruptedException {
    cancel();
    if (rows > 0) {
      flush();
    }
  }
}
