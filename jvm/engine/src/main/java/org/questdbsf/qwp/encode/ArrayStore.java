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
  private boolean kept;
  private int values;

  /** Fills a slot and returns its size in bytes. */
  int put(int slot, double[] flat, int[] shape, CellLocation place) {
    int at = begin(shape, flat.length, place);
    for (double element : flat) {
      if (Double.isInfinite(element)) {
        throw place.infinite(element);
      }
      LittleEndian.putLong(data, at, Double.doubleToRawLongBits(element));
      at += 8;
    }
    finish(slot, shape, at);
    return span(slot, slot + 1);
  }

  /** Fills a slot with a one-dimensional array whose elements are already in wire format. */
  void put(int slot, ByteBuffer elements, int from, int length, CellLocation place) {
    oneDimension[0] = length;
    int at = begin(oneDimension, length, place);
    elements.get(from << 3, data, at, length << 3);
    int infinite = ReservedValues.firstInfinite(data, at, length);
    if (infinite >= 0) {
      throw place.infinite(
          Double.longBitsToDouble(LittleEndian.getLong(data, at + (infinite << 3))));
    }
    finish(slot, oneDimension, at + (length << 3));
  }

  /** Writes the array header and returns the offset of the elements. */
  private int begin(int[] shape, int elements, CellLocation place) {
    check(shape, elements, place);
    int at = room(1 + 4L * shape.length + 8L * elements);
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

  private void check(int[] shape, int elements, CellLocation place) {
    if (shape.length < 1 || shape.length > QwpLimits.MAX_ARRAY_DIMENSIONS) {
      throw place.invalid("an array has 1 to 32 dimensions, not " + shape.length);
    }
    if (dimensions != 0 && dimensions != shape.length) {
      throw place.invalid(
          "an array of " + shape.length + " dimensions, but the column has " + dimensions);
    }
    if (elements > QwpLimits.MAX_ARRAY_ELEMENTS) {
      throw place.invalid(
          "an array of " + elements + " elements; at most " + QwpLimits.MAX_ARRAY_ELEMENTS);
    }
    long product = 1;
    for (int length : shape) {
      if (length < 0) {
        throw place.invalid("an array dimension of length " + length);
      }
      // Saturate to avoid overflow. A saturated product cannot match, unless a later length is
      // zero.
      product = Math.min(product * length, Integer.MAX_VALUE);
    }
    if (product != elements) {
      throw place.invalid("an array of " + elements + " elements whose dimensions give " + product);
    }
  }

  @Override
  void drop(int slot) {
    super.drop(slot);
    values--;
    if (values == 0 && !kept) {
      dimensions = 0;
    }
  }

  @Override
  void clear() {
    super.clear();
    kept |= values > 0;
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
