package org.questdbsf.spark.read;

import java.util.Arrays;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.vectorized.ColumnarArray;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.result.ResultColumn;

/**
 * One level of a column of arrays. Spark nests arrays, so each dimension has a vector whose entries
 * are ranges of the next one, and the last vector holds the elements.
 */
final class ArrayVector extends ReadVector {
  /** A shape such as [1000000000][0] takes a few bytes on the wire, and gigabytes here. */
  private static final int MAX_ENTRIES = 1 << 24;

  private final int dimension;
  private final ArrayVector inner;

  /** Where each entry ends in the inner vector, or the bits of each element. */
  private long[] entries = new long[0];

  private int size;

  ArrayVector(DataType type, int dimension) {
    super(type);
    this.dimension = dimension;
    inner =
        type instanceof ArrayType array
            ? new ArrayVector(array.elementType(), dimension + 1)
            : null;
  }

  @Override
  void load(ResultColumn values, int count) {
    super.load(values, count);
    for (ArrayVector level = this; level != null; level = level.inner) {
      level.size = 0;
    }
    for (int row = 0; row < count; row++) {
      if (values.isNull(row)) {
        reserve(1);
        entries[size++] = inner.size;
      } else {
        append(values, row, 1);
      }
    }
  }

  /** Appends the entries that one row has at this level and below. */
  private void append(ResultColumn values, int row, long count) {
    reserve(count);
    if (inner == null) {
      int at = values.elementsAt(row);
      for (int i = 0; i < count; i++) {
        entries[size++] = LittleEndian.getLong(values.bytes(), at + i * Long.BYTES);
      }
      return;
    }
    int length = values.arrayLength(row, dimension);
    for (long i = 1; i <= count; i++) {
      entries[size++] = inner.size + i * length;
    }
    inner.append(values, row, count * length);
  }

  private void reserve(long count) {
    long needed = size + count;
    if (needed > MAX_ENTRIES) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          "the arrays of one batch have more than "
              + MAX_ENTRIES
              + " parts; read a slice of them.");
    }
    if (needed > entries.length) {
      entries = Arrays.copyOf(entries, (int) (needed + needed / 2));
    }
  }

  @Override
  public ColumnarArray getArray(int row) {
    if (isNullAt(row)) {
      return null;
    }
    int start = row == 0 ? 0 : (int) entries[row - 1];
    return new ColumnarArray(inner, start, (int) entries[row] - start);
  }

  @Override
  public double getDouble(int row) {
    return Double.longBitsToDouble(entries[row]);
  }
}
