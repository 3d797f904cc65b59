package org.questdbsf.convert;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

/**
 * Reads the lists in options, for the sink and for a replay. All lists of names with values have
 * one grammar: {@code dev UUID, `unit price` DECIMAL(10, 2), at 'MMM d, yyyy'}. A comma ends an
 * entry unless it is within quotes or brackets.
 */
public final class OptionTexts {
  /** What follows a name in {@code json_formats}. */
  public static final String FORMAT = "format, as in \"born days\"";

  /** What follows a name in {@code json_fields}. */
  public static final String PATH = "path, as in \"bid b\"";

  private static final String IN_QUOTES = "\"[^\"]*\"|'(?:[^']|'(?!\\s*(?:,|$)))*'";

  /** A name or a text, in any quotes or without. */
  private static final String QUOTED = "`[^`]*`|" + IN_QUOTES;

  private static final String IN_BRACKETS = "\\((?:[^()]++|\\([^()]*+\\))*+\\)";

  /** Group 1 is a quoted name, and group 2 a plain one, which is as short as the value allows. */
  private static final String NAME =
      "[\\s,]*+(?:(`[^`]+`|\"[^\"]+\")[=:]?\\s*+|((?>" + IN_BRACKETS + "|[^,`]){1,255}?)\\s++)";

  private static final String END = "\\s*+(?:,[\\s,]*+|$)";

  private static final Pattern PAIR =
      Pattern.compile(NAME + "(" + IN_QUOTES + "|(?:`[^`]*`|" + IN_BRACKETS + "|[^,`])++)" + END);
  private static final Pattern PAIR_WITH_WORD = Pattern.compile(NAME + "([^\\s,(]++)" + END);

  private static final Pattern TEXT = Pattern.compile("\\s*(" + QUOTED + "|[^,]*?)\\s*(?:,|$)");

  private OptionTexts() {}

  /**
   * Reads names with their values, by name as written.
   *
   * @param value what follows a name, for an error
   * @throws SfException CONFIG_INVALID_VALUE, CONFIG_CONFLICT
   */
  public static Map<String, String> pairs(String option, String given, String value) {
    return pairs(PAIR, option, given.strip(), value);
  }

  /** As {@link #pairs}, if each value is one word. A name with spaces then needs no quotes. */
  static Map<String, String> words(String option, String given, String value) {
    return pairs(PAIR_WITH_WORD, option, given.strip(), value);
  }

  private static Map<String, String> pairs(Pattern pair, String option, String text, String value) {
    Map<String, String> pairs = new LinkedHashMap<>();
    Matcher found = pair.matcher(text);
    for (int at = 0; at < text.length(); at = found.end()) {
      if (!found.region(at, text.length()).lookingAt()) {
        throw new SfException(
            ErrorCode.CONFIG_INVALID_VALUE,
            "%s: '%s' needs a name and a %s."
                .formatted(option, Escaping.excerpt(text.substring(at).strip()), value));
      }
      String name = found.group(1) == null ? found.group(2) : unquoted(found.group(1), "`\"");
      if (pairs.put(name, unquoted(found.group(3).strip(), "'\"")) != null) {
        throw new SfException(
            ErrorCode.CONFIG_CONFLICT, option + " names '" + name + "' twice; keep one.");
      }
    }
    return pairs;
  }

  /** Reads {@code json_nulls}. */
  public static Set<String> nulls(String given) {
    String text = given.strip();
    text = text.matches("\\[\\s*\".*\"\\s*]") ? text.substring(1, text.length() - 1) : text;
    Set<String> texts = new HashSet<>();
    Matcher found = TEXT.matcher(text);
    for (int at = 0;
        at < text.length() && found.region(at, text.length()).lookingAt();
        at = found.end()) {
      texts.add(unquoted(found.group(1), "`'\""));
    }
    return texts;
  }

  private static String unquoted(String text, String quotes) {
    boolean quoted =
        text.length() >= 2
            && quotes.indexOf(text.charAt(0)) >= 0
            && text.endsWith(text.substring(0, 1));
    return quoted ? text.substring(1, text.length() - 1) : text;
  }
}
