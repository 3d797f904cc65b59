package org.questdbsf.message;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.questdbsf.qwp.Utf8;

/** Checks the size and the encoding of a JSON message. */
final class MessageBytes {
  private static final int MAX_BYTES = 16 << 20;

  /** Parsers take a zero among these first bytes for a sign of another encoding. */
  private static final int SNIFFED = 4;

  /** Files that were concatenated can have a byte-order mark in any line. */
  private static final Pattern BLANK = Pattern.compile("[\\p{IsWhite_Space}\\x{FEFF}]*");

  private MessageBytes() {}

  /** Whether a message has nothing but whitespace and byte-order marks. */
  static boolean isBlank(byte[] message) {
    for (byte next : message) {
      if (next > ' ') { // JSON ends the search at its first bracket
        return false;
      }
    }
    Charset charset = isUtf16(message) ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    return BLANK.matcher(new String(message, charset)).matches();
  }

  /**
   * Returns a message as valid UTF-8, which may begin with a byte-order mark.
   *
   * @throws org.questdbsf.error.SfException VALUE_INVALID
   */
  static byte[] utf8(byte[] message) {
    if (message.length > MAX_BYTES) {
      throw invalid(
          "the message has %s bytes, and the limit is %s; split it"
              .formatted(message.length, MAX_BYTES));
    }
    byte[] text = isUtf16(message) ? ofUtf16(message) : message;
    if (begins(text, 0x1F, 0x8B)) {
      throw invalid("the message is compressed with gzip; decompress it first");
    }
    for (int i = 0; i < Math.min(start(text) + SNIFFED, text.length); i++) {
      if (text[i] == 0) {
        throw invalid(
            "the message has a zero byte near its start. If it has a schema registry's header,"
                + " select substring(value, 6); if it is UTF-16 or UTF-32, decode it first");
      }
    }
    int bad =
        Utf8.isAscii(text, 0, text.length) ? Utf8.VALID : Utf8.invalidAt(text, 0, text.length);
    if (bad != Utf8.VALID) {
      throw invalid(
          "the message is not UTF-8 at byte %s (0x%02x); decode it from its encoding first"
              .formatted(bad + 1, text[bad]));
    }
    return text;
  }

  /** Where the text of valid UTF-8 begins, after any byte-order mark. */
  static int start(byte[] utf8) {
    return begins(utf8, 0xEF, 0xBB) && utf8.length > 2 && utf8[2] == (byte) 0xBF ? 3 : 0;
  }

  private static boolean isUtf16(byte[] message) {
    return begins(message, 0xFF, 0xFE) || begins(message, 0xFE, 0xFF);
  }

  private static boolean begins(byte[] bytes, int first, int second) {
    return bytes.length > 1 && bytes[0] == (byte) first && bytes[1] == (byte) second;
  }

  /** Jackson reads UTF-16 too, but silently replaces an invalid character. */
  private static byte[] ofUtf16(byte[] message) {
    try {
      var text = StandardCharsets.UTF_16.newDecoder().decode(ByteBuffer.wrap(message));
      return text.toString().getBytes(StandardCharsets.UTF_8);
    } catch (CharacterCodingException e) {
      throw invalid("the message begins like UTF-16, but is neither that nor UTF-8; correct it");
    }
  }
}
