package org.questdbsf.qwp.encode;

import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;

/**
 * Geohashes: eight bytes per slot in memory, as many as the precision needs on the wire. The
 * precision belongs to the column: fixed by its first value and kept when the block is cleared, so
 * that an all-null batch still carries it.
 */
final class GeohashStore extends FixedStore {
  private static final int NONE = Integer.MAX_VALUE;

  private int precision;
  private boolean hadValues;
  private int values;
  private int firstOfOnes = NONE; // slot of the first all-ones geohash

  GeohashStore() {
    super(8, false);
  }

  void put(int slot, long bits, int precisionBits, CellLocation cell) {
    if (precisionBits < 1 || precisionBits > QwpLimits.MAX_GEOHASH_BITS) {
      throw cell.invalid("a geohash must have 1 to 60 bits, not " + precisionBits);
    }
    if (bits >>> precisionBits != 0) {
      throw cell.invalid(
          "geohash 0x" + Long.toHexString(bits) + " has more than " + precisionBits + " bits");
    }
    if (precision != 0 && precision != precisionBits) {
      throw cell.invalid(
          "a geohash of " + precisionBits + " bits, but the column has " + precision);
    }
    putInteger(slot, bits);
    precision = precisionBits;
    if (bits == QwpType.nullGeohash(precisionBits)) {
      firstOfOnes = Math.min(firstOfOnes, slot);
    }
    values++;
  }

  @Override
  void drop(int slot) {
    values--;
    firstOfOnes = firstOfOnes == slot ? NONE : firstOfOnes;
    if (values == 0 && !hadValues) {
      precision = 0;
    }
  }

  @Override
  void clear() {
    hadValues |= values > 0;
    values = 0;
    firstOfOnes = NONE;
  }

  @Override
  boolean writable(int valuesInRange) {
    return precision != 0;
  }

  /** Without a bitmap, a value whose bytes are all ones is read as null. */
  @Override
  boolean needsBitmap() {
    return firstOfOnes != NONE;
  }

  @Override
  long bytes(NullMap nulls, int from, int to, int valuesInRange) {
    return 1 + (long) valuesInRange * valueBytes();
  }

  private int valueBytes() {
    return (precision + 7) >> 3;
  }

  @Override
  void write(WireBuffer out, NullMap nulls, int from, int to, int valuesInRange) {
    out.putByte(precision);
    int size = valueBytes();
    int at = out.claim((long) valuesInRange * size);
    for (int first = from; first < to; first += 64) {
      for (long bits = nulls.values(first, to); bits != 0; bits &= bits - 1, at += size) {
        int slot = first + Long.numberOfTrailingZeros(bits);
        System.arraycopy(data, slot << 3, out.array(), at, size);
      }
    }
  }
}
