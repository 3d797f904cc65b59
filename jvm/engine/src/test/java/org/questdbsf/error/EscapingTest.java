package org.questdbsf.error;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.Logs;

class EscapingTest {
  private static final String FACE = Character.toString(0x1F600);

  @Test
  void escapesWhatATerminalWouldObeyOrHide() {
    int[] hidden = {'\n', '\r', '\t', 0, 0x1B, 0x85, 0x2028, 0x2029, 0x202E, 0xD800, 0xE0001};
    String shown = Escaping.text(new String(hidden, 0, hidden.length));
    assertEquals("|n|r|t|u0000|u001b|u0085|u2028|u2029|u202e|ud800|U000e0001", bars(shown));
    assertEquals(shown, Escaping.text(shown));
    assertEquals("é C:\\dir " + FACE, Escaping.text("é C:\\dir " + FACE));
  }

  @Test
  void aLogLineStaysOneLineAndKeepsItsStackTrace() throws Exception {
    Exception cause = new IllegalStateException("the cause");
    String log = Logs.of(() -> EscapingLogger.of(getClass()).warn("<{}|{}>", "a\nb", 7, cause));
    assertTrue(log.contains("<a\\nb|7>"), log);
    assertTrue(log.contains("IllegalStateException: the cause"), log);
  }

  private static String bars(String text) {
    return text.replace('\\', '|');
  }

  @Test
  void aValueIsCutBetweenCharacters() {
    assertEquals("x".repeat(60), Escaping.value("x".repeat(60)));
    assertEquals("x".repeat(57) + "...", Escaping.value("x".repeat(61)));
    assertEquals("x".repeat(56) + "...", Escaping.value("x".repeat(56) + FACE.repeat(3)));
    assertEquals("x".repeat(56) + "...", Escaping.value("x".repeat(56) + "\0"));
    assertEquals("null", Escaping.value(null));
  }

  @Test
  void quotedTextIsCutButPlacesAndSentencesAreNot() {
    String text = "$ ".repeat(200);
    String half = text.substring(0, 98);
    assertEquals("a '" + half + "..." + half + "'.", Escaping.message("a '" + text + "'."));
    for (String form :
        new String[] {"'hdfs://h/%s'", "'a' %s 'b'", "a table's %s executors' disks"}) {
      assertEquals(form.formatted(text), Escaping.message(form.formatted(text)));
    }
  }

  @Test
  void anExceptionIsOneBoundedLineHoweverOftenItIsWrapped() {
    String fault = "a\nb" + FACE.repeat(50_000) + " the remedy";
    SfException first = SfException.at(ErrorCode.VALUE_INVALID, "row\r1", fault);
    assertTrue(first.getMessage().startsWith("VALUE_INVALID: row\\r1: a\\nb"));
    assertTrue(first.getMessage().endsWith(" the remedy"));
    assertTrue(first.detail().length() <= 8000);
    assertTrue(first.fault().startsWith("a\\nb"));
    assertEquals(first.getMessage(), new SfException(first.code(), first.detail()).getMessage());
  }
}
