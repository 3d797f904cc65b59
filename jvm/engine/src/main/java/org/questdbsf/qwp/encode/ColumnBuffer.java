package org.questdbsf.qwp.encode;

import java.math.BigDecimal;
import java.util.Objects;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.Utf8;

/**
 * One column of a {@link TableBlock}. Each put sets the value of the current row. A second value
 * for the same row is ignored, as in the released clients; a row without a value is null. BOOLEAN,
 * BYTE and SHORT have no null in QuestDB, so a null becomes false or 0. In CHAR it is 0, which
 * QuestDB reads as null.
 *
 * <p>A value that QuestDB cannot hold is refused with {@link ErrorCode#VALUE_INVALID}. A put that
 * does not match the column's type throws {@link ErrorCode#TYPE_CONFLICT}. A failed put stores
 * nothing. Producer thread only. After {@link TableBlock#cancelRowAndItsColumns()} has removed the
 * column, every put throws IllegalStateException.
 */
public final class ColumnBuffer {

  final byte[] nameUtf8;
  final int ordinal; // index among the block's columns; -1 for the designated timestamp
  final ColumnRows rows;
  final TableBlock block;
  final CellLocation cell;
  final IntegerRange range;
  private final String name;
  private final QwpType type;
  private final FixedStore fixed;
  private final long min;
  private final long max;

  ColumnBuffer(TableBlock block, String name, byte[] nameUtf8, int ordinal, QwpType type) {
    this.block = block;
    this.name = name;
    this.nameUtf8 = nameUtf8;
    this.ordinal = ordinal;
    this.type = type;
    this.cell = new CellLocation(block, name, type);
    this.rows = new ColumnRows(block, ColumnStore.of(type), cell);
    this.fixed = rows.store() instanceof FixedStore store ? store : null;
    this.range = ordinal < 0 ? IntegerRange.designated(type) : IntegerRange.of(type);
    this.min = range.min();
    this.max = range.max();
  }

  /** The column's name as first spelled; empty for the designated timestamp. */
  public String name() {
    return name;
  }

  public QwpType type() {
    return type;
  }

  /** The scale of its decimals or the dimensions of its arrays, as far as it has had values. */
  public int parameter() {
    if (fixed instanceof DecimalStore decimals) {
      return decimals.scale();
    }
    return rows.store() instanceof ArrayStore arrays ? arrays.dimensions() : 0;
  }

  /** Sets a BOOLEAN value. */
  public void putBoolean(boolean value) {
    require(QwpType.BOOLEAN, "a boolean");
    putFixed(value ? 1 : 0);
  }

  /**
   * Sets the value of a BYTE, SHORT, INT, LONG, TIMESTAMP (µs), TIMESTAMP_NANOS, DATE (ms), CHAR
   * (UTF-16 unit) or IPV4 (first octet highest, 1 to 2^32 - 1) column. The lowest INT, LONG,
   * TIMESTAMP* and DATE, the CHAR 0 and the IPv4 address 0.0.0.0 are refused: QuestDB reads them as
   * null. So are surrogates in CHAR, which no output can display, and times before 1970 or after
   * {@link org.questdbsf.qwp.QwpLimits#MAX_DESIGNATED_MICROS} ({@code …_NANOS}) as the designated
   * timestamp.
   */
  public void putLong(long value) {
    if (value < min || value > max) {
      throw cell.outOfRange(Long.toString(value), min, max);
    }
    if (type == QwpType.CHAR && Character.isSurrogate((char) value)) {
      throw cell.loneSurrogate((char) value);
    }
    putFixed(value);
  }

  /** Sets a FLOAT value. QuestDB reads NaN and infinities as null. Infinities are refused. */
  public void putFloat(float value) {
    require(QwpType.FLOAT, "a float");
    if (Float.isInfinite(value)) {
      throw cell.infinite(value);
    }
    putFixed(Float.floatToRawIntBits(value));
  }

  /** Sets a DOUBLE value. The rules of {@link #putFloat} apply. */
  public void putDouble(double value) {
    require(QwpType.DOUBLE, "a double");
    if (Double.isInfinite(value)) {
      throw cell.infinite(value);
    }
    putFixed(Double.doubleToRawLongBits(value));
  }

  /** Sets a VARCHAR or SYMBOL value. Refuses unpaired surrogates. */
  public void putText(CharSequence text) {
    if (type == QwpType.SYMBOL) {
      if (rows.open()) {
        putSymbol(block.dictionary().idOf(text, cell));
      }
      return;
    }
    require(QwpType.VARCHAR, "a string");
    if (rows.open()) {
      block.addRowBytes(spans().put(rows.slot(), text, cell));
      rows.next();
    }
  }

  /** Sets a VARCHAR or SYMBOL value. Refuses invalid UTF-8. */
  public void putUtf8(byte[] utf8, int off, int len) {
    Objects.checkFromIndexSize(off, len, utf8.length);
    if (type == QwpType.SYMBOL) {
      if (rows.open()) {
        putSymbol(block.dictionary().idOf(utf8, off, len, cell));
      }
      return;
    }
    require(QwpType.VARCHAR, "a string");
    if (rows.open()) {
      int bad = Utf8.invalidAt(utf8, off, len);
      if (bad != Utf8.VALID) {
        throw cell.notUtf8(bad - off);
      }
      spans().put(rows.slot(), utf8, off, len);
      block.addRowBytes(len);
      rows.next();
    }
  }

  /** Sets a BINARY value. */
  public void putBytes(byte[] bytes, int off, int len) {
    require(QwpType.BINARY, "binary data");
    Objects.checkFromIndexSize(off, len, bytes.length);
    if (rows.open()) {
      spans().put(rows.slot(), bytes, off, len);
      block.addRowBytes(len);
      rows.next();
    }
  }

  /** Sets a UUID value. Refuses QuestDB's null, in which both halves are {@code Long.MIN_VALUE}. */
  public void putUuid(long hi, long lo) {
    require(QwpType.UUID, "a UUID");
    if (hi == Long.MIN_VALUE && lo == Long.MIN_VALUE) {
      throw cell.invalid("the UUID 80000000-0000-0000-8000-000000000000 is QuestDB's null");
    }
    if (rows.open()) {
      fixed.put(rows.slot(), lo, hi);
      rows.next();
    }
  }

  /**
   * Sets a LONG256 value, least significant limb first. Refuses QuestDB's null, in which all four
   * limbs are {@code Long.MIN_VALUE}.
   */
  public void putLong256(long l0, long l1, long l2, long l3) {
    require(QwpType.LONG256, "a LONG256");
    if (l0 == Long.MIN_VALUE && l1 == l0 && l2 == l0 && l3 == l0) {
      throw cell.invalid("a LONG256 whose four limbs are Long.MIN_VALUE is QuestDB's null");
    }
    if (rows.open()) {
      fixed.put(rows.slot(), l0, l1, l2, l3);
      rows.next();
    }
  }

  /** Sets a GEOHASH value from the lowest 1 to 60 bits. All values must have the same precision. */
  public void putGeohash(long bits, int precisionBits) {
    require(QwpType.GEOHASH, "a geohash");
    if (rows.open()) {
      ((GeohashStore) fixed).put(rows.slot(), bits, precisionBits, cell);
      rows.next();
    }
  }

  /**
   * Sets the value of a DECIMAL64, DECIMAL128 or DECIMAL256 column (18, 38 or 76 digits). The first
   * value since the block was cleared fixes the scale; later ones are rescaled exactly or refused.
   */
  public void putDecimal(BigDecimal value) {
    DecimalStore decimals = decimals();
    if (rows.open()) {
      decimals.put(rows.slot(), value, cell);
      rows.next();
    }
  }

  /** Like {@link #putDecimal(BigDecimal)} for the number {@code unscaled} / 10^{@code scale}. */
  public void putDecimal(long unscaled, int scale) {
    DecimalStore decimals = decimals();
    if (rows.open()) {
      decimals.put(rows.slot(), unscaled, scale, cell);
      rows.next();
    }
  }

  /**
   * Sets a DOUBLE_ARRAY value from row-major elements and the length of each dimension. The rules
   * of {@link #putDouble} apply to the elements.
   */
  public void putDoubleArray(double[] flat, int[] shape) {
    putDoubleArray(flat, flat.length, shape);
  }

  /** Like {@link #putDoubleArray(double[], int[])} for the first {@code count} elements. */
  public void putDoubleArray(double[] flat, int count, int[] shape) {
    require(QwpType.DOUBLE_ARRAY, "an array of doubles");
    if (rows.open()) {
      block.addRowBytes(((ArrayStore) rows.store()).put(rows.slot(), flat, count, shape, cell));
      rows.next();
    }
  }

  /**
   * Makes a BOOLEAN column keep its nulls, which the send loop's conversion needs. Call it before
   * the first row.
   */
  public void keepUnchecked() {
    if (fixed instanceof BooleanStore booleans) {
      booleans.keepNulls();
    }
  }

  /**
   * Sets the bits of a value of at most eight bytes without checking it. The column then marks its
   * nulls, so that a later conversion can tell them from the smallest number.
   */
  public void putUnchecked(long bits) {
    if (bits == Long.MIN_VALUE || bits == Integer.MIN_VALUE) {
      fixed.markNulls();
    }
    putFixed(bits);
  }

  /**
   * Sets the expected scale, so that frames include this decimal column even if all its values are
   * null. The send loop's conversion can then check those nulls.
   */
  public void expectScale(int scale) {
    decimals().expect(scale);
  }

  /** Sets a SYMBOL value by its id in a dictionary that the caller encodes. */
  public void putSymbolId(int id) {
    require(QwpType.SYMBOL, "a symbol");
    if (rows.open()) {
      ((SymbolStore) fixed).put(rows.slot(), id);
      rows.next();
    }
  }

  /** The timestamp of a row that has one, in the unit of the column. */
  public long timeAt(int row) {
    return LittleEndian.getLong(fixed.data, row * Long.BYTES);
  }

  /** The timestamp of a row that has one, in microseconds. */
  public long microsAt(int row) {
    long time = timeAt(row);
    return type == QwpType.TIMESTAMP_NANOS ? time / 1000 : time;
  }

  /** Whether a row that has a value holds NaN, which QuestDB reads as null. */
  public boolean isNan(int row) {
    return type == QwpType.DOUBLE
        ? Double.isNaN(Double.longBitsToDouble(LittleEndian.getLong(fixed.data, row * Long.BYTES)))
        : type == QwpType.FLOAT
            && Float.isNaN(
                Float.intBitsToFloat(LittleEndian.getInt(fixed.data, row * Float.BYTES)));
  }

  /** Whether the current row has a value. */
  public boolean hasValue() {
    return rows.hasValue(block.rows());
  }

  /** Whether an ended row has a value. */
  public boolean hasValue(int row) {
    return rows.hasValue(row);
  }

  /** Whether any of the ended rows [from, to) has no value. */
  public boolean hasNulls(int from, int to) {
    return rows.hasNulls(from, to);
  }

  /** Sets the row to null, as if nothing had been put; later values for the row are ignored. */
  public void putNull() {
    if (rows.open()) {
      rows.nextNull();
    }
  }

  /** Discards the current row's value. */
  void cancel() {
    rows.cancel();
  }

  /** Discards all values. */
  void clear() {
    cancel();
    rows.clear();
  }

  private void putFixed(long bits) {
    if (rows.open()) {
      fixed.putInteger(rows.slot(), bits);
      rows.next();
    }
  }

  private void putSymbol(int id) {
    block.addRowBytes(block.dictionary().encodedBytes(id, id + 1));
    ((SymbolStore) fixed).put(rows.slot(), id);
    rows.next();
  }

  private SpanStore spans() {
    return (SpanStore) rows.store();
  }

  DecimalStore decimals() {
    if (fixed instanceof DecimalStore decimals) {
      return decimals;
    }
    throw cell.typeConflict("a decimal");
  }

  void require(QwpType expected, String given) {
    if (type != expected) {
      throw cell.typeConflict(given);
    }
  }
}
