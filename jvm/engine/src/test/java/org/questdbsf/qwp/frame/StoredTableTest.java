package org.questdbsf.qwp.frame;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.decode.ConnectionSymbols;
import org.questdbsf.qwp.decode.MalformedMessageException;
import org.questdbsf.qwp.decode.MessageDecoder;

/** The parser and the full decoder agree on whole and truncated frames. */
class StoredTableTest {
  private final Random random = new Random(1);
  private final ByteBuffer out = ByteBuffer.allocate(1 << 16).order(ByteOrder.LITTLE_ENDIAN);
  private boolean gorilla;
  private boolean delta;

  @Test
  void agreesOnRecordedFrames() throws Exception {
    int readable = 0;
    for (File file : new File(getClass().getResource("/frames").toURI()).listFiles()) {
      Matcher hex =
          Pattern.compile("\"(51575031\\p{XDigit}+)\"")
              .matcher(Files.readString(file.toPath()).replace(" ", ""));
      while (hex.find()) {
        readable += compareWithCuts(HexFormat.of().parseHex(hex.group(1))) ? 1 : 0;
      }
    }
    assertTrue(readable >= 26, readable + " frames");
  }

  @Test
  void agreesOnRandomFrames() {
    for (int i = 0; i < 200; i++) {
      gorilla = random.nextBoolean();
      delta = random.nextBoolean();
      int tables = 2 + random.nextInt(3);
      out.clear().putInt(MessageHeader.MAGIC);
      put(
          1,
          (gorilla ? MessageHeader.FLAG_GORILLA : 0)
              | (delta ? MessageHeader.FLAG_DELTA_SYMBOL_DICT : 0));
      out.putShort((short) tables).putInt(0);
      if (delta) {
        put(random.nextInt(3), 1, 1, 's');
      }
      for (int t = 0; t < tables; t++) {
        putTable('a' + t, random.nextInt(20));
      }
      assertTrue(compareWithCuts(Arrays.copyOf(out.array(), out.position())), "frame " + i);
    }
  }

  private void putTable(int name, int rows) {
    int[] codes = random.ints(0, 64).filter(c -> QwpType.ofCode(c) != null).limit(6).toArray();
    put(1, name, rows, codes.length);
    for (int i = 0; i < codes.length; i++) {
      put(1, 'a' + i, codes[i]);
    }
    for (int code : codes) {
      int nulls = random.nextBoolean() ? random.nextInt() : 0;
      put(nulls == 0 ? 0 : 1);
      for (int row = 0; nulls != 0 && row < rows; row += 8) {
        put(nulls >> row);
      }
      putValues(QwpType.ofCode(code), rows - Integer.bitCount(nulls & ((1 << rows) - 1)));
    }
  }

  private void putValues(QwpType type, int values) {
    switch (type) {
      case BOOLEAN -> zeros((values + 7) / 8);
      case SYMBOL -> {
        if (!delta) {
          put(2, 1, 's', 0);
        }
        zeros(values);
      }
      case TIMESTAMP, TIMESTAMP_NANOS -> putTimestamps(values);
      case GEOHASH -> {
        int bits = 1 + random.nextInt(60);
        put(bits);
        zeros((bits + 7) / 8 * values);
      }
      case DECIMAL64, DECIMAL128, DECIMAL256 -> zeros(1 + values * type.width());
      case VARCHAR, BINARY -> {
        for (int i = 0; i <= values; i++) {
          out.putInt(3 * i);
        }
        zeros(3 * values);
      }
      case DOUBLE_ARRAY, LONG_ARRAY -> {
        for (int i = 0; i < values; i++) {
          put(2);
          out.putInt(2).putInt(i % 3);
          zeros(16 * (i % 3));
        }
      }
      default -> zeros(values * type.width());
    }
  }

  private void putTimestamps(int values) {
    boolean packed = gorilla && random.nextBoolean();
    if (gorilla) {
      put(packed ? 1 : 0);
    }
    int plain = packed ? Math.min(2, values) : values;
    zeros(8 * plain);
    BitSet bits = new BitSet();
    int at = 0;
    for (int i = plain; i < values; i++) {
      int ones = random.nextInt(5);
      bits.set(at, at + ones);
      at += List.of(1, 9, 12, 16, 36).get(ones);
    }
    out.put(Arrays.copyOf(bits.toByteArray(), (at + 7) / 8));
  }

  private void zeros(int count) {
    out.put(new byte[count]);
  }

  private void put(int... bytes) {
    for (int b : bytes) {
      out.put((byte) b);
    }
  }

  private boolean compareWithCuts(byte[] frame) {
    random.ints(20, 12, frame.length + 1).forEach(length -> compare(frame, length));
    return compare(frame, frame.length);
  }

  /** Has 26 symbols already, as a connection does when a frame continues its dictionary. */
  private static MessageDecoder decoderWithSymbols() throws MalformedMessageException {
    ByteBuffer symbols = ByteBuffer.allocate(12 + 54).order(ByteOrder.LITTLE_ENDIAN);
    symbols
        .putInt(MessageHeader.MAGIC)
        .put((byte) 1)
        .put((byte) MessageHeader.FLAG_DELTA_SYMBOL_DICT);
    symbols.putShort((short) 0).putInt(54).put(new byte[] {0, 26});
    for (byte letter = 'a'; letter <= 'z'; letter++) {
      symbols.put((byte) 1).put(letter);
    }
    MessageDecoder decoder = new MessageDecoder(new ConnectionSymbols());
    decoder.decode(symbols.array(), 0, symbols.capacity());
    return decoder;
  }

  /** Sets the payload length to fit, so that the header does not reveal a cut. */
  private static boolean compare(byte[] frame, int length) {
    byte[] bytes =
        ByteBuffer.allocate(3 + frame.length)
            .order(ByteOrder.LITTLE_ENDIAN)
            .put(3, frame)
            .putInt(3 + 8, length - 12)
            .array();
    List<String> expected;
    try {
      expected =
          decoderWithSymbols().decode(bytes, 3, length).tables().stream()
              .map(t -> t.name() + " " + t.rows())
              .toList();
    } catch (MalformedMessageException e) {
      expected = null;
    }
    assertEquals(
        expected,
        FramePeek.at(bytes, 3, length)
            .tables()
            .map(all -> all.stream().map(t -> t.name() + " " + t.rows()).toList())
            .orElse(null));
    return expected != null;
  }
}
