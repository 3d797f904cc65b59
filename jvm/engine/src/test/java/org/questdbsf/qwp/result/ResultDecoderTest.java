package org.questdbsf.qwp.result;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.fixture.Hex;
import org.questdbsf.fixture.Seeds;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.result.ResultDecoder.Kind;

class ResultDecoderTest {
  private static final String ID = "0100000000000000";
  private static final List<ResultType> TYPES =
      List.of(
          new ResultType(QwpType.SYMBOL, 0),
          new ResultType(QwpType.VARCHAR, 0),
          new ResultType(QwpType.TIMESTAMP, 0),
          new ResultType(QwpType.DECIMAL64, 2),
          new ResultType(QwpType.DOUBLE_ARRAY, 1));

  /** Four rows. The times are 10, 20, 30 and 39. */
  private static final String BATCH =
      ("11 " + ID + " 00 | 00 02 0161 026263 | 00 04 | 05 017309 01760f 01740a 016413 016111")
          + " | 00 01000101"
          + " | 01 05 00000000 01000000 03000000 78797a"
          + " | 00 01 0a00000000000000 1400000000000000 fa03"
          + " | 01 07 02 ffffffffffffffff"
          + " | 01 0e 01 01000000 000000000000f03f";

  private final ResultDecoder decoder = new ResultDecoder();
  private final ResultBatch batch = new ResultBatch(TYPES);

  private static byte[] message(String payload) {
    return sized(Hex.bytes("51575031 01 0c 0100 00000000" + payload));
  }

  private static byte[] sized(byte[] message) {
    LittleEndian.putInt(message, 8, message.length - MessageHeader.SIZE);
    return message;
  }

  private static String text(ResultColumn column, int row) {
    int start = column.start(row);
    return new String(column.bytes(), start, column.end(row) - start, StandardCharsets.UTF_8);
  }

  private ErrorCode refusal(ResultDecoder by, byte[] message) {
    return assertThrows(SfException.class, () -> by.decode(message, batch)).code();
  }

  private ErrorCode refusalWith(String part, String replacement) {
    assertTrue(BATCH.contains(part), part);
    return refusal(new ResultDecoder(), message(BATCH.replace(part, replacement)));
  }

  @Test
  void decodesABatchAndItsEnd() {
    assertEquals(Kind.BATCH, decoder.decode(message(BATCH), batch));
    List<ResultColumn> columns = batch.columns();
    assertEquals(4, batch.rows());
    assertEquals(List.of("bc", "a"), List.of(text(columns.get(0), 0), text(columns.get(0), 1)));
    assertTrue(columns.get(1).isNull(2));
    assertFalse(columns.get(1).isNull(3));
    assertEquals("yz", text(columns.get(1), 3));
    assertEquals(
        List.of(10L, 20L, 30L, 39L),
        LongStream.range(0, 4).mapToObj(row -> columns.get(2).time((int) row)).toList());
    assertEquals(-1, LittleEndian.getLong(columns.get(3).bytes(), columns.get(3).at(3)));
    assertEquals(1, columns.get(4).arrayLength(0, 0));
    assertEquals(Kind.END, decoder.decode(message("12" + ID + "00 04"), batch));
  }

  @Test
  void refusesWhatWouldLoseOrRepeatRows() {
    decoder.decode(message(BATCH), batch);
    for (String next : List.of("12" + ID + "00 05", "12" + ID + "01 04", BATCH, "17 01", "16")) {
      assertEquals(ErrorCode.PROTOCOL_VIOLATION, refusal(decoder, message(next)), next);
    }
  }

  @Test
  void refusesOtherTypesThanThePlanned() {
    assertEquals(ErrorCode.TABLE_MISMATCH, refusalWith("01740a", "017410"));
    assertEquals(ErrorCode.TABLE_MISMATCH, refusalWith("01 07 02", "01 07 03"));
    assertEquals(ErrorCode.TABLE_MISMATCH, refusalWith("01 0e 01", "01 0e 02"));
  }

  @Test
  void refusesMalformedParts() {
    String[][] changes = {
      {ID, "0200000000000000"},
      {"00 02 0161", "01 02 0161"},
      {"00 04 |", "00 ffffffff0f |"},
      {"00 04 |", "00 ffffffffffffffffff01 |"},
      {"05 017309", "04 017309"},
      {"017309", "017308"},
      {"00 01000101", "00 01000201"},
      {"01000000 03000000", "04000000 03000000"},
      {"00 01 0a", "00 02 0a"},
      {"0e 01 01000000", "0e 01 ffffffff"},
      {"f03f", "f03f00"}
    };
    for (String[] change : changes) {
      assertEquals(ErrorCode.PROTOCOL_VIOLATION, refusalWith(change[0], change[1]), change[1]);
    }
  }

  @Test
  void refusesEveryPrefixOfABatch() {
    byte[] whole = message(BATCH);
    for (int length = 0; length < whole.length; length++) {
      byte[] prefix = Arrays.copyOf(whole, length);
      byte[] cut = length < MessageHeader.SIZE ? prefix : sized(prefix);
      assertEquals(ErrorCode.PROTOCOL_VIOLATION, refusal(new ResultDecoder(), cut), "" + length);
    }
  }

  @Test
  void damageIsRefusedWithACodeOrLeavesReadableValues() {
    Random random = new Random(Seeds.SEED);
    int refused = 0;
    for (int round = 0; round < 5000; round++) {
      byte[] damaged = message(BATCH);
      damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
      try {
        new ResultDecoder().decode(damaged, batch);
      } catch (SfException e) {
        refused++;
        continue;
      }
      for (int row = 0; row < batch.rows(); row++) {
        for (ResultColumn column : batch.columns().subList(0, 2)) {
          assertTrue(column.isNull(row) || text(column, row).length() < damaged.length);
        }
      }
    }
    assertTrue(refused > 2000, "refused " + refused);
  }
}
