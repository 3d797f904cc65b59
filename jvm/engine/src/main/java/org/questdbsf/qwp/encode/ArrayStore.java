package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpLimits;

/**
 * Stores arrays in wire format: the number of dimensions, their lengths, then the elements. As in
 * QuestDB, all values of a column have the same number of dimensions. The first value sets it.
 */
final class ArrayStore extends SpanStore {
  private final int[] oneDimension = new int[1];
  private int dimensions;
  private boolean hadValues;
  private int values;
  private int runDimensions;

  int dimensions() {
    return dimensions;
  }

  /** Fills a slot and returns its size in bytes. */
  int put(int slot, double[] flat, int count, int[] shape, CellLocation cell) {
    int at = begin(shape, count, cell);
    for (int i = 0; i < count; i++) {
      double element = flat[i];
      if (Double.isInfinite(element)) {
        throw cell.infinite(element);
      }
      LittleEndian.putLong(data, at, Double.doubleToRawLongBits(element));
      at += 8;
    }
    finish(slot, shape, at);
    return span(slot, slot + 1);
  }

  /**
   * Fills a slot with a one-dimensional array whose elements are already in wire format.
   *
   * @param nulls which of these elements are null, and become NaN; null if none is
   */
  void put(
      int slot, ByteBuffer elements, int from, int length, SourceRows nulls, CellLocation cell) {
    oneDimension[0] = length;
    int at = begin(oneDimension, length, cell);
    elements.get(from << 3, data, at, length << 3);
    int end = at + (length << 3);
    for (int i = 0; at < end; at += 8, i++) {
      long bits = LittleEndian.getLong(data, at);
      if (nulls != null && nulls.isNull(i)) {
        LittleEndian.putLong(data, at, Double.doubleToRawLongBits(Double.NaN));
      } else if (ReservedValues.isInfinite(bits)) {
        throw cell.infinite(Double.longBitsToDouble(bits));
      }
    }
    finish(slot, oneDimension, end);
  }

  /** Whether a run of arrays with so many dimensions may follow the values so far. */
  boolean beginRun(int valueDimensions) {
    runDimensions = valueDimensions;
    return dimensions == 0 || dimensions == valueDimensions;
  }

  @Override
  void keep(NullMap nulls, int from, int to) {
    super.keep(nulls, from, to);
    int added = to - from - nulls.count(from, to);
    if (added > 0) {
      dimensions = runDimensions;
      values += added;
    }
  }

  /** Writes the array header and returns the offset of the elements. */
  private int begin(int[] shape, int elements, CellLocation cell) {
    check(shape, elements, cell);
    int at = reserve(1 + 4L * shape.length + 8L * elements);
    data[at++] = (byte) shape.length;
    for (int length : shape) {
      LittleEndian.putInt(data, at, length);
      at += 4;
    }
    return at;
  }

  private void finish(int slot, int[] shape, int end) {
    end(slot, end);
    dimensions = shape.length;
    values++;
  }

  private void check(int[] shape, int elements, CellLocation cell) {
    if (shape.length < 1 || shape.length > QwpLimits.MAX_ARRAY_DIMENSIONS) {
      throw cell.invalid("an array must have 1 to 32 dimensions, not " + shape.length);
    }
    if (dimensions != 0 && dimensions != shape.length) {
      throw cell.invalid(
          "an array of " + shape.length + " dimensions, but the column has " + dimensions);
    }
    if (elements > QwpLimits.MAX_ARRAY_ELEMENTS) {
      throw cell.invalid(
          "an array of " + elements + " elements; the limit is " + QwpLimits.MAX_ARRAY_ELEMENTS);
    }
    long product = 1;
    for (int length : shape) {
      if (length < 0) {
        throw cell.invalid("an array dimension of length " + length);
      }
      // Saturate to avoid overflow. A saturated product cannot match, unless a later length is
      // zero.
      product = Math.min(product * length, Integer.MAX_VALUE);
    }
    if (product != elements) {
      throw cell.invalid("an array of " + elements + " elements whose shape requires " + product);
    }
  }

  @Override
  void drop(int slot) {
    super.drop(slot);
    values--;
    if (values == 0 && !hadValues) {
      dimensions = 0;
    }
  }

  @Override
  void clear() {
    super.clear();
    hadValues |= values > 0;
    values = 0;
  }

  /** An all-null range cannot convey the column's number of dimensions. */
  @Override
  boolean writable(int valuesInRange) {
    return valuesInRange > 0;
  }

  @Override
  long bytes(NullMap nulls, int from, int to, int valuesInRange) {
    return span(from, to);
  }

  @Override
  void write(WireBuffer out, NullMap nulls, int from, int to, int valuesInRange) {
    writeSpan(out, from, to);
  }
}
