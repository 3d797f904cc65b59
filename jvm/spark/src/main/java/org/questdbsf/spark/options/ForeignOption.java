package org.questdbsf.spark.options;

import java.util.Locale;
import java.util.function.BiConsumer;

/**
 * Options that other connectors have for one purpose, and what serves that purpose here.
 *
 * @param owner who has them, as in "JDBC's"
 * @param names separated by blanks; a star stands for any text
 * @param translation puts the equivalent of a value into a draft
 */
public record ForeignOption(
    String owner, String names, String advice, BiConsumer<OptionDraft, String> translation) {
  private static final String PREFIXES = "sparkmongodb(?:read|write|input|output)?|kafka|questdb";

  /** A name without case and separators, since connectors differ in both. */
  static String squeezed(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[-_.]", "");
  }

  /** Matches the squeezed names. Python's {@code SinkOptions} gets it by {@code make reference}. */
  public String pattern() {
    return "(?:%s)?(?:%s)"
        .formatted(PREFIXES, squeezed(names).replace(" ", "|").replace("*", ".*"));
  }

  /** What an error says after the option's name. */
  public String refusal() {
    return "is %s option, and is not a known key here; %s.".formatted(owner, advice);
  }
}
