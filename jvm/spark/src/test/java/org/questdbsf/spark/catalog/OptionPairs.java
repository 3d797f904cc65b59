package org.questdbsf.spark.catalog;

import java.util.HashMap;
import java.util.Map;

/** Reads the options that a test writes as {@code key=value; key=value}. */
public final class OptionPairs {
  private OptionPairs() {}

  /** Null, which is an empty cell of a table of cases, stands for no options. */
  public static Map<String, String> parse(String text) {
    Map<String, String> options = new HashMap<>();
    if (text != null) {
      for (String pair : text.split(";")) {
        String[] keyAndValue = pair.strip().split("=", 2);
        options.put(keyAndValue[0], keyAndValue[1]);
      }
    }
    return options;
  }
}
