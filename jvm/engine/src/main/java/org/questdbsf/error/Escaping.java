package org.questdbsf.error;

import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes text from users and servers safe for a message, a log or a terminal: on one line, with
 * nothing that a terminal would obey or hide. Backslashes are kept, so text that was shown once
 * passes unchanged when its message is wrapped in another.
 */
public final class Escaping {
  private static final int MAX_VALUE = 60;
  private static final int MAX_EXCERPT = 200;
  private static final int MAX_MESSAGE = 8000;
  private static final String CUT = "...";

  /** Text in quotes. An apostrophe in a word neither opens nor closes it. */
  private static final Pattern QUOTED = Pattern.compile("(?<!\\w)'([^']*+)'(?!\\w)");

  /** A table's name as a server repeats it in its errors. */
  private static final Pattern ECHOED = Pattern.compile("(?<=\\[table=)[^\\],]++(?=[\\],])");

  /** A path or a URI, which is of use only if it is whole. */
  private static final Pattern PLACE = Pattern.compile("(?:\\w+:)?/");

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

  /** Escapes a user's text, such as an option or a query, and cuts it to 200 characters. */
  public static String excerpt(String text) {
    return withoutMiddle(text(text), MAX_EXCERPT);
  }

  /**
   * Escapes a whole message, and cuts each text in quotes to an {@link #excerpt}. A message that is
   * still very long loses its middle, since the remedy comes last.
   */
  public static String message(String message) {
    String shown = QUOTED.matcher(text(message)).replaceAll(Escaping::quoted);
    shown =
        ECHOED.matcher(shown).replaceAll(name -> Matcher.quoteReplacement(excerpt(name.group())));
    return withoutMiddle(shown, MAX_MESSAGE);
  }

  private static String quoted(MatchResult found) {
    String text = found.group(1);
    return Matcher.quoteReplacement(
        "'" + (PLACE.matcher(text).lookingAt() ? text : excerpt(text)) + "'");
  }

  private static String withoutMiddle(String shown, int limit) {
    if (shown.length() <= limit) {
      return shown;
    }
    int half = (limit - CUT.length()) / 2;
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
