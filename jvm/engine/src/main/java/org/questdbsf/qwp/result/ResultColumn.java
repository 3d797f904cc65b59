package org.questdbsf.qwp.result;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;

/**
 * One column of a batch. Values stay in the message; only times and symbol ids are unpacked, into
 * arrays that the next batch reuses. Accessors take a row, which must not be null.
 */
public final class ResultColumn {
  private static final int RAW = 0;
  private static final int GORILLA = 1;

  private final ResultType type;
  private byte[] bytes;
  private ResultSymbols symbols;
  private int nullCount;
  private int bitmapAt;
  private int valuesAt;
  private int offsetsAt;
  private int width;

  /** For each row, the number of values before it. Filled only if there are nulls. */
  private int[] ranks = new int[0];

  /** For each value, its symbol id or the position of its array. */
  private int[] references = new int[0];

  private long[] times = new long[0];

  ResultColumn(ResultType type) {
    this.type = type;
  }

  void read(ResultInput in, int rows, ResultSymbols dictionary, String name) {
    bytes = in.bytes();
    symbols = dictionary;
    width = type.type().width();
    int count = rows - readNulls(in, rows);
    switch (type.type()) {
      case BOOLEAN -> valuesAt = in.take((count + 7) / 8);
      case SYMBOL -> readSymbols(in, count);
      case TIMESTAMP, TIMESTAMP_NANOS, DATE -> readTimes(in, count);
      case VARCHAR, BINARY -> readOffsets(in, count);
      case DOUBLE_ARRAY, LONG_ARRAY -> readArrays(in, count, name);
      case GEOHASH -> {
        width = (type.parameter() + 7) / 8;
        readAfterParameter(in, in.varint(), count, name);
      }
      case DECIMAL64, DECIMAL128, DECIMAL256 -> readAfterParameter(in, in.u8(), count, name);
      case BYTE, SHORT, INT, LONG, FLOAT, DOUBLE, CHAR, UUID, LONG256, IPV4 ->
          valuesAt = in.take((long) count * width);
    }
  }

  private int readNulls(ResultInput in, int rows) {
    nullCount = 0;
    if (in.u8() == 0) {
      return 0;
    }
    bitmapAt = in.take((rows + 7) / 8);
    ranks = atLeast(ranks, rows);
    int nulls = 0;
    for (int row = 0; row < rows; row++) {
      ranks[row] = row - nulls;
      nulls += bit(bitmapAt, row);
    }
    nullCount = nulls;
    return nulls;
  }

  private void readSymbols(ResultInput in, int count) {
    in.require(count);
    references = atLeast(references, count);
    int known = symbols.count();
    for (int i = 0; i < count; i++) {
      long id = in.varint();
      if (id >= known) {
        throw in.fault("symbol id " + id + " is not among the " + known + " that were sent");
      }
      references[i] = (int) id;
    }
  }

  private void readTimes(ResultInput in, int count) {
    int encoding = in.u8();
    in.require(count / 8);
    times = times.length < count ? new long[count] : times;
    if (encoding == GORILLA) {
      Gorilla.read(in, times, count);
      return;
    }
    in.expect("the encoding of times", encoding, RAW);
    int at = in.take((long) count * Long.BYTES);
    for (int i = 0; i < count; i++) {
      times[i] = LittleEndian.getLong(bytes, at + i * Long.BYTES);
    }
  }

  private void readOffsets(ResultInput in, int count) {
    offsetsAt = in.take((count + 1L) * Integer.BYTES);
    in.expect("the first offset", offset(0), 0);
    int end = 0;
    for (int i = 1; i <= count; i++) {
      int next = offset(i);
      if (next < end) {
        throw in.fault("offset " + next + " follows " + end);
      }
      end = next;
    }
    valuesAt = in.take(end);
  }

  private void readArrays(ResultInput in, int count, String name) {
    in.require(count);
    references = atLeast(references, count);
    for (int i = 0; i < count; i++) {
      int dimensions = in.u8();
      requireParameter(dimensions, name);
      references[i] = in.at();
      long elements = 1;
      for (int d = 0; d < dimensions; d++) {
        int length = in.i32();
        if (length < 0) {
          throw in.fault("an array has the length " + length);
        }
        elements = Math.min(elements * length, Integer.MAX_VALUE);
      }
      in.take(elements * Long.BYTES);
    }
  }

  private void readAfterParameter(ResultInput in, long parameter, int count, String name) {
    if (count > 0) {
      requireParameter(parameter, name);
    }
    valuesAt = in.take((long) count * width);
  }

  private void requireParameter(long found, String name) {
    if (found != type.parameter()) {
      throw changed(
          name, type.type() + "(" + found + ")", type.type() + "(" + type.parameter() + ")");
    }
  }

  void requireType(QwpType found, String name) {
    if (!type.accepts(found)) {
      throw changed(name, found.name(), type.type().name());
    }
  }

  private static SfException changed(String name, String found, String planned) {
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        ("column '%s' arrives as %s, but the read was planned with %s. If the table has changed,"
                + " create the DataFrame again.")
            .formatted(name, found, planned));
  }

  private static int[] atLeast(int[] array, int length) {
    return array.length < length ? new int[length] : array;
  }

  private int bit(int at, int index) {
    return bytes[at + (index >>> 3)] >> (index & 7) & 1;
  }

  private int offset(int index) {
    return LittleEndian.getInt(bytes, offsetsAt + index * Integer.BYTES);
  }

  private int index(int row) {
    return nullCount == 0 ? row : ranks[row];
  }

  /** Whether any row of the batch is null. */
  public boolean hasNull() {
    return nullCount > 0;
  }

  /** Whether a row is null. */
  public boolean isNull(int row) {
    return nullCount > 0 && bit(bitmapAt, row) != 0;
  }

  /** The value of a BOOLEAN. */
  public boolean bool(int row) {
    return bit(valuesAt, index(row)) != 0;
  }

  /** The value of a time, in the column's unit. */
  public long time(int row) {
    return times[index(row)];
  }

  /** The array that holds the values; for a SYMBOL, that of the dictionary. */
  public byte[] bytes() {
    return type.type() == QwpType.SYMBOL ? symbols.bytes() : bytes;
  }

  /** Where a value of fixed width begins in {@link #bytes}. */
  public int at(int row) {
    return valuesAt + index(row) * width;
  }

  /** Where a SYMBOL, VARCHAR or BINARY begins in {@link #bytes}. */
  public int start(int row) {
    return boundary(row, 0);
  }

  /** Where a SYMBOL, VARCHAR or BINARY ends in {@link #bytes}. */
  public int end(int row) {
    return boundary(row, 1);
  }

  private int boundary(int row, int side) {
    return type.type() == QwpType.SYMBOL
        ? symbols.start(references[index(row)] + side)
        : valuesAt + offset(index(row) + side);
  }

  /** The length of an array in one dimension. */
  public int arrayLength(int row, int dimension) {
    return LittleEndian.getInt(bytes, references[index(row)] + dimension * Integer.BYTES);
  }

  /** Where the elements of an array begin in {@link #bytes}; the last index varies fastest. */
  public int elementsAt(int row) {
    return references[index(row)] + type.parameter() * Integer.BYTES;
  }
}
