package org.questdbsf.spark.encode;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.unsafe.Platform;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.spark.encode.FieldWriters.FieldWriter;
import org.questdbsf.spark.plan.QuestDbType;

/**
 * Writes Spark's strings from their backing bytes, without creating a {@code String}: as text, or
 * parsed strictly as CHAR, UUID, IPV4, LONG256 or GEOHASH. Errors quote the text.
 */
final class TextWriters {
  private static final int UUID_LENGTH = 36;
  private static final int LONG256_DIGITS = 64;
  private static final String BASE32 = "0123456789bcdefghjkmnpqrstuvwxyz";
  private static final byte[] BASE32_VALUES = new byte[128];
  private static final int MAX_QUOTED = 60;

  static {
    Arrays.fill(BASE32_VALUES, (byte) -1);
    for (int i = 0; i < BASE32.length(); i++) {
      BASE32_VALUES[BASE32.charAt(i)] = (byte) i;
      BASE32_VALUES[Character.toUpperCase(BASE32.charAt(i))] = (byte) i;
    }
  }

  private TextWriters() {}

  /** Consumes the UTF-8 bytes of a string. */
  @FunctionalInterface
  private interface BytesWriter {
    void write(byte[] bytes, int off, int len, ColumnBuffer out);
  }

  static FieldWriter of(QuestDbType target, boolean sentinelIsNull) {
    int bits = target.precision();
    return new Utf8Writer(
        switch (target.type()) {
          case VARCHAR, SYMBOL -> (bytes, off, len, out) -> out.putUtf8(bytes, off, len);
          case CHAR ->
              (bytes, off, len, out) -> {
                int unit = charOf(bytes, off, len);
                if (unit != 0) {
                  out.putLong(unit);
                } else if (!sentinelIsNull) {
                  throw FieldWriters.sentinel("U+0000", "CHAR");
                }
              };
          case UUID -> TextWriters::putUuid;
          case IPV4 ->
              (bytes, off, len, out) -> {
                long address = ipv4(bytes, off, len);
                if (address != 0) {
                  out.putLong(address);
                } else if (!sentinelIsNull) {
                  throw FieldWriters.sentinel("0.0.0.0", "IPV4");
                }
              };
          case LONG256 -> TextWriters::putLong256;
          case GEOHASH ->
              (bytes, off, len, out) -> out.putGeohash(geohash(bytes, off, len, bits), bits);
          default -> throw new IllegalStateException("no text writer for " + target);
        });
  }

  /** Parses text that consists of exactly one UTF-16 code unit. */
  private static int charOf(byte[] b, int off, int len) {
    int first = len == 0 ? -1 : b[off];
    int size = len == 0 ? 0 : first >= 0 ? 1 : (first & 0xE0) == 0xC0 ? 2 : 3;
    boolean ok = len > 0 && len == size && ((first & 0xF0) == 0xE0 || size < 3);
    for (int i = 1; ok && i < size; i++) {
      ok = (b[off + i] & 0xC0) == 0x80;
    }
    if (!ok) {
      throw malformed(b, off, len, "one character up to U+FFFF (CHAR)");
    }
    int unit =
        switch (size) {
          case 1 -> first;
          case 2 -> (first & 0x1F) << 6 | (b[off + 1] & 0x3F);
          default -> (first & 0x0F) << 12 | (b[off + 1] & 0x3F) << 6 | (b[off + 2] & 0x3F);
        };
    boolean overlong = size > 1 && unit < (size == 2 ? 0x80 : 0x800);
    if (overlong || Character.isSurrogate((char) unit)) {
      throw malformed(b, off, len, "one character up to U+FFFF (CHAR)");
    }
    return unit;
  }

  /** Writes a UUID given in its 36-character form. */
  private static void putUuid(byte[] b, int off, int len, ColumnBuffer out) {
    boolean ok = len == UUID_LENGTH;
    for (int i = 0; ok && i < UUID_LENGTH; i++) {
      boolean dash = i == 8 || i == 13 || i == 18 || i == 23;
      ok = dash ? b[off + i] == '-' : HexFormat.isHexDigit(b[off + i]);
    }
    if (!ok) {
      throw malformed(b, off, len, "a UUID of 36 characters");
    }
    long high = hex(b, off, 0, 8) << 32 | hex(b, off, 9, 13) << 16 | hex(b, off, 14, 18);
    out.putUuid(high, hex(b, off, 19, 23) << 48 | hex(b, off, 24, 36));
  }

  /** An address in dotted form, as an unsigned 32-bit number. */
  private static long ipv4(byte[] b, int off, int len) {
    long address = 0;
    int part = -1;
    int parts = 0;
    boolean ok = len >= 7 && len <= 15;
    for (int i = 0; ok && i <= len; i++) {
      int c = i == len ? '.' : b[off + i];
      if (c == '.') {
        ok = part >= 0 && part <= 255;
        address = address << 8 | part;
        parts++;
        part = -1;
      } else {
        ok = c >= '0' && c <= '9' && part != 0; // no leading zero
        part = (part < 0 ? 0 : part * 10) + c - '0';
      }
    }
    if (!ok || parts != 4) {
      throw malformed(b, off, len, "an IPv4 address such as 192.168.1.10");
    }
    return address;
  }

  /** Writes a LONG256 given as {@code 0x} and up to 64 hex digits. */
  private static void putLong256(byte[] b, int off, int len, ColumnBuffer out) {
    int digits = len - 2;
    boolean ok = digits >= 1 && digits <= LONG256_DIGITS && b[off] == '0';
    ok = ok && (b[off + 1] == 'x' || b[off + 1] == 'X');
    long[] limbs = new long[4]; // least significant first
    for (int i = 0; ok && i < digits; i++) {
      int value = Character.digit(b[off + len - 1 - i] & 0xFF, 16);
      ok = value >= 0;
      limbs[i / 16] |= (long) value << 4 * (i % 16);
    }
    if (!ok) {
      throw malformed(b, off, len, "a LONG256 (0x and up to 64 hex digits)");
    }
    out.putLong256(limbs[0], limbs[1], limbs[2], limbs[3]);
  }

  /** Parses a geohash: base 32 if {@code bits} is a multiple of 5, otherwise binary digits. */
  private static long geohash(byte[] b, int off, int len, int bits) {
    int width = len == bits && bits % 5 != 0 ? 1 : 5;
    boolean ok = len * width == bits;
    long hash = 0;
    for (int i = 0; ok && i < len; i++) {
      int c = b[off + i];
      int value = width == 1 ? c - '0' : c < 0 ? -1 : BASE32_VALUES[c];
      ok = value >= 0 && value < 1 << width;
      hash = hash << width | value;
    }
    if (!ok) {
      String size = bits % 5 == 0 ? bits / 5 + " characters" : bits + " binary digits";
      throw malformed(b, off, len, "a geohash of " + size);
    }
    return hash;
  }

  private static long hex(byte[] b, int off, int from, int to) {
    long value = 0;
    for (int i = from; i < to; i++) {
      value = value << 4 | HexFormat.fromHexDigit(b[off + i]);
    }
    return value;
  }

  private static SfException malformed(byte[] b, int off, int len, String expected) {
    String text = new String(b, off, Math.min(len, MAX_QUOTED), StandardCharsets.UTF_8);
    return FieldWriters.invalid(
        "text '" + text + (len > MAX_QUOTED ? "…" : "") + "' is not " + expected);
  }

  /** Finds the bytes of a {@link UTF8String}, copying only those that are off the heap. */
  private static final class Utf8Writer implements FieldWriter {
    private final BytesWriter delegate;
    private byte[] scratch = new byte[0];

    Utf8Writer(BytesWriter delegate) {
      this.delegate = delegate;
    }

    @Override
    public void write(SpecializedGetters row, int ordinal, ColumnBuffer out) {
      UTF8String text = row.getUTF8String(ordinal);
      int length = text.numBytes();
      if (text.getBaseObject() instanceof byte[] bytes) {
        delegate.write(
            bytes, (int) (text.getBaseOffset() - Platform.BYTE_ARRAY_OFFSET), length, out);
        return;
      }
      if (scratch.length < length) {
        scratch = new byte[Math.max(length, 2 * scratch.length)];
      }
      text.writeToMemory(scratch, Platform.BYTE_ARRAY_OFFSET);
      delegate.write(scratch, 0, length, out);
    }
  }
}
