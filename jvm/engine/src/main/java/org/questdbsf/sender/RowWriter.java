package org.questdbsf.sender;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.Outbox;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.runtime.Clock;

/**
 * Collects individual rows into one block per table, and decides when to flush (the {@code
 * auto_flush} keys). Producer's thread only.
 */
final class RowWriter {
  private static final int ROWS_PER_SIZE_CHECK = 16;

  /** A block keeps its capacity. One that has held more is freed when a flush goes without it. */
  private static final long LARGE_BYTES = 64 << 10;

  /** A block takes far more memory than one row, so this many are flushed whatever the settings. */
  private static final int MOST_REPLACED_BLOCKS = 1024;

  private static final int MAX_NULL_NAMES = 8 * QwpLimits.MAX_COLUMNS;

  private final SenderConfig config;
  private final Clock clock;
  private final Outbox outbox;
  private final FramePublisher publisher;
  private final PlainTables tables; // null if the caller supplied the admission check
  private final SymbolEpochs symbols;
  private final Map<String, TableBlock> blocks = new HashMap<>();
  private final Map<String, MixedColumns> mixed = new HashMap<>();
  private final FilledBlocks filled = new FilledBlocks(TableBlock::encodedBytes);
  private final Map<String, String> nullNames = new HashMap<>(); // valid ones, with their folds
  private final Set<String> nulls = new HashSet<>(); // the open row's, folded
  // Settings that every row needs; the configuration looks each one up in a map.
  private final boolean autoFlush;
  private final int flushRows;
  private final long flushNanos;
  private final long flushBytes;
  private List<TableBlock> large = List.of(); // in the last flush
  private TableBlock row;
  private boolean replaces; // the open row is in a new block, which follows the table's last one
  private int replaced; // since the last flush
  private int symbolsBeforeRow;
  private int rows;
  private long firstRowAt;

  RowWriter(
      SenderConfig config,
      Clock clock,
      Outbox outbox,
      FramePublisher publisher,
      PlainTables tables) {
    this.config = config;
    this.clock = clock;
    this.outbox = outbox;
    this.symbols = outbox.symbols();
    this.publisher = publisher;
    this.tables = tables;
    this.autoFlush = config.autoFlush();
    this.flushRows = config.autoFlushRows();
    this.flushNanos = MILLISECONDS.toNanos(config.autoFlushIntervalMillis());
    long bytes = config.autoFlushBytes();
    this.flushBytes = bytes > 0 ? Math.min(bytes, config.maxBufSize()) : config.maxBufSize();
  }

  void begin(String table) {
    if (row != null) {
      throw rowStillOpen("table('" + table + "')");
    }
    TableBlock block = blocks.get(table);
    if (block == null) {
      block = new TableBlock(table, symbols.current(), config.maxNameLen());
      blocks.put(table, block);
    }
    if (block.rows() == 0) {
      block.moveTo(symbols.current());
    }
    open(block, false);
  }

  private void open(TableBlock block, boolean isNext) {
    symbolsBeforeRow = block.dictionary().size();
    nulls.clear();
    row = block;
    replaces = isNext;
  }

  /**
   * Empties the open row, and returns its block.
   *
   * @param apart whether it moves to a new block, which takes the table's later rows if this one is
   *     ended; otherwise it is in the table's last block
   */
  TableBlock restart(boolean apart) {
    String table = current().table();
    cancel();
    if (apart) {
      open(new TableBlock(table, symbols.current(), config.maxNameLen()), true);
    } else {
      begin(table);
    }
    return row;
  }

  /** The converters of the open row's table; null if it has none and none are to be created. */
  MixedColumns mixedColumns(boolean create) {
    return create
        ? mixed.computeIfAbsent(row.table(), table -> new MixedColumns())
        : mixed.get(row.table());
  }

  private SfException rowStillOpen(String call) {
    return new SfException(
        ErrorCode.VALUE_INVALID,
        "a row of table '%s' is still open; call at(), atNow() or cancelRow() before %s"
            .formatted(row.table(), call));
  }

  ColumnBuffer column(String name, QwpType type) {
    ColumnBuffer column = current().column(name, type);
    column.keepUnchecked(); // or a conversion would turn an unset BOOLEAN into 0 or "false"
    return column;
  }

  /** Records that the open row sets a column to null explicitly, instead of omitting it. */
  void giveNull(String name) {
    current();
    String folded = nullNames.get(name);
    if (folded == null) {
      // An invalid name cannot be a DEDUP key, so skip it. The limit keeps the target file small.
      if (nullNames.size() >= MAX_NULL_NAMES
          || Names.columnFault(name, config.maxNameLen()).isPresent()) {
        return;
      }
      folded = Names.fold(name);
      nullNames.put(name, folded);
    }
    nulls.add(folded);
  }

  ColumnBuffer designated(QwpType type) {
    return current().designated(type);
  }

  private TableBlock current() {
    if (row == null) {
      throw new SfException(ErrorCode.VALUE_INVALID, "no row is open; call table() first");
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
   * @param cells its values, or null
   * @throws SfException FRAME_TOO_LARGE if the row is too large for a frame; it then stays open.
   *     VALUE_INVALID or TABLE_MISMATCH if its table does not take it; it is then discarded
   */
  void end(Cell[] cells) throws InterruptedException {
    publisher.checkRow(current());
    row.endRow();
    try {
      publisher.validateLastRow(row, nulls, cells);
    } catch (SfException | InterruptedException e) {
      row.reopenRow();
      cancel();
      throw e;
    }
    filled.grew(row);
    if (replaces) {
      replaced += blocks.put(row.table(), row).rows() > 0 ? 1 : 0;
    }
    row = null;
    if (rows++ == 0) {
      firstRowAt = clock.nanoTime();
    }
  }

  /** Whether the buffered rows should be flushed now. */
  boolean isFlushDue() {
    if (replaced >= MOST_REPLACED_BLOCKS) {
      return true;
    }
    // Computing the size scans the rows, so do it only periodically.
    boolean checkSize = rows % ROWS_PER_SIZE_CHECK == 0;
    if (!autoFlush) {
      if (checkSize) {
        checkBufferLimit();
      }
      return false;
    }
    if (flushRows > 0 && rows >= flushRows) {
      return true;
    }
    if (flushNanos > 0 && clock.nanoTime() - firstRowAt >= flushNanos) {
      return true;
    }
    return checkSize && filled.bytes() >= flushBytes;
  }

  private void checkBufferLimit() {
    long buffered = filled.bytes();
    if (buffered > config.maxBufSize()) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          "%s rows (%s bytes) are buffered, but max_buf_size is %s; flush more often"
              .formatted(rows, buffered, config.maxBufSize()));
    }
  }

  /** Publishes all completed rows and keeps any that fail. No row may be open. */
  void flush() throws InterruptedException {
    if (row != null) {
      throw rowStillOpen("flush()");
    }
    if (rows > 0) {
      List<TableBlock> spare = large.stream().filter(block -> block.rows() == 0).toList();
      large = filled.blocks().stream().filter(block -> block.encodedBytes() > LARGE_BYTES).toList();
      spare.forEach(this::free);
    }
    try {
      publishAll();
    } finally {
      rows = filled.flushed();
      replaced = 0;
    }
    forgetIdle();
  }

  private void free(TableBlock block) {
    if (blocks.remove(block.table(), block) && tables != null) {
      tables.forget(block);
    }
  }

  /** Frees what is kept for idle tables, unless rows are buffered. */
  void forgetIdle() {
    if (tables != null && rows == 0 && row == null) {
      Set<String> idle = tables.forgetIdle();
      if (!idle.isEmpty()) {
        blocks.keySet().removeIf(table -> idle.contains(Names.fold(table)));
        mixed.keySet().removeIf(table -> idle.contains(Names.fold(table)));
      }
    }
  }

  private void publishAll() throws InterruptedException {
    for (TableBlock block : filled.blocks()) {
      if (tables != null && tables.isNew(block)) {
        tables.expect(block, TableSpec.Origin.SPARSE);
      }
      if (filled.blocks().size() > 1) {
        publisher.expect(block);
      }
    }
    SfException tooLarge = null;
    Set<String> stuck = new HashSet<>(); // tables whose later blocks must not overtake
    for (TableBlock block : filled.blocks()) {
      if (stuck.contains(block.table())) {
        continue;
      }
      try {
        publisher.publish(block, TableSpec.Origin.SPARSE, 0, this::dropOversized);
      } catch (SfException e) {
        if (e.code() != ErrorCode.FRAME_TOO_LARGE) {
          throw e;
        }
        stuck.add(block.table());
        tooLarge = e; // the servers lowered their caps after the row was written
      }
    }
    if (tooLarge != null) {
      throw tooLarge;
    }
  }

  /** The number of completed rows that are not published. */
  int unpublished() {
    return rows;
  }

  /** Publishes all completed rows on close, and discards an open row. */
  void publishRest() throws InterruptedException {
    cancel();
    if (rows > 0) {
      flush();
    }
  }

  /**
   * Handles a block's first unpublished row, which no longer fits a frame because the servers
   * lowered their caps. Unless {@link Outbox#dropRow} drops it, it and all later rows wait.
   *
   * @throws SfException FRAME_TOO_LARGE if the row is not dropped
   */
  private void dropOversized(TableBlock block, long bytes, SfException tooLarge) {
    outbox.dropRow(block.table(), bytes, () -> message(block), tooLarge);
    block.published(block.published() + 1);
  }

  /** Encodes a message with only the first unpublished row and its symbols. */
  private static byte[] message(TableBlock block) {
    int row = block.published();
    SymbolDictionary own = SymbolEpochs.dictionary();
    block.moveTo(own);
    MessageEncoder encoder = new MessageEncoder();
    encoder.encode(block, row, row + 1, own, 0, block.symbolLimit(row, row + 1));
    return Arrays.copyOf(encoder.array(), encoder.length());
  }
}
