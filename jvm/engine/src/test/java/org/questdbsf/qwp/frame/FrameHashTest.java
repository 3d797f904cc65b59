package org.questdbsf.qwp.frame;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;

class FrameHashTest {
  /** Each row is a symbol, a text and a number, of which "-" is null. */
  private static StoredFrame frame(String... rows) {
    SymbolDictionary symbols = new SymbolDictionary();
    TableBlock block = new TableBlock("t", symbols, 127);
    for (String row : rows) {
      String[] cells = row.split(" ");
      block.column("sym", QwpType.SYMBOL).putText(cells[0]);
      block.column("text", QwpType.VARCHAR).putText(cells[1]);
      if (!cells[2].equals("-")) {
        block.column("n", QwpType.LONG).putLong(Long.parseLong(cells[2]));
      }
      block.endRow();
    }
    MessageEncoder encoder = new MessageEncoder();
    encoder.encode(List.of(block), symbols, 0, symbols.size());
    return StoredFrame.selfContained(Arrays.copyOf(encoder.array(), encoder.length()));
  }

  @Test
  void neitherOrderNorFramesNorSymbolIdsMatter() {
    long whole = all(frame("a x 1", "b y -", "a x 1"));
    assertEquals(whole, all(frame("b y -")) + all(frame("a x 1", "a x 1")));
    SymbolDictionary others = new SymbolDictionary();
    IntStream.range(0, 300).forEach(id -> others.idOf("s" + id));
    FrameCopy copy = new FrameCopy(frame("a x 1", "a x 1", "b y -"), others, "other", null);
    assertEquals(whole, all(StoredFrame.selfContained(copy.message(0))));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"a x 2,b y 1", "x a 1,b y 2", "a x 1,b y 2,b y 2", "a x 1,b y -", "a x 1"})
  void otherRowsHaveAnotherHash(String rows) {
    assertNotEquals(all(frame("a x 1", "b y 2")), all(frame(rows.split(","))));
  }

  @Test
  void storedMarkersKeepMatching() {
    assertEquals(-6018164420290859847L, all(frame("é a_text_of_two_words 1", "b y -")));
  }

  @Test
  void varyingColumnsChangeNeitherTheStableHashNorOtherColumns() {
    FrameHash one = FrameHash.of(frame("a x 1", "b y -"), Set.of("n"));
    FrameHash other =
        FrameHash.of(frame("b y 2"), Set.of("n")).plus(FrameHash.of(frame("a x -"), Set.of("n")));
    assertEquals(one.stable(), other.stable());
    assertEquals(one.columns().get("text"), other.columns().get("text"));
    assertNotEquals(one.columns().get("n"), other.columns().get("n"));
    assertEquals(0, FrameHash.of(frame("a x 1"), Set.of("sym", "text", "n")).stable());
    assertEquals(1519543402570219160L, one.stable()); // markers store these too
    assertEquals(-5642034649386550943L, one.columns().get("n"));
  }

  private static long all(StoredFrame frame) {
    return FrameHash.of(frame, Set.of()).all();
  }
}
