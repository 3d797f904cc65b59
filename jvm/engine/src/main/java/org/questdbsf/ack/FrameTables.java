package org.questdbsf.ack;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.Utf8;
import org.questdbsf.qwp.Varint;

/** Lists the tables of a frame by skipping their columns. Checks the layout, but not the values. */
final class FrameTables {
  record Table(String name, int rows) {}

  private static final int KNOWN_FLAGS =
      MessageHeader.FLAG_DEFER_COMMIT
          | MessageHeader.FLAG_GORILLA
          | MessageHeader.FLAG_DELTA_SYMBOL_DICT;

  /** Bits of a Gorilla value, by the number of ones in its prefix. */
  private static final List<Integer> GORILLA_BITS = List.of(0, 7, 9, 12, 32);

  private final ByteBuffer in;
  private boolean gorilla;
  private boolean delta;

  private FrameTables(ByteBuffer in) {
    this.in = in.order(ByteOrder.LITTLE_ENDIAN);
  }

  /** Returns empty if the frame is malformed. */
  static Optional<List<Table>> of(byte[] frame, int offset, int length) {
    try {
      return Optional.of(new FrameTables(ByteBuffer.wrap(frame, offset, length)).readFrame());
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private List<Table> readFrame() {
    require(in.getInt() == MessageHeader.MAGIC && readByte() == MessageHeader.VERSION);
    int flags = readByte();
    int count = Short.toUnsignedInt(in.getShort());
    int payload = in.getInt();
    require((flags & ~KNOWN_FLAGS) == 0 && payload == in.remaining());
    gorilla = (flags & MessageHeader.FLAG_GORILLA) != 0;
    delta = (flags & MessageHeader.FLAG_DELTA_SYMBOL_DICT) != 0;
    if (delta) {
      readVarint(QwpLimits.MAX_SYMBOLS_READ); // the first id
      skipDictionary();
    }
    List<Table> tables = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      tables.add(readTable());
    }
    require(!in.hasRemaining());
    return tables;
  }

  private Table readTable() {
    byte[] name = new byte[readVarint(QwpLimits.MAX_NAME_BYTES)];
    in.get(name);
    require(name.length > 0 && Utf8.invalidAt(name, 0, name.length) == Utf8.VALID);
    int rows = readVarint(QwpLimits.MAX_ROWS);
    QwpType[] types = new QwpType[readVarint(QwpLimits.MAX_COLUMNS)];
    for (int i = 0; i < types.length; i++) {
      skip(readVarint(QwpLimits.MAX_NAME_BYTES));
      types[i] = QwpType.ofCode(readByte());
      require(types[i] != null);
    }
    for (QwpType type : types) {
      skipValues(type, rows - readNullCount(rows));
    }
    return new Table(new String(name, StandardCharsets.UTF_8), rows);
  }

  private int readNullCount(int rows) {
    int nulls = 0;
    if (readByte() != 0) {
      for (int left = rows; left > 0; left -= 8) {
        nulls += Integer.bitCount(readByte() & ((1 << Math.min(left, 8)) - 1));
      }
    }
    return nulls;
  }

  private void skipValues(QwpType type, long values) {
    switch (type) {
      case BOOLEAN -> skip((values + 7) / 8);
      case SYMBOL -> skipSymbols(values);
      case TIMESTAMP, TIMESTAMP_NANOS -> skipTimestamps(values);
      case GEOHASH -> skip(values * ((readVarint(QwpLimits.MAX_GEOHASH_BITS) + 7) / 8));
      case DECIMAL64, DECIMAL128, DECIMAL256 -> skip(1 + values * type.width());
      case VARCHAR, BINARY -> {
        skip(4 * values);
        skip(in.getInt()); // the last offset is the length of the data
      }
      case DOUBLE_ARRAY, LONG_ARRAY -> skipArrays(values);
      default -> skip(values * type.width());
    }
  }

  private void skipDictionary() {
    for (int left = readVarint(QwpLimits.MAX_SYMBOLS_READ); left > 0; left--) {
      skip(readVarint(QwpLimits.MAX_SYMBOL_BYTES));
    }
  }

  private void skipSymbols(long values) {
    if (!delta) {
      skipDictionary();
    }
    for (int i = 0; i < values; i++) {
      readVarint(QwpLimits.MAX_SYMBOLS_READ);
    }
  }

  private void skipTimestamps(long values) {
    int encoding = gorilla ? readByte() : 0;
    require(encoding <= 1);
    long plain = encoding == 0 ? values : Math.min(values, 2);
    skip(8 * plain);
    long bits = 0;
    for (long i = plain; i < values; i++) {
      int ones = 0;
      while (ones < 4 && isSet(bits++)) {
        ones++;
      }
      bits += GORILLA_BITS.get(ones);
    }
    skip((bits + 7) / 8);
  }

  private boolean isSet(long bit) {
    require(bit / 8 < in.remaining());
    return (in.get(in.position() + (int) (bit / 8)) >> (bit % 8) & 1) != 0;
  }

  private void skipArrays(long values) {
    for (int i = 0; i < values; i++) {
      long elements = 1;
      for (int dimensions = readByte(); dimensions > 0; dimensions--) {
        int length = in.getInt();
        require(length >= 0);
        elements = Math.min(elements * length, Integer.MAX_VALUE);
      }
      skip(8 * elements);
    }
  }

  private int readVarint(int max) {
    long value = 0;
    for (int i = 0; ; i++) {
      int b = readByte();
      require(i < Varint.MAX_BYTES - 1 || b == 0);
      value |= (b & 0x7FL) << 7 * i;
      if (b < 0x80) {
        require(value <= max);
        return (int) value;
      }
    }
  }

  private int readByte() {
    return in.get() & 0xFF;
  }

  private void skip(long bytes) {
    require(bytes >= 0 && bytes <= in.remaining());
    in.position(in.position() + (int) bytes);
  }

  private static void require(boolean wellFormed) {
    if (!wellFormed) {
      throw new IllegalArgumentException("malformed frame");
    }
  }
}
