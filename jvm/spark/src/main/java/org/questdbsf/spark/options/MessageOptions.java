package org.questdbsf.spark.options;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.convert.OptionTexts;
import org.questdbsf.message.MessagePaths;
import org.questdbsf.message.PathStep;

/** Reads the options that say where a JSON message has its values, and how it spells them. */
public final class MessageOptions {
  private MessageOptions() {}

  /** Reads {@code json_fields} or {@code json_formats}, by name as written. */
  public static Map<String, String> pairs(SfOptions options, SfOption option) {
    return OptionTexts.pairs(
        option.toString(),
        options.text(option).orElse(""),
        option == SfOption.JSON_FIELDS ? OptionTexts.PATH : OptionTexts.FORMAT);
  }

  /** Reads {@code json_nulls}. */
  public static Set<String> nulls(SfOptions options) {
    return OptionTexts.nulls(options.text(SfOption.JSON_NULLS).orElse(""));
  }

  /** Reads {@code json_rows}; null if it is not set. */
  public static List<PathStep> rows(SfOptions options) {
    return options.text(SfOption.JSON_ROWS).map(String::strip).map(MessagePaths::rows).orElse(null);
  }
}
