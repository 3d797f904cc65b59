package org.questdbsf.error;

/**
 * Makes text from users and servers safe for a message, a log or a terminal: on one line, with
 * nothing that a terminal would obey or hide. Backslashes are kept, so text that was shown once
 * passes unchanged when its message is wrapped in another.
 */
public final class Escaping {
  private static final int MAX_VALUE = 60;
  private static final int MAX_MESSAGE = 8000;
  private static final String CUT = "...";

  private Escaping() {}

  /**
   * Escapes control characters, line and paragraph separators, invisible format characters such as
   * the bidirectional controls, and unpaired surrogates. Null is shown as {@code null}.
   */
  public static String text(String text) {
    if (text == null) {
      return "null";
    }
    StringBuilder shown = new StringBuilder(text.length());
    text.codePoints().forEach(c -> shown.append(escaped(c)));
    return shown.toString();
  }

  /** Escapes a value and cuts it to 60 characters, the last three of which then are dots. */
  public static String value(Object value) {
    String text = String.valueOf(value);
    StringBuilder shown = new StringBuilder();
    int kept = 0; // never inside an escape or a surrogate pair
    for (int at = 0; at < text.length(); at = text.offsetByCodePoints(at, 1)) {
      shown.append(escaped(text.codePointAt(at)));
      if (shown.length() > MAX_VALUE) {
        return shown.substring(0, kept) + CUT;
      }
      kept = shown.length() <= MAX_VALUE - CUT.length() ? shown.length() : kept;
    }
    return shown.toString();
  }

  /** Escapes a whole message. A very long one loses its middle, since the remedy comes last. */
  public static String message(String message) {
    String shown = text(message);
    if (shown.length() <= MAX_MESSAGE) {
      return shown;
    }
    int half = (MAX_MESSAGE - CUT.length()) / 2;
    int end = Character.isLowSurrogate(shown.charAt(half)) ? half - 1 : half;
    int start = shown.length() - half;
    start += Character.isLowSurrogate(shown.charAt(start)) ? 1 : 0;
    return shown.substring(0, end) + CUT + shown.substring(start);
  }

  private static String escaped(int c) {
    return switch (c) {
      case '\n' -> "\\n";
      case '\r' -> "\\r";
      case '\t' -> "\\t";
      default ->
          isHidden(c)
              ? String.format(Character.isBmpCodePoint(c) ? "\\u%04x" : "\\U%08x", c)
              : Character.toString(c);
    };
  }

  private static boolean isHidden(int c) {
    int type = Character.getType(c);
    return type == Character.CONTROL
        || type == Character.FORMAT
        || type == Character.LINE_SEPARATOR
        || type == Character.PARAGRAPH_SEPARATOR
        || type == Character.SURROGATE;
  }
}
