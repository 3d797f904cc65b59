package org.questdbsf.spark.options;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.questdbsf.error.Escaping;
import org.questdbsf.message.PathStep;

/** Reads the options that say where a JSON message has its values, and how it spells them. */
public final class MessageOptions {
  /** The path of a row's position in its message. */
  public static final String POSITION = "#";

  private static final String FROM_ROOT = "\\$([.\\[].*)?";

  /** A name or a text, in any quotes or without. */
  private static final String QUOTED = "`[^`]*`|\"[^\"]*\"|'(?:[^']|'(?!\\s*(?:,|$)))*'";

  private static final Pattern PAIR =
      Pattern.compile(
          "\\s*(`[^`]+`|[^\\s,`]+)\\s+(%s(?=\\s*(?:,|$))|(?:`[^`]*`|[^,`])+?)\\s*(?:,|$)"
              .formatted("(?:\"[^\"]*\"|'(?:[^']|'(?!\\s*(?:,|$)))*')"));

  private static final Pattern TEXT = Pattern.compile("\\s*(" + QUOTED + "|[^,]*?)\\s*(?:,|$)");

  private MessageOptions() {}

  /** Reads {@code json_fields} or {@code json_formats}, by name as written. */
  public static Map<String, String> pairs(SfOptions options, SfOption option) {
    String text = options.text(option).orElse("").strip();
    Map<String, String> pairs = new LinkedHashMap<>();
    Matcher found = PAIR.matcher(text);
    for (int at = 0; at < text.length(); at = found.end()) {
      if (!found.region(at, text.length()).lookingAt()) {
        throw OptionRules.invalid(
            "%s: '%s' needs a name and a %s."
                .formatted(
                    option,
                    Escaping.excerpt(text.substring(at).strip()),
                    option == SfOption.JSON_FIELDS
                        ? "path, as in \"bid b\""
                        : "format, as in \"born days\""));
      }
      String name = unquoted(found.group(1), "`");
      if (pairs.put(name, unquoted(found.group(2), "'\"")) != null) {
        throw OptionRules.conflict(option + " names '" + name + "' twice; keep one.");
      }
    }
    return pairs;
  }

  /** Reads {@code json_nulls}. */
  public static Set<String> nulls(SfOptions options) {
    String text = options.text(SfOption.JSON_NULLS).orElse("").strip();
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

  /** Reads {@code json_rows}; null if it is not set. */
  public static List<PathStep> rows(SfOptions options) {
    return options
        .text(SfOption.JSON_ROWS)
        .map(text -> path(SfOption.JSON_ROWS, text.strip(), List.of()))
        .orElse(null);
  }

  /** Reads a path, which begins at the row unless it begins with {@code $}. */
  public static List<PathStep> path(SfOption option, String text, List<PathStep> row) {
    boolean fromRoot = text.matches(FROM_ROOT);
    boolean itself = text.equals("@");
    try {
      List<PathStep> steps =
          PathStep.parse(itself ? "" : text.substring(fromRoot ? 1 : 0).replace("[*]", ""));
      return Stream.concat(fromRoot ? Stream.empty() : row.stream(), steps.stream()).toList();
    } catch (IllegalArgumentException e) {
      throw OptionRules.invalid(
          "%s: '%s' is not a path such as data.price, [0] or $.symbol. Put a key with dots in backticks."
              .formatted(option, Escaping.excerpt(text)));
    }
  }

  /** Refuses a path from the root that picks an element of an array that is split into rows. */
  public static void checkOutside(String text, List<PathStep> rows) {
    List<PathStep> path = path(SfOption.JSON_FIELDS, text, List.of());
    int shared = 0;
    while (shared < Math.min(path.size(), rows.size())
        && Objects.equals(path.get(shared).key(), rows.get(shared).key())
        && path.get(shared).index() == rows.get(shared).index()) {
      shared++;
    }
    boolean splits = shared == rows.size() || rows.get(shared).key() != null;
    if (text.matches(FROM_ROOT)
        && splits
        && shared < path.size()
        && path.get(shared).key() == null) {
      throw OptionRules.invalid(
          "json_fields: '%s' picks an element of an array that json_rows splits. Leave out the index, to read the row's own element."
              .formatted(Escaping.excerpt(text)));
    }
  }

  private static String unquoted(String text, String quotes) {
    boolean quoted =
        text.length() >= 2
            && quotes.indexOf(text.charAt(0)) >= 0
            && text.endsWith(text.substring(0, 1));
    return quoted ? text.substring(1, text.length() - 1) : text;
  }
}
