package org.questdbsf.arrow;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntConsumer;
import org.questdbsf.arrow.ArrowWriter.FrameBlock;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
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
 * <p>A null name selects the designated timestamp. A column is copied in bulk as the type that it
 * is added with, unless {@link #convert} follows.
 */
public final class ArrowBatch {
  private static final int FIRST_FRAME_ROWS = 2_048;
  private static final double FILL_FACTOR = 0.97;

  private final Sender sender;
  private final Runnable discardBlock; // after a failure, which may leave rows in the block
  private final FrameBlock frames;
  private final SourceRows rows;
  private final List<Column> columns = new ArrayList<>();
  private final Set<String> nulls = new HashSet<>();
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

  /**
   * @param values null if the column cannot be converted
   * @param conversion null if the filler copies the column
   */
  private record Column(
      String name,
      QwpType type,
      SourceRows rows,
      Filler filler,
      ArrowValues values,
      Conversion conversion) {

    /** Fills the column, unless it is converted. */
    ColumnBuffer fill(TableBlock block, int at, int count) {
      ColumnBuffer buffer = name == null ? block.designated(type) : block.column(name, type);
      BulkColumn column = new BulkColumn(buffer);
      SourceRows part = rows.part(at, count);
      if (name == null) {
        column.requireValues(part);
      }
      if (conversion == null) {
        filler.fill(column, part);
      }
      return buffer;
    }

    void convert(int row, ColumnBuffer out) {
      boolean isNull = rows.isNull(row);
      try {
        if (isNull) {
          conversion.converter.putNull();
        } else {
          values.reader().put(rows.from() + row, conversion.converter, out);
        }
      } catch (SfException e) {
        String fault = conversion.withRemedy(e.fault(), values.kind(), isNull);
        throw new BulkColumn(out).error(e.code(), rows.firstNumber() + row, fault);
      }
    }

    String layout() {
      return name + ":" + (conversion == null ? type : conversion.converter.target().ddl());
    }
  }

  private void add(
      String name, QwpType type, ByteBuffer validity, int from, Filler filler, ArrowValues values) {
    columns.add(new Column(name, type, rows.of(validity, from), filler, values, null));
  }

  /**
   * Converts the column that was added last, value by value.
   *
   * @throws SfException TYPE_UNSUPPORTED if no such value fits the type
   */
  public void convert(Conversion conversion) {
    Column last = columns.remove(columns.size() - 1);
    conversion.requireFit(last.values().kind());
    QwpType type = conversion.converter.target().type();
    Conversion own = last.name() == null ? conversion.designated() : conversion;
    columns.add(new Column(last.name(), type, last.rows(), null, last.values(), own));
  }

  /** Adds a column without a type, whose values are all null. It is not sent. */
  public void nulls(String name) {
    nulls.add(Names.fold(name));
  }

  /** See {@link BulkColumn#putFixed}. */
  public void fixed(String name, QwpType type, ByteBuffer validity, int from, ByteBuffer values) {
    ArrowNumbers numbers =
        type == QwpType.FLOAT || type == QwpType.DOUBLE
            ? ArrowNumbers.floats(values, type.width())
            : ArrowNumbers.integers(values, type.width(), true);
    Filler filler = (column, part) -> column.putFixed(part, values);
    add(name, type, validity, from, filler, ArrowValues.integers(type, numbers, 1));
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
    ArrowNumbers numbers = ArrowNumbers.integers(values, width, signed);
    add(name, type, validity, from, filler, ArrowValues.integers(type, numbers, factor));
  }

  /** Booleans; see {@link BulkColumn#putBits}. */
  public void bits(String name, ByteBuffer validity, int from, ByteBuffer bits) {
    add(
        name,
        QwpType.BOOLEAN,
        validity,
        from,
        (column, part) -> column.putBits(part, bits),
        ArrowValues.bits(bits));
  }

  /** See {@link BulkColumn#putUuids}. */
  public void uuids(String name, ByteBuffer validity, int from, ByteBuffer values) {
    add(
        name,
        QwpType.UUID,
        validity,
        from,
        (column, part) -> column.putUuids(part, values),
        ArrowValues.uuids(values));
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
    ArrowValues values = ArrowValues.numbers(type, ArrowNumbers.decimals(numbers, width, scale));
    add(name, type, validity, from, filler, values);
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
    add(
        name,
        type,
        validity,
        from,
        (column, part) -> column.putSpans(part, spans),
        ArrowValues.spans(type, spans));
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
    add(
        name,
        QwpType.SYMBOL,
        validity,
        from,
        (column, part) -> column.putSymbols(part, symbols),
        null);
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
    add(name, QwpType.DOUBLE_ARRAY, validity, from, filler, null);
  }

  /**
   * Adds nested lists of any numbers. {@link #convert} must follow.
   *
   * @param validity of the rows; they begin at index 0
   * @param elementValidity of the {@code count} elements of all lists, which begin at {@code
   *     elementsFrom}
   * @param lengths for each level, the length of each list in 64 bits; -1 for a null
   */
  public void arrays(
      String name,
      ByteBuffer validity,
      ByteBuffer elementValidity,
      int elementsFrom,
      int count,
      ArrowNumbers elements,
      ByteBuffer... lengths) {
    SourceRows all = new SourceRows(elementValidity, elementsFrom, count, 0);
    add(name, QwpType.DOUBLE_ARRAY, validity, 0, null, ArrowValues.arrays(lengths, all, elements));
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
      frames.useFor(columns.stream().map(Column::layout).toList(), sender);
      for (int at = 0; at < rows.rows(); ) {
        int count = nextFrameRows(rows.rows() - at);
        fill(at, count);
        frames.bytesPerRow = (double) sender.frameBytes(frames.block) / frames.block.rows();
        sender.publish(frames.block, rows.firstNumber() + at, nulls);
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
      List<IntConsumer> converted = new ArrayList<>();
      for (Column column : columns) {
        ColumnBuffer buffer = column.fill(block, at, count);
        if (column.conversion() != null) {
          converted.add(row -> column.convert(row, buffer));
        }
      }
      if (converted.isEmpty()) {
        block.endRows(count);
      } else {
        for (int row = at; row < at + count; row++) {
          for (IntConsumer column : converted) {
            column.accept(row);
          }
          block.endRow();
        }
      }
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
