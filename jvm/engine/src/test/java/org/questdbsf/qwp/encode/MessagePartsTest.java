package org.questdbsf.qwp.encode;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;

class MessagePartsTest {
  @ParameterizedTest
  @CsvSource({"0, 1, 1", "7, 100, 3", "500, 3000, 7"})
  void largeColumnsArePartsOfTheSameMessage(int from, int to, int count) {
    SymbolDictionary symbols = new SymbolDictionary();
    TableBlock block = new TableBlock("t", symbols, QwpLimits.MAX_NAME_BYTES);
    for (int row = 0; row < to + 9; row++) {
      if (row % 5 != 0) {
        block.column("text", QwpType.VARCHAR).putText(("é" + row).repeat(60));
        block.column("sparse", QwpType.LONG).putLong(row);
      }
      block.column("array", QwpType.DOUBLE_ARRAY).putDoubleArray(new double[] {row}, new int[] {1});
      block.column("symbol", QwpType.SYMBOL).putText("s" + row % 3);
      block.designated(QwpType.TIMESTAMP).putLong(row);
      block.endRow();
    }
    MessageEncoder whole = new MessageEncoder();
    whole.encode(block, from, to, symbols, 0, symbols.size());

    List<ByteBuffer> parts =
        new MessageEncoder(1).encodeInParts(block, from, to, symbols, 0, symbols.size());

    ByteBuffer joined = ByteBuffer.allocate(whole.length());
    parts.forEach(joined::put);
    assertEquals(ByteBuffer.wrap(whole.array(), 0, whole.length()), joined.flip());
    assertEquals(count, parts.size());
  }
}
