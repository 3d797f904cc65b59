package org.questdbsf.spark.read;

import java.nio.charset.StandardCharsets;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.result.ResultColumn;

/**
 * Types that Spark lacks, as the text that the sink accepts for them. Each row has its place in one
 * buffer, which is filled when Spark asks for the value.
 */
final class TextVector extends ReadVector {
  private static final String HEX = "0123456789abcdef";
  private static final String BASE32 = "0123456789bcdefghjkmnpqrstuvwxyz";

  private final String name;
  private final ColumnType target;
  private final int maxLength;
  private byte[] text = new byte[0];
  private int end;

  TextVector(ReadColumn planned) {
    super(planned.dataType());
    name = planned.name();
    target = planned.requireReadable();
    maxLength = maxLength(target);
  }

  /** The most bytes that the text of a value can have. */
  static int maxLength(ColumnType type) {
    return switch (type.type()) {
      case CHAR -> 3;
      case IPV4 -> 15;
      case UUID -> 36;
      case GEOHASH -> type.precision();
      default -> 80; // a sign, a zero, a point and 77 digits
    };
  }

  @Override
  void load(ResultColumn values, int count) {
    super.load(values, count);
    text = text.length < count * maxLength ? new byte[count * maxLength] : text;
  }

  /** QuestDB's null for CHAR is zero, and has no bit on the wire. */
  @Override
  public boolean isNullAt(int row) {
    return column.isNull(row)
        || (target.type() == QwpType.CHAR
            && LittleEndian.getShort(column.bytes(), column.at(row)) == 0);
  }

  @Override
  public boolean hasNull() {
    return numNulls() > 0;
  }

  @Override
  public UTF8String getUTF8String(int row) {
    if (isNullAt(row)) {
      return null;
    }
    byte[] bytes = column.bytes();
    int at = column.at(row);
    int start = row * maxLength;
    end = start;
    switch (target.type()) {
      case CHAR -> putChar((char) LittleEndian.getShort(bytes, at));
      case UUID -> putUuid(bytes, at);
      case LONG256 -> putLong256(bytes, at);
      case GEOHASH -> putGeohash(bytes, at);
      case DECIMAL256 -> putDecimal(bytes, at);
      default -> throw new IllegalStateException(target.ddl() + " is not read as text");
    }
    return UTF8String.fromBytes(text, start, end - start);
  }

  private void putChar(char unit) {
    if (Character.isSurrogate(unit)) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          ("column '%s' holds U+%04X, half of a surrogate pair, which is not text. Select the other"
                  + " columns, or leave the row out in the option query.")
              .formatted(name, (int) unit));
    }
    if (unit < 0x80) {
      put(unit);
      return;
    }
    if (unit < 0x800) {
      put(0xC0 | unit >> 6);
    } else {
      put(0xE0 | unit >> 12);
      put(0x80 | (unit >> 6 & 0x3F));
    }
    put(0x80 | (unit & 0x3F));
  }

  private void putUuid(byte[] bytes, int at) {
    for (int i = 15; i >= 0; i--) {
      putHex(bytes[at + i]);
      if (i == 12 || i == 10 || i == 8 || i == 6) {
        put('-');
      }
    }
  }

  /** All 64 digits, so that hashes keep their leading zeros and text sorts like the number. */
  private void putLong256(byte[] bytes, int at) {
    put('0');
    put('x');
    for (int i = 31; i >= 0; i--) {
      putHex(bytes[at + i]);
    }
  }

  private void putGeohash(byte[] bytes, int at) {
    int bits = target.precision();
    long hash = 0;
    for (int i = (bits - 1) / 8; i >= 0; i--) {
      hash = hash << 8 | (bytes[at + i] & 0xFF);
    }
    int step = bits % 5 == 0 ? 5 : 1;
    for (int shift = bits - step; shift >= 0; shift -= step) {
      put(BASE32.charAt((int) (hash >>> shift) & ((1 << step) - 1)));
    }
  }

  private void putDecimal(byte[] bytes, int at) {
    String plain =
        PlainVector.decimal(bytes, at, target.type().width(), target.scale()).toPlainString();
    for (byte digit : plain.getBytes(StandardCharsets.US_ASCII)) {
      put(digit);
    }
  }

  private void putHex(byte value) {
    put(HEX.charAt(value >> 4 & 0xF));
    put(HEX.charAt(value & 0xF));
  }

  private void put(int value) {
    text[end++] = (byte) value;
  }
}
