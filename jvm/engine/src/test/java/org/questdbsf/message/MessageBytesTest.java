package org.questdbsf.message;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.SfException;

/** A JSON message gives the same text in each supported encoding, or an error with the cause. */
class MessageBytesTest {
  private static final String MARK = Character.toString(0xfeff);
  private static final String LINE = "{\"city\": \"Zürich\"}\r\n";

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void readsAMessageWithAByteOrderMark(String charset) throws IOException {
    byte[] utf8 = MessageBytes.utf8((MARK + LINE).getBytes(charset));
    int from = MessageBytes.start(utf8);
    assertEquals(LINE, new String(utf8, from, utf8.length - from, UTF_8));
    assertTrue(MessageBytes.isBlank((MARK + "\r\n").getBytes(charset)));
  }

  @ParameterizedTest
  @CsvSource({"windows-1252, not UTF-8", "UTF-16LE, UTF-16", "UTF-16BE, UTF-16", "UTF-32, UTF-32"})
  void namesAnotherEncoding(String charset, String cause) throws IOException {
    assertRejected(LINE.getBytes(charset), cause);
  }

  @Test
  void rejectsHalfACharacterOfUtf16() {
    byte[] message = LINE.getBytes(UTF_16);
    message[2 + 2 * LINE.indexOf('ü')] = (byte) 0xdc;
    assertRejected(message, "UTF-16");
  }

  private static void assertRejected(byte[] message, String cause) {
    SfException e = assertThrows(SfException.class, () -> MessageBytes.utf8(message));
    assertTrue(e.getMessage().contains(cause), e.getMessage());
  }
}
