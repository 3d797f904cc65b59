package org.questdbsf.qwp;

/** Unsigned LEB128, at most 10 bytes (docs/internals/protocol.md). */
public final class Varint {
  public static final int MAX_BYTES = 10;

  private Varint() {}

  /** Returns the encoded length of a value, treated as unsigned. */
  public static int size(long value) {
    return value >>> 7 == 0 ? 1 : (70 - Long.numberOfLeadingZeros(value)) / 7;
  }

  /** Writes a value and returns the end offset. The array must have enough space. */
  public static int put(byte[] b, int at, long value) {
    int p = at;
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      b[p++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    b[p++] = (byte) rest;
    return p;
  }
}
