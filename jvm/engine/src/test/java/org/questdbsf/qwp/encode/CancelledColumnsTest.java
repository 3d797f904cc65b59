package org.questdbsf.qwp.encode;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;

class CancelledColumnsTest {
  @Test
  void aCancelledRowMayTakeItsColumnsWithIt() {
    SymbolDictionary dictionary = new SymbolDictionary();
    TableBlock block = new TableBlock("t", dictionary, 127);
    block.column("kept", QwpType.LONG).putLong(1);
    block.endRow();
    byte[] before = Arrays.copyOf(encode(block, dictionary), (int) encodedBytes(block, dictionary));
    ColumnBuffer gone = block.column("New", QwpType.VARCHAR);
    gone.putText("x");
    block.column("kept", QwpType.LONG).putLong(2);
    block.designated(QwpType.TIMESTAMP).putLong(1);
    block.cancelRowAndItsColumns();
    assertThrows(IllegalStateException.class, () -> gone.putText("y"));
    assertArrayEquals(
        before, Arrays.copyOf(encode(block, dictionary), (int) encodedBytes(block, dictionary)));
    // Their names are free for other types.
    block.column("new", QwpType.LONG).putLong(3);
    block.designated(QwpType.TIMESTAMP_NANOS).putLong(4);
    block.endRow();
    block.column("new", QwpType.LONG).putLong(5);
    block.cancelRowAndItsColumns();
    assertEquals(QwpType.LONG, block.column("NEW", QwpType.LONG).type());
    assertThrows(SfException.class, () -> block.designated(QwpType.TIMESTAMP));
  }

  /** All ones need a bitmap in the whole column. */
  @Test
  void aCancelledGeohashChangesNoByte() {
    SymbolDictionary dictionary = new SymbolDictionary();
    TableBlock block = new TableBlock("t", dictionary, 127);
    ColumnBuffer column = block.column("g", QwpType.GEOHASH);
    column.putGeohash(1, 8);
    block.endRow();
    byte[] before = Arrays.copyOf(encode(block, dictionary), (int) encodedBytes(block, dictionary));
    column.putGeohash(0xFF, 8);
    block.cancelRow();
    assertArrayEquals(
        before, Arrays.copyOf(encode(block, dictionary), (int) encodedBytes(block, dictionary)));
    column.putGeohash(0xFF, 8);
    block.endRow();
    long withOnes = encodedBytes(block, dictionary);
    column.putGeohash(0xFF, 8);
    block.cancelRow();
    assertEquals(withOnes, encodedBytes(block, dictionary), "an earlier row still needs it");
  }

  private static byte[] encode(TableBlock block, SymbolDictionary dictionary) {
    MessageEncoder encoder = new MessageEncoder();
    encoder.encode(block, 0, block.rows(), dictionary, 0, 0);
    return encoder.array();
  }

  private static long encodedBytes(TableBlock block, SymbolDictionary dictionary) {
    return block.encodedBytes() + MessageEncoder.overheadBytes(dictionary, 0, 0);
  }
}
