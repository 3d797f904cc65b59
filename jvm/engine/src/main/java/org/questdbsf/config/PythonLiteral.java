package org.questdbsf.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the text into which PySpark turns a list, tuple, set or dict of strings. */
public final class PythonLiteral {
  /** A string without escapes, and the separator after it. */
  private static final Pattern STRING =
      Pattern.compile("\\s*+(?:'([^'\\\\]*+)'|\"([^\"\\\\]*+)\")\\s*+([,:]|\\z)");

  private PythonLiteral() {}

  /** Returns the entries, or empty for any other text. An entry of a dict is {@code key value}. */
  public static Optional<List<String>> entries(String text) {
    int bracket = text.length() < 2 ? -1 : "[({".indexOf(text.charAt(0));
    if (bracket < 0 || text.charAt(text.length() - 1) != "])}".charAt(bracket)) {
      return Optional.empty();
    }
    String inner = text.substring(1, text.length() - 1).strip();
    List<String> entries = new ArrayList<>();
    String key = "";
    Matcher string = STRING.matcher(inner);
    for (int at = 0; at < inner.length(); at = string.end()) {
      if (!string.region(at, inner.length()).lookingAt()) {
        return Optional.empty();
      }
      String value = string.group(string.group(1) == null ? 2 : 1);
      if (string.group(3).equals(":")) {
        key = value.contains(" ") ? "`" + value + "` " : value + " ";
      } else {
        entries.add(key + value);
        key = "";
      }
    }
    return key.isEmpty() ? Optional.of(entries) : Optional.empty();
  }
}
