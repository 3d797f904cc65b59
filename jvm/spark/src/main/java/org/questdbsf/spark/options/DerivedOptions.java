package org.questdbsf.spark.options;

import java.util.HashMap;
import java.util.Map;

/**
 * Carries options that the connector has derived from a user's through Spark's map of texts. The
 * map has the user's entries and the differences. So a connect string stays whole, and Spark sees
 * no secret that came from the environment.
 */
public final class DerivedOptions {
  /** Precedes the key of an option that differs. An empty value removes the option. */
  private static final String PREFIX = "__derived.";

  private DerivedOptions() {}

  /** Returns the map from which {@link #apply} gives {@code derived}. */
  public static Map<String, String> encode(Map<String, String> given, SfOptions derived) {
    SfOptions original = SfOptions.of(given);
    Map<String, String> all = new HashMap<>(given);
    for (SfOption option : SfOption.values()) {
      String value = valueOf(derived, option);
      if (option == SfOption.TABLE || !value.equals(valueOf(original, option))) {
        all.put(PREFIX + option.key(), value);
      }
    }
    return all;
  }

  /** Whether the connector has made this map, and not a user. */
  public static boolean areIn(Map<String, String> given) {
    return given.containsKey(PREFIX + SfOption.TABLE.key());
  }

  private static String valueOf(SfOptions options, SfOption option) {
    return options.isSet(option) ? options.get(option) : "";
  }

  /** Changes the options that were parsed from a map by the differences in that map, if any. */
  public static SfOptions apply(SfOptions parsed, Map<String, String> given) {
    SfOptions options = parsed;
    for (SfOption option : SfOption.values()) {
      String value = given.get(PREFIX + option.key());
      if (value != null) {
        options = value.isEmpty() ? options.without(option) : options.with(option, value);
      }
    }
    return options;
  }
}
