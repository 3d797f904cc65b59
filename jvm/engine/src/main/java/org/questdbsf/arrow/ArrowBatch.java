package org.questdbsf.arrow;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.questdbsf.arrow.ArrowWriter.FrameBlock;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.BulkColumn;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.SourceRows;
import org.questdbsf.qwp.encode.SourceSpans;
import org.questdbsf.qwp.encode.SourceSymbols;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sender.Sender;

/**
 * One record batch. Add each column's buffers, then call {@link #write}. For each column, {@code
 * from} is the Arrow offset of its first row, and {@code validity} is the Arrow bitmap, or null if
 * there are no nulls. Buffers are little-endian and may be direct. They must not change until
 * {@code write} returns, and are not retained afterwards.
 *
 * <p>A null name selects the designated timestamp.
 */
public final class ArrowBatch {
  private static final int FIRST_FRAME_ROWS = 2_048;
  private static final double FILL_FACTOR = 0.97;

  private final Sender sender;
  private final Runnable discardBlock; // after a failure, which may leave rows in the block
  private final FrameBlock frames;
  private final SourceRows rows;
  private final List<Column> columns = new ArrayList<>();
  private long published;

  ArrowBatch(Sender sender, FrameBlock frames, Runnable discardBlock, SourceRows rows) {
    this.sender = sender;
    this.discardBlock = discardBlock;
    this.frames = frames;
    this.rows = rows;
  }

  /** Fills a column with some of the rows. */
  private interface Filler {
    void fill(BulkColumn column, SourceRows rows);
  }

  private record Column(String name, QwpType type, SourceRows rows, Filler filler) {
    void fill(TableBlock block, int at, int count) {
      ColumnBuffer buffer = name == null ? block.designated(type) : block.column(name, type);
      BulkColumn column = new BulkColumn(buffer);
      SourceRows part = rows.part(at, count);
      if (name == null) {
        column.requireValues(part);
      }
      filler.fill(column, part);
    }
  }

  private void add(String name, QwpType type, ByteBuffer validity, int from, Filler filler) {
    columns.add(new Column(name, type, rows.of(validity, from), filler));
  }

  /** See {@link BulkColumn#putFixed}. */
  public void fixed(String name, QwpType type, ByteBuffer validity, int from, ByteBuffer values) {
    add(name, type, validity, from, (column, part) -> column.putFixed(part, values));
  }

  /** See {@link BulkColumn#putIntegers}. */
  public void integers(
      String name,
      QwpType type,
      ByteBuffer validity,
      int from,
      ByteBuffer values,
      int width,
      boolean signed,
      long factor) {
    Filler filler = (column, part) -> column.putIntegers(part, values, width, signed, factor);
    add(name, type, validity, from, filler);
  }

  /** Booleans; see {@link BulkColumn#putBits}. */
  public void bits(String name, ByteBuffer validity, int from, ByteBuffer bits) {
    add(name, QwpType.BOOLEAN, validity, from, (column, part) -> column.putBits(part, bits));
  }

  /** See {@link BulkColumn#putUuids}. */
  public void uuids(String name, ByteBuffer validity, int from, ByteBuffer values) {
    add(name, QwpType.UUID, validity, from, (column, part) -> column.putUuids(part, values));
  }

  /** See {@link BulkColumn#putDecimals}. */
  public void decimals(
      String name,
      QwpType type,
      ByteBuffer validity,
      int from,
      ByteBuffer numbers,
      int width,
      int scale) {
    Filler filler = (column, part) -> column.putDecimals(part, numbers, width, scale);
    add(name, type, validity, from, filler);
  }

  /**
   * Adds a VARCHAR, SYMBOL or BINARY column.
   *
   * @param wide whether offsets have 64 bits
   * @param base the offset that corresponds to the first byte of {@code data}
   */
  public void spans(
      String name,
      QwpType type,
      ByteBuffer validity,
      int from,
      ByteBuffer offsets,
      boolean wide,
      long base,
      ByteBuffer data) {
    SourceSpans spans = new SourceSpans(offsets, wide, base, data, 1);
    add(name, type, validity, from, (column, part) -> column.putSpans(part, spans));
  }

  /**
   * Adds a dictionary-encoded SYMBOL column. The dictionary must not contain nulls.
   *
   * @param width bytes per index
   * @param entries number of dictionary entries
   * @param entriesFrom index of the first entry in {@code offsets}
   */
  public void symbols(
      String name,
      ByteBuffer validity,
      int from,
      ByteBuffer indexes,
      int width,
      ByteBuffer offsets,
      boolean wide,
      long base,
      ByteBuffer data,
      int entriesFrom,
      int entries) {
    var texts = new SourceSpans(offsets, wide, base, data, 1);
    var symbols =
        new SourceSymbols(indexes, width, texts, new SourceRows(null, entriesFrom, entries, 0));
    add(name, QwpType.SYMBOL, validity, from, (column, part) -> column.putSymbols(part, symbols));
  }

  /**
   * Adds a DOUBLE_ARRAY column from lists of doubles.
   *
   * @param wide whether offsets have 64 bits
   * @param base the offset that corresponds to the start of {@code elements}
   * @param elementValidity the elements' validity bitmap, or null if none is null
   * @param elementsFrom index of the first element in {@code elementValidity}
   */
  public void lists(
      String name,
      ByteBuffer validity,
      int from,
      ByteBuffer offsets,
      boolean wide,
      long base,
      ByteBuffer elements,
      ByteBuffer elementValidity,
      int elementsFrom) {
    SourceSpans spans = new SourceSpans(offsets, wide, base, elements, Double.BYTES);
    SourceRows all =
        new SourceRows(elementValidity, elementsFrom, elements.limit() / Double.BYTES, 0);
    Filler filler = (column, part) -> column.putDoubleArrays(part, spans, all);
    add(name, QwpType.DOUBLE_ARRAY, validity, from, filler);
  }

  /**
   * Publishes all rows as frames and releases the buffers. Call once per batch.
   *
   * <p>If this throws, exactly the first {@link #published} rows are in the ring. To resume, write
   * a batch that starts after them.
   *
   * @throws SfException as for {@link BulkColumn} and {@link Sender#publish}
   */
  public void write() throws InterruptedException {
    long before = sender.counters().rowsWritten();
    boolean done = false;
    try {
      for (int at = 0; at < rows.rows(); ) {
        int count = nextFrameRows(rows.rows() - at);
        fill(at, count);
        frames.bytesPerRow = (double) sender.frameBytes(frames.block) / frames.block.rows();
        sender.publish(frames.block, rows.firstNumber() + at);
        at += count;
      }
      done = true;
    } finally {
      published = sender.counters().rowsWritten() - before;
      columns.clear();
      if (!done) {
        discardBlock.run();
      }
    }
  }

  private int nextFrameRows(int left) {
    double perRow = frames.bytesPerRow;
    long fitting =
        perRow == 0 ? FIRST_FRAME_ROWS : (long) (sender.frameBytes() * FILL_FACTOR / perRow);
    return (int) Math.max(1, Math.min(left, Math.min(fitting, sender.frameRows())));
  }

  private void fill(int at, int count) {
    TableBlock block = frames.block;
    block.moveTo(sender.dictionary());
    int symbols = block.dictionary().size();
    boolean filled = false;
    try {
      for (Column column : columns) {
        column.fill(block, at, count);
      }
      block.endRows(count);
      filled = true;
    } finally {
      if (!filled) {
        block.dictionary().rollbackTo(symbols);
      }
    }
  }

  /** Rows of this batch that are in the ring. */
  public long published() {
    return published;
  }
}
