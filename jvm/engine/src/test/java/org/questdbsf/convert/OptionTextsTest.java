package org.questdbsf.convert;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

class OptionTextsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          dev UUID                      | dev              | UUID
          `unit price` DECIMAL(10, 2)   | unit price       | DECIMAL(10, 2)
          "a,b"  GEOHASH(6c)            | a,b              | GEOHASH(6c)
          round(avg(v), 2) DOUBLE       | round(avg(v), 2) | DOUBLE
          at 'MMM d, yyyy'              | at               | MMM d, yyyy
          at "MMM d, yyyy"              | at               | MMM d, yyyy
          at yyyy-MM-dd'T'HH:mm         | at               | yyyy-MM-dd'T'HH:mm
          at 'yyyy-MM-dd'T'HH, mm'      | at               | yyyy-MM-dd'T'HH, mm
          at dd 'of' MMM                | at               | dd 'of' MMM
          bid $.`a, b`[0]               | bid              | $.`a, b`[0]
          """)
  void readsAnEntryAtAnyPlaceInAList(String entry, String name, String value) {
    for (String list : new String[] {"%s, x 'y'", "x y,%s", " x\ty ,\r\n%s ,"}) {
      assertEquals(
          Map.of(name, value, "x", "y"), OptionTexts.pairs("o", list.formatted(entry), "value"));
    }
  }

  @Test
  void aNameBeforeOneWordMayHaveSpaces() {
    assertEquals(
        Map.of("seen at", "s", "seen (utc, late)", "ms"),
        OptionTexts.words("o", "seen at s, seen (utc, late) 'ms'", "unit"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "a , b c", "a b, c", "`a b", "`a b`", "a `b"})
  void rejectsAnIncompleteEntry(String list) {
    SfException e = assertThrows(SfException.class, () -> OptionTexts.pairs("o", list, "value"));
    assertEquals(ErrorCode.CONFIG_INVALID_VALUE, e.code());
  }

  @Test
  void rejectsALongTextWithoutAValue() {
    assertThrows(SfException.class, () -> OptionTexts.pairs("o", "a".repeat(100_000), "value"));
  }
}
