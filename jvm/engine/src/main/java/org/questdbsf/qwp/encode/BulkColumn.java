package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import java.util.function.IntUnaryOperator;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.Utf8;

/**
 * Fills a {@link ColumnBuffer} with many rows from columnar memory, without an allocation or call
 * per value. Give each column of a block the same number of rows, then call {@link
 * TableBlock#endRows}. Buffers are read only during the call. Their position and byte order are
 * ignored.
 *
 * <p>Like {@link ColumnBuffer}, this class refuses values that QuestDB cannot store. Error messages
 * use the row numbers from {@link SourceRows}. After an exception the block must be cleared.
 * Producer thread only.
 */
public final class BulkColumn {
  private final ColumnBuffer column;
  private final QwpType type;
  private final IntegerRange range;
  private final ColumnRows rows;
  private final CellLocation cell;
  private final SymbolDictionary dictionary;

  public BulkColumn(ColumnBuffer column) {
    this.column = column;
    this.type = column.type();
    this.range = column.range;
    this.rows = column.rows;
    this.cell = column.cell;
    this.dictionary = column.block.dictionary();
  }

  /** Starts a fill and returns its first slot. */
  private int begin(SourceRows source) {
    cell.atSourceRow(source.number(0));
    int slot = rows.beginBulk();
    if (!rows.store().hasNull() && type != QwpType.CHAR) { // in CHAR zero reads as null
      refuseNull(
          source,
          type
              + " has no null in QuestDB; name the column in zero_for_null, or give it a nullable"
              + " type in types");
    }
    return slot;
  }

  private void end(SourceRows source) {
    rows.endBulk(source);
    cell.atSourceRow(-1);
  }

  private void refuseNull(SourceRows source, String why) {
    int row = source.firstNull();
    if (row >= 0) {
      throw cell.atSourceRow(source.number(row)).invalid("null; " + why);
    }
  }

  /** The error for a value of this column, with the row's number in the source. */
  public SfException error(ErrorCode code, long row, String fault) {
    return cell.atSourceRow(row).error(code, fault);
  }

  /** Throws if any row is null. Used for the designated timestamp. */
  public void requireValues(SourceRows source) {
    refuseNull(source, "every row needs a timestamp");
  }

  /**
   * Appends values that are already in wire format: INT, LONG, FLOAT, DOUBLE, TIMESTAMP,
   * TIMESTAMP_NANOS, DATE, BYTE, SHORT, CHAR, IPV4 and LONG256 (lowest limb first), little-endian.
   */
  public void putFixed(SourceRows source, ByteBuffer values) {
    if (type.width() == 0 || type == QwpType.UUID || rows.store() instanceof DecimalStore) {
      throw cell.typeConflict("a fixed-width number");
    }
    FixedStore store = (FixedStore) rows.store();
    int slot = begin(source);
    store.put(slot, values, source.from(), source.rows());
    new ReservedValues(store, slot, source, cell).check(type, range);
    end(source);
  }

  /**
   * Appends integers, multiplied by {@code factor} and converted losslessly to the column's type.
   *
   * @param width bytes per source value: 1, 2, 4 or 8
   * @param signed whether the source is signed
   */
  public void putIntegers(
      SourceRows source, ByteBuffer values, int width, boolean signed, long factor) {
    if (range.min() > range.max()) {
      throw cell.typeConflict("an integer");
    }
    long min = -Math.floorDiv(-range.min(), factor);
    long max = Math.floorDiv(range.max(), factor);
    FixedStore store = (FixedStore) rows.store();
    ByteBuffer in = SourceRows.littleEndian(values);
    int slot = begin(source);
    store.ensureSlots(slot + (long) source.rows());
    for (int i = 0; i < source.rows(); i++) {
      long value = integer(in, source.from() + i, width, signed);
      boolean good = value >= min && value <= max && (signed || width < 8 || value >= 0);
      if (good) {
        store.putInteger(slot + i, value * factor);
      } else if (!source.isNull(i)) {
        cell.atSourceRow(source.number(i));
        String text = signed ? Long.toString(value) : Long.toUnsignedString(value);
        throw cell.outOfRange(text, min, max);
      }
    }
    if (type == QwpType.CHAR) {
      new ReservedValues(store, slot, source, cell).check(type, range);
    }
    end(source);
  }

  /** Reads an element from an array of integers of 1, 2, 4 or 8 bytes. */
  public static long integer(ByteBuffer in, int index, int width, boolean signed) {
    return switch (width) {
      case 1 -> signed ? in.get(index) : in.get(index) & 0xFF;
      case 2 -> signed ? in.getShort(index << 1) : in.getShort(index << 1) & 0xFFFF;
      case 4 -> signed ? in.getInt(index << 2) : in.getInt(index << 2) & 0xFFFF_FFFFL;
      default -> in.getLong(index << 3);
    };
  }

  /** Appends bit-packed booleans. The first row is in the lowest bit. */
  public void putBits(SourceRows source, ByteBuffer bits) {
    if (!(rows.store() instanceof BooleanStore store)) {
      throw cell.typeConflict("a boolean");
    }
    store.putBits(begin(source), bits, source.from(), source.rows());
    end(source);
  }

  /** Appends UUIDs of 16 bytes each, most significant byte first. */
  public void putUuids(SourceRows source, ByteBuffer values) {
    column.require(QwpType.UUID, "a UUID");
    FixedStore store = (FixedStore) rows.store();
    ByteBuffer in = SourceRows.littleEndian(values);
    int slot = begin(source);
    store.ensureSlots(slot + (long) source.rows());
    for (int i = 0; i < source.rows(); i++) {
      int at = (source.from() + i) << 4;
      store.put(slot + i, Long.reverseBytes(in.getLong(at + 8)), Long.reverseBytes(in.getLong(at)));
    }
    new ReservedValues(store, slot, source, cell).check(type, range);
    end(source);
  }

  /**
   * Appends decimals of one scale, given as unscaled numbers in two's complement, little-endian.
   *
   * @param width bytes per number: 4, 8, 16 or 32
   */
  public void putDecimals(SourceRows source, ByteBuffer numbers, int width, int scale) {
    DecimalStore store = column.decimals();
    ByteBuffer in = SourceRows.littleEndian(numbers);
    store.put(begin(source), source, in, width, scale, cell);
    end(source);
  }

  /** Appends UTF-8 text for VARCHAR or SYMBOL, or bytes for BINARY. */
  public void putSpans(SourceRows source, SourceSpans spans) {
    switch (type) {
      case SYMBOL -> putSymbols(begin(source), source, spans);
      case VARCHAR, BINARY -> putBytes(begin(source), source, spans);
      default -> throw cell.typeConflict("text or binary data");
    }
    end(source);
  }

  private void putSymbols(int slot, SourceRows source, SourceSpans spans) {
    if (!source.hasNulls()) {
      ((SymbolStore) rows.store()).put(slot, source, spans, dictionary, cell);
      return;
    }
    int[] starts = spans.starts(source, cell);
    int first = starts[0];
    byte[] bytes = spans.bytes(first, starts[source.rows()]);
    IntUnaryOperator ids =
        i -> dictionary.idOf(bytes, starts[i] - first, starts[i + 1] - starts[i], cell);
    ((SymbolStore) rows.store()).put(slot, source, ids, cell);
  }

  private void putBytes(int slot, SourceRows source, SourceSpans spans) {
    SpanStore store = (SpanStore) rows.store();
    int[] starts = spans.starts(source, cell);
    if (hasBytesInNulls(source, starts)) {
      putOneByOne(store, slot, source, spans, starts);
      return;
    }
    int at = store.put(slot, spans.data(), starts, source.rows());
    if (type == QwpType.VARCHAR) {
      checkUtf8(store.data, at, source, starts);
    }
  }

  /** Whether a null row has bytes. Arrow allows that, but a bulk copy would send them. */
  private static boolean hasBytesInNulls(SourceRows source, int[] starts) {
    for (int row = 0; row < source.rows(); row += 64) {
      for (long nulls = source.nulls(row); nulls != 0; nulls &= nulls - 1) {
        int i = row + Long.numberOfTrailingZeros(nulls);
        if (starts[i + 1] > starts[i]) {
          return true;
        }
      }
    }
    return false;
  }

  private void putOneByOne(
      SpanStore store, int slot, SourceRows source, SourceSpans spans, int[] starts) {
    for (int i = 0; i < source.rows(); i++) {
      if (source.isNull(i)) {
        store.skip(slot + i, slot + i + 1);
      } else {
        int length = starts[i + 1] - starts[i];
        byte[] bytes = spans.bytes(starts[i], starts[i + 1]);
        int bad = type == QwpType.VARCHAR ? Utf8.invalidAt(bytes, 0, length) : Utf8.VALID;
        if (bad != Utf8.VALID) {
          throw cell.atSourceRow(source.number(i)).notUtf8(bad);
        }
        store.put(slot + i, bytes, 0, length);
      }
    }
  }

  private void checkUtf8(byte[] bytes, int at, SourceRows source, int[] starts) {
    int first = starts[0];
    int all = starts[source.rows()] - first;
    if (Utf8.isAscii(bytes, at, all)) {
      return;
    }
    // If the whole buffer is valid and each row starts on a character boundary, all rows are valid.
    boolean good = Utf8.invalidAt(bytes, at, all) == Utf8.VALID;
    int shift = at - first;
    for (int i = 1; i < source.rows() && good; i++) {
      good = starts[i] - first == all || (bytes[starts[i] + shift] & 0xC0) != 0x80;
    }
    for (int i = 0; i < source.rows() && !good; i++) {
      int bad = Utf8.invalidAt(bytes, starts[i] + shift, starts[i + 1] - starts[i]);
      if (bad != Utf8.VALID) {
        throw cell.atSourceRow(source.number(i)).notUtf8(bad - starts[i] - shift);
      }
    }
  }

  /** Appends dictionary-encoded symbols. */
  public void putSymbols(SourceRows source, SourceSymbols symbols) {
    column.require(QwpType.SYMBOL, "a symbol");
    IntUnaryOperator ids = i -> symbols.id(source.from() + i, dictionary, cell);
    ((SymbolStore) rows.store()).put(begin(source), source, ids, cell);
    end(source);
  }

  /**
   * Appends one-dimensional arrays of doubles. A null element becomes NaN.
   *
   * @param elements the validity of the elements, indexed like the offsets
   */
  public void putDoubleArrays(SourceRows source, SourceSpans spans, SourceRows elements) {
    column.require(QwpType.DOUBLE_ARRAY, "an array of doubles");
    ArrayStore store = (ArrayStore) rows.store();
    int slot = begin(source);
    int[] starts = spans.starts(source, cell);
    boolean nullElements = elements.hasNulls();
    for (int i = 0; i < source.rows(); i++) {
      int length = starts[i + 1] - starts[i];
      if (source.isNull(i)) {
        store.skip(slot + i, slot + i + 1);
        continue;
      }
      cell.atSourceRow(source.number(i));
      SourceRows nulls = nullElements ? elements.part(starts[i], length) : null;
      store.put(slot + i, spans.data(), starts[i], length, nulls, cell);
    }
    end(source);
  }
}
