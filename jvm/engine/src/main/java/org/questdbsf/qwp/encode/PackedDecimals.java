package org.questdbsf.qwp.encode;

import java.math.BigInteger;
import org.questdbsf.qwp.LittleEndian;

/**
 * Turns the decimals in {@linkplain PackedColumns packed rows} into wire format. A narrow decimal
 * is its unscaled number. A wide one is packed as a text is, and has up to 16 bytes of two's
 * complement, the most significant first. Immutable.
 */
final class PackedDecimals {
  private static final int MAX_BYTES = 2 * Long.BYTES;

  private final boolean wide;
  private final long boundHigh;
  private final long boundLow;

  PackedDecimals(boolean wide, int digits) {
    this.wide = wide;
    BigInteger bound = BigInteger.TEN.pow(digits);
    boundHigh = bound.shiftRight(Long.SIZE).longValueExact();
    boundLow = bound.longValue();
  }

  /** Fills a slot from a field's word. Returns false if the number has too many digits. */
  boolean copy(byte[] source, int rowStart, long word, DecimalStore store, int slot) {
    long high = word >> 63;
    long low = word;
    if (wide) {
      int from = rowStart + (int) (word >>> 32);
      int bytes = (int) word;
      if (bytes < 1 || bytes > MAX_BYTES) {
        return false;
      }
      // The shift counts modulo 64, and leaves the 1 to 8 bytes of the top limb with their sign.
      long top = Long.reverseBytes(LittleEndian.getLong(source, from)) >> -Byte.SIZE * bytes;
      long last = Long.reverseBytes(LittleEndian.getLong(source, from + bytes - Long.BYTES));
      high = bytes > Long.BYTES ? top : top >> 63;
      low = bytes > Long.BYTES ? last : top;
    }
    store.putUnscaled(slot, high, low);
    return (high ^ high >> 63) < boundHigh || isBelowBound(high, low);
  }

  /** Decides for a number whose high limb is not below the bound's. */
  private boolean isBelowBound(long high, long low) {
    long sign = high >> 63;
    // The complement of a negative number is its magnitude less one. The bound's low limb is not 0.
    return (high ^ sign) == boundHigh && Long.compareUnsigned(low ^ sign, boundLow + sign) < 0;
  }
}
