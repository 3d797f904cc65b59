package org.questdbsf.net;

/**
 * Writes JSON string literals. Jackson's encoder leaves lone surrogates, which UTF-8 would lose.
 */
public final class JsonString {
  private JsonString() {}

  /** Returns a quoted, escaped string. */
  public static String quote(String text) {
    StringBuilder json = new StringBuilder();
    quote(json, text);
    return json.toString();
  }

  /** Appends a quoted, escaped string. Lone surrogates are escaped too. */
  public static void quote(StringBuilder to, String text) {
    to.append('"');
    for (int i = 0; i < text.length(); ) {
      int c = text.codePointAt(i);
      i += Character.charCount(c);
      switch (c) {
        case '"' -> to.append("\\\"");
        case '\\' -> to.append("\\\\");
        case '\n' -> to.append("\\n");
        case '\r' -> to.append("\\r");
        case '\t' -> to.append("\\t");
        default -> {
          if (c < 0x20 || (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE)) {
            to.append(String.format("\\u%04x", c));
          } else {
            to.appendCodePoint(c);
          }
        }
      }
    }
    to.append('"');
  }
}
