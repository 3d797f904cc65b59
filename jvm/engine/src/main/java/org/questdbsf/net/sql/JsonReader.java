package org.questdbsf.net.sql;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads one JSON text (RFC 8259) into Map (in order), List, String, Long (a whole number that
 * fits), Double (any other number), Boolean and null. Strict: no trailing text, no duplicate names,
 * no comments, no lone surrogates, no deeper than 64. Hand-written, to avoid adding a JSON library
 * to a cluster's class path.
 */
public final class JsonReader {

  /** Invalid JSON. The message gives the position. */
  public static final class MalformedJsonException extends Exception {
    private static final long serialVersionUID = 1L;

    MalformedJsonException(String message) {
      super(message);
    }
  }

  /** A number as it is written. */
  public record Digits(String text) {}

  private static final int MAX_DEPTH = 64;

  private final String text;
  private final boolean keepDigits;
  private int at;
  private int depth;

  private JsonReader(String text, boolean keepDigits) {
    this.text = text;
    this.keepDigits = keepDigits;
  }

  /** Reads a text that holds exactly one value. */
  public static Object read(String text) throws MalformedJsonException {
    return read(new JsonReader(text, false));
  }

  /** As {@link #read(String)}, but every number becomes {@link Digits}. */
  public static Object readExactly(String text) throws MalformedJsonException {
    return read(new JsonReader(text, true));
  }

  private static Object read(JsonReader reader) throws MalformedJsonException {
    reader.skipSpace();
    Object value = reader.readValue();
    reader.skipSpace();
    if (reader.at < reader.text.length()) {
      throw reader.malformed("unexpected text after the value");
    }
    return value;
  }

  private Object readValue() throws MalformedJsonException {
    return switch (peek()) {
      case '{' -> readObject();
      case '[' -> readArray();
      case '"' -> readString();
      case 't' -> readLiteral("true", true);
      case 'f' -> readLiteral("false", false);
      case 'n' -> readLiteral("null", null);
      default -> readNumber();
    };
  }

  private Map<String, Object> readObject() throws MalformedJsonException {
    enter();
    Map<String, Object> object = new LinkedHashMap<>();
    for (boolean more = !skip('}'); more; more = continues('}')) {
      if (peek() != '"') {
        throw malformed("expected a name");
      }
      int nameAt = at;
      String name = readString();
      skipSpace();
      expect(':');
      skipSpace();
      if (object.containsKey(name)) {
        at = nameAt;
        throw malformed("duplicate name " + name);
      }
      object.put(name, readValue());
    }
    depth--;
    return object;
  }

  private List<Object> readArray() throws MalformedJsonException {
    enter();
    List<Object> array = new ArrayList<>();
    for (boolean more = !skip(']'); more; more = continues(']')) {
      array.add(readValue());
    }
    depth--;
    return array;
  }

  private void enter() throws MalformedJsonException {
    if (++depth > MAX_DEPTH) {
      throw malformed("nested deeper than " + MAX_DEPTH);
    }
    at++;
    skipSpace();
  }

  /** Consumes the delimiter after an element: true for a comma, false for {@code end}. */
  private boolean continues(char end) throws MalformedJsonException {
    skipSpace();
    if (skip(end)) {
      return false;
    }
    expect(',');
    skipSpace();
    return true;
  }

  private String readString() throws MalformedJsonException {
    int start = at;
    expect('"');
    StringBuilder s = new StringBuilder();
    for (char c = next(); c != '"'; c = next()) {
      if (c == '\\') {
        s.append(readEscape());
      } else if (c < ' ') {
        at--;
        throw malformed("control character in a string");
      } else {
        s.append(c);
      }
    }
    if (s.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
      at = start;
      throw malformed("lone surrogate in a string");
    }
    return s.toString();
  }

  private char readEscape() throws MalformedJsonException {
    char c = next();
    return switch (c) {
      case '"', '\\', '/' -> c;
      case 'b' -> '\b';
      case 'f' -> '\f';
      case 'n' -> '\n';
      case 'r' -> '\r';
      case 't' -> '\t';
      case 'u' -> readUnit();
      default -> {
        at--;
        throw malformed("unknown escape");
      }
    };
  }

  private char readUnit() throws MalformedJsonException {
    int unit = 0;
    for (int i = 0; i < 4; i++) {
      if (!HexFormat.isHexDigit(peek())) {
        throw malformed("expected four hexadecimal digits");
      }
      unit = unit << 4 | HexFormat.fromHexDigit(next());
    }
    return (char) unit;
  }

  private Object readNumber() throws MalformedJsonException {
    int start = at;
    skip('-');
    if (!skip('0')) {
      skipDigits();
    }
    if (skip('.')) {
      skipDigits();
    }
    if (skip('e') || skip('E')) {
      if (!skip('+')) {
        skip('-');
      }
      skipDigits();
    }
    String number = text.substring(start, at);
    if (keepDigits) {
      return new Digits(number);
    }
    try {
      return Long.valueOf(number);
    } catch (NumberFormatException e) {
      return Double.valueOf(number); // has a fraction or an exponent, or is too large for a long
    }
  }

  private void skipDigits() throws MalformedJsonException {
    int start = at;
    while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
      at++;
    }
    if (at == start) {
      throw malformed("expected a digit or a value");
    }
  }

  private Object readLiteral(String literal, Object value) throws MalformedJsonException {
    if (!text.startsWith(literal, at)) {
      throw malformed("expected a value");
    }
    at += literal.length();
    return value;
  }

  private boolean skip(char c) {
    if (at < text.length() && text.charAt(at) == c) {
      at++;
      return true;
    }
    return false;
  }

  private void expect(char c) throws MalformedJsonException {
    if (peek() != c) {
      throw malformed("expected '" + c + "'");
    }
    at++;
  }

  private char next() throws MalformedJsonException {
    char c = peek();
    at++;
    return c;
  }

  private char peek() throws MalformedJsonException {
    if (at >= text.length()) {
      throw malformed("unexpected end of input");
    }
    return text.charAt(at);
  }

  private void skipSpace() {
    while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
      at++;
    }
  }

  private MalformedJsonException malformed(String what) {
    return new MalformedJsonException(what + " at character " + at);
  }
}
