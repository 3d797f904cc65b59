package org.questdbsf.qwp.frame;

import static org.questdbsf.qwp.frame.FrameInput.require;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.Varint;

/**
 * One column of a {@link StoredFrame} (docs/internals/protocol.md, "Columns"). Each getter takes a
 * row that is not null, and must suit the type.
 */
public final class StoredColumn {
  private static final int NO_BITMAP = -1;

  /** The bits of a compressed time, by the number of ones in its prefix. */
  private static final List<Integer> GORILLA_BITS = List.of(0, 7, 9, 12, 32);

  private final String name;
  private final QwpType type;
  private final int rows;
  private final byte[] bytes;
  private final int startAt;
  private final int endAt;
  private final int bitmapAt;
  private final int values;
  private final int valuesAt;
  private int parameter;
  private int width;
  private int[] entries; // of each value: a symbol's id, or an array's offset
  private int[] valueOfRow; // built on first use

  /**
   * Reads past the column's data. Compressed times, and symbols with a dictionary of their own, are
   * only skipped: no {@link StoredFrame} has them.
   */
  StoredColumn(String name, QwpType type, int rows, FrameInput in, int flags) {
    this.name = name;
    this.type = type;
    this.rows = rows;
    this.bytes = in.bytes;
    this.startAt = in.at;
    this.bitmapAt = in.u8() == 0 ? NO_BITMAP : in.at;
    int nulls = 0;
    for (int left = rows; bitmapAt != NO_BITMAP && left > 0; left -= 8) {
      nulls += Integer.bitCount(in.u8() & ((1 << Math.min(left, 8)) - 1));
    }
    values = rows - nulls;
    width = type.width();
    int encoding = 0;
    switch (type) {
      case GEOHASH -> {
        parameter = in.varint();
        width = (parameter + 7) / 8;
        require(parameter > 0 && parameter <= QwpLimits.MAX_GEOHASH_BITS);
      }
      case DECIMAL64, DECIMAL128, DECIMAL256 -> parameter = in.u8();
      case TIMESTAMP, TIMESTAMP_NANOS ->
          encoding = (flags & MessageHeader.FLAG_GORILLA) == 0 ? 0 : in.u8();
      case SYMBOL -> {
        boolean shared = (flags & MessageHeader.FLAG_DELTA_SYMBOL_DICT) != 0;
        for (int left = shared ? 0 : in.count(); left > 0; left--) {
          in.take(in.varint());
        }
      }
      default -> {}
    }
    valuesAt = in.at;
    require(encoding <= 1);
    switch (type) {
      case BOOLEAN -> in.take((values + 7) / 8);
      case SYMBOL -> entries = in.varints(values);
      case VARCHAR, BINARY -> {
        in.take(4L * values);
        in.take(LittleEndian.getInt(bytes, in.take(4))); // the last offset is the data's length
      }
      case DOUBLE_ARRAY, LONG_ARRAY ->
          entries = IntStream.range(0, values).map(value -> skipArray(in)).toArray();
      case BYTE,
          SHORT,
          INT,
          LONG,
          FLOAT,
          DOUBLE,
          DECIMAL64,
          DECIMAL128,
          DECIMAL256,
          DATE,
          TIMESTAMP,
          TIMESTAMP_NANOS,
          CHAR,
          UUID,
          LONG256,
          IPV4,
          GEOHASH ->
          in.take(encoding == 0 ? (long) values * width : compressedBytes(in));
    }
    endAt = in.at;
  }

  /** Two plain times are followed by a code for each change of the interval. */
  private long compressedBytes(FrameInput in) {
    long bit = (long) Long.SIZE * Math.min(values, 2);
    for (int i = 2; i < values; i++) {
      int ones = 0;
      for (; ones < GORILLA_BITS.size() - 1; ones++) {
        require(bit / 8 < in.end - in.at);
        if ((bytes[in.at + (int) (bit / 8)] >> (bit++ % 8) & 1) == 0) {
          break;
        }
      }
      bit += GORILLA_BITS.get(ones);
    }
    return (bit + 7) / 8;
  }

  private int skipArray(FrameInput in) {
    int at = in.at;
    parameter = in.u8();
    long elements = 1;
    for (int i = 0; i < parameter; i++) {
      int length = LittleEndian.getInt(bytes, in.take(4));
      require(length >= 0);
      elements = Math.min(elements * length, Integer.MAX_VALUE);
    }
    in.take(Double.BYTES * elements);
    return at;
  }

  public String name() {
    return name;
  }

  public QwpType type() {
    return type;
  }

  /** The scale of decimals, the bits of geohashes or the dimensions of arrays; else 0. */
  public int parameter() {
    return parameter;
  }

  /** Whether the column marks its nulls. If not, the smallest number means null. */
  public boolean hasBitmap() {
    return bitmapAt != NO_BITMAP;
  }

  /** Whether a server would store null for a row. */
  public boolean isNull(int row) {
    if (hasBitmap()) {
      return (bytes[bitmapAt + (row >> 3)] >> (row & 7) & 1) != 0;
    }
    return switch (type) {
      case CHAR, IPV4 -> integer(row) == 0;
      case INT -> integer(row) == Integer.MIN_VALUE;
      case LONG, DATE, TIMESTAMP, TIMESTAMP_NANOS -> integer(row) == Long.MIN_VALUE;
      case GEOHASH -> integer(row) == QwpType.nullGeohash(parameter);
      default -> false;
    };
  }

  /** The least and the greatest value of a LONG or a time, without nulls. */
  public LongSummaryStatistics range() {
    LongSummaryStatistics range = new LongSummaryStatistics();
    for (int value = 0; value < values; value++) {
      long number = LittleEndian.getLong(bytes, valuesAt + Long.BYTES * value);
      if (number != Long.MIN_VALUE || hasBitmap()) {
        range.accept(number);
      }
    }
    return range;
  }

  /** Whether a server would store null for any row. */
  public boolean hasNulls() {
    if (hasBitmap()) {
      return values < rows;
    }
    return switch (type) {
      case LONG, DATE, TIMESTAMP, TIMESTAMP_NANOS -> range().getCount() < rows;
      default -> IntStream.range(0, rows).anyMatch(this::isNull);
    };
  }

  private int value(int row) {
    if (values == rows) {
      return row;
    }
    if (valueOfRow == null) {
      valueOfRow = new int[rows];
      for (int i = 1; i < rows; i++) {
        valueOfRow[i] = valueOfRow[i - 1] + (isNull(i - 1) ? 0 : 1);
      }
    }
    return valueOfRow[row];
  }

  /** An integer, time, boolean, character, address, geohash, symbol id, or the bits of a float. */
  public long integer(int row) {
    int value = value(row);
    int at = valuesAt + value * width;
    return switch (type) {
      case BOOLEAN -> bytes[valuesAt + (value >> 3)] >> (value & 7) & 1;
      case SYMBOL -> entries[value];
      case BYTE -> bytes[at];
      case SHORT -> LittleEndian.getShort(bytes, at);
      case INT, FLOAT -> LittleEndian.getInt(bytes, at);
      case CHAR, IPV4, GEOHASH -> unsigned(at);
      default -> LittleEndian.getLong(bytes, at);
    };
  }

  private long unsigned(int at) {
    long number = 0;
    for (int i = width - 1; i >= 0; i--) {
      number = number << 8 | (bytes[at + i] & 0xFF);
    }
    return number;
  }

  /** 64 bits of a UUID or LONG256; limb 0 is the least significant. */
  public long limb(int row, int limb) {
    return LittleEndian.getLong(bytes, valuesAt + value(row) * width + Long.BYTES * limb);
  }

  /** A decimal of any width. */
  public BigDecimal decimal(int row) {
    byte[] bigEndian = new byte[width];
    int last = valuesAt + value(row) * width + width - 1;
    for (int i = 0; i < width; i++) {
      bigEndian[i] = bytes[last - i];
    }
    return new BigDecimal(new BigInteger(bigEndian), parameter);
  }

  /** A copy of a VARCHAR or BINARY value. */
  public byte[] span(int row) {
    int offsetAt = valuesAt + 4 * value(row);
    int dataAt = valuesAt + 4 * (values + 1);
    return Arrays.copyOfRange(
        bytes,
        dataAt + LittleEndian.getInt(bytes, offsetAt),
        dataAt + LittleEndian.getInt(bytes, offsetAt + 4));
  }

  /** The length of each dimension of an array. */
  public int[] shape(int row) {
    int at = entries[value(row)];
    int[] shape = new int[bytes[at]];
    Arrays.setAll(shape, i -> LittleEndian.getInt(bytes, at + 1 + 4 * i));
    return shape;
  }

  /** The elements of an array in row-major order. */
  public double[] elements(int row) {
    int[] shape = shape(row);
    int at = entries[value(row)] + 1 + 4 * shape.length;
    double[] flat = new double[Arrays.stream(shape).reduce(1, (a, b) -> a * b)];
    Arrays.setAll(flat, i -> Double.longBitsToDouble(LittleEndian.getLong(bytes, at + 8 * i)));
    return flat;
  }

  /** The most bytes that {@link #copyTo} writes. */
  int mostBytes() {
    return endAt - startAt + (type == QwpType.SYMBOL ? FrameCopy.ID_GROWTH * values : 0);
  }

  /** Writes the column's data with other ids for its symbols, and returns where it ends. */
  int copyTo(byte[] out, int at, IntUnaryOperator newId) {
    int unchanged = (type == QwpType.SYMBOL ? valuesAt : endAt) - startAt;
    System.arraycopy(bytes, startAt, out, at, unchanged);
    int next = at + unchanged;
    for (int value = 0; type == QwpType.SYMBOL && value < values; value++) {
      int id = newId.applyAsInt(entries[value]);
      Varint.put(out, next, id);
      next += Varint.size(id);
    }
    return next;
  }
}
